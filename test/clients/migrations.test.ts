/**
 * Migration tools, up and down, each in a database of its own. All make the same table of notes with their own means: a unique
 * title, a GIN index, and a trigger that counts edits.
 */
import { execFile, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import knex, { type Knex } from 'knex'
import { runner } from 'node-pg-migrate'
import { Client } from 'pg'
import { DataTypes, Sequelize } from 'sequelize'
import { DataSource, type MigrationInterface, type QueryRunner, Table, TableColumn } from 'typeorm'
import { SequelizeStorage, Umzug } from 'umzug'
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import type { TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

const FOLDER = new URL('./migrations/', import.meta.url).pathname
const TRIGGER_UP = readFileSync(join(FOLDER, 'trigger-up.sql'), 'utf8')
const TRIGGER_DOWN = readFileSync(join(FOLDER, 'trigger-down.sql'), 'utf8')
const DRIZZLE_KIT = new URL('../../node_modules/.bin/drizzle-kit', import.meta.url).pathname
/** The one that Debian's packages are installed for. */
const PYTHON = '/usr/bin/python3'

let server: TestServer
let database = 'alopex'
let databases = 0
const url = (): string => `postgres://postgres@${server.host}:${server.port}/${database}`

beforeAll(async () => {
  server = await startTarget()
})
beforeEach(async () => {
  const name = `migrated_${++databases}`
  await rows(`create database ${name}`)
  database = name
})
afterAll(async () => {
  await server?.dispose()
})

async function rows(text: string): Promise<unknown[][]> {
  const client = new Client(url())
  await client.connect()
  try {
    return (await client.query({ text, rowMode: 'array' })).rows
  } finally {
    await client.end()
  }
}

async function expectUp(): Promise<void> {
  const insert = `insert into notes (title, facts, edits) values ('first', '{"a": 1}', 0)`
  await rows(insert)
  await expect(rows(insert)).rejects.toMatchObject({ code: '23505' })
  expect(await rows(`update notes set title = 'edited' where facts @> '{"a": 1}' returning edits`)).toEqual([[1]])
  expect(await rows(`select tablename from pg_indexes where indexdef like '%USING gin (facts)'`)).toEqual([['notes']])
}

async function expectDown(): Promise<void> {
  expect(await rows(`select to_regclass('notes'), to_regproc('count_edit')`)).toEqual([[null, null]])
}

function run(program: string, args: readonly string[], cwd = FOLDER) {
  const env = {
    ...process.env,
    PGHOST: server.host,
    PGPORT: `${server.port}`,
    PGUSER: 'postgres',
    PGDATABASE: database,
  }
  return promisify(execFile)(program, args, { cwd, env })
}

const hasPython = (module: string): boolean => spawnSync(PYTHON, ['-c', `import ${module}, psycopg2`]).status === 0

test('node-pg-migrate', async () => {
  const options = { databaseUrl: url(), dir: join(FOLDER, 'node-pg-migrate'), migrationsTable: 'applied', log() {} }
  await runner({ ...options, direction: 'up' })
  await expectUp()
  expect(await runner({ ...options, direction: 'up' })).toEqual([])
  await runner({ ...options, direction: 'down' })
  await expectDown()
})

test('Knex', async () => {
  const migration: Knex.Migration = {
    async up({ schema }) {
      await schema
        .createTable('notes', (table) => {
          table.increments()
          table.string('title').unique()
          table.jsonb('facts')
          table.index('facts', 'notes_facts', 'gin')
        })
        .alterTable('notes', (table) => {
          table.text('title').notNullable().alter()
          table.integer('edits').defaultTo(0)
        })
        .raw(TRIGGER_UP)
    },
    down: ({ schema }) => schema.raw(TRIGGER_DOWN).dropTable('notes'),
  }
  const migrationSource = {
    getMigrations: async () => ['notes'],
    getMigrationName: String,
    getMigration: async () => migration,
  }
  const db = knex({ client: 'pg', connection: url(), migrations: { migrationSource } })
  onTestFinished(() => db.destroy())
  expect(await db.migrate.latest()).toEqual([1, ['notes']])
  await expectUp()
  await db.migrate.rollback()
  await expectDown()
})

test('Sequelize with Umzug, and findOrCreate from several connections', async () => {
  const sequelize = new Sequelize(url(), { logging: false })
  onTestFinished(() => sequelize.close())
  const schema = sequelize.getQueryInterface()
  const Note = sequelize.define(
    'note',
    { title: { type: DataTypes.TEXT, unique: true }, facts: DataTypes.JSONB },
    { timestamps: false },
  )
  const migration = {
    name: 'notes',
    async up() {
      await schema.createTable('notes', Note.getAttributes())
      await schema.addColumn('notes', 'edits', { type: DataTypes.INTEGER, defaultValue: 0 })
      await schema.addIndex('notes', ['facts'], { using: 'gin' })
      await sequelize.query(TRIGGER_UP)
    },
    async down() {
      await sequelize.query(TRIGGER_DOWN)
      await schema.dropTable('notes')
    },
  }
  const umzug = new Umzug({ migrations: [migration], storage: new SequelizeStorage({ sequelize }), logger: undefined })
  await umzug.up()
  await expectUp()
  // It inserts through a function in pg_temp that catches the unique violation.
  const found = await Promise.all([1, 2, 3, 4].map(() => Note.findOrCreate({ where: { title: 'once' } })))
  expect(found.filter(([, isCreated]) => isCreated)).toHaveLength(1)
  expect(new Set(found.map(([note]) => note.get('id'))).size).toBe(1)
  await umzug.down()
  await expectDown()
})

test('TypeORM', async () => {
  class Notes1700000000000 implements MigrationInterface {
    async up(schema: QueryRunner) {
      const columns = [
        { name: 'id', type: 'serial', isPrimary: true },
        { name: 'title', type: 'text', isUnique: true },
        { name: 'facts', type: 'jsonb' },
      ]
      await schema.createTable(new Table({ name: 'notes', columns }))
      await schema.addColumn('notes', new TableColumn({ name: 'edits', type: 'int', default: 0 }))
      await schema.query(`create index on notes using gin (facts); ${TRIGGER_UP}`)
    }
    async down(schema: QueryRunner) {
      await schema.query(TRIGGER_DOWN)
      await schema.dropColumn('notes', 'edits')
      await schema.dropTable('notes')
    }
  }
  const source = await new DataSource({ type: 'postgres', url: url(), migrations: [Notes1700000000000] }).initialize()
  onTestFinished(() => source.destroy())
  await source.runMigrations()
  await expectUp()
  await source.undoLastMigration()
  await expectDown()
})

test('drizzle-kit, whose way down is another migration', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'drizzle-kit-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const config = {
    dialect: 'postgresql',
    schema: join(FOLDER, 'drizzle-schema.ts'),
    out: 'out',
    dbCredentials: { url: url() },
  }
  writeFileSync(join(folder, 'drizzle.config.json'), JSON.stringify(config))
  const kit = (...args: string[]) => run(DRIZZLE_KIT, args, folder)
  await kit('generate', '--name=up')
  writeFileSync(join(folder, 'out', '0000_up.sql'), TRIGGER_UP, { flag: 'a' })
  await kit('migrate')
  await expectUp()
  expect((await kit('push')).stdout).toContain('No changes detected')
  await kit('generate', '--custom', '--name=down')
  writeFileSync(join(folder, 'out', '0001_down.sql'), `${TRIGGER_DOWN} drop table notes`)
  await kit('migrate')
  await expectDown()
})

test('Django', async ({ skip }) => {
  skip(!hasPython('django'), 'python3-django or python3-psycopg2 is not installed')
  const django = (...args: string[]) =>
    run(PYTHON, ['-B', '-m', 'django', ...args, '--pythonpath=django-project', '--settings=settings'])
  await django('migrate')
  await expectUp()
  expect((await django('inspectdb', 'notes')).stdout).toContain('title = models.TextField(unique=True)')
  await django('migrate', 'contenttypes', 'zero')
  await expectDown()
})

test('Alembic', async ({ skip }) => {
  skip(!hasPython('alembic'), 'python3-alembic or python3-psycopg2 is not installed')
  const alembic = (...args: string[]) =>
    run(PYTHON, ['-B', '-m', 'alembic', '-c', 'alembic-project/alembic.ini', ...args])
  await alembic('upgrade', 'head')
  await expectUp()
  await alembic('downgrade', 'base')
  await expectDown()
})

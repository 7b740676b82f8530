/** A change of a parent does not reach a child that could not be altered by its own name. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeEach(async () => {
  db = await openEmbedded()
})
afterEach(() => db.close())

const PARENT = 'create table p (a int not null, z int, constraint k check (a > 0))'
const CHANGES = [
  'add b int',
  'alter a type bigint using 7',
  'add check (a > 5)',
  'alter z set not null',
  'alter a set default 1',
  'drop constraint k',
  'add primary key (z)',
  'drop a',
]
const RENAMES = ['rename z to y', 'rename constraint k to l']
const AS_OWNER = 'create role o; grant all on schema public to o; alter table p owner to o; set role o'

async function expectEach(changes: readonly string[], answer: string): Promise<void> {
  for (const change of changes) expect(await db.ask(`alter table p ${change}`), change).toContain(answer)
}

test("another session's temporary child is only renamed in", async () => {
  await db.ask(PARENT)
  await db.ask('create temp table c () inherits (p)', 'c2')
  await expectEach(CHANGES, '0A000')
  await expectEach(RENAMES, 'ALTER TABLE')
  expect(await db.ask('alter table p drop a', 'c2')).toBe('ALTER TABLE')
})

test("another session's temporary table keeps its type's attributes", async () => {
  await db.ask('create type t as (a int)')
  await db.ask('create temp table c of t', 'c2')
  expect(await db.ask('alter type t drop attribute a cascade')).toContain('0A000')
})

test("another role's child stays as it is", async () => {
  await db.ask(`${PARENT}; create table c () inherits (p); ${AS_OWNER}`)
  await expectEach([...CHANGES, ...RENAMES], 'must be owner of table c')
})

test("another role's partition gets its share of keys", async () => {
  await db.ask(
    `${PARENT} partition by list (a); create table c partition of p default; ${AS_OWNER}; create table r (a int primary key)`,
  )
  await expectEach(
    ['add primary key (a)', 'add foreign key (a) references r', 'validate constraint k', 'alter a set not null'],
    'ALTER TABLE',
  )
})

test.each([
  ['only p', 'create table c () inherits (p)'],
  ['p', 'create table c (like p including constraints); alter table c inherit p'],
])("what another role's child keeps is dropped from %s", async (parent, child) => {
  await db.ask(`${PARENT}; ${child}; ${AS_OWNER}`)
  for (const part of ['z', 'constraint k'])
    expect(await db.ask(`alter table ${parent} drop ${part}`)).toBe('ALTER TABLE')
  expect(await db.ask('reset role; insert into c (a, z) values (0, 0)')).toContain('23514')
})

/** Large objects as libpq's programs use them: files in and out with psql, and a dump that holds them. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { psql } from '../support/psql.ts'
import { clientProgram, type TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

const dumper = clientProgram('pg_dump')
if (dumper === undefined) console.log('pg_dump is not installed: its tests are left out')

describe.runIf(dumper !== undefined)('large objects', () => {
  let server: TestServer
  const folder = mkdtempSync(join(tmpdir(), 'large-objects-'))
  beforeAll(async () => {
    server = await startTarget()
  })
  afterAll(async () => {
    rmSync(folder, { recursive: true })
    await server?.dispose()
  })

  test('psql brings a file in and out; a dump has its bytes, owner, rights and comment', {
    timeout: 300_000,
  }, async () => {
    const [given, back] = [join(folder, 'given'), join(folder, 'back')]
    const bytes = Buffer.from(Array.from({ length: 300_000 }, (_, i) => (i * i) >> 7))
    writeFileSync(given, bytes)
    const { out } = await psql(server, ['-At'], {
      input: `
        \\lo_import '${given}' 'a file'
        \\set object :LASTOID
        \\lo_export :object '${back}'
        create role reader;
        grant select on large object :object to reader;
        select md5(lo_get(:object)), obj_description(:object, 'pg_largeobject');
        create database copy;`,
      mergeErrors: true,
    })
    expect(readFileSync(back).equals(bytes), out).toBe(true)
    const at = ['-h', server.host, '-p', String(server.port), '-U', 'postgres']
    const dump = execFileSync(dumper!, [...at, 'alopex'], { encoding: 'utf8', maxBuffer: 1 << 24 })
    await psql(server, ['-q'], { input: dump, database: 'copy' })
    const list = `select md5(lo_get(oid)), obj_description(oid, 'pg_largeobject'), lomowner::regrole, lomacl from pg_largeobject_metadata`
    const copied = await psql(server, ['-At', '-c', list], { database: 'copy' })
    const original = await psql(server, ['-At', '-c', list])
    expect(copied.out).toBe(original.out)
    expect(copied.out.trim().split('|').slice(1)).toEqual([
      'a file',
      'postgres',
      '{postgres=rw/postgres,reader=r/postgres}',
    ])
    await psql(server, [
      '-c',
      'drop database copy',
      '-c',
      'select lo_unlink(oid) from pg_largeobject_metadata',
      '-c',
      'drop role reader',
    ])
  })

  test('a role is not dropped while one in another database is its own, or granted to it', async () => {
    await psql(server, ['-q'], { input: 'create database other; create role holder; create role guest;' })
    await psql(server, ['-q'], {
      database: 'other',
      input: `select lo_create(5), lo_create(6); alter large object 5 owner to holder;
        grant select on large object 6 to guest;`,
    })
    for (const role of ['holder', 'guest'])
      expect((await psql(server, ['-c', `drop role ${role}`])).err).toContain('1 object in database other')
    expect(await psql(server, ['-c', 'drop database other', '-c', 'drop role holder, guest'])).toMatchObject({
      err: '',
    })
  })

  // Two thousand million pages, of which three are there.
  test('a long object that is nearly empty is read, cut and removed at once', async () => {
    const { out } = await psql(server, ['-qAt'], {
      input: `
        select lo_create(4242) as object \\gset
        begin;
        select lo_open(:object, x'60000'::int) as opened \\gset
        select lo_truncate64(:opened, 4000000000000);
        select lo_put(:object, 2046, 'abcd'), lo_put(:object, 3999999999000, 'far');
        select lo_lseek64(:opened, 0, 2), lo_get(:object, 2044, 8), lo_get(:object, 3999999998999, 5);
        commit;
        select lo_get(:object, 2047, 2), lo_get(:object, 3999999999001, 3), lo_get(:object, 3999999999998, 9);
        select length(lo_get(:object, 1000, 1000000)), md5(lo_get(:object, 1000, 1000000));
        begin;
        select lo_truncate64(lo_open(:object, x'60000'::int), 2047);
        select lo_get(:object, 2044, 8);
        select lo_truncate64(lo_open(:object, x'60000'::int), 4000000000000);
        select lo_get(:object, 2044, 8), lo_get(:object, 3999999999000, 3);
        commit;
        select lo_unlink(:object);
        select count(*) from pg_largeobject where loid = :object;`,
      mergeErrors: true,
    })
    expect(out.trim().split('\n')).toEqual([
      '0',
      '|',
      '4000000000000|\\x0000616263640000|\\x0066617200',
      '\\x6263|\\x617200|\\x0000',
      '1000000|117b4cffeb3f803e2a9fc22d37122900',
      '0',
      '\\x000061',
      '0',
      '\\x0000610000000000|\\x000000',
      '1',
      '0',
    ])
  })
})

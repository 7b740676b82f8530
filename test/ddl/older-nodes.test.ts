/** While a cluster has nodes of an earlier release, DDL writes nothing that they would misread. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'
import { isCluster } from '../support/target.ts'

async function open(allKnow = (_novelty: string) => false) {
  const { ask, close, database } = await openEmbedded()
  onTestFinished(close)
  await ask('set enable_seqscan = off')
  const cluster = { allKnow, checkCommit() {}, unconfirmed() {} }
  Object.assign(database, { cluster })
  return { ask, upgrade: () => Object.assign(cluster, { allKnow: () => true }) }
}

test.skipIf(isCluster).each(['index', 'index concurrently'])(
  'create %s packs rows only after the upgrade',
  async (words) => {
    const { ask, upgrade } = await open()
    await ask(`create table t as select id, array[1] as a from generate_series(1, 5) id`)
    // Only a pack goes on proposing a deleted row.
    const proposedWithout = async (id: number) => {
      await ask(`delete from t where id = ${id}`)
      const plan = await ask(`explain (analyze, costs off) select * from t where a @> '{1}'`)
      return /Bitmap Index Scan.* rows=(\d+)/.exec(plan)?.[1]
    }
    await ask(`create ${words} i on t using gin (a)`)
    expect(await proposedWithout(1)).toBe('4')
    upgrade()
    await ask(`reindex ${words} i`)
    expect(await proposedWithout(2)).toBe('4')
  },
)

test.skipIf(isCluster)('new kinds of objects are refused until the upgrade', async () => {
  const { ask, upgrade } = await open()
  await ask(`create collation ci (provider = icu, deterministic = false, locale = 'und-u-ks-level2')`)
  const statements = [
    'create table n (a text[] collate ci unique)',
    'create extension postgres_fdw',
    'create extension bloom',
    'create foreign data wrapper w',
    'create text search configuration c (copy = english)',
    'create text search dictionary d (template = simple)',
    'grant select on pg_statistic to public',
    'grant set on parameter log_statement to public',
  ]
  for (const statement of statements) expect(await ask(statement)).toContain('55000')
  upgrade()
  for (const statement of statements) expect(await ask(statement)).toMatch(/^(CREATE|GRANT)/)
})

test.skipIf(isCluster)('a nondeterministic collation means the same to all nodes', async () => {
  const { ask, upgrade } = await open()
  const ignoresCase = async (name: string) => {
    await ask(`create collation ${name} (provider = icu, deterministic = false, locale = 'und-u-kc-true-ks-level1')`)
    return await ask(`select 'a' = 'A' collate ${name}`)
  }
  expect(await ignoresCase('early')).toMatch(/^t$/m)
  upgrade()
  expect(await ignoresCase('late')).toMatch(/^f$/m)
})

test.skipIf(isCluster).each(['index', 'index concurrently'])(
  'spellings stay until reindex %s after the upgrade',
  async (words) => {
    const { ask, upgrade } = await open((novelty) => novelty !== 'second-folding')
    await ask(`create collation ja (provider = icu, deterministic = false, locale = 'ja-u-ks-level1')`)
    await ask(`create table t (a varchar(9) collate ja primary key)`)
    await ask(`insert into t values ('£5'), ('เก'), ('カー')`)
    const expectTaken = async (...values: string[]) => {
      for (const value of values) expect(await ask(`insert into t values ('${value}')`)).toContain('23505')
    }
    await ask(`reindex ${words} t_pkey`)
    expect(await ask(`insert into t values ('カア')`)).toMatch(/^INSERT/)
    upgrade()
    for (const statement of ['alter table t alter a type varchar(20) collate ja', 'vacuum full t']) {
      expect(await ask(statement)).toMatch(/^(ALTER|VACUUM)/)
      await expectTaken('£5', 'เก')
    }
    expect(await ask(`reindex index t_pkey`)).toContain('23505')
    await ask(`delete from t where a collate "C" = 'カア'`)
    expect(await ask(`reindex ${words} t_pkey`)).toMatch(/^REINDEX/)
    await expectTaken('£5', 'เก', 'カア')
  },
)

test.skipIf(isCluster)('a parent that is reindexed before its child finds it under every spelling', async () => {
  const { ask, upgrade } = await open((novelty) => novelty !== 'second-folding')
  await ask(`create collation ja (provider = icu, deterministic = false, locale = 'ja-u-ks-level1');
    create table parent (a text collate ja primary key); create table child (a text collate ja unique references parent);
    insert into parent values ('カー'), ('x'); delete from parent where a = 'x'`)
  upgrade()
  await ask('reindex table parent')
  expect(await ask(`insert into child values ('カア')`)).toMatch(/^INSERT/)
  expect(await ask('delete from parent')).toContain('23503')
})

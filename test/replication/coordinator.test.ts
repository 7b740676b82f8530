/** Money moves between three databases, while the coordinator loses its sessions before or after each of its statements. */
import { expect, onTestFinished, test } from 'vitest'
import { InDoubtError, type Shard, TransactionCoordinator, TwoPhaseCommit } from '../../replication/replication.ts'
import { Config, Database } from '../../server/library/alopex.ts'

async function bank() {
  const open = async (): Promise<Database> => {
    const db = await Database.open(Config.default().path(':memory:').set('max_prepared_transactions', '10'))
    onTestFinished(() => db.close())
    await db.execute('CREATE TABLE account (n int CHECK (n >= 0), tag int UNIQUE DEFERRABLE INITIALLY DEFERRED)')
    await db.execute('INSERT INTO account VALUES (100, 1)')
    return db
  }
  const dbs = [await open(), await open(), await open()]
  const each = (text: string) => Promise.all(dbs.map(async (db) => (await db.query<{ n: number }>(text))[0]!.n))
  const coordinatorOf = (wrap = (shard: Shard) => shard) =>
    new TransactionCoordinator(Object.fromEntries(dbs.map((db, at) => [`shard'${at}`, wrap(db.pool)])))
  const prepared = () => each('SELECT count(*)::int AS n FROM pg_prepared_xacts')
  return { dbs, coordinatorOf, balances: () => each('SELECT n FROM account'), prepared }
}

async function transfer(coordinator: TransactionCoordinator, by = 1): Promise<TwoPhaseCommit> {
  const tx = await coordinator.begin()
  for (const [at, change] of [-2 * by, by, by].entries())
    await tx.executeOnShard(`shard'${at}`, { text: 'UPDATE account SET n = n + $1', values: [change] })
  return tx
}

test('all shards commit, or none', async () => {
  const { coordinatorOf, balances, prepared } = await bank()
  const coordinator = coordinatorOf()
  const tx = await transfer(coordinator)
  expect(tx).toBeInstanceOf(TwoPhaseCommit)
  expect(await balances()).toEqual([100, 100, 100])
  await coordinator.commit(tx)
  await expect(tx.executeOnShard("shard'0", 'SELECT')).rejects.toThrow('is over')
  await coordinator.rollback(await transfer(coordinator))
  for (const at of [0, 1, 2]) {
    const refused = await transfer(coordinator)
    await refused.executeOnShard(`shard'${at}`, 'INSERT INTO account VALUES (0, 1)')
    await expect(coordinator.commit(refused)).rejects.toMatchObject({ code: '23505' })
  }
  const failed = await transfer(coordinator)
  await expect(failed.executeOnShard('nowhere', 'SELECT')).rejects.toThrow('there is no shard')
  await expect(coordinator.commit(failed)).rejects.toThrow('there is no shard')
  await Promise.all([1, 2, 3].map(async () => coordinator.commit(await transfer(coordinator))))
  expect([await balances(), await prepared()]).toEqual([
    [92, 104, 104],
    [0, 0, 0],
  ])
})

test('another coordinator ends what a dead one has left', async () => {
  const { coordinatorOf, balances, prepared } = await bank()
  const outcomes = new Set<string>()
  for (let life = 0, moved = 0; !outcomes.has('answered'); life++) {
    let left = Number.POSITIVE_INFINITY
    const breathe = (): void => {
      if (left-- <= 0) throw new Error('lost')
    }
    const dying = coordinatorOf((shard) => ({
      async connect() {
        const session = await shard.connect()
        return {
          on: session.on.bind(session),
          off: session.off.bind(session),
          release: session.release,
          query: async (text, values) => {
            breathe()
            return session.query(text, values).finally(breathe)
          },
        }
      },
    }))
    const tx = await transfer(dying)
    left = life
    const told = await dying.commit(tx).then(
      () => 'answered',
      (error) => (error instanceof InDoubtError ? 'in doubt' : 'refused'),
    )
    await coordinatorOf().recover()
    const now = await balances()
    const hasMoved = now[1] !== 100 + moved
    if (hasMoved) moved++
    expect([now, await prepared()]).toEqual([
      [100 - 2 * moved, 100 + moved, 100 + moved],
      [0, 0, 0],
    ])
    outcomes.add(told).add(`${told} ${hasMoved}`)
  }
  expect([...outcomes].filter((each) => /true|false/.test(each))).toEqual([
    'refused false',
    'in doubt false',
    'in doubt true',
    'answered true',
  ])
})

test('a shard that is down keeps only its own transactions from being ended', async () => {
  const { dbs, coordinatorOf, prepared } = await bank()
  for (const first of ["shard'0", "shard'1"]) {
    const tx = await coordinatorOf().begin()
    const gid = `alopex:${tx.id}:0:${Buffer.from(first).toString('hex')}`
    await tx.executeOnShard(first, 'SELECT')
    await tx.executeOnShard("shard'2", `PREPARE TRANSACTION '${gid}'`)
    await tx.rollback()
  }
  const down: Shard = { connect: () => Promise.reject(new Error('it is down')) }
  await expect(coordinatorOf((shard) => (shard === dbs[0]!.pool ? down : shard)).recover()).rejects.toThrow('is down')
  expect(await prepared()).toEqual([0, 0, 1])
  expect(await coordinatorOf().recover()).toBe(1)
})

test('the decision waits for the disk, whatever the session prefers', async () => {
  const { dbs, coordinatorOf } = await bank()
  await dbs[0]!.execute(`CREATE TABLE seen (setting text);
    CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql
      AS $$ BEGIN INSERT INTO seen VALUES (current_setting('synchronous_commit')); RETURN NULL; END $$;
    CREATE CONSTRAINT TRIGGER at_commit AFTER UPDATE ON account INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION see()`)
  for (const setting of ['off', 'remote_apply']) {
    const tx = await transfer(coordinatorOf())
    await tx.executeOnShard("shard'0", `SET synchronous_commit = ${setting}`)
    await tx.commit()
  }
  expect(await dbs[0]!.query('TABLE seen ORDER BY 1')).toEqual([{ setting: 'on' }, { setting: 'remote_apply' }])
})

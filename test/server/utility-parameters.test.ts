/** Parameters of statements that are no queries, whose types the client leaves to the server, beside PostgreSQL. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'
import { bind, describe_, execute, parse, query, RawClient, sync } from './raw-client.ts'

const ROUTINES = `
  create procedure plain(a int) language plpgsql as 'begin raise notice ''%'', a; end';
  create procedure mixed(a date, out b text, inout c numeric, d int default 4) language plpgsql as 'begin b = a + d; c = c * 2; end';
  create procedure listed(inout total int, variadic parts int[]) language sql as 'select sum(p)::int from unnest(parts) p';
  create procedure alike(a anyelement, out b anyelement) language sql as 'select a'`
const [INT4, VOID] = [23, 2278]

describe.runIf(postgresBin() !== undefined)('parameters', () => {
  let servers: TestServer[]
  let clients: RawClient[]
  beforeAll(async () => {
    servers = await Promise.all([startAlopex(), startPostgres()])
    clients = await Promise.all(servers.map(({ port }) => RawClient.start(port)))
    for (const client of clients) {
      client.send(query(ROUTINES))
      await client.until('Z')
    }
  })
  afterAll(async () => {
    for (const client of clients) client.close()
    await Promise.all(servers.map((server) => server.dispose()))
  })

  test.each<[string, (string | null)[], number[]?]>([
    ['call plain($1)', ['1']],
    ['call plain($1 + length($2))', ['1', 'abc']],
    ['call plain($1)', ['one']],
    ['call plain($2)', ['1', '2']],
    ['call plain($1, $2)', ['1', null], [INT4, VOID]],
    ['call mixed($1, null, $2)', ['2020-02-27', '1.5']],
    ['call mixed($1, $2, $3, $4)', ['2020-02-27', null, '1.5', '2'], [0, VOID, 0, INT4]],
    ['call mixed(c => $1, b => $2, a => $3)', ['3', null, '2020-02-27']],
    ['call listed($1, $2, $3)', [null, '2', '3']],
    ['call listed($1, variadic $2)', [null, '{2,3}']],
    ['call alike($1::int8, $2)', ['5', null]],
    ['call absent($1)', ['1']],
    ['explain (costs off) create table made as select $1::int', ['1']],
    ['explain (costs off) select $1::int into made', ['1']],
    ['explain (costs off) declare c cursor for select $1::int', ['1']],
  ])('%s with %j', async (text, values, types = []) => {
    const [ours, theirs] = await Promise.all(
      clients.map((client) => {
        client.send(parse('', text, types), describe_('S'), bind('', '', values), execute('', 0), sync)
        return client.until('Z')
      }),
    )
    expect(ours).toEqual(theirs)
  })
})

/**
 * `npm run bench [-- quick] [-- vector] [-- NAME …]`: PostgreSQL 15 and Alopex side by side in one run.
 *
 *     npm run bench                   everything, about a quarter of an hour; writes docs/performance.md
 *     npm run bench -- quick          scale 1 and runs of 3 s; prints only
 *     npm run bench -- copy insert    the steps whose names contain one of the words (and pgbench -i before them)
 *     npm run bench -- vector …       vector indexes beside pgvector (vector.ts says what may follow); docs/performance-vectors.md
 *     npm run bench -- replicated     three nodes beside PostgreSQL with two standbys and three of etcd (replicated.ts)
 *     npm run bench -- distributed    three nodes with a Raft group for each range, beside one node and etcd (distributed.ts)
 *     npm run bench -- failover       how long a range, and the others, wait when its leader is killed (failover.ts)
 *     npm run bench -- scale          each operation on 1, 3 and 5 nodes, with one and ten million rows (scale.ts)
 *     npm run bench -- growth [MB]    how soon a fourth node has its share (growth.ts)
 *     npm run bench -- placement      the planner of a distributed cluster, with 1,000 nodes on paper (placement.ts)
 *     npm run bench -- embedded       the library, Parquet and the viewer beside their peers (embedded/)
 *     npm run bench -- threads        one thread beside one a core, and PostgreSQL (threads.ts)
 *     npm run bench -- shop …         an analyst's 60 queries, before and after ANALYZE (shop/shop.ts says what may follow)
 *     npm run bench -- doors          HTTP, keys and values, and gRPC beside fastify with pg, Redis and COPY (doors.ts)
 *     npm run bench -- before=FOLDER  beside an earlier checkout, instead of PostgreSQL (before.ts)
 *     npm run bench -- only-alopex …  without PostgreSQL
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'
import { isPgvectorInstalled } from '../support/target.ts'
import { benchBefore } from './before.ts'
import { benchDistributed } from './cluster/distributed.ts'
import { benchFailover } from './cluster/failover.ts'
import { benchGrowth } from './cluster/growth.ts'
import { benchPlacement } from './cluster/placement.ts'
import { benchReplicated } from './cluster/replicated.ts'
import { benchScale } from './cluster/scale.ts'
import { contest, type Result } from './contest.ts'
import { benchDoors } from './doors.ts'
import { benchEmbedded } from './embedded/embedded.ts'
import { report } from './report.ts'
import { writeResults } from './results.ts'
import { benchShop } from './shop/shop.ts'
import { type Plan, postgresVersion, steps, vectorSteps } from './steps.ts'
import { benchThreads } from './threads.ts'
import { benchVectors } from './vector/vector.ts'

// Node.js would read a system's certificates at each start, which takes as long as all of PostgreSQL's. No server here needs them.
delete process.env.NODE_EXTRA_CA_CERTS

async function bench(words: readonly string[]): Promise<void> {
  const isQuick = words.includes('quick')
  const bin = words.includes('only-alopex') ? undefined : postgresBin()
  const names = words.filter((word) => word !== 'quick' && word !== 'only-alopex')
  const folder = mkdtempSync(join(tmpdir(), 'alopex-bench-'))
  const plan: Plan = isQuick
    ? { scale: 1, seconds: 3, rounds: 1, folder }
    : { scale: 10, seconds: 5, rounds: 3, folder }
  const chosen = [...steps(plan), ...vectorSteps(plan, bin !== undefined && isPgvectorInstalled(bin))].filter(
    ({ name }) =>
      names.length === 0 ||
      name.startsWith('pgbench -i') ||
      names.some((word) => name.toLowerCase().includes(word.toLowerCase())),
  )

  const servers: TestServer[] = []
  const results: Result[] = []
  try {
    if (bin !== undefined) servers.push(await startPostgres())
    else console.log('without PostgreSQL 15: the figures stand alone')
    servers.push(await startAlopex())
    for (const step of chosen) results.push(await contest(step, servers, (text) => console.log(text)))
  } finally {
    for (const server of servers) await server.dispose()
    rmSync(folder, { recursive: true })
  }
  const postgres = bin === undefined ? 'without PostgreSQL' : postgresVersion(bin)
  const text = report(results, { mode: words.join(' '), postgres, scale: plan.scale })
  console.log(`\n${text}`)
  if (words.length === 0) writeResults('performance', 'beside PostgreSQL', text)
}

const words = process.argv.slice(2)
if (words.some((word) => word.startsWith('before='))) await benchBefore(words)
else if (words.includes('replicated')) await benchReplicated(words)
else if (words.includes('distributed')) await benchDistributed(words)
else if (words.includes('failover')) await benchFailover(words)
else if (words.includes('scale')) await benchScale(words)
else if (words.includes('growth')) await benchGrowth(words)
else if (words.includes('placement')) benchPlacement(words)
else if (words.includes('threads')) await benchThreads(words)
else if (words.includes('shop')) await benchShop(words)
else if (words.includes('doors')) await benchDoors(words)
else if (words.includes('embedded')) await benchEmbedded(words)
else await (words.includes('vector') ? benchVectors(words) : bench(words))

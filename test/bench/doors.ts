/**
 * `npm run bench -- doors [quick]`: the doors beside what people would take instead. One small client of raw sockets asks all of
 * them, each of its connections one request at a time.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { cpus, loadavg } from 'node:os'
import { DiscardClient } from '../support/discard-client.ts'
import { doorOf, sql } from '../support/doors.ts'
import { grpcClient } from '../support/grpc.ts'
import { freePort, startAlopex, startPostgres, type TestServer } from '../support/server.ts'
import { writeResults } from './results.ts'

const CONNECTIONS = 32
const WARMING_MS = 3000
const KEYS = 10_000
const VALUE = 'a value of some length, as a program would keep it'

/** How much was done, and in what time. */
interface Done {
  readonly count: number
  readonly ms: number
}

/** Of these processes and their children. Other work on the machine changes it less than the rates. */
function processorMs(pids: readonly number[]): number {
  const of = (pid: number | string): number => {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ')
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean)
    return [...fields.slice(11, 15).map((ticks) => 10 * Number(ticks)), ...children.map(of)].reduce((a, b) => a + b)
  }
  return pids.map(of).reduce((a, b) => a + b)
}

/** Requests for `ms`. `answered`: what every right answer has; each comes in one piece. */
async function rate(port: number, ms: number, requests: readonly Buffer[], answered: string): Promise<Done> {
  let next = 0
  const began = performance.now()
  const ask = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const socket = connect({ host: '127.0.0.1', port, noDelay: true })
        .on('error', reject)
        .on('close', () => resolve())
      const send = () => socket.write(requests[next++ % requests.length]!)
      socket.on('data', (answer: Buffer) => {
        if (!answer.includes(answered)) socket.destroy(new Error(`a wrong answer: ${answer}`))
        else if (performance.now() - began < ms) send()
        else socket.destroy()
      })
      send()
    })
  await Promise.all(Array.from({ length: CONNECTIONS }, ask))
  return { count: next, ms: performance.now() - began }
}

const forKeys = (request: (key: number) => string): Buffer[] =>
  Array.from({ length: KEYS }, (_, i) => Buffer.from(request(((i * 7919) % KEYS) + 1)))

async function saying(child: ChildProcess, pattern: RegExp): Promise<string> {
  for (let said = ''; ;) {
    said += (
      await Promise.race([
        once(child.stdout!, 'data'),
        once(child, 'exit').then(() => Promise.reject(new Error(`it ended: ${said}`))),
      ])
    )[0]
    if (pattern.test(said)) return said
  }
}

export async function benchDoors(words: readonly string[]): Promise<void> {
  const isQuick = words.includes('quick')
  const [roundMs, rounds, rows] = isQuick ? [1000, 1, 200_000] : [1000, 3, 1_000_000]
  const servers: TestServer[] = []
  const children: ChildProcess[] = []
  try {
    servers.push(await startPostgres())
    servers.push(await startAlopex({ args: ['--http-port', '0', '--grpc-port', '0'] }))
    const [postgres, alopex] = servers as [TestServer, TestServer]
    const fill = (name: string, count: number) =>
      `create table ${name} (id int primary key, balance int, note text); insert into ${name} select i, i % 1000, 'note ' || i from generate_series(1, ${count}) i; analyze ${name}`
    for (const server of servers) await sql(server, fill('accounts', KEYS), { user: 'postgres' })
    await sql(alopex, `${fill('many', rows)}; select alopex_enable('kv')`)
    await sql(alopex, `insert into alopex.kv select 'key' || i, '"${VALUE}"' from generate_series(1, ${KEYS}) i`)
    children.push(spawn(process.execPath, [new URL('doors-peer.js', import.meta.url).pathname, String(postgres.port)]))
    const peerPort = Number(await saying(children[0]!, /\n/))
    const redisPort = await freePort()
    children.push(spawn('redis-server', ['--bind', '127.0.0.1', '--port', String(redisPort), '--save', '']))
    await saying(children[1]!, /Ready to accept/)
    const filling = connect({ host: '127.0.0.1', port: redisPort })
    filling.write(`eval "for i = 1, ${KEYS} do redis.call('set', 'key' .. i, '${VALUE}') end" 0\r\n`)
    await once(filling, 'data')
    filling.destroy()

    const httpPort = Number(doorOf(alopex, 'HTTP').split(':')[1])
    const selects = forKeys((key) => {
      const body = JSON.stringify({ sql: 'select balance, note from accounts where id = $1', params: [key] })
      return `POST /v1/query HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n${body}`
    })
    const gets = forKeys((key) => `GET /kv?key=key${key} HTTP/1.1\r\nHost: localhost\r\n\r\n`)
    const redisGets = forKeys((key) => `*2\r\n$3\r\nGET\r\n$${`key${key}`.length}\r\nkey${key}\r\n`)
    const copier = await DiscardClient.connect(alopex)
    const db = grpcClient(alopex)
    const stream = async (): Promise<Done> => {
      const began = performance.now()
      const { path, requestSerialize } = db.Query
      const call = db.makeServerStreamRequest(path, requestSerialize, (bytes: Buffer) => bytes.length, {
        sql: 'select * from many',
      })
      await once(call.resume(), 'end')
      return { count: rows, ms: performance.now() - began }
    }
    const work = [
      {
        cells: [
          `\`POST /v1/query\`, one row by its key, ${CONNECTIONS} connections, requests/s`,
          'fastify and pg before PostgreSQL 15',
        ],
        bounds: [1.5, 3],
        pids: [children[0]!.pid!, postgres.pid],
        other: (ms: number) => rate(peerPort, ms, selects, '"note":"note '),
        own: (ms: number) => rate(httpPort, ms, selects, '"note":"note '),
      },
      {
        cells: [`\`GET /kv\`, ${CONNECTIONS} connections, requests/s`, "Redis' GET"],
        bounds: [0.15, 0.3],
        pids: [children[1]!.pid!],
        other: (ms: number) => rate(redisPort, ms, redisGets, VALUE),
        own: (ms: number) => rate(httpPort, ms, gets, VALUE),
      },
      {
        cells: [`gRPC \`Query\` of ${rows.toLocaleString('en')} rows, rows/s`, 'COPY out of the same server'],
        bounds: [0.3, 0.6],
        pids: [alopex.pid],
        other: async () => ({ count: rows, ms: (await copier.query('copy many to stdout')).ms }),
        own: stream,
      },
    ]
    const lines: string[] = []
    const measured = async (run: (ms: number) => Promise<Done>, pids: readonly number[], forMs: number) => {
      const before = processorMs(pids)
      const { count, ms } = await run(forMs)
      return { rate: (1000 * count) / ms, micros: (1000 * (processorMs(pids) - before)) / count }
    }
    for (const { cells, bounds, pids, other, own } of work) {
      const pairs: Awaited<ReturnType<typeof measured>>[][] = []
      for (let round = 0; round <= rounds; round++) {
        // The first round warms up.
        const ms = round === 0 ? WARMING_MS : roundMs
        pairs.push([await measured(other, pids, ms), await measured(own, [alopex.pid], ms)])
      }
      const medians = (figure: 'rate' | 'micros') =>
        [0, 1].map(
          (side) =>
            pairs
              .slice(1)
              .map((pair) => pair[side]![figure])
              .sort((a, b) => a - b)[rounds >> 1]!,
        )
      const [theirs, ours] = medians('rate') as [number, number]
      const costs = medians('micros')
        .map((micros) => micros.toFixed(1))
        .join(' / ')
      const ratio = ours / theirs
      const verdict = ratio >= bounds[1]! ? 'aim' : ratio >= bounds[0]! ? 'floor' : 'below'
      const shown = [theirs, ours].map((figure) => Math.round(figure).toLocaleString('en'))
      lines.push(
        `| ${[...cells, ...shown, ratio.toFixed(2), ...bounds.map((bound) => `≥ ${bound}`), verdict, costs].join(' | ')} |`,
      )
    }
    db.close()
    copier.close()
    const text = [
      `${new Date().toISOString().slice(0, 16).replace('T', ' ')} UTC, \`npm run bench -- ${words.join(' ')}\`: Node ${process.versions.node}, ${cpus().length} cores (${cpus()[0]?.model.trim()}), which the client shares; load ${loadavg()[0]!.toFixed(1)}. Medians of interleaved rounds.`,
      '',
      '| work | beside | that | Alopex | ratio | floor | aim | | processor µs for each: that / Alopex |',
      '| --- | --- | ---: | ---: | ---: | ---: | ---: | --- | ---: |',
      ...lines,
    ].join('\n')
    console.log(text)
    if (!isQuick) writeResults('performance', 'doors', text)
  } finally {
    for (const child of children) child.kill()
    for (const server of servers) await server.dispose()
  }
}

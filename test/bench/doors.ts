/**
 * `npm run bench -- doors [quick]`: the doors beside what people would take instead. One small client of raw sockets asks all of
 * them, each of its connections one request at a time.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { cpus } from 'node:os'
import { DiscardClient } from '../support/discard-client.ts'
import { doorOf, sql } from '../support/doors.ts'
import { grpcClient } from '../support/grpc.ts'
import { freePort, startAlopex, startPostgres, type TestServer } from '../support/server.ts'
import { writeResults } from './results.ts'

const CONNECTIONS = 32
const KEYS = 10_000
const VALUE = 'a value of some length, as a program would keep it'

/** Requests a second. `answered`: what every right answer has; each comes in one piece. */
async function rate(port: number, seconds: number, requests: readonly Buffer[], answered: string): Promise<number> {
  let count = 0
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
        else if (++count > 0 && performance.now() - began < seconds * 1000) send()
        else socket.destroy()
      })
      send()
    })
  await Promise.all(Array.from({ length: CONNECTIONS }, ask))
  return count / ((performance.now() - began) / 1000)
}

const forKeys = (request: (key: number) => string): Buffer[] =>
  Array.from({ length: KEYS }, (_, i) => Buffer.from(request(((i * 7919) % KEYS) + 1)))

async function saying(child: ChildProcess, pattern: RegExp): Promise<string> {
  for (let said = ''; ; ) {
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
  const [seconds, rounds, rows] = isQuick ? [1.5, 1, 200_000] : [2, 3, 1_000_000]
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
    const stream = async (): Promise<number> => {
      const began = performance.now()
      const { path, requestSerialize } = db.Query
      const call = db.makeServerStreamRequest(path, requestSerialize, (bytes: Buffer) => bytes.length, {
        sql: 'select * from many',
      })
      await once(call.resume(), 'end')
      return rows / ((performance.now() - began) / 1000)
    }
    const work = [
      {
        cells: [
          `\`POST /v1/query\`, one row by its key, ${CONNECTIONS} connections, requests/s`,
          'fastify and pg before PostgreSQL 15',
        ],
        bounds: [1.5, 3],
        other: () => rate(peerPort, seconds, selects, '"note":"note '),
        own: () => rate(httpPort, seconds, selects, '"note":"note '),
      },
      {
        cells: [`\`GET /kv\`, ${CONNECTIONS} connections, requests/s`, "Redis' GET"],
        bounds: [0.15, 0.3],
        other: () => rate(redisPort, seconds, redisGets, VALUE),
        own: () => rate(httpPort, seconds, gets, VALUE),
      },
      {
        cells: [`gRPC \`Query\` of ${rows.toLocaleString('en')} rows, rows/s`, 'COPY out of the same server'],
        bounds: [0.3, 0.6],
        other: async () => rows / ((await copier.query('copy many to stdout')).ms / 1000),
        own: stream,
      },
    ]
    const lines: string[] = []
    for (const { cells, bounds, other, own } of work) {
      const figures: [number[], number[]] = [[], []]
      // The first round warms up.
      for (let round = 0; round <= rounds; round++)
        for (const [i, run] of [other, own].entries()) figures[i]!.push(await run())
      const [theirs, ours] = figures.map((all) => all.slice(1).sort((a, b) => a - b)[rounds >> 1]!) as [number, number]
      const ratio = ours / theirs
      const verdict = ratio >= bounds[1]! ? 'aim' : ratio >= bounds[0]! ? 'floor' : 'below'
      const shown = [theirs, ours].map((figure) => Math.round(figure).toLocaleString('en'))
      lines.push(
        `| ${[...cells, ...shown, ratio.toFixed(2), ...bounds.map((bound) => `≥ ${bound}`), verdict].join(' | ')} |`,
      )
    }
    db.close()
    copier.close()
    const text = [
      `${new Date().toISOString().slice(0, 16).replace('T', ' ')} UTC, \`npm run bench -- ${words.join(' ')}\`: Node ${process.versions.node}, ${cpus().length} cores (${cpus()[0]?.model.trim()}), which the client shares. Medians of interleaved rounds.`,
      '',
      '| work | beside | that | Alopex | ratio | floor | aim | |',
      '| --- | --- | ---: | ---: | ---: | ---: | ---: | --- |',
      ...lines,
    ].join('\n')
    console.log(text)
    if (!isQuick) writeResults('performance', 'doors', text)
  } finally {
    for (const child of children) child.kill()
    for (const server of servers) await server.dispose()
  }
}

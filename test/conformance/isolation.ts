/**
 * PostgreSQL's isolation specs: a spec names steps of several sessions and the orders (permutations) to run them in. Its own
 * program, isolationtester, sends the steps, sees by the lock tables who waits, and prints what finished when. Here it runs
 * each spec on both servers; a permutation passes when it prints the same.
 *
 * A spec may also lie beside answers that were recorded (expected/NAME.out, NAME_1.out …), since some answers depend on
 * which session wakes up first: one of them is as good as what PostgreSQL says now.
 */
import { execFile } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { postgresBin, type TestServer } from '../support/server.ts'

/** A step that waits longer is cancelled, and the answer says so. */
const STEP_SECONDS_MAX = 20
const SPEC_MS_MAX = 90_000

/** Specs about something that this server does without: there is nothing to compare. */
const WITHOUT: Readonly<Record<string, string>> = {
  'reindex-concurrently-toast': 'long values have no tables of their own (TOAST)',
}

export interface Permutation {
  /** The names of its steps. */
  readonly steps: string
  readonly expected: string
  /** Undefined when the run ended before it. */
  readonly got: string | undefined
  /** The feature it needs that is answered with 0A000 here and served by PostgreSQL: there is nothing to compare. */
  readonly missing: string | undefined
}

/** Those of PostgreSQL's schedule, which leaves out what needs other settings; all where there is none. */
export function specNames(folder: string): string[] {
  const schedule = join(folder, 'isolation_schedule')
  const names = existsSync(schedule)
    ? [...readFileSync(schedule, 'utf8').matchAll(/^test: (\S+)$/gm)].map((match) => match[1]!)
    : readdirSync(join(folder, 'specs')).flatMap((file) => /^(.*)\.spec$/.exec(file)?.[1] ?? [])
  return names.sort()
}

/** isolationtester, which Debian's postgresql-server-dev and postgresql-15 install beside the programs, or ISOLATIONTESTER. */
export function isolationTester(): string | undefined {
  const paths = [
    process.env.ISOLATIONTESTER,
    join(postgresBin() ?? '', '../lib/pgxs/src/test/isolation/isolationtester'),
  ]
  return paths.find((path) => path !== undefined && existsSync(path))
}

export async function runSpec(
  folder: string,
  name: string,
  postgres: TestServer,
  alopex: TestServer,
): Promise<Permutation[]> {
  const spec = readFileSync(join(folder, 'specs', `${name}.spec`), 'utf8')
  const watch = await watchUnsupported(alopex)
  const [expected, got] = await Promise.all([
    test(spec, postgres.port),
    test(spec, watch.port).finally(() => watch.close()),
  ])
  const recorded = recordedAnswers(folder, name)
  const refusal = (printed: string, wanted: string) =>
    [...watch.messages].find((message) => printed.includes(message) && !wanted.includes(message))
  const answers = permutations(got.printed)
  const missingFromStart = answers.length <= 1 ? refusal(got.errors, expected.errors) : undefined
  return permutations(expected.printed).map((wanted, i) => {
    const answer = answers[i]
    const steps = wanted.slice(0, wanted.indexOf('\n'))
    const isRecorded = recorded.some((variant) => variant[i] === answer && answer?.startsWith(`${steps}\n`))
    return {
      steps,
      expected: isRecorded && answer !== undefined ? answer : wanted,
      got: answer === undefined || i < answers.length - 1 ? answer : `${answer}${got.errors}`,
      missing: WITHOUT[name] ?? missingFromStart ?? (answer === undefined ? undefined : refusal(answer, wanted)),
    }
  })
}

const START = /^starting permutation: /m
const permutations = (printed: string): string[] => printed.split(START).slice(1)

function recordedAnswers(folder: string, name: string): string[][] {
  const files = ['', ...Array.from({ length: 9 }, (_, i) => `_${i + 1}`)].map((suffix) =>
    join(folder, 'expected', `${name}${suffix}.out`),
  )
  return files.filter((file) => existsSync(file)).map((file) => permutations(readFileSync(file, 'utf8')))
}

interface Printed {
  readonly printed: string
  /** Why it stopped early, if it did. */
  readonly errors: string
}

function test(spec: string, port: number): Promise<Printed> {
  const env = {
    PGHOST: '127.0.0.1',
    PGPORT: `${port}`,
    PGUSER: 'postgres',
    PGAPPNAME: 'isolation',
    PGTZ: 'America/Los_Angeles',
    PGDATESTYLE: 'Postgres, MDY',
    PGOPTIONS: '-c intervalstyle=postgres_verbose',
    PGISOLATIONTIMEOUT: `${STEP_SECONDS_MAX}`,
  }
  return new Promise((resolve) => {
    const options = { env, maxBuffer: 1 << 28, timeout: SPEC_MS_MAX, killSignal: 'SIGKILL' } as const
    const child = execFile(isolationTester()!, ['dbname=isolation_regression'], options, (_error, printed, errors) =>
      resolve({ printed, errors: errors.replaceAll(/^unused step name: .*\n/gm, '') }),
    )
    child.stdin!.on('error', () => {})
    child.stdin!.end(spec)
  })
}

/**
 * A way to the server that notes the messages of its errors 0A000: isolationtester prints messages without their SQLSTATEs.
 */
async function watchUnsupported(server: TestServer) {
  const messages = new Set<string>()
  const door = createServer({ noDelay: true }, (client) => {
    const onward = connect({ host: server.host, port: server.port, noDelay: true })
    onward.on('data', (chunk) => {
      for (const [, message] of chunk.toString('latin1').matchAll(/\0C0A000\0M([^\0]*)\0/g)) messages.add(message!)
    })
    client.pipe(onward).pipe(client)
    for (const [socket, other] of [
      [client, onward],
      [onward, client],
    ] as const)
      socket.on('error', () => {}).on('close', () => other.destroy())
  })
  await new Promise<void>((resolve) => door.listen(0, '127.0.0.1', resolve))
  const { port } = door.address() as { port: number }
  return { port, messages: messages as ReadonlySet<string>, close: () => void door.close() }
}

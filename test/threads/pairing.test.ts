/** Sorting local clients' connections by their cores: the rules, and what the system tells of a real client. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { expect, test } from 'vitest'
import { clientCoreOf } from '../../server/socket-pump.ts'
import { balance } from '../../sql/session/threads/balance.ts'
import { coreToLend, PairingTrial } from '../../sql/session/threads/pairing.ts'

const cores = (text: string) => [...text].map(Number)

test.each([
  ['000011', '11', 1],
  ['0111', '1000', 0],
  ['5555', '3333', 3],
  ['0000', '0000', undefined],
  ['0012', '1122', undefined],
  ['0000', '0001', undefined],
])('with %s at home and %s lent, the other thread gets core %s', (home, lent, core) => {
  expect(coreToLend(cores(home), cores(lent))).toBe(core)
})

const movesAt = (busy: number, loans: number, free: number | undefined, isLocal = true) =>
  balance(
    { busy, asking: 8 - loans, arrived: 0, isLocal },
    [{ busy: loans / 8, loans, isReady: true, isAvailable: true }],
    () => free,
  )
const [TRIAL, CRAMPED, LOPSIDED] = [movesAt(1, 0, 0.3), movesAt(0.7, 4, 0), movesAt(1, 4, 0.7)]

test('little of a core is enough only for the first loans, and only to local clients', () => {
  expect(TRIAL).toMatchObject({ lent: [2], isTrial: true })
  for (const moves of [movesAt(1, 0, 0.3, false), movesAt(1, 2, 0.3), movesAt(1, 0, undefined)])
    expect(moves).toMatchObject({ lent: [0], isTrial: false })
  expect([CRAMPED, LOPSIDED, movesAt(0.1, 4, 0)].map(({ isCramped }) => isCramped)).toEqual([true, false, false])
})

test('a trial that sorts nothing ends, and is not repeated at once', () => {
  const trial = new PairingTrial()
  const fails = [TRIAL, CRAMPED, CRAMPED, CRAMPED].map((moves) => trial.fails(moves, false, moves !== TRIAL, 0))
  expect(fails).toEqual([false, false, false, true])
  expect([trial.isResting(1000), trial.isResting(60_000)]).toEqual([true, false])
})

test('one that sorts now and then goes on, until it leaves cores free', () => {
  const trial = new PairingTrial()
  trial.fails(TRIAL, false, false, 0)
  for (let look = 0; look <= 100; look++) expect(trial.fails(CRAMPED, look % 5 === 0, true, 0)).toBe(false)
  expect(trial.isResting(0)).toBe(false)
  expect(trial.fails(LOPSIDED, false, true, 0)).toBe(false)
  expect(trial.isResting(0)).toBe(true)
})

test('loans that a free core has justified are on no trial', () => {
  const trial = new PairingTrial()
  trial.fails(movesAt(1, 0, 0.7), false, false, 0)
  for (let look = 0; look < 100; look++) expect(trial.fails(CRAMPED, false, true, 0)).toBe(false)
})

test('a client that is bound to a core is seen there', async () => {
  const [, core] = /^Cpus_allowed_list:.*?(\d+)$/m.exec(readFileSync('/proc/self/status', 'utf8'))!
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const program = `net.connect(${(server.address() as { port: number }).port}, '127.0.0.1').resume().write('x')`
  const client = spawn('taskset', ['-c', core!, process.execPath, '-e', program])
  const [socket] = await once(server, 'connection')
  await once(socket, 'data')
  const seen = clientCoreOf(socket)
  socket.destroy()
  server.close()
  await once(client, 'exit')
  expect([seen, clientCoreOf(socket)]).toEqual([Number(core), undefined])
})

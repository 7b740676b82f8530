/** log_line_prefix: PostgreSQL's escapes, with and without a session. */
import { expect, test } from 'vitest'
import { linePrefix } from '../../server/monitoring/log-prefix.ts'

const time = Date.UTC(2026, 0, 31, 8, 15, 0, 123)
const session = {
  user: 'ann',
  database: 'shop',
  application: '',
  client: '10.0.0.7',
  port: 4711,
  startedAt: time - 5000,
  lines: { count: 0 },
}
const prefixes = (format: string) => [
  linePrefix(format)({ time, line: 3, process: 1004, session }),
  linePrefix(format)({ time, line: 7 }).replaceAll(String(process.pid), 'PID'),
]

test.each([
  ['%m [%p] ', '2026-01-31 08:15:00.123 UTC [1004] ', '2026-01-31 08:15:00.123 UTC [PID] '],
  ['%t %n %s ', '2026-01-31 08:15:00 UTC 1769847300.123 2026-01-31 08:14:55 UTC ', expect.stringMatching(/^2026-01/)],
  ['[%p]: %q%u@%d/%a ', '[1004]: ann@shop/[unknown] ', '[PID]: '],
  ['%h|%r|%e|', '10.0.0.7|10.0.0.7(4711)|00000|', '||00000|'],
  ['%-6u|%6u|%%|%y|', 'ann   |   ann|%||', '      |      |%||'],
  ['%999999999u', 'ann'.padStart(1000), ''.padStart(1000)],
  ['%l ', '3 ', '7 '],
  ['', '', ''],
])('%j', (format, ofSession, ofServer) => {
  expect(prefixes(format)).toEqual([ofSession, ofServer])
})

test('a socket of this machine', () => {
  expect(linePrefix('%r')({ time, line: 1, session: { ...session, client: undefined, port: undefined } })).toBe(
    '[local]',
  )
})

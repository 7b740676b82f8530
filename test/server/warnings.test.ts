/** What is said at every start, and what is not. */
import { expect, test } from 'vitest'
import { defaultRules, parseHba } from '../../server/auth/hba.ts'
import {
  type Access,
  clientsMax,
  warnOfAccess,
  warnOfSettings,
  warnOfSurroundings,
  warnOfVariables,
} from '../../server/config/warnings.ts'
import type { Role } from '../../sql/session/session.ts'
import { oid } from '../../storage/keys/brand.ts'

const role = (name: string, password?: string): Role => ({
  oid: oid(10),
  name,
  canLogin: true,
  superuser: true,
  password,
  validUntil: undefined,
  connectionLimit: -1,
})
const access = (more: Partial<Access>): string =>
  warnOfAccess({
    config: { data: '/srv/my data', host: '127.0.0.1', hba: undefined },
    rules: defaultRules(false),
    superusers: [role('postgres', 'SCRAM-SHA-256$…')],
    uid: 1000,
    ...more,
  }).join('\n')

test('an ordinary user and superusers with passwords: nothing', () => expect(access({})).toBe(''))

test('root, with the command that makes it another user', () =>
  expect(access({ uid: 0 })).toMatch(/^running as root: .*chown -R alopex '\/srv\/my data'/))

test('superusers without a password, by who can reach them', () => {
  const superusers = [role('postgres', 'SCRAM-SHA-256$…'), role('Ann "A"')]
  expect(access({ superusers })).toMatch(
    /^every user of this machine can connect without a password as Ann "A", who may do everything. .*ALTER ROLE "Ann ""A""" PASSWORD/,
  )
  const config = { data: '.', host: '*', hba: undefined }
  expect(access({ superusers, config, rules: defaultRules(true) })).toMatch(
    /^other machines can connect without a password as Ann/,
  )
  // Without --insecure-listen a password is asked for from elsewhere.
  expect(access({ superusers, config })).toMatch(/^every user of this machine/)
})

test('an HBA file that trusts: its line', () => {
  const config = { data: '.', host: '*', hba: 'hba.conf' }
  const rules = parseHba('# mine\nhost all all all trust\n', 'hba.conf')
  expect(access({ config, rules })).toMatch(/^other machines can .* instead of trust in hba.conf:2$/)
})

test('few descriptors, little memory, a nearly full disk', () => {
  const enough = { openFilesMax: Number.POSITIVE_INFINITY, memoryBytes: 4e9, diskBytes: 1e11 }
  expect(warnOfSurroundings(enough, 100)).toEqual([])
  expect(warnOfSurroundings({ ...enough, openFilesMax: 256 }, 100)[0]).toContain(
    '40 clients at most are let in, not 100',
  )
  expect(warnOfSurroundings({ ...enough, memoryBytes: 512 << 20 }, 100)[0]).toContain('only 512 MiB of memory')
  expect(warnOfSurroundings({ ...enough, diskBytes: 100 << 20 }, 100)[0]).toContain('only 100 MiB are free')
  expect(clientsMax(16)).toBe(1)
})

test('settings that change nothing, with where they were set', () => {
  const settings = new Map([
    ['work_mem', '1MB'],
    ['fsync', 'off'],
    ['full_page_writes', 'on'],
    ['my.own', '1'],
  ])
  expect(warnOfSettings({ settings, settingOrigins: new Map([['fsync', 'alopex.toml:3: fsync']]) })).toEqual([
    'alopex.toml:3: fsync has no effect: every commit is durable before it is acknowledged',
  ])
})

test('variables that nothing reads, with the one that was meant', () => {
  const ignored = (name: string): string => warnOfVariables({ [name]: '1', PATH: '/bin', ALOPEX_PORT: '1' }).join('\n')
  expect(ignored('ALOPEX_PORTT')).toBe('the variable ALOPEX_PORTT is unknown and ignored: did you mean ALOPEX_PORT?')
  expect(ignored('alopex_log_level')).toContain('did you mean ALOPEX_LOG_LEVEL?')
  expect(ignored('ALOPEX_LISTEN_ADDRESSES')).toContain('did you mean ALOPEX_HOST?')
  expect(ignored('ALOPEX_WORK_MEM')).toContain('settings are given as -c work_mem=…')
  expect(ignored('ALOPEX_COLOUR_SCHEME')).toContain('--help')
  for (const known of ['ALOPEX_PASSWORD', 'ALOPEX_CONFIG', 'ALOPEX_BENCH_FOLDER']) expect(ignored(known)).toBe('')
  expect(ignored('ALOPEX_SERVICE_HOST')).toBe('')
  expect(ignored('ALOPEX_REPLICA_PORT_5432_TCP_ADDR')).toBe('')
})

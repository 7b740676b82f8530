/** Flags over environment over file over defaults; what is wrong is said with its place. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { type Config, hostsOf, readConfig, variableOfSetting } from '../../server/config/config.ts'
import { wrongSettings } from '../../server/config/configuration.ts'
import { beginLinesWith, createLog } from '../../server/monitoring/log.ts'
import { coresOfQuota } from '../../server/threads/cores.ts'

const folder = mkdtempSync(join(tmpdir(), 'alopex-config-'))
afterAll(() => rmSync(folder, { recursive: true }))
function file(text: string): string {
  const path = join(folder, 'alopex.toml')
  writeFileSync(path, text)
  return path
}
const read = (args: string[], environment: Record<string, string> = {}): Config => {
  const config = readConfig(args, environment, '1.2.3')
  if ('text' in config) throw new Error(config.text)
  return config
}

describe('precedence', () => {
  test('defaults', () => {
    expect(read([])).toMatchObject({
      port: 5432,
      host: '127.0.0.1',
      data: './data',
      logLevel: 'info',
      insecureListen: false,
    })
  })
  test('flags over environment over file', () => {
    const config = file(
      'port = 1\nhost = "127.0.0.2"\ndata = "from-file"\nlog-level = "warn"\n[settings]\nwork_mem = "1MB"\ngeqo = false\n',
    )
    expect(
      read(['--config', config, '--port', '3', '-c', 'work_mem=2MB', '-c', 'search-path=a,b'], {
        ALOPEX_PORT: '2',
        ALOPEX_HOST: '127.0.0.3',
        ALOPEX_LOG_LEVEL: '',
      }),
    ).toMatchObject({
      port: 3,
      host: '127.0.0.3',
      data: 'from-file',
      logLevel: 'warn',
      settings: new Map([
        ['work_mem', '2MB'],
        ['geqo', 'false'],
        ['search_path', 'a,b'],
      ]),
    })
    expect(read([], { ALOPEX_CONFIG: config }).port).toBe(1)
  })
  test("PostgreSQL's names of options are those options", () => {
    const settings = ['port=6000', 'listen_addresses=localhost', 'unix_socket_directories=/run', 'data_directory=/srv']
    const args = settings.flatMap((setting) => ['-c', setting])
    const same = { port: 6000, host: 'localhost', socketDir: '/run', data: '/srv', settings: new Map() }
    expect(read(args)).toMatchObject(same)
    expect(read(['--config', file('[settings]\nport = 6000\n')], { ALOPEX_PORT: '7000' }).port).toBe(7000)
    expect(read([...args, '--port', '6001']).port).toBe(6001)
  })
  test('ssl agrees with the files', () => {
    const files = ['--tls-cert', 'c', '--tls-key', 'k']
    expect(read([...files, '-c', 'ssl=off']).tlsCert).toBeUndefined()
    expect(read([...files, '-c', 'ssl=on']).tlsCert).toBe('c')
    expect(() => read(['-c', 'ssl=on'])).toThrow('-c ssl wants a certificate: --tls-cert and --tls-key')
  })
  test('threads are counted, or follow the cores', () => {
    expect(read([]).threads).toBe(read(['--threads', 'auto']).threads)
    expect(read([], { ALOPEX_THREADS: '3' }).threads).toBe(3)
    expect(read(['--config', file('threads = 4')]).threads).toBe(4)
    expect(read(['--threads', 'auto']).threads).toBeLessThanOrEqual(availableParallelism())
    for (const wrong of ['0', '65', '1.5', 'many'])
      expect(() => read(['--threads', wrong])).toThrow(
        `--threads must be auto or a whole number from 1 to 64, not "${wrong}"`,
      )
  })
  test("a control group's quota bounds the cores", () => {
    const cores = (files: Record<string, string>) => coresOfQuota((name) => files[name] ?? '')
    expect(cores({})).toBe(Infinity)
    expect(cores({ '/sys/fs/cgroup/cpu.max': 'max 100000\n' })).toBe(Infinity)
    expect(cores({ '/sys/fs/cgroup/cpu.max': '50000 100000\n' })).toBe(1)
    const nested = { '/sys/fs/cgroup/a/cpu.max': '250000 100000\n', '/sys/fs/cgroup/a/b/cpu.max': '800000 100000\n' }
    expect(cores({ '/proc/self/cgroup': '0::/a/b\n', ...nested })).toBe(3)
    const period = { '/sys/fs/cgroup/cpu/cpu.cfs_period_us': '100000\n' }
    expect(cores({ '/sys/fs/cgroup/cpu/cpu.cfs_quota_us': '-1\n', ...period })).toBe(Infinity)
    expect(cores({ '/sys/fs/cgroup/cpu/cpu.cfs_quota_us': '200000\n', ...period })).toBe(2)
  })
  test('max-connections is a setting', () => {
    expect(read(['--max-connections', '7']).settings.get('max_connections')).toBe('7')
    expect(read([], { ALOPEX_MAX_CONNECTIONS: '8' }).settings.get('max_connections')).toBe('8')
  })
  test("a service's address that Kubernetes tells is no option", () => {
    expect(read([], { ALOPEX_PORT: 'tcp://10.0.0.7:5432' }).port).toBe(5432)
  })
  test('help and version', () => {
    expect(readConfig(['--version'], {}, '1.2.3')).toEqual({ text: '1.2.3\n' })
    const help = readConfig(['--help'], {}, '1.2.3')
    for (const word of [
      '--port',
      '--host',
      '--data',
      '--config',
      '--log-level',
      '--tls-cert',
      '--hba',
      '--insecure-listen',
      '-c, --set',
    ]) {
      expect('text' in help && help.text).toContain(word)
    }
  })
})

describe('errors', () => {
  test.each([
    [['--prot', '1'], "unknown option '--prot'"],
    [['--port'], "option '--port <port>' argument missing"],
    [['--port', 'x'], 'port must be a whole number from 0 to 65535, not "x"'],
    [['--port', '70000'], 'port must be a whole number from 0 to 65535'],
    [['--log-level', 'loud'], 'log-level must be one of'],
    [['-c', 'nonsense'], '-c nonsense requires a value'],
    [['extra'], 'too many arguments'],
    [['--tls-cert', 'x'], '--tls-cert and --tls-key go together'],
    [['--config', '/no/such/file'], 'could not read /no/such/file'],
    [['--host', '0.0.0.0'], 'refusing to listen on 0.0.0.0'],
    [['--host', '*'], 'refusing to listen on *'],
    [['--host', '192.0.2.1'], 'refusing to listen on 192.0.2.1'],
    [['--host', '127.0.0.1,192.0.2.1'], 'refusing to listen on 127.0.0.1,192.0.2.1'],
    [['--host', ''], 'there is nothing to listen on'],
  ])('%j', (args, message) => {
    expect(() => read(args)).toThrow(message)
  })
  test.each(['constructor', '__proto__'])('%s is no setting', (name) => {
    for (const args of [
      ['--config', file(`[settings]\n${name} = 1\n`)],
      ['-c', `${name}=1`],
    ])
      expect(wrongSettings(read(args)).join()).toContain(`unrecognized configuration parameter "${name}"`)
    expect(variableOfSetting(name)).toBeUndefined()
  })
  test('tables about clusters', () => {
    const text = `[replication]
replication_factor = 3
consistency_level = "all"    # one, quorum, all

[raft]
election_timeout_min = 150
election_timeout_max = 300
heartbeat_interval = 50

[sharding]
strategy = "hash"   # hash, range
shard_count = 16
auto_rebalance = true
`
    const { replication, timing } = read(['--config', file(text)])
    expect(replication).toBe('sync')
    expect(timing).toEqual({ electionMinMs: 150, electionMaxMs: 300, heartbeatMs: 50 })
    expect(read(['--config', file(text), '--replication', 'async']).replication).toBe('async')
    expect(read(['--config', file('replication = "async"')]).replication).toBe('async')
    expect(read([]).timing).toBeUndefined()
    expect(read(['--config', file(text)]).settings.get('alopex.replication_factor')).toBe('3')
    const shards = (table: string) => read(['--config', file(`[sharding]\n${table}`)]).settings.get('alopex.kv_shards')
    const tables = ['shard_count = 8', 'shard_count = 1000', 'strategy = "range"', 'strategy = "hash"']
    expect(tables.map(shards)).toEqual(['8', '64', '1', undefined])
  })
  test('beyond this machine by TLS or on demand', () => {
    expect(read(['--host', '0.0.0.0', '--insecure-listen']).insecureListen).toBe(true)
    expect(read(['--host', '0.0.0.0', '--tls-cert', 'c', '--tls-key', 'k']).tlsCert).toBe('c')
  })
  test.each([
    ['port = 1\nprot = 2\n', ':2: unknown key "prot"'],
    ['[constructor]\nname = 1\n', ':1: unknown key "constructor"'],
    ['[raft]\nconstructor = 1\n', ':2: unknown key "constructor" in [raft]'],
    ['[setings]\nx = 1\n', ':1: unknown key "setings"'],
    ['port = [1]\n', ':1: port must be a string, a number or a boolean'],
    ['[settings]\nx = {}\n', ':2: x must be a string, a number or a boolean'],
    ['port = \n', ':1: Invalid TOML document'],
    ['data = ""\n', ':1: data must not be empty'],
    ['data = true\n', ':1: data must be text, not true'],
    ['port = 1\n[settings]\nwork_mem = "1MB"\nport = {}\n', ':4: port must be a string'],
    ['[replication]\nconsistency_level = "two"\n', ':2: consistency_level must be one of one, quorum, all, not "two"'],
    ['[replication]\nfactor = 3\n', ':2: unknown key "factor" in [replication]'],
    ['[raft]\n\nheartbeat_interval = 0\n', ':3: heartbeat_interval must be a whole number from 1 to 60000, not 0'],
    [
      '[raft]\nelection_timeout_min = 300\nelection_timeout_max = 150\nheartbeat_interval = 50\n',
      ':2: election_timeout_min: the longest',
    ],
    ['[sharding]\nstrategy = "list"\n', ':2: strategy must be one of hash, range, not "list"'],
  ])('in the file: %j', (text, message) => {
    expect(() => read(['--config', file(text)])).toThrow(`alopex.toml${message}`)
  })
})

test('the log: lines of a session are numbered, with SQLSTATE and source where they are asked for', () => {
  const lines: string[] = []
  const log = createLog('info', (line) => lines.push(line))
  beginLinesWith('%l ')
  const session = { user: 'ann', database: 'shop', startedAt: 0, lines: { count: 0 } }
  const source = { code: '22012', message: 'division by zero', hasPosition: false }
  log.error({ session, source, detail: 'so', statement: 'select\n1/0' }, source.message)
  log.info({ session, severity: 'NOTICE' }, 'hello')
  beginLinesWith('%m [%p] ')
  expect(lines.join('')).toBe(`1 ERROR:  22012: division by zero
2 DETAIL:  so
3 LOCATION:  int4div, int.c:869
4 STATEMENT:  select
\t1/0
5 NOTICE:  hello
`)
})

test('the log: one line an entry, whatever is in it', () => {
  const lines: string[] = []
  const log = createLog('info', (line) => lines.push(line))
  log.debug('hidden')
  log.info({ user: 'x', n: 1 }, 'hello\nFATAL:  forged\u001b[2J')
  log.error({ err: new Error('a reason') }, 'it broke')
  expect(lines[0]).toMatch(
    /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3} UTC LOG: {2}hello\n\tFATAL: {2}forged\\x1b\[2J user=x n=1\n$/,
  )
  expect(lines[1]).toMatch(/ERROR: {2}it broke\n\tError: a reason\n\t {4}at /)
  expect(lines).toHaveLength(2)
})

test('what ALTER SYSTEM has written neither stops a start nor overrules a flag', () => {
  writeFileSync(
    join(folder, 'alopex.auto.toml'),
    '[settings]\nTimeZone = "CET"\nssl_ca_file = ""\nunix_socket_directories = ""\n',
  )
  const config = read(['--data', folder, '--config', file('[settings]\ntimezone = "EST"\n'), '-c', 'timezone=UTC'])
  expect([config.tlsCa, config.socketDir, ...config.settings.values()]).toEqual([undefined, undefined, 'UTC'])
})

test('settings that are options count in whichever case they are written', () => {
  expect(read(['-c', 'HBA_File=rules', '--config', file('[settings]\nPort = 7')])).toMatchObject({
    hba: 'rules',
    port: 7,
  })
  expect(() => read(['-c', 'SSL=on'])).toThrow('wants a certificate')
})

test('a byte order mark is no part of the first password', () => {
  expect(read(['--password-file', file('\ufeffsecret\r\n')]).firstPassword).toBe('secret')
})

test('an address that a list has twice is listened on once', () => {
  expect(['localhost, 127.0.0.1', '0.0.0.0,::', '::1,127.0.0.1,::1'].map(hostsOf)).toEqual([
    ['localhost'],
    ['*'],
    ['::1', '127.0.0.1'],
  ])
})

test('a reload reads what ALTER SYSTEM wrote in the folder that is open, whichever is named now', () => {
  const data = mkdtempSync(join(folder, 'data-'))
  writeFileSync(join(data, 'alopex.auto.toml'), '[settings]\nlog_statement = "ddl"\n')
  const config = read(['--config', file(`data = "${data}"`)])
  file('data = "elsewhere"')
  expect(config.again()).toMatchObject({ data: 'elsewhere', settings: new Map([['log_statement', 'ddl']]) })
})

/**
 * Three test files at a time, most in a process of their own: two cores must be enough, and tests of clusters often wait. The
 * limits only end what hangs: no test passes or fails by how fast the machine is.
 */
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config'
import { parseCLI } from 'vitest/node'
import { isLong } from './support/rounds.ts'
import { sharingFiles } from './support/shared-workers.ts'
import { strippedSources } from './support/stripped-sources.ts'

// PGHOST and its kin would send the commands under test to a server of the developer's own.
for (const name of Object.keys(process.env)) if (/^PG[A-Z]/.test(name)) delete process.env[name]
// Each of some thousand processes would read them as it starts, and none leaves this machine.
delete process.env.NODE_EXTRA_CA_CERTS

const ALL = ['test/**/*.test.ts']
/** With these, modules are replaced for each file, or a cluster is shared. */
const isVaried = process.env.ALOPEX_TEST_RANGE_ROWS !== undefined || process.env.TEST_NODES !== undefined
const { filter, options } = parseCLI(['vitest', ...process.argv.slice(2)])
/** Whoever names files, folders or tests gets all of them. */
const isWhole = isLong || filter.length > 0 || options.testNamePattern !== undefined
const sharing = sharingFiles()
const projects = [
  { extends: true, test: { name: 'apart', include: ALL, exclude: sharing } },
  { extends: true, test: { name: 'together', include: sharing, isolate: false } },
] satisfies TestProjectInlineConfiguration[]

export default defineConfig({
  // support/tiny-ranges.ts replaces a module, which only Vitest's own loader can.
  plugins: process.env.ALOPEX_TEST_RANGE_ROWS === undefined ? [strippedSources] : [],
  test: {
    setupFiles: [
      'test/support/parser.ts',
      'test/support/properties.ts',
      'test/support/tiny-ranges.ts',
      'test/support/late-optimizer.ts',
    ],
    globalSetup: ['test/support/shared-cluster.ts'],
    ...(isVaried ? { include: ALL } : { projects }),
    tags: [{ name: 'slow', description: 'A rare turn of events that takes many seconds to bring about.' }],
    ...(!isWhole && { tagsFilter: ['!slow'] }),
    env: {
      // Whatever cores the machine has; tests of more threads ask for them.
      ALOPEX_THREADS: '1',
      ...(!isLong && { ALOPEX_TEST_OPTIMIZER_CALLS: '60000' }),
    },
    pool: 'forks',
    // Those that share a cluster take turns.
    maxWorkers: process.env.TEST_NODES === undefined ? 3 : 1,
    testTimeout: 120_000,
    hookTimeout: 120_000,
    expect: { poll: { timeout: 100_000, interval: 20 } },
    teardownTimeout: 15_000,
  },
})

/**
 * The server a test of clients runs against: Alopex; with TEST_TARGET=postgres, PostgreSQL 15, which shows that the test
 * itself is right; with TEST_NODES=3, a distributed cluster with tiny ranges.
 */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { postgresBin, startAlopex, startPostgres, type TestServer, THREADINGS } from './server.ts'
import { startAsOneServer } from './tiny-cluster.ts'

export const isPostgres = process.env.TEST_TARGET === 'postgres'

export const isCluster = process.env.TEST_NODES === '3'

/** `args` are for Alopex. */
export function startTarget(args: readonly string[] = []): Promise<TestServer> {
  if (isPostgres) return startPostgres()
  return isCluster ? startThreeNodes(args) : startAlopex({ args })
}

export function startThreeNodes(args: readonly string[]): Promise<TestServer> {
  const { ALOPEX_TEST_RANGE_ROWS: rows = 11, ALOPEX_TEST_RANGE_HOLDERS: holders = 2 } = process.env
  return startAsOneServer({ rows: Number(rows), holders: Number(holders), args })
}

export interface Target {
  readonly name: string
  readonly isSample: boolean
  start(): Promise<TestServer>
}
const onThreads = THREADINGS.map(({ name, args, isSample }) => ({ name, isSample, start: () => startTarget(args) }))
/** For suites that run again, or a sample of them, with three threads and on three nodes. */
export const TARGETS: readonly Target[] =
  isCluster || onThreads.length === 1
    ? onThreads.slice(0, 1)
    : [...onThreads, { name: 'three nodes', isSample: true, start: () => startThreeNodes([]) }]

/** Alopex has vectors; PostgreSQL where pgvector is installed beside it. */
export const hasVectors = !isPostgres || isPgvectorInstalled(postgresBin()!)

export function isPgvectorInstalled(bin: string): boolean {
  const shared = execFileSync(join(bin, 'pg_config'), ['--sharedir'], { encoding: 'utf8' }).trim()
  return existsSync(join(shared, 'extension', 'vector.control'))
}

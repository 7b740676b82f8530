/**
 * Statements that a file brings with it. Whoever wrote the file did not have the rights of the one who imports it: only what an export
 * writes is taken, and each text goes as one statement.
 */
import type { Node } from '@pgsql/types'
import type pg from 'pg'
import { parse, parserReady } from '../../sql/parser/parser.ts'
import { ConfigError } from '../config/config.ts'
import type { Schema } from './schema.ts'

/** In the extended protocol a message has one statement: text that is quoted in another way than it seems is an error, not several. */
export function runOne(client: pg.ClientBase, text: string): Promise<pg.QueryResult> {
  const query: pg.QueryConfig & { readonly queryMode: 'extended' } = { text, queryMode: 'extended' }
  return client.query(query)
}

type Kind = Node extends infer Each ? (Each extends unknown ? keyof Each : never) : never
type Tree<K extends Kind> = Extract<Node, Record<K, unknown>>[K & keyof Extract<Node, Record<K, unknown>>]

const TABLE_CHANGES = new Set<string | undefined>([
  'AT_AddConstraint',
  'AT_AttachPartition',
  'AT_AddInherit',
  'AT_EnableTrig',
  'AT_EnableAlwaysTrig',
  'AT_EnableReplicaTrig',
  'AT_DisableTrig',
  'AT_AddOf',
  'AT_SetRelOptions',
  'AT_ReplicaIdentity',
  'AT_ClusterOn',
  'AT_SetStatistics',
  'AT_SetOptions',
  'AT_SetStorage',
  'AT_SetLogged',
  'AT_SetUnLogged',
])
const VIEW_CHANGES = new Set<string | undefined>(['AT_SetRelOptions', 'AT_ColumnDefault'])
const POSITION = /^SELECT setval\( ?E?'(?:[^'\\]|''|\\\\)+', -?\d+(?:, false)?\)$/
const always = (): boolean => true

/** What schema.ts writes, by the parser's names. */
const KINDS: { readonly [K in Kind]?: (tree: Tree<K>, text: string) => boolean } = {
  CreateSchemaStmt: ({ schemaElts, authrole }) => schemaElts === undefined && authrole === undefined,
  CreateExtensionStmt: always,
  CreateEnumStmt: always,
  CompositeTypeStmt: always,
  CreateDomainStmt: always,
  AlterDomainStmt: ({ subtype }) => subtype === 'C',
  CreateSeqStmt: always,
  CreateFunctionStmt: always,
  CreateStmt: always,
  AlterTableStmt: ({ cmds, objtype }) => {
    const changes = objtype === 'OBJECT_VIEW' ? VIEW_CHANGES : TABLE_CHANGES
    return cmds?.every((each) => 'AlterTableCmd' in each && changes.has(each.AlterTableCmd.subtype)) === true
  },
  IndexStmt: always,
  AlterSeqStmt: ({ options }) =>
    options?.every((each) => 'DefElem' in each && each.DefElem.defname === 'owned_by') === true,
  CreateRangeStmt: always,
  DefineStmt: ({ kind = '' }) => /^OBJECT_(COLLATION|AGGREGATE|TSDICTIONARY|TSCONFIGURATION)$/.test(kind),
  AlterTSConfigurationStmt: ({ kind }) => kind === 'ALTER_TSCONFIG_ADD_MAPPING',
  ViewStmt: always,
  CreateTableAsStmt: ({ objtype }) => objtype === 'OBJECT_MATVIEW',
  CreateTrigStmt: always,
  CreateStatsStmt: always,
  AlterStatsStmt: always,
  CommentStmt: always,
  SelectStmt: (_, text) => POSITION.test(text),
}

/** Throws where the file says more than an export does. */
export async function requireExported(file: string, schema: Schema): Promise<void> {
  await parserReady
  for (const text of [schema, ...(schema.needs ?? [])].flatMap(({ before, after }) => [...before, ...after])) {
    const refusal = `${file} has a statement that no export writes: ${text.slice(0, 200)}`
    const isKnown = await isExported(text).catch((error: unknown) => {
      throw new ConfigError(`${refusal}\n  ${(error as Error).message}`)
    })
    if (!isKnown) throw new ConfigError(refusal)
  }
}

async function isExported(text: string): Promise<boolean> {
  const [only, ...more] = await parse(text)
  if (only === undefined || more.length > 0) return false
  const [kind, tree] = Object.entries(only.node)[0] as [Kind, never]
  return KINDS[kind]?.(tree, text) === true
}

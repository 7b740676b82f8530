/** EXPLAIN (PostgreSQL 15 manual, SQL commands): what is asked for, the plan, and with ANALYZE a run whose rows go nowhere. */

import type { ExplainStmt, Node } from '@pgsql/types'
import { survivors } from '../../catalog/partitions/prune.ts'
import { type BufferUse, type Instrument, Instruments, type TriggerCalls, usedSince } from '../../executor/operator.ts'
import { effortText } from '../../executor/vector/vector-effort.ts'
import { explainTree } from '../../planner/explain/explain.ts'
import { explainText, explainTreeAs, noPlanAs, type TreeFormat } from '../../planner/explain/explain-format.ts'
import type { ExplainNode } from '../../planner/explain/explain-node.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import { newPortal, type Portal } from '../portal.ts'
import { selectInto } from '../select-into.ts'
import type { Field } from '../session.ts'
import { allSettings } from '../settings/definitions.ts'
import { fieldOf, fittedTo, isQueryNode, type PreparedQuery, type Statement } from '../statement.ts'
import { shownPlan } from '../threads/parallel.ts'
import { define, utilityFor } from '../utility.ts'
import type { UtilityCall } from '../utility-call.ts'
import { forFirstRows } from './cursor-plans.ts'
import { isReadLater } from './cursors.ts'
import { executeParameters, preparedStatement } from './prepare.ts'
import { innerQuery, lockTables, rowSink } from './query.ts'

interface Options {
  readonly analyze: boolean
  readonly verbose: boolean
  readonly costs: boolean
  readonly buffers: boolean
  readonly settings: boolean
  readonly timing: boolean
  readonly summary: boolean
  readonly format: 'text' | TreeFormat
}

export function registerExplain(): void {
  define('ExplainStmt', explain, (session, node) => [explainField(session, optionsOf(node).format)])
}

const FIELD_TYPES = { text: OID.text, json: OID.json, xml: OID.text, yaml: OID.text } as const

const explainField = (session: Backend, format: Options['format']): Field =>
  fieldOf(session.catalog, { name: 'QUERY PLAN', type: FIELD_TYPES[format], typmod: -1 })

// ── Options ──────────────────────────────────────────────────────────────────────────────────────────────────────

const BOOLEANS = new Set(['analyze', 'verbose', 'costs', 'buffers', 'settings', 'timing', 'summary', 'wal'])

function optionsOf(node: ExplainStmt): Options {
  const given = new Map<string, boolean>()
  let format: Options['format'] = 'text'
  for (const option of node.options ?? []) {
    if (!('DefElem' in option)) continue
    const { defname, arg } = option.DefElem
    const name = defname!
    if (BOOLEANS.has(name)) given.set(name, truth(name, arg))
    else if (name === 'format') {
      const value = textOf(arg)
      if (value !== 'text' && value !== 'json' && value !== 'xml' && value !== 'yaml')
        throw sqlError('22023', `unrecognized value for EXPLAIN option "format": "${value}"`)
      format = value
    } else throw sqlError('42601', `unrecognized EXPLAIN option "${name}"`)
  }
  const is = (name: string, otherwise: boolean): boolean => given.get(name) ?? otherwise
  const analyze = is('analyze', false)
  if (is('wal', false) && !analyze) throw sqlError('22023', 'EXPLAIN option WAL requires ANALYZE')
  if (is('timing', analyze) && !analyze) throw sqlError('22023', 'EXPLAIN option TIMING requires ANALYZE')
  return {
    analyze,
    verbose: is('verbose', false),
    costs: is('costs', true),
    buffers: is('buffers', false),
    settings: is('settings', false),
    timing: is('timing', analyze),
    summary: is('summary', analyze),
    format,
  }
}

function textOf(arg: Node | undefined): string {
  if (arg === undefined) return ''
  if ('String' in arg) return arg.String.sval ?? ''
  if ('Integer' in arg) return String(arg.Integer.ival ?? 0)
  if ('Boolean' in arg) return arg.Boolean.boolval ? 'true' : 'false'
  return ''
}
function truth(name: string, arg: Node | undefined): boolean {
  if (arg === undefined) return true
  const text = textOf(arg).toLowerCase()
  if (text === 'true' || text === 'on' || text === '1') return true
  if (text === 'false' || text === 'off' || text === '0') return false
  throw sqlError('42601', `${name} requires a Boolean value`)
}

// ── The statement ────────────────────────────────────────────────────────────────────────────────────────────────

interface Explained {
  readonly prepared: PreparedQuery
  readonly parameters: readonly Value[]
  readonly statement: Statement
}

/** The query behind what is explained; undefined: a utility statement without a plan. */
function planned(
  session: Backend,
  node: Node,
  statement: Statement,
  call: UtilityCall,
  isRun: boolean,
): Explained | undefined {
  if ('ExecuteStmt' in node) {
    const inner = preparedStatement(session, node.ExecuteStmt.name!)
    if (!inner.isQuery) return undefined
    const prepared = session.extended.preparedQuery(node.ExecuteStmt.name!)
    const parameters = executeParameters(session, node.ExecuteStmt, prepared.parameterTypes, statement, call.parameters)
    return { prepared: fittedTo(session, prepared, parameters), parameters, statement: inner }
  }
  if ('DeclareCursorStmt' in node) {
    const whole = planned(session, node.DeclareCursorStmt.query!, statement, call, isRun)
    return whole === undefined || !isReadLater(session, node.DeclareCursorStmt, whole.prepared)
      ? whole
      : { ...whole, prepared: forFirstRows(session, whole.prepared, whole.parameters) }
  }
  if ('CreateTableAsStmt' in node) {
    const query = node.CreateTableAsStmt.query!
    const name = isRun && 'ExecuteStmt' in query ? query.ExecuteStmt.name : undefined
    // The creation evaluates the arguments, which may have effects.
    if (name !== undefined && preparedStatement(session, name).isQuery)
      return { prepared: session.extended.preparedQuery(name), parameters: [], statement }
    return planned(session, query, statement, call, isRun)
  }
  if (!isQueryNode(node)) return undefined
  return { ...innerQuery(session, statement, node, call.parameters, !isRun), statement }
}

const BLOCK_BYTES = 8192

async function explain(session: Backend, node: ExplainStmt, call: UtilityCall, statement: Statement): Promise<string> {
  const options = optionsOf(node)
  const field = explainField(session, options.format)
  const { kv, counters: counted } = session
  const buffers = (): BufferUse => ({
    ...kv.blocks(),
    temporaryRead: Math.ceil(counted.temporaryBytesRead / BLOCK_BYTES),
    temporaryWritten: Math.ceil(counted.temporaryBytes / BLOCK_BYTES),
  })
  const before = buffers()
  const from = performance.now()
  const inner = selectInto(node.query!)
  const explained = planned(session, inner, statement, call, options.analyze)
  const planningMs = performance.now() - from
  const planningBuffers = options.buffers ? usedSince(before, buffers()) : undefined
  const answer = (lines: readonly string[]): string => {
    if (call.simple) call.sink.fields([field], [])
    for (const line of lines) call.sink.row([line])
    return 'EXPLAIN'
  }
  if (explained === undefined) {
    const text = 'Utility statements have no plan structure'
    return answer([options.format === 'text' ? text : noPlanAs(options.format)])
  }
  let { prepared } = explained
  const instruments = new Instruments(options.buffers ? buffers : undefined)
  let executionMs: number | undefined
  let insert: Explained | undefined
  if (options.analyze) {
    const started = performance.now()
    if ('CreateTableAsStmt' in inner)
      insert = await analyzeCreation(
        session,
        { ...statement, node: inner, tag: 'CreateTableAsStmt' },
        instruments,
        call,
      )
    else prepared = (await analyze(session, explained, instruments, call)).prepared
    executionMs = performance.now() - started
  } else lockTables(session, prepared, explained.parameters)
  const { parameters } = insert ?? explained
  const whole = explainTree(
    { catalog: session.catalog, searchPath: session.searchPath },
    shownPlan(session, insert?.prepared ?? prepared, options.analyze ? instruments : undefined),
    prepared.query,
    {
      verbose: options.verbose,
      survivors: ({ table, tests }) =>
        survivors(
          session.catalog,
          session.catalog.relation(table)!,
          tests,
          (e) => (e.kind === 'const' ? e.value : e.kind === 'param' ? parameters[e.index - 1] : undefined),
          session.context,
        ),
      searchEffort: (plan) => effortText(plan, session.catalog, session.server.vectors, session.settings.vector),
    },
  )
  const tree = insert === undefined ? whole : withoutInsert(whole)
  const summary = {
    planningMs: options.summary ? planningMs : undefined,
    planningBuffers,
    triggers: firedTriggers(instruments),
    executionMs: options.summary ? executionMs : undefined,
    settings: options.settings ? changedSettings(session) : undefined,
  }
  const counters = (plan: object): Instrument | undefined => instruments.get(plan)
  return answer(
    options.format === 'text'
      ? explainText(tree, options, counters, summary)
      : [explainTreeAs(options.format, tree, options, counters, summary)],
  )
}

/** Table by table, and by name within each. */
function firedTriggers({ triggers }: Instruments): TriggerCalls[] {
  const tables = [...triggers.values()].map(({ table }) => table)
  return [...triggers.values()].sort(
    (a, b) => tables.indexOf(a.table) - tables.indexOf(b.table) || (a.name < b.name ? -1 : 1),
  )
}

/** Runs the query to its end, counting; its rows are dropped. Gives what has run: it may have been planned anew behind a lock. */
async function analyze(
  session: Backend,
  { prepared, parameters, statement }: Explained,
  instruments: Instruments,
  call: UtilityCall,
): Promise<{ readonly prepared: PreparedQuery; readonly tag: string }> {
  const portal: Portal = {
    ...newPortal('', { ...statement, prepared: undefined }, parameters, [], prepared),
    instruments,
  }
  const tag = await session.runner.runPortal(
    portal,
    0,
    rowSink(call.sink, () => {}),
  )
  return { prepared: portal.prepared!, tag: tag! }
}

/** Makes the table or materialized view. Gives the INSERT that has filled it, if one has. */
async function analyzeCreation(
  session: Backend,
  creation: Statement,
  instruments: Instruments,
  call: UtilityCall,
): Promise<Explained | undefined> {
  let insert: Explained | undefined
  const measured: UtilityCall['measured'] = async (statement, prepared, parameters) => {
    const run = await analyze(session, { statement, prepared, parameters }, instruments, call)
    insert = { statement, prepared: run.prepared, parameters }
    return run.tag
  }
  await utilityFor(creation.tag)!.run(session, creation, {
    ...call,
    measured,
    get parameters() {
      return call.parameters
    },
  })
  return insert
}

/** PostgreSQL shows the query's plan alone. */
function withoutInsert({ children }: ExplainNode): ExplainNode {
  const query = children.find(({ subplanName }) => subplanName === undefined)!
  const subplans = children.filter((child) => child !== query)
  return { ...query, relationship: undefined, children: [...subplans, ...query.children] }
}

/** What changes plans, where it is not as PostgreSQL is installed (its GUC_EXPLAIN parameters). */
const PLANNER_SETTINGS =
  /^(enable_|cpu_|seq_page_cost|random_page_cost|effective_cache_size|work_mem|hash_mem_multiplier|search_path|temp_buffers|from_collapse_limit|join_collapse_limit|geqo|cursor_tuple_fraction|constraint_exclusion|default_statistics_target|plan_cache_mode|jit|max_parallel|parallel_|min_parallel)/

function changedSettings(session: Backend): [string, string][] {
  const changed: [string, string][] = []
  for (const definition of allSettings()) {
    if (!PLANNER_SETTINGS.test(definition.name)) continue
    const value = session.settings.get(definition.name)
    if (value !== definition.boot) changed.push([definition.name, session.settings.show(definition.name)])
  }
  return changed.sort((x, y) => (x[0] < y[0] ? -1 : 1))
}

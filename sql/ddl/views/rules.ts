/**
 * CREATE RULE: what INSERT, UPDATE and DELETE do besides, or instead (binder/rewrite/rules.ts). A rule's actions are kept as texts in which
 * things are named with their schemas (kept-texts.ts).
 * https://www.postgresql.org/docs/15/sql-createrule.html
 */

import type { AlterTableCmd, InsertStmt, Node, RenameStmt, RuleStmt } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { bind, bindRuleCondition } from '../../binder/binder.ts'
import type { RelationRow, RuleRow } from '../../catalog/catalog.ts'
import { CLASS } from '../../catalog/classes.ts'
import { parse } from '../../parser/parser.ts'
import { notSupported, SqlError, sqlError } from '../../types/error.ts'
import {
  binder,
  bindLocked,
  current,
  type Ddl,
  defineDdl,
  requireOpen,
  requireRelationOwner,
  update,
} from '../context.ts'
import { actionWithSchemas, usesOfRule } from '../kept-texts.ts'
import { requireUsageIn } from '../privileges/type-usage.ts'
import { wordsOf } from '../text-edits.ts'

const EVENTS: Readonly<Record<string, RuleRow['event']>> = {
  CMD_INSERT: 'insert',
  CMD_UPDATE: 'update',
  CMD_DELETE: 'delete',
}

const ONLY_ROW = { insert: 'new', update: undefined, delete: 'old' } as const

/** What ON SELECT does (view-rule.ts): it needs views, which need DROP, which needs this file. */
type ViewRule = (ddl: Ddl, row: RelationRow, node: RuleStmt) => Promise<void>

export function registerRules(createViewRule: ViewRule): void {
  defineDdl('RuleStmt', 'CREATE RULE', async (ddl, node) => {
    await createRule(ddl, node, createViewRule)
    return 'CREATE RULE'
  })
}

async function createRule(ddl: Ddl, node: RuleStmt, createViewRule: ViewRule): Promise<void> {
  const event = EVENTS[node.event ?? '']
  const table = await requireOpen(ddl, node.relation!, 'access-exclusive', requireRelationOwner)
  if (table.kind === 'm') throw sqlError('0A000', 'rules on materialized views are not supported')
  if (table.kind !== 'r' && table.kind !== 'v') throw sqlError('42809', `relation "${table.name}" cannot have rules`)
  if (event === undefined) return createViewRule(ddl, table, node)
  const name = node.rulename!
  refuseViewRuleName(table, name)
  const existing = table.rules?.find((each) => each.name === name)
  if (existing !== undefined && node.replace !== true)
    throw sqlError('42710', `rule "${name}" for relation "${table.name}" already exists`)
  if (node.whereClause !== undefined && node.actions?.some((action) => 'NotifyStmt' in action))
    throw sqlError('42P17', 'rules with WHERE conditions can only have SELECT, INSERT, UPDATE, or DELETE actions')
  const actions = await actionsOf(ddl, table, node)
  const when =
    node.whereClause === undefined
      ? undefined
      : (await bindLocked(ddl, (b) => bindRuleCondition(b, table, node.whereClause!, ONLY_ROW[event])))[0]
  requireUsageIn(ddl, when)
  const rule: RuleRow = {
    oid: existing?.oid ?? ddl.editor.nextOid(),
    name,
    event,
    instead: node.instead === true,
    enabled: existing?.enabled ?? 'O',
    ...(when === undefined ? {} : { when }),
    actions,
    uses: [],
  }
  const others = (table.rules ?? []).filter((each) => each.oid !== rule.oid)
  // Bound once for a statement that it would follow: what is wrong with it is said now, and what it names is locked.
  const path = binder(ddl).searchPath.map((object) => ({ classOid: CLASS.namespace, object, sub: 0 }))
  const tried: RuleRow[] = [{ ...rule, enabled: 'A', uses: path }]
  // A view need not be able to take that statement itself: other rules may see to it.
  if (table.kind === 'v' && (!rule.instead || when !== undefined))
    tried.push({ oid: table.oid, name: '', event, instead: true, enabled: 'A', actions: [], uses: [] })
  update(ddl, { ...current(ddl, table.oid), rules: tried })
  await bindSample(ddl, sample(table, event, node))
  const uses = usesOfRule(ddl, table, rule)
  const rules = [...others, { ...rule, uses }].sort((a, b) => (a.name < b.name ? -1 : 1))
  update(ddl, { ...current(ddl, table.oid), rules })
}

function refuseViewRuleName(table: RelationRow, name: string): void {
  if (name === '_RETURN') throw sqlError('42P17', `non-view rule for "${table.name}" must not be named "_RETURN"`)
}

/** That the rule leads to itself, or needs a key, trigger or rule that is yet to come, is the error of whoever meets it. */
async function bindSample(ddl: Ddl, statement: Node): Promise<void> {
  try {
    await bindLocked(ddl, (b) => bind(b, statement))
  } catch (error) {
    if (!(error instanceof SqlError && ['42P17', '42P10', '55000'].includes(error.code))) throw error
  }
}

/** Some statement that the rule is for. */
function sample(table: RelationRow, event: RuleRow['event'], node: RuleStmt): Node {
  const relation = node.relation!
  const returns = node.instead === true && node.whereClause === undefined && node.actions?.some(hasReturning) === true
  const all: Node = { ResTarget: { val: { ColumnRef: { fields: [{ A_Star: {} }] } } } }
  const returning = returns ? { returningClause: { exprs: [all] } } : {}
  if (event === 'insert') return { InsertStmt: { relation, override: 'OVERRIDING_NOT_SET', ...returning } }
  if (event === 'delete') return { DeleteStmt: { relation, ...returning } }
  const live = table.columns.filter((each) => !each.dropped)
  const plain = live.find((each) => each.generated === undefined && each.identity === undefined)
  const column = plain ?? live[0]
  if (column === undefined) throw notSupported('a rule ON UPDATE of a table without columns')
  const val: Node =
    plain === undefined
      ? { SetToDefault: {} }
      : { ColumnRef: { fields: [{ String: { sval: table.name } }, { String: { sval: column.name } }] } }
  const { alias: _, ...named } = relation
  return { UpdateStmt: { relation: named, targetList: [{ ResTarget: { name: column.name, val } }], ...returning } }
}
const hasReturning = (action: Node): boolean =>
  (Object.values(action)[0] as InsertStmt | undefined)?.returningClause !== undefined

// ── Its actions as texts ───────────────────────────────────────────────────────────────────────────────────────

async function actionsOf(ddl: Ddl, table: RelationRow, node: RuleStmt): Promise<string[]> {
  if ((node.actions?.length ?? 0) === 0) return []
  const texts: string[] = []
  for (const text of writtenActions(ddl.statement.text)) {
    const [statement] = await parse(text)
    if (statement !== undefined) texts.push(actionWithSchemas(ddl, table, text))
  }
  return texts
}

/** What stands after DO, ALSO or INSTEAD, taken apart at its semicolons. */
function writtenActions(sql: string): string[] {
  const words = wordsOf(sql)
  let depth = 0
  const tokens = words.map((token) => ({
    ...token,
    depth: token.text === '(' ? depth++ : token.text === ')' ? --depth : depth,
  }))
  let first =
    1 + tokens.findIndex(({ text, depth }, i) => depth === 0 && /^do$/i.test(text) && tokens[i - 1]?.text !== '.')
  if (/^(also|instead)$/i.test(tokens[first]!.text)) first++
  const all = tokens.slice(first).filter(({ text, depth }) => depth > 0 || text !== ';')
  // Not so `(SELECT 1) UNION (SELECT 2)`.
  const isList = all[0]!.text === '(' && all.slice(1, -1).every(({ depth }) => depth > 0) && all.at(-1)!.text === ')'
  const inside = isList ? all.slice(1) : all
  const ends = inside.filter(({ text, depth }) => text === ';' || (isList && depth === 0)).map(({ at }) => at)
  if (!isList) ends.push(tokens.slice(first).find(({ text }) => text === ';')?.at ?? sql.length)
  return ends
    .map((end, i) => sql.slice(i === 0 ? inside[0]!.at : ends[i - 1]! + 1, end).trim())
    .filter((text) => text !== '')
}

// ── ALTER and DROP ─────────────────────────────────────────────────────────────────────────────────────────────

export function requireRule(table: RelationRow, name: string): RuleRow {
  const rule = table.rules?.find((each) => each.name === name)
  if (rule === undefined) throw sqlError('42704', `rule "${name}" for relation "${table.name}" does not exist`)
  return rule
}

const ENABLED: Readonly<Record<string, RuleRow['enabled']>> = {
  AT_EnableRule: 'O',
  AT_DisableRule: 'D',
  AT_EnableAlwaysRule: 'A',
  AT_EnableReplicaRule: 'R',
}
export function withSwitchedRule(table: RelationRow, { subtype, name }: AlterTableCmd): RelationRow {
  return withRule(table, { ...requireRule(table, name!), enabled: ENABLED[subtype!]! })
}
const withRule = (table: RelationRow, rule: RuleRow): RelationRow => ({
  ...table,
  rules: table.rules!.map((each) => (each.oid === rule.oid ? rule : each)).sort((a, b) => (a.name < b.name ? -1 : 1)),
})

export async function renameRule(ddl: Ddl, node: RenameStmt): Promise<void> {
  const name = node.newname!
  const table = await requireOpen(ddl, node.relation!, 'access-exclusive', requireRelationOwner)
  if (node.subname === '_RETURN' && table.view !== undefined)
    throw sqlError('42P17', 'renaming an ON SELECT rule is not allowed')
  const rule = requireRule(table, node.subname!)
  if (table.rules?.some((each) => each.name === name) || (name === '_RETURN' && table.view !== undefined))
    throw sqlError('42710', `rule "${name}" for relation "${table.name}" already exists`)
  refuseViewRuleName(table, name)
  update(ddl, withRule(table, { ...rule, name }))
}

export function withoutRule({ rules = [], ...table }: RelationRow, rule: Oid): RelationRow {
  const left = rules.filter((each) => each.oid !== rule)
  return left.length === 0 ? table : { ...table, rules: left }
}

/** Prints bound SELECTs (and VALUES) as pg_get_viewdef does: clause by clause, one output column a line. */

import type { Oid } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import type { Call, Expression } from '../../plan/expression.ts'
import { columnsOfCall } from '../../plan/function-columns.ts'
import type { Cte, FromItem, Query, Relation, RowLock, Sample, SetOperation, Target } from '../../plan/query.ts'
import { replaceVars, sameExpression, some } from '../../plan/walk.ts'
import { notSupported } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { clipBytes } from '../../types/text/chars.ts'
import { NAME_BYTES_MAX } from '../../types/text/string-types.ts'
import { xmlFormOf } from '../../types/xml/catalog-rows.ts'
import { collationName, formatType, qualifiedRelationName, quoteIdentifier, relationName } from '../names.ts'
import {
  bareCall,
  direction,
  operatorText,
  printExpression,
  printItem,
  printPieces,
  printSortExpression,
  printWindow,
  varName,
} from './deparse-expression.ts'
import { aliasedJoins, namesOutside } from './join-aliases.ts'
import { INDENT_JOIN, INDENT_STANDARD, type Level, type Printer } from './printer.ts'
import { xmlPieces } from './xml-text.ts'

const STANDARD = INDENT_STANDARD

/**
 * `namesVisible`: the reader sees the output columns' names, so AS is always shown where it matters. `names`: what a view
 * calls its columns, which the sides of a set operation are then called too.
 */
export function printQuery(p: Printer, bound: Query, namesVisible: boolean, names?: readonly string[]): void {
  const query = { ...bound, relations: bound.relations.map((_, i) => withClearNames(bound, i)) }
  if (query.command !== 'select') throw notSupported(`printing ${query.command.toUpperCase()}`)
  const outer = p.levels
  const indent = p.indentLevel
  // PostgreSQL's stored view has two hidden relations (OLD and NEW), so its columns are always qualified.
  const level: Level = { kind: 'query', query, ...uniqueNames(p, query), prefix: true }
  p.levels = [level, ...outer]
  printCtes(p, query)
  if (query.setOperation === undefined) printPlainSelect(p, query, namesVisible, names)
  else printSetOperation(p, query, query.setOperation, namesVisible, names)
  printTail(p, query)
  p.levels = outer
  p.indentLevel = indent
}

/** Columns of one name are told apart by _1, _2 … where the query reads one of them; else its whole row keeps their names. */
function withClearNames(query: Query, at: number): Relation {
  const relation = query.relations[at]!
  const names = relation.columns.map(({ name, type }) => (type === 0 ? '' : name))
  const taken = new Set(names)
  if (taken.size === names.length) return relation
  const read = new Set<string | undefined>()
  replaceVars(Object.values(query), (each, column) => {
    if (each === at) read.add(names[column - 1])
    return undefined
  })
  const columns = relation.columns.map((column, i) =>
    read.has(names[i]) && names.indexOf(column.name) < i ? { ...column, name: takeName(taken, column.name) } : column,
  )
  return { ...relation, columns }
}

function takeName(taken: Set<string>, wanted: string): string {
  let name = wanted
  for (let n = 1; taken.has(name); n++) name = `${clipBytes(wanted, NAME_BYTES_MAX - `_${n}`.length)}_${n}`
  taken.add(name)
  return name
}

/** A relation's name in the text: its alias, with _1, _2 … when an enclosing or earlier relation has it. */
function uniqueNames(p: Printer, query: Query): Pick<Level & { kind: 'query' }, 'names' | 'joins'> {
  const taken = new Set<string>()
  for (const level of p.levels) {
    if (level.kind === 'table') taken.add(level.row.name)
    if (level.kind === 'query')
      for (const name of [...level.names, ...(level.joins?.own ?? [])]) if (name !== '') taken.add(name)
  }
  const used = usedRelations(query)
  const own = query.relations.map(({ alias }, i) => (used.has(i) ? takeName(taken, alias) : alias))
  const joins = aliasedJoins(p.scope.catalog, query, (join, ...sides) => usingOf(p, join, ...sides))
  // FOR UPDATE OF takes no join.
  if (joins.length === 0 || writtenLocks(p, query).length > 0) return { names: own }
  const aliases = new Map(joins.map((join) => [join, takeName(taken, join.alias!)]))
  return { names: namesOutside(query.from, own, own, aliases), joins: { aliases, own } }
}

function usedRelations(query: Query): ReadonlySet<number> {
  const used = new Set<number>()
  const visit = (item: FromItem): void => {
    if (item.kind === 'relation') used.add(item.relation)
    else {
      visit(item.left)
      visit(item.right)
    }
  }
  query.from.forEach(visit)
  return used
}

function printCtes(p: Printer, query: Query): void {
  if (query.ctes.length === 0) return
  if (p.options.indent) {
    p.indentLevel += STANDARD
    p.text += ' '
  }
  query.ctes.forEach((cte, i) => {
    p.text += i > 0 ? ', ' : query.recursive ? 'WITH RECURSIVE ' : 'WITH '
    printCte(p, cte)
  })
  if (p.options.indent) {
    p.indentLevel -= STANDARD
    p.keyword('', 0, 0, 0)
  } else {
    p.text += ' '
  }
}

const MATERIALIZED = { default: '', always: 'MATERIALIZED ', never: 'NOT MATERIALIZED ' } as const

function printCte(p: Printer, cte: Cte): void {
  p.text += quoteIdentifier(cte.name)
  const { query, columns } = cte.written ?? cte
  if (cte.aliased) {
    p.text += `(${columns.map((column) => quoteIdentifier(column.name)).join(', ')})`
  }
  p.text += ` AS ${MATERIALIZED[cte.materialized]}(`
  p.keyword('', 0, 0, 0)
  printQuery(p, query, true)
  p.keyword('', 0, 0, 0)
  p.text += ')'
  const { search, cycle } = cte.written ?? {}
  const list = (names: readonly string[]) => names.map(quoteIdentifier).join(', ')
  if (search !== undefined) {
    p.text += ` SEARCH ${search.breadth ? 'BREADTH' : 'DEPTH'} FIRST BY ${list(search.columns)}`
    p.text += ` SET ${quoteIdentifier(search.sequence)}`
  }
  if (cycle !== undefined) {
    p.text += ` CYCLE ${list(cycle.columns)} SET ${quoteIdentifier(cycle.mark)}`
    const { value, otherwise } = cycle
    const plain = value.kind === 'const' && otherwise.kind === 'const' && value.type === OID.bool
    if (!plain || value.value !== true || otherwise.value !== false) {
      p.text += ' TO '
      printExpression(p, value, false)
      p.text += ' DEFAULT '
      printExpression(p, otherwise, false)
    }
    p.text += ` USING ${quoteIdentifier(cycle.path)}`
  }
}

export const outputNames = (query: Query): string[] =>
  query.targets.filter((target) => !target.junk).map((target) => target.name)

function printTail(p: Printer, query: Query): void {
  if (query.orderBy.length > 0) {
    p.keyword(' ORDER BY ', -STANDARD, STANDARD, 1)
    query.orderBy.forEach((key, i) => {
      if (i > 0) p.text += ', '
      if (query.setOperation !== undefined) p.text += String(key.target + 1)
      else printKey(p, query, key.target)
      p.text += direction(key)
    })
  }
  if (query.offset !== undefined) {
    p.keyword(' OFFSET ', -STANDARD, STANDARD, 0)
    printExpression(p, query.offset, false)
  }
  if (query.limit !== undefined) {
    if (query.withTies) {
      p.keyword(' FETCH FIRST ', -STANDARD, STANDARD, 0)
      p.text += '('
      printExpression(p, query.limit, false)
      p.text += ') ROWS WITH TIES'
    } else {
      p.keyword(' LIMIT ', -STANDARD, STANDARD, 0)
      if (query.limit.kind === 'const' && query.limit.value === null) p.text += 'ALL'
      else printExpression(p, query.limit, false)
    }
  }
  for (const lock of writtenLocks(p, query)) {
    p.keyword(` FOR ${lock.strength.replaceAll('-', ' ').toUpperCase()}`, -STANDARD, STANDARD, 0)
    p.text += ` OF ${quoteIdentifier(nameOf(p, lock.relation))}`
    if (lock.policy !== 'wait') p.text += lock.policy === 'nowait' ? ' NOWAIT' : ' SKIP LOCKED'
  }
}

/** An expression stands for the first output column that has it, but grouping sets tell equal columns apart. */
function printKey(p: Printer, { targets, groupingSets }: Query, target: number): void {
  const { expression, junk } = targets[target]!
  const isEarlier = (each: Target, i: number): boolean => i < target && sameExpression(each.expression, expression)
  if (groupingSets !== undefined && !junk && targets.some(isEarlier)) p.text += String(target + 1)
  else printSortExpression(p, expression)
}

/** A lock on a subquery or view is bound as locks on the tables inside it. */
function writtenLocks(p: Printer, query: Query): RowLock[] {
  const inner = query.relations.flatMap((source, relation) => {
    if (source.kind !== 'subquery') return []
    const view = source.viewOid === undefined ? undefined : p.scope.catalog.relation(source.viewOid)?.view
    const own = view !== undefined && 'query' in view ? impliedLocks(view.query, true).map(lockKey) : []
    const locks = impliedLocks(source.query, view !== undefined).filter((lock) => !own.includes(lockKey(lock)))
    return [...new Map(locks.map((lock) => [lockKey(lock), { ...lock, relation }] as const)).values()]
  })
  return [...query.rowLocks.filter((lock) => lock.implied !== true), ...inner]
}

const lockKey = ({ strength, policy }: RowLock): string => `${strength} ${policy}`
const impliedLocks = ({ rowLocks, relations }: Query, isDeep: boolean): RowLock[] => [
  ...rowLocks.filter((lock) => lock.implied === true),
  ...relations.flatMap((each) => (isDeep && each.kind === 'subquery' ? impliedLocks(each.query, true) : [])),
]

function nameOf(p: Printer, relation: number): string {
  const level = p.levels[0]
  invariant(level?.kind === 'query', 'a relation outside of a query')
  return level.names[relation]!
}

/** SELECT of all columns of one VALUES list and nothing else: printed as VALUES. */
function simpleValues(p: Printer, query: Query): Extract<Relation, { kind: 'values' }> | undefined {
  const relation = query.relations[0]
  if (
    relation?.kind !== 'values' ||
    !relation.alias.startsWith('*') ||
    query.from.length !== 1 ||
    query.from[0]!.kind !== 'relation'
  )
    return undefined
  if (
    query.where !== undefined ||
    query.groupBy.length > 0 ||
    query.having !== undefined ||
    query.distinct.kind !== 'none'
  )
    return undefined
  // Bare VALUES cannot be given the name by which ORDER BY would call it.
  if (query.orderBy.length > 0 && nameOf(p, 0) !== '*VALUES*') return undefined
  const plain = query.targets.every(
    ({ expression: e }, i) => e.kind === 'var' && e.level === 0 && e.relation === 0 && e.column === i + 1,
  )
  return plain && query.targets.length === relation.columns.length ? relation : undefined
}

function printValues(p: Printer, rows: readonly (readonly Expression[])[]): void {
  p.text += 'VALUES '
  rows.forEach((row, i) => {
    p.text += i > 0 ? ', (' : '('
    row.forEach((e, j) => {
      if (j > 0) p.text += ','
      printItem(p, e, false)
    })
    p.text += ')'
  })
}

function printPlainSelect(p: Printer, query: Query, namesVisible: boolean, names: readonly string[] | undefined): void {
  if (p.options.indent) {
    p.indentLevel += STANDARD
    p.text += ' '
  }
  const values = simpleValues(p, query)
  if (values?.columns.every((_, i) => (names?.[i] ?? query.targets[i]!.name) === `column${i + 1}`) === true) {
    printValues(p, values.rows)
    return
  }
  p.text += 'SELECT'
  if (query.distinct.kind === 'all') p.text += ' DISTINCT'
  if (query.distinct.kind === 'on') {
    p.text += ' DISTINCT ON ('
    query.distinct.targets.forEach((target, i) => {
      if (i > 0) p.text += ', '
      printKey(p, query, target)
    })
    p.text += ')'
  }
  printTargets(p, query, namesVisible, names)
  printFrom(p, query)
  if (query.where !== undefined) {
    p.keyword(' WHERE ', -STANDARD, STANDARD, 1)
    printExpression(p, query.where, false)
  }
  printGroupBy(p, query)
  if (query.having !== undefined) {
    p.keyword(' HAVING ', -STANDARD, STANDARD, 0)
    printExpression(p, query.having, false)
  }
  const named = query.windows.filter((window) => window.name !== undefined)
  named.forEach((window, i) => {
    if (i === 0) p.keyword(' WINDOW ', -STANDARD, STANDARD, 1)
    else p.text += ', '
    p.text += `${quoteIdentifier(window.name!)} AS `
    printWindow(p, window)
  })
}

function printTargets(p: Printer, query: Query, namesVisible: boolean, names: readonly string[] | undefined): void {
  let position = 0
  let first = true
  let multiline = false
  for (const target of query.targets) {
    if (target.junk) continue
    p.text += first ? ' ' : ', '
    const { expression: e } = target
    const name = names?.[position++] ?? target.name
    const text = p.capture(() => {
      let own: string | undefined = namesVisible ? undefined : '?column?'
      if (e.kind === 'var' && e.column !== 0) {
        p.text += varName(p, e, false)
        own = columnName(p, e)
      } else {
        printItem(p, e, true)
      }
      if (own !== name) p.text += ` AS ${quoteIdentifier(name)}`
    })
    const last: boolean = multiline
    // The first column follows SELECT; each other one begins a line, and so does one after several lines.
    p.item(text, first && !last)
    multiline = text.slice(1).includes('\n')
    first = false
  }
}

function columnName(p: Printer, e: Extract<Expression, { kind: 'var' }>): string | undefined {
  const level = p.levels[e.level]
  if (level?.kind === 'table') return level.row.columns[e.column - 1]?.name
  if (level?.kind !== 'query' || e.column < 1) return undefined
  return level.query.relations[e.relation]!.columns[e.column - 1]!.name
}

function printFrom(p: Printer, query: Query): void {
  query.from.forEach((item, i) => {
    if (i === 0) {
      p.keyword(' FROM ', -STANDARD, STANDARD, 2)
      printFromItem(p, query, item)
    } else {
      p.text += ', '
      p.item(
        p.capture(() => printFromItem(p, query, item)),
        false,
      )
    }
  })
}

const JOIN_WORDS = { inner: ' JOIN ', left: ' LEFT JOIN ', right: ' RIGHT JOIN ', full: ' FULL JOIN ' } as const

/** Returns the names of the columns that the item has as it is printed. */
function printFromItem(p: Printer, query: Query, item: FromItem): string[] {
  if (item.kind === 'relation') {
    const relation = query.relations[item.relation]!
    printRelation(p, relation, nameOf(p, item.relation))
    return relation.columns.filter(({ type }) => type !== 0).map(({ name }) => name)
  }
  const { levels } = p
  const [level, ...around] = levels
  invariant(level?.kind === 'query', 'a join outside of a query')
  const { joins } = level
  const alias = joins?.aliases.get(item)
  if (joins !== undefined)
    p.levels = [
      { ...level, names: namesOutside([item.left, item.right], level.names, joins.own, joins.aliases) },
      ...around,
    ]
  const outer = !p.options.pretty || alias !== undefined
  const right = p.options.pretty && item.right.kind === 'join' && joins?.aliases.has(item.right) !== true
  const conditional = item.on !== undefined || item.using !== undefined
  if (outer) p.text += '('
  const leftNames = printFromItem(p, query, item.left)
  const word = item.type === 'inner' && !conditional ? ' CROSS JOIN ' : JOIN_WORDS[item.type]
  p.keyword(word, -STANDARD, STANDARD, INDENT_JOIN)
  if (right) p.text += '('
  const rightNames = printFromItem(p, query, item.right)
  if (right) p.text += ')'
  const using = usingOf(p, item, leftNames, rightNames)
  if (using.length > 0) {
    p.text += ` USING (${using.map(quoteIdentifier).join(', ')})`
  } else if (item.on !== undefined) {
    p.text += p.options.pretty ? ' ON ' : ' ON ('
    printExpression(p, item.on, false)
    if (!p.options.pretty) p.text += ')'
  } else if (item.type !== 'inner') {
    p.text += ' ON TRUE'
  }
  if (outer) p.text += ')'
  if (alias !== undefined) p.text += ` ${quoteIdentifier(alias)}`
  p.levels = levels
  return [...leftNames, ...rightNames.filter((name) => !using.includes(name))]
}

/** None where USING would not find the same columns or the same `=` again: such a join is shown with its condition. */
function usingOf(
  p: Printer,
  { using, on }: Extract<FromItem, { kind: 'join' }>,
  ...sides: string[][]
): readonly string[] {
  if (using === undefined || on === undefined) return []
  const isClear = using.every((name) => sides.every((side) => side.filter((each) => each === name).length === 1))
  const needsSchema = some(
    on,
    (e) => e.kind === 'call' && e.operator !== undefined && operatorText(p.scope, e.operator) !== '=',
  )
  return isClear && !needsSchema ? using : []
}

function printRelation(p: Printer, relation: Relation, name: string): void {
  if (relation.lateral && (relation.kind === 'subquery' || (relation.kind === 'function' && refersOut(relation))))
    p.text += 'LATERAL '
  const columns = relation.columns
  const list = (): string => `(${columns.map((column) => quoteIdentifier(column.name)).join(', ')})`
  switch (relation.kind) {
    case 'table':
      printNamed(p, relation, relation.oid, relation.only, name)
      if (relation.sample !== undefined) printSample(p, relation.sample)
      return
    case 'subquery':
      if (relation.viewOid !== undefined) {
        printNamed(p, relation, relation.viewOid, false, name)
        return
      }
      p.text += '('
      printQuery(p, relation.query, true)
      p.text += ')'
      if (name !== '') p.text += ` ${quoteIdentifier(name)}`
      if (columns.some((column, i) => column.name !== outputNames(relation.query)[i])) p.text += list()
      return
    case 'values':
      p.text += p.options.indent ? '( ' : '('
      printValues(p, relation.rows)
      p.text += `) ${quoteIdentifier(name)}${list()}`
      return
    case 'transition':
    case 'cte': {
      const given = (relation.kind === 'cte' && cteNamed(p.levels.slice(relation.level), relation.name)) || relation
      const renamed = columns.some((column, i) => column.name !== given.columns[i]?.name)
      p.text += quoteIdentifier(relation.name)
      if (relation.aliased || renamed || name !== relation.name) p.text += ` ${quoteIdentifier(name)}`
      if (renamed) p.text += list()
      return
    }
    case 'function':
      printFunctionSource(p, relation, name)
      return
    case 'excluded':
      throw notSupported('printing excluded rows')
  }
}

const cteNamed = (levels: readonly Level[], name: string): Cte | undefined =>
  levels.flatMap((level) => (level.kind === 'query' ? level.query.ctes : [])).find((cte) => cte.name === name)

function printSample(p: Printer, { method, percent, seed }: Sample): void {
  p.text += ` TABLESAMPLE ${method} (`
  printExpression(p, percent, false)
  p.text += ')'
  if (seed === undefined) return
  p.text += ' REPEATABLE ('
  printExpression(p, seed, false)
  p.text += ')'
}

function printNamed(p: Printer, relation: Relation, target: Oid, only: boolean, name: string): void {
  const row = p.scope.catalog.relation(target)
  invariant(row, `no relation ${target}`)
  const isHidden = cteNamed(p.levels, row.name) !== undefined
  p.text += `${only ? 'ONLY ' : ''}${isHidden ? qualifiedRelationName(p.scope, row) : relationName(p.scope, row)}`
  const renamed = relation.columns.some((column, i) => column.type !== 0 && column.name !== row.columns[i]!.name)
  if (relation.aliased || renamed || name !== row.name) p.text += ` ${quoteIdentifier(name)}`
  if (renamed)
    p.text += `(${relation.columns
      .filter((column) => column.type !== 0)
      .map((column) => quoteIdentifier(column.name))
      .join(', ')})`
}

type FunctionRelation = Extract<Relation, { kind: 'function' }>

const UNNEST = 2331

/**
 *     f(1) x(a, b)                                   names
 *     json_to_record('{}') x(a integer, b text)      a function that does not tell its columns
 *     ROWS FROM(json_to_record('{}') AS (a integer), f(1)) WITH ORDINALITY x(a, b, ordinality)
 */
function printFunctionSource(p: Printer, relation: FunctionRelation, name: string): void {
  const { calls, columns, ordinality } = relation
  const defines = calls.map(({ call }) => needsDefinition(p, call))
  const isAlone = calls.length === 1 && !(defines[0] && (ordinality || calls[0]!.names !== undefined))
  const names = columns.map((column) => quoteIdentifier(column.name)).join(', ')
  const first = calls[0]!.call
  if (first.kind === 'call' && xmlFormOf(first.function) === 'table') {
    printPieces(
      p,
      xmlPieces(
        'table',
        first.args,
        columns.map(({ type, typmod }) => formatType(p.scope, type, typmod)),
      ),
    )
    const declared = first.args.slice(-4 * columns.length)
    const isRenamed = declared.some((e, i) => i % 4 === 0 && e.kind === 'const' && e.value !== columns[i / 4]!.name)
    if (relation.aliased || name !== 'xmltable') p.text += ` ${quoteIdentifier(name)}${isRenamed ? `(${names})` : ''}`
    return
  }
  if (isAlone) printSourceCall(p, first)
  else if (!defines.includes(true) && calls.every(({ call }) => call.kind === 'call' && call.function === UNNEST)) {
    p.text += 'UNNEST('
    printList(p, calls, ({ call }) => printExpression(p, (call as Call).args[0]!, true))
    p.text += ')'
  } else {
    p.text += 'ROWS FROM('
    printList(p, calls, (source, i) => {
      printSourceCall(p, source.call)
      if (defines[i]) p.text += ` AS (${columnDefinitions(p, columnsOfCall(relation, i))})`
    })
    p.text += ')'
  }
  if (ordinality) p.text += ' WITH ORDINALITY'
  p.text += ` ${quoteIdentifier(name)}(${isAlone && defines[0] ? columnDefinitions(p, columns) : names})`
}

/** FROM takes only what looks like a call. */
function printSourceCall(p: Printer, e: Expression): void {
  const text = p.capture(() => printExpression(p, e, bareCall(p.scope, e)))
  p.text += bareCall(p.scope, e) ? text : `CAST(${text} AS ${formatType(p.scope, e.type, e.typmod)})`
}

function printList<T>(p: Printer, list: readonly T[], print: (each: T, i: number) => void): void {
  list.forEach((each, i) => {
    if (i > 0) p.text += ', '
    print(each, i)
  })
}

/** It takes two OUT parameters to describe a record. */
const needsDefinition = (p: Printer, call: Expression): boolean =>
  call.type === OID.record &&
  (call.kind !== 'call' ||
    (p.scope.catalog.function(call.function)?.argModes ?? []).filter((mode) => 'obt'.includes(mode)).length < 2)

function columnDefinitions(p: Printer, columns: Relation['columns']): string {
  const { catalog } = p.scope
  const definition = ({ name, type, typmod, collation }: Relation['columns'][number]): string => {
    const text = `${quoteIdentifier(name)} ${formatType(p.scope, type, typmod)}`
    const own = collation === undefined ? undefined : catalog.collation(collation)
    return own === undefined || own.oid === catalog.typeRow(type)?.collation
      ? text
      : `${text} COLLATE ${collationName(p.scope, own)}`
  }
  return columns.map(definition).join(', ')
}

/** A function in FROM that uses columns of its own query: only then was LATERAL needed. */
function refersOut(relation: Extract<Relation, { kind: 'function' }>): boolean {
  let refers = false
  replaceVars(relation.calls, () => {
    refers = true
    return undefined
  })
  return refers
}

function printGroupBy(p: Printer, query: Query): void {
  if (query.groupBy.length === 0 && query.groupingSets === undefined) return
  p.keyword(' GROUP BY ', -STANDARD, STANDARD, 1)
  const key = (i: number): void => printKey(p, query, query.groupBy[i]!.target)
  if (query.groupingSets === undefined) {
    query.groupBy.forEach((_, i) => {
      if (i > 0) p.text += ', '
      key(i)
    })
    return
  }
  p.text += 'GROUPING SETS ('
  query.groupingSets.forEach((set, i) => {
    if (i > 0) p.text += ', '
    p.text += '('
    set.forEach((member, j) => {
      if (j > 0) p.text += ', '
      key(member)
    })
    p.text += ')'
  })
  p.text += ')'
}

function printSetOperation(
  p: Printer,
  query: Query,
  node: SetOperation,
  namesVisible: boolean,
  names: readonly string[] | undefined,
): void {
  if (node.kind === 'leaf') {
    const relation = query.relations[node.relation]!
    invariant(relation.kind === 'subquery', 'a leaf of a set operation is a subquery')
    const inner = relation.query
    const needs =
      inner.ctes.length > 0 ||
      inner.orderBy.length > 0 ||
      writtenLocks(p, inner).length > 0 ||
      inner.limit !== undefined ||
      inner.offset !== undefined
    if (needs) p.text += '('
    const levels = p.levels
    // A leaf sees what the set operation's query sees from outside, and its CTEs.
    printQuery(p, inner, namesVisible, names)
    p.levels = levels
    if (needs) p.text += ')'
    return
  }
  const { left, right } = node
  const leftParens = left.kind !== 'leaf' && !(left.kind === node.kind && left.all === node.all)
  let indent = 0
  if (leftParens) {
    p.text += '('
    indent = STANDARD
    p.keyword('', indent, 0, 0)
  }
  printSetOperation(p, query, left, namesVisible, names)
  if (leftParens) p.keyword(') ', -indent, 0, 0)
  else if (p.options.indent) p.keyword('', -indent, 0, 0)
  else p.text += ' '
  p.text += `${node.kind.toUpperCase()} ${node.all ? 'ALL ' : ''}`
  const rightParens = right.kind !== 'leaf'
  indent = rightParens ? STANDARD : 0
  if (rightParens) p.text += '('
  p.keyword('', indent, 0, 0)
  printSetOperation(p, query, right, false, names)
  if (p.options.indent) p.indentLevel -= indent
  if (rightParens) p.keyword(')', 0, 0, 0)
}

/** System tables about relations: pg_class, pg_attribute, pg_attrdef, pg_index, pg_constraint, pg_rewrite, pg_sequence, pg_statistic. */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Expression } from '../../plan/expression.ts'
import { ArrayValue, type Value } from '../../types/value.ts'
import type { ColumnRow, ConstraintRow, ForeignKeyAction, RelationRow } from '../catalog.ts'
import { defaultOid } from '../descriptors/holders.ts'
import { type KeyTrigger, keyTriggersOf } from '../descriptors/key-triggers.ts'
import type { NameScope } from '../names.ts'
import { storedText, systemScope } from '../print/deparse.ts'
import { valueText } from '../print/deparse-expression.ts'
import { defaultTree, viewTree } from '../print/node-tree.ts'
import { boundText } from '../print/partition-text.ts'
import { triggerCondition } from '../print/trigger-text.ts'
import type { CatalogView } from '../store/view.ts'
import { optionsValue } from './virtual-foreign.ts'
import { aclValue, numberArray, type RowRecord, type RowSource, textArray, userRows, vector } from './virtual-source.ts'

const HEAP = 2
const METHOD_OIDS: Readonly<Record<string, number>> = { btree: 403, hash: 405, gist: 783, gin: 2742, brin: 3580 }
/** hnsw and ivfflat have rows of their own in pg_am. */
function methodOid(view: CatalogView, name: string): number {
  return METHOD_OIDS[name] ?? view.accessMethod(name) ?? 0
}

const PAGE_BYTES = 8192
const hasRows = (row: RelationRow): boolean => row.kind === 'r' || row.kind === 'm' || row.kind === 't'

function* classRows(view: CatalogView, lookup: Parameters<RowSource>[1]): Iterable<RowRecord> {
  for (const row of userRows(view, 'relation', lookup, 'oid')) {
    const statistics = view.statistics(row.kind === 'i' ? row.index!.table : row.oid)
    const kind = relationKind(view, row)
    const stored = kind !== 'p' && kind !== 'f' && kind !== 'I' && (hasRows(row) || kind === 'i' || kind === 'S')
    const pages = statistics === undefined ? 0 : Math.ceil(Math.max(statistics.bytes, statistics.rows) / PAGE_BYTES)
    yield {
      oid: row.oid,
      relname: row.name,
      relnamespace: row.namespace,
      reltype: row.rowType,
      reloftype: row.ofType ?? 0,
      relowner: row.owner,
      relam: row.kind === 'i' ? methodOid(view, row.index!.method) : hasRows(row) && stored ? HEAP : 0,
      relfilenode: stored ? row.storageId || row.oid : 0,
      reltablespace: 0,
      relpages: row.kind === 'S' || row.kind === 'i' ? Math.max(1, pages) : pages,
      reltuples: row.kind === 'S' ? 1 : Math.fround(statistics?.rows ?? (row.kind === 'i' ? 0 : -1)),
      relallvisible: 0,
      reltoastrelid: 0,
      relhasindex: row.indexes.length > 0,
      relisshared: false,
      relpersistence: row.persistence,
      relkind: kind,
      relnatts: row.kind === 'i' ? row.index!.keys.length + row.index!.include.length : row.columns.length,
      relchecks: row.constraints.filter((constraint) => constraint.type === 'c').length,
      relhasrules: row.kind === 'v' || row.kind === 'm' || row.rules !== undefined,
      relhastriggers:
        row.triggers !== undefined ||
        row.constraints.some((constraint) => constraint.type === 'f') ||
        view.referencing(row.oid).length > 0,
      relhassubclass: view.children(row.oid).length > 0 || kind === 'I',
      relrowsecurity: row.rowSecurity === true,
      relforcerowsecurity: row.forcesRowSecurity === true,
      relispopulated: row.populated !== false,
      relreplident: row.kind === 'r' || row.kind === 'm' ? identityLetter(row) : 'n',
      relispartition: row.bound !== undefined || (row.kind === 'i' && row.parents !== undefined),
      relrewrite: 0,
      relfrozenxid: hasRows(row) && stored ? 3 : 0,
      relminmxid: hasRows(row) && stored ? 1 : 0,
      relacl: aclValue(view, row.acl),
      reloptions: row.options === undefined || row.options.length === 0 ? null : textArray(row.options),
      relpartbound:
        row.bound === undefined
          ? null
          : boundText(systemScope(view), row.bound, view.relation(row.parents![0]!)!.partitioning!.keys),
    }
  }
}

/** A partitioned table and its indexes hold no rows of their own. */
function relationKind(view: CatalogView, row: RelationRow): string {
  if (row.foreign !== undefined) return 'f'
  if (row.partitioning !== undefined) return 'p'
  return row.index !== undefined && view.relation(row.index.table)?.partitioning !== undefined ? 'I' : row.kind
}

function* inheritanceRows(view: CatalogView, lookup: Parameters<RowSource>[1]): Iterable<RowRecord> {
  for (const row of userRows(view, 'relation', lookup, 'inhrelid'))
    for (const [i, parent] of (row.parents ?? []).entries())
      yield { inhrelid: row.oid, inhparent: parent, inhseqno: i + 1, inhdetachpending: row.detaching === true }
}

const STRATEGY_LETTERS = { range: 'r', list: 'l', hash: 'h' } as const

function* partitioningRows(view: CatalogView, lookup: Parameters<RowSource>[1]): Iterable<RowRecord> {
  for (const row of userRows(view, 'relation', lookup, 'partrelid')) {
    if (row.partitioning === undefined) continue
    const { strategy, keys } = row.partitioning
    const expressions = keys.flatMap((key) =>
      key.expression === undefined ? [] : [storedText(view, key.expression, row)],
    )
    yield {
      partrelid: row.oid,
      partstrat: STRATEGY_LETTERS[strategy],
      partnatts: keys.length,
      partdefid: view.children(row.oid).find((child) => child.bound?.kind === 'default')?.oid ?? 0,
      partattrs: vector(keys.map((key) => key.column)),
      partclass: vector(keys.map((key) => key.opclass)),
      partcollation: vector(keys.map((key) => key.collation)),
      partexprs: expressions.length === 0 ? null : expressions.join(', '),
    }
  }
}

/** In every table, before its own columns. */
const SYSTEM_COLUMNS: readonly (readonly [name: string, type: number, number: number])[] = [
  ['tableoid', 26, -6],
  ['cmax', 29, -5],
  ['xmax', 28, -4],
  ['cmin', 29, -3],
  ['xmin', 28, -2],
  ['ctid', 27, -1],
]

/**
 * pg_attribute has the most rows by far: they are made in place, in the order of its columns, and not as records. A lookup
 * is by attrelid.
 */
export function* attributeRows(view: CatalogView, lookup: Parameters<RowSource>[1]): Iterable<readonly Value[]> {
  for (const row of userRows(view, 'relation', lookup, 'attrelid')) {
    if (hasRows(row) || row.kind === 'S')
      for (const [name, type, number] of SYSTEM_COLUMNS) yield systemAttribute(view, row, name, type as Oid, number)
    for (const column of columnsOf(view, row)) yield attribute(view, row, column)
  }
}

/** What a hash index keeps of a key. */
const INT4 = 23 as Oid
/** An index's columns are its keys and what it includes, when its descriptor has none of its own. */
function columnsOf(view: CatalogView, row: RelationRow): readonly ColumnRow[] {
  if (row.kind !== 'i') return row.columns
  const hashed = row.index!.method === 'hash'
  if (row.columns.length > 0) return hashed ? row.columns.map((each) => ({ ...each, type: INT4 })) : row.columns
  const table = view.relation(row.index!.table)
  const column = (number: number, name: string, type: Oid, typmod: number, collation: Oid): ColumnRow => ({
    number,
    name,
    type,
    typmod,
    collation,
    notNull: false,
    dropped: false,
  })
  const keys = row.index!.keys.map((key, i) => {
    const own = table?.columns[key.column - 1]
    const name =
      own?.name ??
      (key.expression?.kind === 'call' ? view.function(key.expression.function)?.name : undefined) ??
      'expr'
    return column(i + 1, name, hashed ? INT4 : key.type, key.typmod, key.collation)
  })
  const included = row.index!.include.map((number, i) => {
    const own = table!.columns[number - 1]!
    return column(keys.length + i + 1, own.name, own.type, own.typmod, own.collation)
  })
  return [...keys, ...included]
}

function systemAttribute(
  view: CatalogView,
  relation: RelationRow,
  name: string,
  type: Oid,
  number: number,
): readonly Value[] {
  const row = view.typeRow(type)!
  // prettier-ignore
  return [
    relation.oid,
    name,
    type,
    0,
    row.length,
    number,
    0,
    -1,
    -1,
    row.byValue,
    row.align,
    row.storage,
    '',
    true,
    false,
    false,
    '',
    '',
    false,
    true,
    0,
    0,
    aclValue(view, relation.grantedSystemColumns?.find((each) => each.number === number)?.acl),
    null,
    null,
    null,
  ]
}

const identityLetter = ({ replicaIdentity }: RelationRow): string =>
  typeof replicaIdentity === 'number' ? 'i' : (replicaIdentity ?? 'd')

/** What a dropped column's type was like. */
const slot = (length: number, align: string) => ({
  length,
  byValue: length > 0,
  align,
  storage: length > 0 ? 'p' : 'x',
})
const SLOTS: Readonly<Record<NonNullable<ColumnRow['storage']>, ReturnType<typeof slot>>> = {
  bool: slot(1, 'c'),
  int16: slot(2, 's'),
  int32: slot(4, 'i'),
  uint32: slot(4, 'i'),
  int64: slot(8, 'd'),
  float32: slot(4, 'i'),
  float64: slot(8, 'd'),
  date: slot(4, 'i'),
  timestamp: slot(8, 'd'),
  text: slot(-1, 'i'),
  bytes: slot(-1, 'i'),
}

/** attrelid, attname, atttypid, attstattarget, attlen, attnum, attndims, attcacheoff, atttypmod, attbyval, attalign, … */
function attribute(view: CatalogView, row: RelationRow, column: ColumnRow): readonly Value[] {
  const { dropped, number } = column
  const type = dropped ? SLOTS[column.storage ?? 'bytes'] : view.typeRow(column.type)
  // prettier-ignore
  return [
    row.oid,
    dropped ? `........pg.dropped.${number}........` : column.name,
    dropped ? 0 : column.type,
    dropped ? 0 : (column.statisticsTarget ?? -1),
    type?.length ?? 0,
    number,
    dropped ? 0 : (column.dimensions ?? (view.typeRow(column.type)?.isArray === true ? 1 : 0)),
    -1,
    column.typmod,
    type?.byValue ?? false,
    type?.align ?? 'i',
    column.storageMode ?? type?.storage ?? 'p',
    '',
    column.notNull && !dropped,
    // An identity column's default is its sequence: PostgreSQL keeps none.
    column.default !== undefined && column.identity === undefined,
    column.missing !== undefined,
    column.identity === undefined ? '' : column.identity === 'always' ? 'a' : 'd',
    column.generated === undefined ? '' : 's',
    dropped,
    column.inheritance?.local ?? true,
    column.inheritance?.count ?? 0,
    column.collation,
    aclValue(view, column.acl),
    column.options === undefined ? null : textArray(column.options),
    optionsValue(column.foreignOptions),
    column.missing === undefined || column.missing.value === null
      ? null
      : ArrayValue.of([valueText(systemScope(view), column.type, column.missing.value)]),
  ]
}

function* defaultRows(view: CatalogView, lookup: Parameters<RowSource>[1]): Iterable<RowRecord> {
  for (const row of userRows(view, 'relation', lookup, 'adrelid')) {
    for (const column of row.columns) {
      if (column.default === undefined || column.identity !== undefined || column.dropped) continue
      yield {
        oid: defaultOid(row.oid, column.number),
        adrelid: row.oid,
        adnum: column.number,
        adbin: defaultTree(column.default, storedText(view, column.default, row)),
      }
    }
  }
}
function* indexRows(view: CatalogView, lookup: Parameters<RowSource>[1]): Iterable<RowRecord> {
  for (const row of indexesOf(view, lookup)) {
    const index = row.index
    if (index === undefined) continue
    const table = view.relation(index.table)
    const expressions = index.keys.flatMap((key) =>
      key.expression === undefined ? [] : [storedText(view, key.expression, table)],
    )
    yield {
      indexrelid: row.oid,
      indrelid: index.table,
      indnatts: index.keys.length + index.include.length,
      indnkeyatts: index.keys.length,
      indisunique: index.unique,
      indnullsnotdistinct: index.nullsNotDistinct,
      indisprimary: index.primary,
      indisexclusion: table?.constraints.some((each) => each.type === 'x' && each.index === row.oid) === true,
      indimmediate: index.immediate,
      // PostgreSQL refuses a dump that marks the index of a partitioned table.
      indisclustered: table?.clusterOn === row.oid && table.partitioning === undefined,
      indisvalid: index.valid,
      indcheckxmin: false,
      indisready: true,
      indislive: true,
      indisreplident: table?.replicaIdentity === row.oid,
      indkey: vector([...index.keys.map((key) => key.column), ...index.include]),
      indcollation: vector(index.keys.map((key) => key.collation)),
      indclass: vector(index.keys.map((key) => key.opclass)),
      indoption: vector(index.keys.map((key) => (key.descending ? 1 : 0) + (key.nullsFirst ? 2 : 0))),
      indexprs: expressions.length === 0 ? null : expressions.join(', '),
      indpred: index.predicate === undefined ? null : storedText(view, index.predicate, table),
    }
  }
}

function indexesOf(view: CatalogView, lookup: Parameters<RowSource>[1]): Iterable<RelationRow> {
  if (lookup?.column !== 'indrelid') return userRows(view, 'relation', lookup, 'indexrelid')
  const indexes = view.own('relation', lookup.value as Oid)?.indexes ?? []
  return indexes.flatMap((index) => view.own('relation', index) ?? [])
}

const ACTION_LETTERS: Readonly<Record<ForeignKeyAction, string>> = {
  'no-action': 'a',
  restrict: 'r',
  cascade: 'c',
  'set-null': 'n',
  'set-default': 'd',
}

function* constraintRows(view: CatalogView, lookup: Parameters<RowSource>[1]): Iterable<RowRecord> {
  if (lookup?.column !== 'contypid') {
    for (const row of userRows(view, 'relation', lookup, 'conrelid')) {
      for (const constraint of row.constraints) yield constraintRecord(view, row, constraint)
      for (const { name, constraint } of row.triggers ?? [])
        if (constraint !== undefined)
          yield {
            ...constraintBase(constraint.oid, name, 't', row.namespace),
            condeferrable: constraint.deferrable,
            condeferred: constraint.initiallyDeferred,
            conrelid: row.oid,
            connoinherit: true,
          }
    }
  }
  if (lookup?.column === 'conrelid') return
  for (const type of userRows(view, 'type', lookup, 'contypid')) {
    for (const check of type.domain?.checks ?? []) {
      yield {
        ...constraintBase(check.oid, check.name, 'c', type.namespace),
        convalidated: check.validated,
        contypid: type.oid,
        conbin: storedText(view, check.check, undefined),
      }
    }
  }
}

/** With all that most constraints have: V8 is slow to add to a copy. */
const constraintBase = (self: Oid, name: string, type: string, namespace: Oid): RowRecord => ({
  oid: self,
  conname: name,
  connamespace: namespace,
  contype: type,
  condeferrable: false,
  condeferred: false,
  convalidated: true,
  conrelid: 0,
  contypid: 0,
  conindid: 0,
  conparentid: 0,
  confrelid: 0,
  confupdtype: ' ',
  confdeltype: ' ',
  confmatchtype: ' ',
  conislocal: true,
  coninhcount: 0,
  connoinherit: false,
  conkey: null,
  conexclop: null,
  conbin: null,
})

/** An exclusion constraint has 0 for an expression. */
function keyColumns(view: CatalogView, { type, index, columns }: ConstraintRow) {
  const numbers = type === 'x' ? view.relation(index!)!.index!.keys.map((key) => key.column) : columns
  return numbers.length === 0 ? null : numberArray(numbers)
}

/** The '=' that an equality function is behind. */
const equalityOf = (view: CatalogView, fn: Oid): number =>
  view.operatorsByName('=').find((operator) => operator.function === fn)?.oid ?? 0

function constraintRecord(view: CatalogView, row: RelationRow, constraint: ConstraintRow): RowRecord {
  const key = constraint.foreignKey
  const check = constraint.type === 'c'
  return {
    ...constraintBase(constraint.oid, constraint.name, constraint.type, row.namespace),
    condeferrable: constraint.deferrable,
    condeferred: constraint.initiallyDeferred,
    convalidated: constraint.validated,
    conrelid: row.oid,
    conparentid: constraint.parent ?? 0,
    conislocal: constraint.inheritance?.local ?? true,
    coninhcount: constraint.inheritance?.count ?? 0,
    conindid: constraint.index ?? 0,
    connoinherit: check
      ? constraint.noInherit === true
      : constraint.parent === undefined && (key === undefined || row.partitioning === undefined),
    conkey: keyColumns(view, constraint),
    ...(key === undefined
      ? {}
      : {
          confrelid: key.table,
          confupdtype: ACTION_LETTERS[key.onUpdate],
          confdeltype: ACTION_LETTERS[key.onDelete],
          confmatchtype: key.match === 'full' ? 'f' : 's',
          confkey: numberArray(key.columns),
          conpfeqop: numberArray(key.operators.map((fn) => equalityOf(view, fn))),
          conppeqop: numberArray(key.operators.map((fn) => equalityOf(view, fn))),
          conffeqop: numberArray(key.operators.map((fn) => equalityOf(view, fn))),
          confdelsetcols: key.onDeleteColumns.length === 0 ? null : numberArray(key.onDeleteColumns),
        }),
    conexclop: constraint.exclusion === undefined ? null : numberArray(constraint.exclusion),
    conbin: constraint.check === undefined ? null : storedText(view, constraint.check, row),
  }
}

/** A view's rule has its view's oid: unique in pg_rewrite. */
function* rewriteRows(view: CatalogView, lookup: Parameters<RowSource>[1]): Iterable<RowRecord> {
  // A rule of its own oid is found among those of all tables.
  const wanted =
    lookup?.column === 'oid' && view.own('relation', lookup.value as Oid) === undefined ? undefined : lookup
  for (const row of userRows(view, 'relation', wanted, 'oid', 'ev_class')) {
    for (const rule of row.rules ?? [])
      yield {
        oid: rule.oid,
        rulename: rule.name,
        ev_class: row.oid,
        ev_type: { update: '2', insert: '3', delete: '4' }[rule.event],
        ev_enabled: rule.enabled,
        is_instead: rule.instead,
        ev_qual: '<>',
        ev_action: '<>',
      }
    if (row.view === undefined) continue
    yield {
      oid: row.oid,
      rulename: '_RETURN',
      ev_class: row.oid,
      ev_type: '1',
      ev_enabled: 'O',
      is_instead: true,
      ev_qual: '<>',
      ev_action: 'query' in row.view ? viewTree(row.view.query) : '<>',
    }
  }
}

function* sequenceRows(view: CatalogView, lookup: Parameters<RowSource>[1]): Iterable<RowRecord> {
  for (const row of userRows(view, 'relation', lookup, 'seqrelid')) {
    const { sequence } = row
    if (sequence === undefined) continue
    yield {
      seqrelid: row.oid,
      seqtypid: sequence.type,
      seqstart: sequence.start,
      seqincrement: sequence.increment,
      seqmax: sequence.max,
      seqmin: sequence.min,
      seqcache: sequence.cache,
      seqcycle: sequence.cycle,
    }
  }
}

const MCV = 1
const HISTOGRAM = 2
const CORRELATION = 3

/** Values of a column of any type as anyarray: shown as text. */
const texts = (scope: NameScope, type: Oid, values: readonly Value[]): Value =>
  ArrayValue.of(values.map((value) => (value === null ? null : valueText(scope, type, value))))

function* statisticRows(view: CatalogView, lookup: Parameters<RowSource>[1]): Iterable<RowRecord> {
  const scope = systemScope(view)
  for (const statistics of userRows(view, 'statistics', lookup, 'starelid')) {
    const table = view.relation(statistics.oid)
    for (const column of statistics.columns) {
      const of = table?.columns[column.column - 1]
      if (of === undefined || of.dropped) continue
      const order = view.btree(of.type)
      const slots: { kind: number; operator: number; numbers: Value; values: Value }[] = []
      if (column.commonValues.length > 0) {
        slots.push({
          kind: MCV,
          operator: order?.eq ?? 0,
          numbers: ArrayValue.of(column.commonFrequencies.map(Math.fround)),
          values: texts(scope, of.type, column.commonValues),
        })
      }
      if (column.histogram.length > 0) {
        slots.push({
          kind: HISTOGRAM,
          operator: order?.lt ?? 0,
          numbers: null,
          values: texts(scope, of.type, column.histogram),
        })
      }
      if (order !== undefined)
        slots.push({
          kind: CORRELATION,
          operator: order.lt,
          numbers: ArrayValue.of([Math.fround(column.correlation)]),
          values: null,
        })
      const record: Record<string, Value> = {
        starelid: statistics.oid,
        staattnum: column.column,
        stainherit: false,
        stanullfrac: Math.fround(column.nullFraction),
        stawidth: Math.trunc(column.averageWidth),
        stadistinct: Math.fround(column.distinct),
      }
      for (let n = 1; n <= 5; n++) {
        const slot = slots[n - 1]
        record[`stakind${n}`] = slot?.kind ?? 0
        record[`staop${n}`] = slot?.operator ?? 0
        record[`stacoll${n}`] = slot === undefined ? 0 : of.collation
        record[`stanumbers${n}`] = slot?.numbers ?? null
        record[`stavalues${n}`] = slot?.values ?? null
      }
      yield record
    }
  }
}

/** pg_trigger.tgtype. */
const TRIGGER_BITS = { row: 1, before: 2, insert: 4, delete: 8, update: 16, truncate: 32, instead: 64 } as const

function* triggerRows(view: CatalogView, lookup: Parameters<RowSource>[1]): Iterable<RowRecord> {
  for (const table of userRows(view, 'relation', lookup, 'tgrelid'))
    for (const trigger of [...(table.triggers ?? []), ...keyTriggersOf(view, table)]) {
      const key = 'key' in trigger ? (trigger as KeyTrigger).key : undefined
      const bits = trigger.operations.reduce((sum, operation) => sum + TRIGGER_BITS[operation], 0)
      const { level, timing, constraint } = trigger
      yield {
        oid: trigger.oid,
        tgrelid: table.oid,
        tgparentid: trigger.parent ?? 0,
        tgname: trigger.name,
        tgfoid: trigger.function,
        tgtype: bits + (level === 'row' ? TRIGGER_BITS.row : 0) + (timing === 'after' ? 0 : TRIGGER_BITS[timing]),
        tgenabled: trigger.enabled,
        tgisinternal: key !== undefined,
        tgconstrrelid: constraint?.from ?? 0,
        tgconstrindid: key?.index ?? 0,
        tgconstraint: constraint?.oid ?? 0,
        tgdeferrable: constraint?.deferrable === true,
        tginitdeferred: constraint?.initiallyDeferred === true,
        tgnargs: trigger.args.length,
        tgattr: vector(trigger.columns),
        tgargs: Buffer.from(trigger.args.map((arg) => `${arg}\0`).join('')),
        tgqual: trigger.when === undefined ? null : triggerCondition(systemScope(view), table, trigger.when, false),
        tgoldtable: trigger.oldTable ?? null,
        tgnewtable: trigger.newTable ?? null,
      }
    }
}

function* statisticsObjectRows(view: CatalogView, lookup: Parameters<RowSource>[1]): Iterable<RowRecord> {
  for (const table of userRows(view, 'relation', lookup, 'stxrelid'))
    for (const object of table.statisticsObjects ?? [])
      yield {
        oid: object.oid,
        stxrelid: table.oid,
        stxname: object.name,
        stxnamespace: object.namespace,
        stxowner: object.owner,
        stxstattarget: object.target ?? -1,
        stxkeys: vector(object.columns),
        stxkind: textArray(object.kinds),
        stxexprs:
          object.expressions.length === 0 ? null : object.expressions.map((e) => storedText(view, e, table)).join(', '),
      }
}

function* policyRows(view: CatalogView, lookup: Parameters<RowSource>[1]): Iterable<RowRecord> {
  for (const table of userRows(view, 'relation', lookup, 'polrelid')) {
    const text = (e: Expression | undefined) => (e === undefined ? null : storedText(view, e, table))
    for (const policy of table.policies ?? [])
      yield {
        oid: policy.oid,
        polname: policy.name,
        polrelid: table.oid,
        polcmd: policy.command,
        polpermissive: policy.permissive,
        polroles: numberArray(policy.roles),
        polqual: text(policy.using),
        polwithcheck: text(policy.check),
      }
  }
}

export const RELATION_ROWS: Readonly<Record<string, RowSource>> = {
  pg_class: classRows,
  pg_attrdef: defaultRows,
  pg_index: indexRows,
  pg_constraint: constraintRows,
  pg_trigger: triggerRows,
  pg_policy: policyRows,
  pg_statistic_ext: statisticsObjectRows,
  pg_rewrite: rewriteRows,
  pg_sequence: sequenceRows,
  pg_statistic: statisticRows,
  pg_inherits: inheritanceRows,
  pg_partitioned_table: partitioningRows,
}

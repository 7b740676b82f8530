/**
 * A physical plan: one union of plain data. An operator's row is an array of values; expressions inside see their input
 * row as `column` 0…n-1, values of enclosing operators as `outer` slots.
 *
 *     Limit ── Sort ── HashJoin ┬─ SeqScan orders            a join's row: the outer input's columns, then the inner's
 *                               └─ IndexScan customers
 *
 * sql/executor has one file an operator; sql/planner makes the trees; sql/planner/explain/explain.ts prints them.
 */

import type { Oid } from '../../storage/keys/brand.ts'
import type { LockTarget, TableLockMode } from '../../storage/kv/kv.ts'
import type { TimeTypes } from '../types/datetime/equal-times.ts'
import type { AggregateCall, Expression, SubqueryLink } from './expression.ts'
import type { Arbiters, ColumnInfo, FrameBound, PolicyCheck, Sample } from './query.ts'

export interface Estimate {
  readonly rows: number
  readonly startupCost: number
  readonly totalCost: number
  readonly width: number
}

export type Plan = PlanNode & {
  /** The output row. A row key (see `withKey`) is a last, unnamed column of type 0. */
  readonly columns: readonly ColumnInfo[]
  readonly estimate: Estimate
}

/** Sorting by an expression over the input row, in its type's default b-tree order. */
export interface PlanSortKey {
  readonly expression: Expression
  readonly descending: boolean
  readonly nullsFirst: boolean
  readonly collation?: Oid
}

/** Semi and anti joins give outer rows alone; their right forms, which only hash joins have, inner rows alone. */
export type PlanJoin = 'inner' | 'left' | 'right' | 'full' | 'semi' | 'anti' | 'right-semi' | 'right-anti'

/** One condition on one index column, in index order: equalities first, then at most one range. */
export interface IndexBounds {
  /** Values for the leading columns (over `outer` slots and parameters; NULL gives no rows unless `isNull`). */
  readonly equal: readonly (
    | { readonly kind: 'value'; readonly expression: Expression }
    | { readonly kind: 'null' }
    /** `times`: the elements are another kind of time than the column. */
    | { readonly kind: 'any'; readonly array: Expression; readonly times?: TimeTypes }
  )[]
  readonly lower: RangeBound | undefined
  readonly upper: RangeBound | undefined
  /** With a range and no upper/lower NULLs must not come: true when the range condition excludes them. */
  readonly notNull: boolean
}

export interface RangeBound {
  readonly expression: Expression
  readonly inclusive: boolean
  /** The column's type, where it is another kind of time than the value's, or real for a double. The bound then only comes near. */
  readonly as?: Oid
  /** Of `(a, b) > (1, 2)`: values for the next columns, which have the same direction. The bound is inclusive, and only comes near. */
  readonly further?: readonly Expression[]
}

export type BitmapSource =
  | { readonly kind: 'range'; readonly index: Oid; readonly bounds: IndexBounds }
  | { readonly kind: 'index'; readonly index: Oid; readonly questions: readonly IndexQuestion[] }
  | { readonly kind: 'and' | 'or'; readonly sources: readonly BitmapSource[] }

/** `key column operator value`, as an operator class takes it. */
export interface IndexQuestion {
  /** The column's place in the index, from 0. */
  readonly key: number
  readonly strategy: number
  readonly value: Expression
  /** The value is an array, and the operator is to hold for any of its elements. */
  readonly any: boolean
  /** Over the scan's row: the whole condition. */
  readonly condition: Expression
}

export interface RowSource {
  readonly table: Oid
  readonly alias: string
  /** Attribute numbers of the columns wanted, in output order. Negative ones are system columns. */
  readonly wanted: readonly number[]
  /** Over the output row. */
  readonly filter: Expression | undefined
  /** The output row ends with the row's key (a Key): for UPDATE, DELETE and row locks. */
  readonly withKey: boolean
}

export type PlanNode =
  /** One row without input; no row when `filter` is not true. */
  | { readonly kind: 'result'; readonly targets: readonly Expression[]; readonly filter: Expression | undefined }
  | { readonly kind: 'values'; readonly rows: readonly (readonly Expression[])[] }
  /** `currentOf`: only the row that this cursor stands on. A number: the parameter that holds its name. */
  | ({ readonly kind: 'seq-scan'; readonly currentOf?: string | number } & RowSource)
  /** `index` is the primary key's oid too: then rows lie in it. `bounds.equal` on all columns of a unique index: at most one row. */
  | ({
      readonly kind: 'index-scan'
      readonly index: Oid
      readonly bounds: IndexBounds
      readonly reverse: boolean
      readonly unique: boolean
      /** Of the whole table, about. */
      readonly tableRows?: number
    } & RowSource)
  /**
   * The rows that indexes propose, in the table's order. The first `rechecked` conditions of the filter are those the
   * indexes were asked.
   */
  | ({ readonly kind: 'bitmap-scan'; readonly source: BitmapSource; readonly rechecked: number } & RowSource)
  /** All rows in the order of `distance`, which is that of column `key` of an index of terms from `value`. */
  | ({
      readonly kind: 'nearest-scan'
      readonly index: Oid
      readonly key: number
      readonly value: Expression
      readonly distance: Expression
    } & RowSource)
  /** The nearest rows by a vector index, see VectorScanPlan. */
  | ({ readonly kind: 'vector-scan' } & VectorScanPlan)
  /** A system catalog: rows come from Catalog.virtualRows. `lookup`: only rows whose column equals the value, or an element of it (an optimisation; the filter still holds). */
  | ({
      readonly kind: 'virtual-scan'
      readonly lookup: { readonly column: number; readonly value: Expression } | undefined
    } & RowSource)
  | {
      readonly kind: 'function-scan'
      readonly alias: string
      readonly calls: readonly {
        readonly call: Expression
        readonly columns: readonly ColumnInfo[]
        readonly composite: boolean
      }[]
      readonly ordinality: boolean
    }
  /** `isOnce`: it says the same of all rows, and is asked before any is read. */
  | { readonly kind: 'filter'; readonly input: Plan; readonly predicate: Expression; readonly isOnce?: true }
  /** TABLESAMPLE of the scan below. */
  | ({ readonly kind: 'sample'; readonly input: Plan } & Sample)
  | { readonly kind: 'project'; readonly input: Plan; readonly targets: readonly Expression[] }
  /** Targets with set-returning calls: one output row a position of the longest set. */
  | { readonly kind: 'project-set'; readonly input: Plan; readonly targets: readonly Expression[] }
  /** For each outer row sets `params` slots (expressions over the outer row) and runs the inner plan again; without params the inner rows are kept. */
  | {
      readonly kind: 'nested-loop'
      readonly join: PlanJoin
      readonly outer: Plan
      readonly inner: Plan
      readonly params: readonly { readonly slot: number; readonly expression: Expression }[]
      /** Over the joined row. */
      readonly on: Expression | undefined
      /** `inner` is costly, and gives the same rows again for the same values of `params`. */
      readonly isRemembered?: true
    }
  /** Builds a table of `inner` by its keys, probes with `outer`. Keys compare by their types' equality. */
  | {
      readonly kind: 'hash-join' | 'merge-join'
      readonly join: PlanJoin
      readonly outer: Plan
      readonly inner: Plan
      readonly outerKeys: readonly Expression[]
      readonly innerKeys: readonly Expression[]
      readonly on: Expression | undefined
      /** anti for NOT IN: no row at all when an inner key is NULL, NULL outer keys only match an empty inner. */
      readonly nullAware: boolean
      /** Slots that `outer` reads: the least and greatest first key of the inner rows, a whole number; NULL when there is none. */
      readonly range?: { readonly least: number; readonly greatest: number }
    }
  /** `limit`: keep only that many (top-n); over parameters only; `offset` is added to it. */
  | {
      readonly kind: 'sort'
      readonly input: Plan
      readonly keys: readonly PlanSortKey[]
      readonly limit: Expression | undefined
      readonly offset: Expression | undefined /** Input is ordered by so many leading keys already. */
      readonly presorted: number
    }
  | {
      readonly kind: 'limit'
      readonly input: Plan
      readonly limit: Expression | undefined
      readonly offset: Expression | undefined
      readonly ties: readonly PlanSortKey[] | undefined
      /** The rows of the offset come too: a Limit further up skips them. */
      readonly keepsOffset?: true
    }
  /**
   * Drops rows that cannot be among the first `count` of their group in this order; it may let others pass. `ties`: rows equal to
   * the last of those are wanted too.
   */
  | {
      readonly kind: 'group-top'
      readonly input: Plan
      readonly group: readonly Expression[]
      readonly keys: readonly PlanSortKey[]
      readonly count: number
      readonly ties: boolean
    }
  /** Drops rows equal to the row before in these columns (input sorted by them). */
  | { readonly kind: 'unique'; readonly input: Plan; readonly by: readonly number[] }
  /**
   * Output row: the group keys (NULL where a key is not in the set), then the aggregates, then one int4 for each `groupings`.
   * 'sorted': input ordered by the keys. Without keys one row always comes (for the empty set).
   */
  | {
      readonly kind: 'aggregate'
      readonly strategy: 'plain' | 'hash' | 'sorted'
      readonly input: Plan
      readonly keys: readonly Expression[]
      /** What follows from the keys: of a group's first row, in the output behind them. Only without sets. */
      readonly carried?: readonly Expression[]
      /** undefined: one set with all keys. */
      readonly sets: readonly (readonly number[])[] | undefined
      readonly aggregates: readonly (AggregateCall & { readonly type: Oid; readonly typmod: number })[]
      /** GROUPING(...) calls: positions in keys. */
      readonly groupings: readonly (readonly number[])[]
    }
  /** Input sorted by partition and order keys. Output: the input row, then one column a call. */
  | {
      readonly kind: 'window'
      readonly input: Plan
      readonly partition: readonly Expression[]
      readonly order: readonly PlanSortKey[]
      readonly mode: 'rows' | 'range' | 'groups'
      readonly start: FrameBound
      readonly end: FrameBound
      readonly exclude: 'none' | 'current-row' | 'group' | 'ties'
      readonly inRange: { readonly start: Oid | undefined; readonly end: Oid | undefined }
      readonly calls: readonly {
        readonly function: Oid
        readonly args: readonly Expression[]
        readonly star: boolean
        readonly filter: Expression | undefined
        readonly aggregate: boolean
        readonly type: Oid
        readonly typmod: number
      }[]
    }
  /** With `keys` the inputs come in that order, and are merged. */
  | {
      readonly kind: 'append'
      readonly inputs: readonly Plan[]
      readonly pruning?: Pruning
      readonly keys?: readonly PlanSortKey[]
      /** For EXPLAIN: the table whose family is read, and the names of its columns. */
      readonly family?: { readonly alias: string; readonly columns: readonly string[] }
    }
  /** Hashed INTERSECT and EXCEPT, rows compared by their types' equality, NULLs alike. */
  | {
      readonly kind: 'set-op'
      readonly op: 'intersect' | 'except'
      readonly all: boolean
      readonly left: Plan
      readonly right: Plan
    }
  /** `slot`: the working table that `cte-scan`s with `work: true` read. */
  | {
      readonly kind: 'recursive-union'
      readonly slot: number
      readonly base: Plan
      readonly step: Plan
      readonly distinct: boolean
    }
  | {
      readonly kind: 'cte-scan'
      readonly slot: number
      readonly work: boolean
      readonly name: string
      readonly alias: string
    }
  /** The rows of a transition table, for the trigger that is running. */
  | { readonly kind: 'transition-scan'; readonly name: string; readonly alias: string }
  /** Runs each plan once, when first read (data-modifying ones to their end always), and keeps its rows in its slot. */
  | {
      readonly kind: 'with'
      readonly ctes: readonly {
        readonly slot: number
        readonly name: string
        readonly plan: Plan
        readonly modifies: boolean
        /** A rule's action: runs before the body or after it, whoever reads it. */
        readonly isFirst?: boolean
        /** A rule's SELECT: its columns as the client is told them. */
        readonly shown?: readonly { readonly name: string; readonly type: Oid; readonly typmod: number }[]
      }[]
      readonly body: Plan
    }
  | { readonly kind: 'materialize'; readonly input: Plan }
  /** The rows of `input`, in its order, made by other threads or nodes where there are some: whole by one, or in pieces by up to `workers`. */
  | { readonly kind: 'gather'; readonly input: Plan; readonly workers: number; readonly split: Split | undefined }
  /** In a split's `merge`: the rows of all pieces, one piece after the other. In an exact vector search: its measured rows. */
  | { readonly kind: 'gathered' }
  /** `key`: position of the row key in the input row. Output: the input row without the keys, or with them (`keep`). */
  | {
      readonly kind: 'lock-rows'
      readonly keep?: boolean
      readonly input: Plan
      readonly locks: readonly {
        readonly table: Oid
        readonly key: number
        readonly strength: 'key-share' | 'share' | 'no-key-update' | 'update'
        readonly policy: 'wait' | 'nowait' | 'skip'
      }[]
      readonly recheck: Recheck
    }
  | ({ readonly kind: 'insert' } & InsertPlan)
  | ({ readonly kind: 'update' } & UpdatePlan)
  | ({ readonly kind: 'delete' } & DeletePlan)
  | ({ readonly kind: 'merge' } & MergePlan)

/** Functions of the session that other threads ask it for, by pg_proc.prosrc: policies are made of them. */
export const ASKED_FUNCTIONS: readonly string[] = [
  'show_config_by_name',
  'show_config_by_name_missing_ok',
  'current_user',
  'session_user',
  'current_database',
  'current_schema',
]

/** How a plan runs in pieces, in each of which `scans` read a part of their keys, and other scans all of theirs. */
export interface Split {
  /** In the order in which they run. Each reads one span of keys, forward, and no other reads a span of its table. */
  readonly scans: readonly Extract<Plan, { kind: 'seq-scan' | 'index-scan' }>[]
  /** Scans that are joined to the only one of `scans` by the first column of their keys, which has so many bytes there. */
  readonly aligned?: { readonly scans: Split['scans']; readonly keyBytes: number } | undefined
  /** The tables and indexes of which each piece may read any row; undefined: other nodes cannot run it. */
  readonly common: readonly Oid[] | undefined
  readonly piece: Plan
  /** The leaf of `merge`, or all of it. */
  readonly gathered: Plan
  /** Makes the whole plan's rows of those of the pieces. */
  readonly merge: Plan
  /** Each piece is sorted so, and `gathered` is their rows in that order. */
  readonly order?: readonly PlanSortKey[]
  /** With more pieces, what each of them repeats would cost more than even shares gain. */
  readonly piecesMax: number
}

/**
 * What becomes of an input row when rows that it was made of have changed since the snapshot (READ COMMITTED). Over the newest
 * live columns of each table that is locked or changed, with its VERSION_COLUMNS and its ctid once more (no row's, if it has changed),
 * one table after the other, and then the input row.
 */
export interface Recheck {
  /** The input row anew; its keys stay. */
  readonly row: readonly Expression[]
  /** Whether it still is one of the statement's rows. */
  readonly holds: Expression | undefined
}

/**
 * Rows by ascending distance from a value: `ORDER BY v <-> $1 LIMIT k` over an index whose operator class has `<->`. The
 * output row ends with the distance (and then the key, when that is wanted). The index proposes rows; of each the filter and the
 * operator's own value are computed, and rows go up in that value's order.
 */
export interface VectorScanPlan extends RowSource {
  readonly index: Oid
  /** What is searched for, over outer slots, parameters and subplans. */
  readonly query: Expression
  /** What rows have to be asked for that `gather` names: its bounds stand for the other conditions. Over the wanted columns alone. */
  readonly rest: Expression | undefined
  /** Columns that only the distance and the filter read, but not `rest`: behind the wanted ones where a row has to be measured. */
  readonly measured: readonly { readonly attribute: number; readonly info: ColumnInfo }[]
  /** The indexed value, and the operator's value; like the filter and the predicate over the wanted columns and these. */
  readonly value: Expression
  readonly distance: Expression
  /** How many rows are wanted, as the Limit above says; undefined: all. Over parameters only. */
  readonly limit: Expression | undefined
  readonly offset: Expression | undefined
  /** What follows the last row wanted is looked at too (further sort keys, WITH TIES). */
  readonly ties: boolean
  /** Over the output row with its distance. Once a row fails it, every row further away does. */
  readonly within: Expression | undefined
  /** The index's own condition (a partial index), which the rows of a scan of the table have to be asked for. */
  readonly predicate: Expression | undefined
  /** Values of the leading columns that split the index into graphs of their own. */
  readonly tenant: readonly Expression[]
  /** Another index that knows which rows match; its bounds alone, the filter holds all conditions. */
  readonly gather: (PlanNode & { readonly kind: 'index-scan' }) | undefined
  /** The same for a search that is begun without it, when too few of the rows it comes to pass the filter. */
  readonly otherwise: (PlanNode & { readonly kind: 'index-scan'; readonly estimate: Estimate }) | undefined
  /** Rows that the index has no entry for (NULL, a vector of length zero under cosine distance) come too, at their place. */
  readonly others: boolean
  /** Where those of them stand whose distance is NULL or NaN. */
  readonly nulls: 'first' | 'last'
  readonly nans: 'first' | 'last'
  /** The share of the index's entries that the filter is expected to keep, 0 to 1, and of how many. */
  readonly share: number
  readonly entries: number
}

/** Which partitions are read at all, by values that are known when the plan runs. */
export interface Pruning {
  readonly table: Oid
  /** The table that each input reads. */
  readonly members: readonly Oid[]
  readonly tests: readonly PartitionTest[]
}

/**
 * A condition on a column of the table that was named, by its attribute number; -1, -2 … stand for the expressions at these places of its
 * key. Strategies are those of b-trees: < <= = >= >.
 */
export type PartitionTest =
  | {
      readonly kind: 'compare'
      readonly column: number
      readonly strategy: 1 | 2 | 3 | 4 | 5
      readonly value: Expression
      /** As of a RangeBound. */
      readonly as?: Oid
    }
  | { readonly kind: 'null'; readonly column: number; readonly negated: boolean }
  /** = ANY (array) */
  | { readonly kind: 'any'; readonly column: number; readonly array: Expression }
  | { readonly kind: 'and'; readonly tests: readonly PartitionTest[] }
  | { readonly kind: 'or'; readonly tests: readonly PartitionTest[] }

/** Input rows: one value for each live column of the table in attribute order (defaults filled in by the planner, generated columns NULL until the executor computes them). */
export interface InsertPlan {
  readonly table: Oid
  readonly alias: string
  readonly input: Plan
  readonly conflict:
    | { readonly kind: 'none' }
    | (Arbiters & { readonly kind: 'nothing' })
    /** Expressions over: the existing row's live columns, then the excluded row's. */
    | (Arbiters & {
        readonly kind: 'update'
        readonly assignments: readonly { readonly column: number; readonly value: Expression }[]
        readonly where: Expression | undefined
      })
  /** Over the new row's live columns, behind which a partitioned table has the partition's oid; empty: no output rows, only a count. */
  readonly returning: readonly Expression[] | undefined
  /** The row that RETURNING reads begins with the VERSION_COLUMNS of what was written. */
  readonly versions?: true
  readonly checks: readonly ViewCheck[]
  readonly policies: readonly PolicyCheck[]
}
/** WITH CHECK OPTION of a view that is written through; over the new row's live columns and its tableoid. */
export interface ViewCheck {
  readonly view: string
  readonly condition: Expression
}
/** Input rows: the old row's live columns, anything else, and last the row key. Values are over the input row. */
export interface UpdatePlan {
  readonly table: Oid
  readonly alias: string
  readonly input: Plan
  readonly assignments: readonly { readonly column: number; readonly value: Expression }[]
  /** Over: the new row's live columns, then the rest of the input row after the old row's columns. */
  readonly returning: readonly Expression[] | undefined
  /** The row that RETURNING reads begins with the VERSION_COLUMNS of what was written. */
  readonly versions?: true
  readonly checks: readonly ViewCheck[]
  readonly policies: readonly PolicyCheck[]
  readonly recheck: Recheck
  /** Rows of tables that inherit from it come too; behind the live columns stands the oid of each row's own table. */
  readonly inherited?: boolean
}
export interface DeletePlan {
  readonly table: Oid
  readonly alias: string
  readonly input: Plan
  /** Over the input row. */
  readonly returning: readonly Expression[] | undefined
  readonly recheck: Recheck
  readonly inherited?: boolean
}

/** Input rows: the target row's live columns, anything else, and last its key, NULL for a source row without a partner. */
export interface MergePlan {
  readonly table: Oid
  readonly alias: string
  readonly input: Plan
  /** Over the input row. An INSERT's values are those of all live columns. */
  readonly actions: readonly ({ readonly matched: boolean; readonly condition: Expression | undefined } & (
    | { readonly kind: 'update'; readonly assignments: UpdatePlan['assignments'] }
    | { readonly kind: 'insert'; readonly values: readonly Expression[] }
    | { readonly kind: 'delete' | 'nothing' }
  ))[]
  readonly policies: readonly PolicyCheck[]
  readonly recheck: Recheck
  /** As of an UPDATE. */
  readonly inherited: boolean
}

/** A subquery after planning, as an Expression of kind 'subplan'. */
export interface SubplanExpression {
  readonly kind: 'subplan'
  readonly link: SubqueryLink
  readonly plan: Plan
  /** Values of the row at hand that the plan reads as `outer` slots; empty: it runs once per execution and is kept (hashed for ANY with `=`). */
  readonly params: readonly { readonly slot: number; readonly expression: Expression }[]
  readonly type: Oid
  readonly typmod: number
  readonly collation?: Oid
  readonly isStated?: boolean
  /** It runs for each row: other conditions come first. */
  readonly isAskedLast?: true
  /** The same parameters give the same answer: it may be kept for them. */
  readonly isRemembered?: true
  /** Of `SET (a, b) = (SELECT …)`: it runs once a row, and the columns read its answer from this outer slot. */
  readonly answerSlot?: number
  /** Number in EXPLAIN: SubPlan 1, InitPlan 1. */
  readonly number: number
}

export interface TableLock {
  readonly target: LockTarget
  readonly mode: TableLockMode
}

/** What one execution needs room for. */
export interface PlannedStatement {
  readonly plan: Plan
  /** Number of `outer` slots and of with-slots. */
  readonly outerSlots: number
  readonly cteSlots: number
  /** A DISTINCT relies on a primary key. That does not hold in a transaction that `hasBeneath`. */
  readonly isDistinctByKey?: boolean
  readonly reads: readonly Oid[]
  /** Tables whose rows are changed or locked. */
  readonly writes: readonly Oid[]
  /** Of all these tables, in the order in which they are taken. */
  readonly locks: readonly TableLock[]
  readonly command: 'select' | 'insert' | 'update' | 'delete' | 'merge'
}

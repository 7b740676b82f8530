/**
 * What exists: schemas, tables, types, functions, operators, roles. Built-in objects are PostgreSQL 15's own rows
 * (sql/catalog/data/*.tsv, written by a script from a real server); user objects are descriptors, one JSON value a key in
 * the store's catalog space, changed in the same transaction as data.
 *
 * A Catalog is an immutable view. A transaction with DDL has a CatalogEditor: the committed catalog with its own changes
 * on top; others keep the version they began with until it commits.
 */
import type { Oid } from '../../storage/keys/brand.ts'
import type { Expression } from '../plan/expression.ts'
import type { Query } from '../plan/query.ts'
import type { CollationLocale } from '../types/text/collator.ts'
import type { RowStorage, TypeLookup } from '../types/type.ts'
import type { Int64, Value } from '../types/value.ts'
import type { Options, ServerRow, UserMappingRow, WrapperRow } from './descriptors/foreign.ts'
import type { SystemGrants } from './privileges/system-grants.ts'
import type { RowOf } from './store/objects.ts'
import type { ConfigurationRow, DictionaryRow } from './types/text-search.ts'

export interface Catalog extends TypeLookup {
  /** Grows with every committed change; plans remember the version they were made with. */
  readonly version: number
  readonly databaseOid: Oid
  readonly databaseName: string

  /** For a plan's operators, which look things up as they run: one that stays as this one is now. An editor does not. */
  steady(): Catalog

  /** Runs `work`. `holdsUnder`: whether another catalog answers all that it has asked in the same way. */
  watching<T>(work: () => T): { readonly made: T; readonly holdsUnder: (other: Catalog) => boolean }

  namespace(oid: Oid): NamespaceRow | undefined
  namespaceByName(name: string): NamespaceRow | undefined
  namespaces(): Iterable<NamespaceRow>

  relation(oid: Oid): RelationRow | undefined
  relationByName(namespace: Oid, name: string): RelationRow | undefined
  relations(): Iterable<RelationRow>
  /** Some table has row-level security. */
  readonly hasRowSecurity: boolean
  /** Foreign keys of other tables (and its own) that point at this table. The oldest first: in that order their actions run. */
  referencing(table: Oid): readonly { readonly table: RelationRow; readonly constraint: ConstraintRow }[]
  /** Tables that inherit from this one directly, its partitions among them; of an index those attached to it. By oid. */
  children(parent: Oid): readonly RelationRow[]
  /** Whether its detach had begun by the transaction's snapshot. */
  isLeftOut(partition: RelationRow): boolean

  /** pg_type row; `type(oid)` (TypeLookup) gives its behaviour, making arrays, enums and row types on demand. */
  typeRow(oid: Oid): TypeRow | undefined
  typeByName(namespace: Oid, name: string): TypeRow | undefined
  /** A domain's base type; any other type is its own. */
  baseType(type: Oid): Oid
  types(): Iterable<TypeRow>

  function(oid: Oid): FunctionRow | undefined
  /** All functions of that name in any schema. */
  functionsByName(name: string): readonly FunctionRow[]
  functions(): Iterable<FunctionRow>
  aggregate(functionOid: Oid): AggregateRow | undefined

  operator(oid: Oid): OperatorRow | undefined
  operatorsByName(name: string): readonly OperatorRow[]
  cast(source: Oid, target: Oid): CastRow | undefined
  /** By pg_cast.oid: those of users. */
  ownCast(oid: Oid): CastRow | undefined
  /** The default b-tree operators of a type, following binary-coercible types (varchar -> text) and polymorphic classes (anyarray, anyenum, record). */
  btree(type: Oid): OrderOperators | undefined
  /** A b-tree operator's meaning: its strategy (1 <, 2 <=, 3 =, 4 >=, 5 >) and operator family; undefined when it is in none. */
  btreeStrategy(operator: Oid): { readonly strategy: 1 | 2 | 3 | 4 | 5; readonly family: Oid } | undefined
  /** Whether a family's operator gives an order (pg_amop's purpose 'o'): what a nearest-neighbour index of it can answer. */
  isOrderingOperator(family: Oid, operator: Oid): boolean
  /** What an operator means to the indexes of a family (pg_amop's purpose 's'): its strategy number there. */
  familyStrategy(family: Oid, operator: Oid): number | undefined
  opclass(oid: Oid): OpclassRow | undefined
  /** By access method name ('btree', 'hash', 'hnsw') and opclass name. */
  opclassByName(method: string, namespace: Oid | undefined, name: string): OpclassRow | undefined
  defaultOpclass(method: string, type: Oid): OpclassRow | undefined
  /** A hash class's function of 64 bits with a seed: hashint4extended. */
  hashFunction(opclass: Oid): Oid | undefined
  /** The operator by whose results an index of this class gives its rows in ascending order: distances of vectors. */
  distanceOperator(opclass: Oid): OperatorRow | undefined

  collation(oid: Oid): CollationRow | undefined
  /** What the database orders text by; undefined: by its bytes. */
  readonly defaultLocale: CollationLocale | undefined
  collationByName(namespace: Oid, name: string): CollationRow | undefined

  role(oid: Oid): RoleRow | undefined
  roleByName(name: string): RoleRow | undefined
  roles(): Iterable<RoleRow>
  /** Privileges on tablespaces and parameters. */
  sharedGrants(): Iterable<SystemGrants>
  database(oid: Oid): DatabaseRow | undefined
  databaseByName(name: string): DatabaseRow | undefined
  databases(): Iterable<DatabaseRow>
  extensions(): Iterable<ExtensionRow>
  eventTriggers(): Iterable<EventTriggerRow>
  publications(): Iterable<PublicationRow>
  /** Descriptors of this database, without what is built in. */
  own<K extends DescriptorKind>(kind: K, oid: Oid): RowOf[K] | undefined
  ownAll<K extends DescriptorKind>(kind: K): Iterable<RowOf[K]>

  /** COMMENT ON: by (catalog class oid, object oid, column number or 0). */
  comment(classOid: Oid, object: Oid, subobject: number): string | undefined
  comments(): Iterable<CommentRow>
  /** Planner statistics of a table: rows and pages at the last ANALYZE, and per column. */
  statistics(table: Oid): TableStatistics | undefined

  /** Rows of a system catalog table (RelationRow.virtual) or of a sequence, columns by attribute number; with a lookup, quickly, those alone that match it. */
  virtualRows(relation: Oid, context: VirtualContext, lookup?: VirtualLookup): Iterable<readonly Value[]>
  /** About how many rows virtualRows gives: for the planner. */
  virtualSize(relation: Oid): number
}

/** `column` (an attribute number, of a type whose equal values are `===`) = `value` (not null), or an element of that array. */
export interface VirtualLookup {
  readonly column: number
  readonly value: Value
}

/** What rows that are made when asked for need of the session. */
export interface VirtualContext {
  /** The last value given (the start value when none was: `called` false). */
  sequenceState(sequence: RelationRow): { readonly value: Int64; readonly called: boolean }
}

/** One user object that is stored: the key is its class and oid. */
export type Descriptor =
  | NamespaceRow
  | RelationRow
  | TypeRow
  | FunctionRow
  | RoleRow
  | DatabaseRow
  | CommentRow
  | ExtensionRow
  | TableStatistics
  | CastRow
  | OperatorRow
  | CollationRow
  | DefaultAclRow
  | EventTriggerRow
  | PublicationRow
  | ConfigurationRow
  | DictionaryRow
  | WrapperRow
  | ServerRow
  | UserMappingRow
  | SystemGrants
export type DescriptorKind =
  | 'namespace'
  | 'relation'
  | 'type'
  | 'function'
  | 'role'
  | 'database'
  | 'comment'
  | 'extension'
  | 'statistics'
  | 'cast'
  | 'operator'
  | 'collation'
  | 'default-acl'
  | 'event-trigger'
  | 'publication'
  | 'search-configuration'
  | 'search-dictionary'
  | 'foreign-data-wrapper'
  | 'foreign-server'
  | 'user-mapping'
  | 'system-grants'
  | 'shared-grants'

/** The catalog of a transaction with DDL. Reads see its own changes at once. */
export interface CatalogEditor extends Catalog {
  put(kind: DescriptorKind, row: Descriptor): void
  remove(kind: DescriptorKind, oid: Oid): void
  nextOid(): Oid
  /** A new storage id for a table or index (as relfilenode): a rewritten table gets another one. */
  nextStorageId(): number
  mark(): number
  /** Undoes changes after the mark (ROLLBACK TO SAVEPOINT). */
  undo(mark: number): void
  readonly changed: boolean
}

/** CREATE EVENT TRIGGER. */
export interface EventTriggerRow {
  readonly oid: Oid
  readonly name: string
  readonly event: 'ddl_command_start' | 'ddl_command_end' | 'sql_drop' | 'table_rewrite'
  readonly owner: Oid
  readonly function: Oid
  /** As a trigger's. */
  readonly enabled: 'O' | 'D' | 'R' | 'A'
  /** WHEN TAG IN (…); absent: all commands. */
  readonly tags?: readonly string[]
}

/** CREATE PUBLICATION. */
export interface PublicationRow {
  readonly oid: Oid
  readonly name: string
  readonly owner: Oid
  readonly allTables: boolean
  readonly publish: readonly ('insert' | 'update' | 'delete' | 'truncate')[]
  /** publish_via_partition_root. */
  readonly viaRoot?: true
  readonly tables: readonly {
    readonly oid: Oid
    readonly table: Oid
    /** Attribute numbers; absent: all columns. */
    readonly columns?: readonly number[]
    readonly where?: Expression
  }[]
  readonly schemas: readonly { readonly oid: Oid; readonly namespace: Oid }[]
}

/** ALTER DEFAULT PRIVILEGES: what new objects of a role are granted. */
export interface DefaultAclRow {
  readonly oid: Oid
  readonly role: Oid
  /** 0: in every schema. Then `acl` is the whole list, else what a schema adds to it. */
  readonly namespace: Oid
  /** pg_default_acl.defaclobjtype: r tables and views, S sequences, f functions, T types, n schemas. */
  readonly objects: 'r' | 'S' | 'f' | 'T' | 'n'
  readonly acl: readonly string[]
}

export interface NamespaceRow {
  readonly oid: Oid
  readonly name: string
  readonly owner: Oid
  /** Items as sql/catalog/privileges/acl.ts has them: roles by oid. Absent: the defaults of the kind. Everywhere the same. */
  readonly acl?: readonly string[]
}

/** A table, view, index, sequence or composite type. */
export interface RelationRow {
  readonly oid: Oid
  readonly name: string
  readonly namespace: Oid
  readonly owner: Oid
  /**
   * pg_class.relkind: r table, i index, S sequence, v view, m materialized view, c composite type. A partitioned table is a
   * table whose own storage stays empty (`partitioning`); pg_class calls it p, and its indexes I.
   */
  readonly kind: 'r' | 'i' | 'S' | 'v' | 'm' | 'c' | 't'
  readonly persistence: 'p' | 't' | 'u'
  /** pg_type.oid of its row type, 0 for indexes and sequences. */
  readonly rowType: Oid
  /** Where its rows lie in the key map; 0 for views and virtual tables. */
  readonly storageId: number
  /** By attribute number (columns[0] is 1), dropped ones stay. */
  readonly columns: readonly ColumnRow[]
  /** Tables. */
  readonly constraints: readonly ConstraintRow[]
  /** Users' own; absent where there are none. */
  readonly triggers?: readonly TriggerRow[]
  /** Of INSERT, UPDATE and DELETE, in the order of their names; absent where there are none. */
  readonly rules?: readonly RuleRow[]
  /** ENABLE ROW LEVEL SECURITY: only rows that a policy allows. */
  readonly rowSecurity?: true
  /** FORCE ROW LEVEL SECURITY: its owner is no exception. */
  readonly forcesRowSecurity?: true
  readonly policies?: readonly PolicyRow[]
  /** The system columns that privileges were granted on, with them. */
  readonly grantedSystemColumns?: readonly ColumnRow[]
  /** What it inherits from, in the order it was said; of an index: the partitioned table's index that it is a part of. */
  readonly parents?: readonly Oid[]
  /** CREATE TABLE … OF: the composite type whose columns it has. */
  readonly ofType?: Oid
  /** How its rows are shared out among its partitions. */
  readonly partitioning?: Partitioning
  /** Which rows of its one parent are here. */
  readonly bound?: PartitionBound
  /** DETACH … CONCURRENTLY has begun: new statements leave it out. */
  readonly detaching?: true
  /** CREATE STATISTICS. */
  readonly statisticsObjects?: readonly StatisticsObjectRow[]
  /** A foreign table: its rows are another server's. */
  readonly foreign?: { readonly server: Oid; readonly options: Options }
  /** Oids of its indexes (relkind i). */
  readonly indexes: readonly Oid[]
  readonly index?: IndexRow
  readonly sequence?: SequenceRow
  /** Views: a bound query (user views) or SQL text (system views, bound when used). */
  readonly view?: { readonly query: Query } | { readonly sql: string }
  /** Materialized views without their rows: false. */
  readonly populated?: boolean
  /** A system catalog whose rows come from Catalog.virtualRows. */
  readonly virtual?: boolean
  readonly options?: readonly string[]
  readonly acl?: readonly string[]
  /** Temporary tables: the session that owns it. */
  readonly session?: number
  /** DISABLE TRIGGER ALL, as earlier releases know it: no foreign key is checked, nothing cascades. */
  readonly foreignKeysOff?: true
  /** The triggers of foreign keys that are not enabled as usual, by their oids (key-triggers.ts). */
  readonly keyTriggerStates?: Readonly<Record<number, TriggerRow['enabled']>>
  /** CLUSTER ON: the index by which dumps say that the table is to be ordered. Rows lie in the order of the primary key. */
  readonly clusterOn?: Oid
  /** REPLICA IDENTITY FULL, NOTHING or an index; absent: the default. Kept for dumps: nothing is replicated by rows. */
  readonly replicaIdentity?: 'f' | 'n' | Oid
  /** Kind c or a view of a composite, ON COMMIT of temporary tables. */
  readonly onCommit?: 'preserve' | 'delete' | 'drop'
}

export interface Partitioning {
  readonly strategy: 'range' | 'list' | 'hash'
  readonly keys: readonly PartitionKey[]
}
export interface PartitionKey {
  /** Attribute number, or 0 for an expression. */
  readonly column: number
  readonly expression?: Expression
  readonly type: Oid
  readonly typmod: number
  readonly opclass: Oid
  readonly collation: Oid
}

/** One column's end of a range: a value, or before or after all values. */
export type RangeEnd = { readonly value: Value } | 'min' | 'max'
/** FOR VALUES … : values are of the partition key's types. */
export type PartitionBound =
  | { readonly kind: 'default' }
  | { readonly kind: 'list'; readonly values: readonly Value[] }
  /** `from` is inside, `to` is not. */
  | { readonly kind: 'range'; readonly from: readonly RangeEnd[]; readonly to: readonly RangeEnd[] }
  | { readonly kind: 'hash'; readonly modulus: number; readonly remainder: number }

/** CREATE RULE. */
export interface RuleRow {
  readonly oid: Oid
  readonly name: string
  readonly event: 'insert' | 'update' | 'delete'
  readonly instead: boolean
  /** As a trigger's. */
  readonly enabled: 'O' | 'D' | 'R' | 'A'
  /** WHERE: over vars of relation 0, the old row, and 1, the new one. */
  readonly when?: Expression
  /** Statements as they were written, tables with their schemas; none: NOTHING. */
  readonly actions: readonly string[]
  /** What they mention. */
  readonly uses: readonly { readonly classOid: Oid; readonly object: Oid; readonly sub: number }[]
}

export type TriggerOperation = 'insert' | 'delete' | 'update' | 'truncate'
export interface TriggerRow {
  readonly oid: Oid
  readonly name: string
  readonly function: Oid
  readonly timing: 'before' | 'after' | 'instead'
  readonly level: 'row' | 'statement'
  readonly operations: readonly TriggerOperation[]
  /** UPDATE OF: attribute numbers. */
  readonly columns: readonly number[]
  /** WHEN: over vars of relation 0, the old row, and 1, the new one. */
  readonly when?: Expression
  readonly args: readonly string[]
  /** pg_trigger.tgenabled: O as usual, D never, R for replicas only, A always. */
  readonly enabled: 'O' | 'D' | 'R' | 'A'
  /** The partitioned table's trigger that this one was copied from. */
  readonly parent?: Oid
  /** REFERENCING OLD TABLE, NEW TABLE: by which names the function reads the statement's rows. */
  readonly oldTable?: string
  readonly newTable?: string
  /** CREATE CONSTRAINT TRIGGER. */
  readonly constraint?: TriggerConstraint
}
/** A constraint of the trigger's name: when the trigger is told. */
export interface TriggerConstraint {
  readonly oid: Oid
  readonly deferrable: boolean
  readonly initiallyDeferred: boolean
  /** FROM: another table, for the function to know. */
  readonly from?: Oid
}

/** What is to be known of several columns together. */
export interface StatisticsObjectRow {
  readonly oid: Oid
  readonly name: string
  readonly namespace: Oid
  readonly owner: Oid
  /** pg_statistic_ext.stxkind: ndistinct, dependencies, most common values, expressions. */
  readonly kinds: readonly ('d' | 'f' | 'm' | 'e')[]
  readonly columns: readonly number[]
  /** Over vars of relation 0. */
  readonly expressions: readonly Expression[]
  readonly target?: number
}

/** Which rows of its table some roles may see or write. */
export interface PolicyRow {
  readonly oid: Oid
  readonly name: string
  /** pg_policy.polcmd. */
  readonly command: PolicyCommand
  /** False: it takes away from what the permissive ones allow. */
  readonly permissive: boolean
  /** 0: everybody. */
  readonly roles: readonly Oid[]
  /** Rows that are there, and new ones; over vars of relation 0. */
  readonly using?: Expression
  readonly check?: Expression
}
/** All, SELECT, INSERT, UPDATE, DELETE. */
export type PolicyCommand = '*' | 'r' | 'a' | 'w' | 'd'

export interface ColumnRow {
  readonly number: number
  readonly name: string
  /** 0 for a dropped column. */
  readonly type: Oid
  readonly typmod: number
  readonly collation: Oid
  /** How many pairs of brackets its type was written with; nothing holds the values to it. Absent in older stores. */
  readonly dimensions?: number
  readonly notNull: boolean
  readonly default?: Expression
  readonly generated?: 'stored'
  readonly identity?: 'always' | 'by-default'
  readonly dropped: boolean
  /** A dropped column's slot in stored rows (RowStorage's kind), which keeps its place: see droppedColumn in sql/access/row.ts. */
  readonly storage?: RowStorage['kind']
  /** What rows written before the column was added have (text output of the value). */
  readonly missing?: { readonly value: Value }
  /** NOT NULL came after some rows: older versions of them, which a snapshot may still see, can hold NULL. */
  readonly hadNulls?: true
  readonly acl?: readonly string[]
  readonly statisticsTarget?: number
  readonly storageMode?: 'p' | 'e' | 'm' | 'x'
  /** SET (n_distinct = …): 'name=value'. */
  readonly options?: readonly string[]
  readonly inheritance?: Inheritance
  /** pg_attribute.attfdwoptions. */
  readonly foreignOptions?: Options
}

/** What a column or constraint has from parents; absent: it is the table's own. */
export interface Inheritance {
  /** How many parents have it. */
  readonly count: number
  /** It was defined here too, and stays when they lose it. */
  readonly local: boolean
}

export type ForeignKeyAction = 'no-action' | 'restrict' | 'cascade' | 'set-null' | 'set-default'
export interface ConstraintRow {
  readonly oid: Oid
  readonly name: string
  /** pg_constraint.contype. */
  readonly type: 'p' | 'u' | 'c' | 'f' | 'x' | 't'
  /** Attribute numbers of this table. */
  readonly columns: readonly number[]
  /** p, u and x: the index. f: the referenced unique index. */
  readonly index?: Oid
  /** c: over vars of relation 0. */
  readonly check?: Expression
  readonly noInherit?: boolean
  readonly foreignKey?: {
    readonly table: Oid
    readonly columns: readonly number[]
    readonly onUpdate: ForeignKeyAction
    readonly onDelete: ForeignKeyAction
    /** SET NULL / SET DEFAULT (columns). */
    readonly onDeleteColumns: readonly number[]
    readonly match: 'simple' | 'full'
    /** Equality functions: referenced = referencing. */
    readonly operators: readonly Oid[]
    /** PostgreSQL makes a key anew when one of its columns gets another type. It would have this oid then, and acts in that order. */
    readonly madeAnewAs?: Oid
  }
  /** x: the operators that no two rows may all fulfil, one for each key of the index. */
  readonly exclusion?: readonly Oid[]
  readonly deferrable: boolean
  readonly initiallyDeferred: boolean
  readonly validated: boolean
  readonly inheritance?: Inheritance
  /** The constraint of the partitioned table that this one is a part of. */
  readonly parent?: Oid
}

export interface IndexRow {
  readonly table: Oid
  readonly method: 'btree' | 'hash' | 'hnsw' | 'ivfflat' | 'gin' | 'gist' | 'spgist' | 'brin' | 'bloom'
  readonly keys: readonly IndexKey[]
  /** INCLUDE: attribute numbers. */
  readonly include: readonly number[]
  readonly unique: boolean
  readonly nullsNotDistinct: boolean
  readonly primary: boolean
  /** Over vars of relation 0. */
  readonly predicate?: Expression
  readonly valid: boolean
  /** In a catalog at a snapshot from before it was filled: no plan reads it. */
  readonly unread?: true
  /** The rows of the table themselves lie in this index's order (the primary key): it has no entries of its own. */
  readonly clustered: boolean
  readonly immediate: boolean
}
export interface IndexKey {
  /** Of the operator class, as 'siglen=32': kept and shown. */
  readonly options?: readonly string[]
  /** Attribute number, or 0 for an expression. */
  readonly column: number
  readonly expression?: Expression
  readonly type: Oid
  readonly typmod: number
  readonly opclass: Oid
  readonly collation: Oid
  /** Its collation is nondeterministic, and entries hold one spelling for all strings that are equal (types/text/fold.ts). */
  readonly folded?: true
  /** Of those spellings; 1 where it is missing. It changes only with the storage. */
  readonly foldVersion?: 2
  readonly descending: boolean
  readonly nullsFirst: boolean
}

export interface SequenceRow {
  readonly type: Oid
  readonly start: number | bigint
  readonly increment: number | bigint
  readonly min: number | bigint
  readonly max: number | bigint
  readonly cache: number | bigint
  readonly cycle: boolean
  /** OWNED BY. `identity`: made for an identity column. */
  readonly ownedBy?: { readonly table: Oid; readonly column: number; readonly identity: boolean }
}

export interface TypeRow {
  /** Only its name is declared yet. */
  readonly isShell?: true
  readonly oid: Oid
  readonly name: string
  readonly namespace: Oid
  readonly owner: Oid
  readonly length: number
  readonly byValue: boolean
  /** b base, c composite, d domain, e enum, p pseudo, r range, m multirange. */
  readonly kind: 'b' | 'c' | 'd' | 'e' | 'p' | 'r' | 'm'
  readonly category: string
  readonly preferred: boolean
  readonly delimiter: string
  readonly relation: Oid
  readonly element: Oid
  readonly array: Oid
  /** True for true array types (typsubscript = array_subscript_handler with typlen -1). */
  readonly isArray: boolean
  readonly align: string
  readonly storage: string
  readonly notNull: boolean
  readonly baseType: Oid
  readonly typmod: number
  readonly collation: Oid
  readonly enumLabels?: readonly {
    readonly oid: Oid
    readonly label: string
    readonly order: number
    readonly firstName?: string
  }[]
  /** Of a domain over an array: its pairs of brackets. Earlier releases did not keep them. */
  readonly dimensions?: number
  /** Checks over VALUE (column 1 of relation 0, of the type below), default a value of that type. */
  readonly domain?: {
    readonly default?: Expression
    readonly checks: readonly {
      readonly oid: Oid
      readonly name: string
      readonly check: Expression
      readonly validated: boolean
    }[]
  }
  /** A range type's row of pg_range. */
  readonly range?: RangeRow
  /** A multirange type's range type. */
  readonly rangeType?: Oid
  readonly acl?: readonly string[]
}

export interface RangeRow {
  readonly subtype: Oid
  readonly multirange: Oid
  readonly collation: Oid
  readonly opclass: Oid
  /** 0 when none. */
  readonly canonical: Oid
  readonly difference: Oid
}

export interface FunctionRow {
  readonly oid: Oid
  readonly name: string
  readonly namespace: Oid
  readonly owner: Oid
  readonly language: Oid
  /** f function, p procedure, a aggregate, w window. */
  readonly kind: 'f' | 'p' | 'a' | 'w'
  readonly strict: boolean
  readonly returnsSet: boolean
  readonly volatility: 'i' | 's' | 'v'
  readonly parallel: string
  readonly argDefaults: number
  readonly returnType: Oid
  readonly argTypes: readonly Oid[]
  /** With OUT and TABLE columns, when there are any. */
  readonly allArgTypes?: readonly Oid[]
  readonly argModes?: readonly string[]
  readonly argNames?: readonly string[]
  /** 0 when not variadic; else the element type. */
  readonly variadic: Oid
  readonly cost: number
  readonly rows: number
  readonly securityDefiner: boolean
  readonly leakproof: boolean
  /** The body's name in functionBodies (sql/types/function.ts); for a built-in of language SQL its signature: 'lpad(text,int4)'. */
  readonly source: string
  /** Of a user's function in C, as it was given: '$libdir/tablefunc'. */
  readonly library?: string
  /** A built-in of language SQL, a user's function: the body's text ('RETURN …', 'BEGIN ATOMIC …', or statements). */
  readonly body?: string
  /** SET clauses: 'name=value'. */
  readonly config?: readonly string[]
  /** A body written after the standard: its statements as they were bound when the function was made. */
  readonly statements?: readonly Query[]
  /** What such a body mentions, where its statements are not kept. */
  readonly uses?: readonly { readonly classOid: Oid; readonly object: Oid; readonly sub: number }[]
  /** The extension it belongs to. */
  readonly extension?: Oid
  /** What CREATE AGGREGATE made it of. */
  readonly aggregate?: AggregateDefinition
  /** Defaults of the last arguments: bound expressions; for built-ins SQL text bound when used. */
  readonly defaults?: readonly (Expression | string)[]
  readonly acl?: readonly string[]
}

export interface AggregateRow {
  readonly function: Oid
  /** n normal, o ordered-set, h hypothetical-set. */
  readonly kind: 'n' | 'o' | 'h'
  readonly directArgs: number
  readonly sortOperator: Oid
  /** Key in aggregateBodies: 'sum(int4)'. */
  readonly signature: string
  /** A user's: there is no body, it is made of functions. */
  readonly definition?: AggregateDefinition
}

/** How the state of a group, or of a moving frame, goes from row to row. */
export interface Transitions {
  readonly step: Oid
  readonly stateType: Oid
  /** INITCOND as it was written; absent: NULL. */
  readonly initial?: string
  readonly final?: Oid
  /** The final function gets the aggregate's arguments too, as NULLs. */
  readonly finalTakesArguments?: true
  /** pg_aggregate.aggfinalmodify. */
  readonly finalModifies: 'r' | 's' | 'w'
  readonly stateBytes?: number
}
export interface AggregateDefinition extends Transitions {
  readonly kind: AggregateRow['kind']
  readonly directArgs: number
  readonly sortOperator?: Oid
  /** Kept for dumps: no state is ever joined with another, or written down. */
  readonly combine?: Oid
  readonly serialize?: Oid
  readonly deserialize?: Oid
  /** For window frames whose start moves. */
  readonly moving?: Transitions & { readonly inverse: Oid }
}

export interface OperatorRow {
  readonly oid: Oid
  readonly name: string
  readonly namespace: Oid
  readonly kind: 'b' | 'l'
  readonly left: Oid
  readonly right: Oid
  readonly result: Oid
  readonly commutator: Oid
  readonly negator: Oid
  readonly function: Oid
  readonly canMerge: boolean
  readonly canHash: boolean
  /** oprrest and oprjoin names ('eqsel', 'scalarltsel'): for the planner's estimates. */
  readonly restriction: string
  readonly join: string
  /** Of users' operators. */
  readonly owner?: Oid
}

export interface CastRow {
  readonly oid: Oid
  readonly source: Oid
  readonly target: Oid
  /** 0 for binary-coercible and I/O casts. */
  readonly function: Oid
  readonly context: 'e' | 'a' | 'i'
  readonly method: 'f' | 'i' | 'b'
}

export interface OpclassRow {
  readonly oid: Oid
  readonly name: string
  readonly namespace: Oid
  readonly method: string
  readonly family: Oid
  readonly inputType: Oid
  readonly isDefault: boolean
}

export interface OrderOperators {
  readonly family: Oid
  readonly opclass: Oid
  readonly lt: Oid
  readonly le: Oid
  readonly eq: Oid
  readonly ge: Oid
  readonly gt: Oid
}

export interface CollationRow {
  readonly oid: Oid
  readonly name: string
  readonly namespace: Oid
  /** c: the C library, i: ICU, d: the database's own. */
  readonly provider: string
  readonly owner?: Oid
  /** The provider's name for it. */
  readonly locale?: string
  /** Only equal bytes are equal; so when absent. */
  readonly isDeterministic?: boolean
  /** Nondeterministic ones from earlier releases lack it: see `CollationLocale.isReadAsBefore`. */
  readonly isReadAsByIcu?: true
}

export interface RoleRow {
  readonly oid: Oid
  readonly name: string
  readonly superuser: boolean
  readonly inherit: boolean
  readonly createRole: boolean
  readonly createDatabase: boolean
  readonly canLogin: boolean
  readonly replication: boolean
  readonly bypassRls: boolean
  readonly connectionLimit: number
  readonly password?: string
  /** ISO text. */
  readonly validUntil?: string
  readonly memberOf: readonly { readonly role: Oid; readonly admin: boolean; readonly grantor: Oid }[]
  /** ALTER ROLE … SET: name=value, per database oid ('0' for all). */
  readonly settings?: Readonly<Record<string, readonly string[]>>
}

export interface DatabaseRow {
  readonly oid: Oid
  readonly name: string
  readonly owner: Oid
  readonly connectionLimit: number
  readonly allowConnections: boolean
  readonly isTemplate: boolean
  /** What it orders text by, and its capital and small letters; C when absent. */
  readonly locale?: CollationLocale
  /** How many corrections of functions its indexes follow (sql/embedded/rules.ts). */
  readonly rules?: number
  /** The indexes that it has from its template lead to its own rows (sql/embedded/copied-indexes.ts). */
  readonly hasOwnEntries?: true
  readonly acl?: readonly string[]
  readonly settings?: readonly string[]
}

export interface ExtensionRow {
  readonly oid: Oid
  readonly name: string
  readonly owner: Oid
  readonly namespace: Oid
  readonly version: string
  /** What its scripts have made. */
  readonly members?: readonly { readonly classOid: Oid; readonly object: Oid }[]
  /** Of these, what dumps take the contents of, with a WHERE clause or ''. Some may have been dropped since. */
  readonly dumped?: readonly { readonly relation: Oid; readonly condition: string }[]
  /** Privileges as its scripts have granted them. Some of these objects may be no members, or gone. */
  readonly granted?: readonly InitialRights[]
  /** Its scripts have named its schema. */
  readonly isFixed?: true
  /** Extensions that it needs. */
  readonly requires?: readonly Oid[]
}

export interface InitialRights {
  readonly classOid: Oid
  readonly object: Oid
  /** A column's number, or 0. */
  readonly sub: number
  readonly acl: readonly string[]
}

export interface CommentRow {
  readonly oid: Oid
  readonly classOid: Oid
  readonly object: Oid
  readonly subobject: number
  readonly text: string
}

export interface TableStatistics {
  /** The table's oid. */
  readonly oid: Oid
  readonly rows: number
  readonly bytes: number
  readonly analyzedAt: number
  /** Not by a user's ANALYZE. */
  readonly automatically?: boolean
  readonly columns: readonly ColumnStatistics[]
  /** Of what indexes compute. They hold for an equal expression, whatever has become of the index. */
  readonly expressions?: readonly { readonly expression: Expression; readonly statistics: ColumnStatistics }[]
}
export interface ColumnStatistics {
  readonly column: number
  readonly nullFraction: number
  readonly averageWidth: number
  /** Positive: that many distinct values; negative: minus the ratio to rows (as pg_stats.n_distinct). */
  readonly distinct: number
  /** Most common values, as values of the column's type, and their frequencies. */
  readonly commonValues: readonly Value[]
  readonly commonFrequencies: readonly number[]
  /** Bounds of equal-height buckets of the other values. */
  readonly histogram: readonly Value[]
  readonly correlation: number
}

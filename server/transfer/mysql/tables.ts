/** Tables of MySQL and MariaDB as statements of SQL: node-sql-parser reads what a dump says of them. */
import parser from 'node-sql-parser/build/mariadb.js'
import { literal, quoted } from '../formats.ts'
import { type Definitions, definitionsOf, type Written } from './definitions.ts'
import type { Columns } from './expressions.ts'
import { typedAs } from './meanings.ts'
import { uncommented, unquoted, utf8 } from './statements.ts'
import { literalAt, type ValueColumn } from './values.ts'

/** What is looked at of the parser's tree: its own types leave most of it out. */
interface Valued<T = string> {
  readonly type: string
  readonly value: T
}
interface Part {
  readonly column: string
  /** Of an index: only so many characters. */
  readonly suffix?: string | null
}
interface DataType {
  readonly dataType: string
  readonly length?: number
  readonly scale?: number | null
  readonly suffix?: readonly string[] | null
}
interface ColumnTree {
  readonly resource: 'column'
  readonly column: Part
  readonly definition: DataType
  readonly nullable?: Valued
  readonly auto_increment?: string
  readonly primary_key?: string
  readonly unique?: string
  readonly character_set?: { readonly value: Valued }
  readonly reference_definition?: object
  readonly comment?: { readonly value: Valued }
  readonly check?: object
}
interface KeyTree {
  readonly resource: 'constraint' | 'index'
  readonly definition: readonly Part[]
  readonly constraint_type?: string
  readonly constraint?: string | null
  readonly keyword?: string | null
  readonly index?: string | null
  readonly reference_definition?: {
    readonly table: readonly [{ readonly db?: string | null; readonly table: string }]
    readonly definition: readonly Part[]
    readonly on_action?: readonly { readonly type: string; readonly value: Valued }[]
  }
}
interface TableTree {
  readonly table: readonly [{ readonly table: string }]
  readonly create_definitions?: readonly (ColumnTree | KeyTree)[]
  readonly table_options?: readonly { readonly keyword: string; readonly value: unknown }[]
}

export interface MysqlColumn extends ValueColumn {
  readonly type: string
  readonly isNotNull: boolean
  readonly isCounter: boolean
  /** An INSERT without a list of columns has no value for it. */
  readonly isInvisible: boolean
  /** A constant or the current time, in our SQL. */
  readonly default?: string
  /** Any other default. This and `generated` are as MySQL writes them. */
  readonly computedDefault?: string
  readonly generated: string | undefined
  /** What its type does in MySQL and not here. */
  readonly lost: readonly ('zerofill' | 'trimming' | 'character set')[]
}
/** Made after the rows are there; `what` names it where it cannot be. */
export interface Later {
  readonly what: string
  readonly text: string
  /** Of a foreign key that names the database it refers to. */
  readonly target?: { readonly database: string; readonly table: string }
  /** Of a foreign key: each of its columns, and what that refers to. */
  readonly joins?: readonly { readonly own: string; readonly table: string; readonly theirs: string }[]
}
export interface MysqlTable {
  readonly name: string
  readonly columns: readonly MysqlColumn[]
  readonly after: readonly Later[]
  readonly links: readonly Later[]
  /** As MySQL writes them. */
  readonly checks: Definitions['checks']
  /** What PostgreSQL does otherwise, or not at all. */
  readonly left: readonly string[]
}

const { Parser } = parser
const nameOf = (text: string): string => utf8(text.replaceAll('``', '`'))
const nameIn = (text: string): string => quoted(nameOf(text))
const textIn = (text: string): string => utf8(text.replaceAll("''", "'").replaceAll(/\\(.)/g, '$1'))

/** Of `CREATE TABLE`. Throws the parser's own error for what it does not know. */
export function tableOf(text: string): MysqlTable {
  const found = definitionsOf(uncommented(text.replaceAll(/\/\*!\d+ (NOT ENFORCED) \*\//g, '$1')))
  // The parser takes no empty list, which is what remains when only checks are added.
  if (found.written.length === 0) return built(unquoted(/TABLE\s+(.*?)\s*\(\)/i.exec(found.rest)![1]!), [], [], found)
  const parsed = new Parser().astify(found.rest, { database: 'mariadb' }) as unknown as TableTree | TableTree[]
  const tree = Array.isArray(parsed) ? parsed[0]! : parsed
  return built(tree.table[0].table, tree.create_definitions ?? [], tree.table_options ?? [], found)
}

export const typesOf = (columns: readonly MysqlColumn[]): Columns =>
  new Map(
    columns.map(({ name, kind, type }) => [
      name.toLowerCase(),
      kind === 'boolean' ? { kind: 'flag', scale: 0 } : typedAs(type),
    ]),
  )

/** What `ALTER TABLE t ADD PRIMARY KEY …, ADD KEY …` adds: definitions as in CREATE TABLE. */
export function addedBy(text: string): MysqlTable | undefined {
  const found = /^ALTER TABLE\s+(`[^`]+`|\w+)\s+(ADD [\s\S]*)$/i.exec(text)
  if (found === null) return undefined
  const parts = found[2]!.split(/,\s*(?=ADD\s)/i).map((part) => part.replace(/^ADD\s+/i, ''))
  return tableOf(`CREATE TABLE ${found[1]} (${parts.join(', ')})`)
}

function built(
  rawName: string,
  definitions: NonNullable<TableTree['create_definitions']>,
  options: NonNullable<TableTree['table_options']>,
  { written, checks, left: unparsed }: Definitions,
): MysqlTable {
  const name = utf8(rawName)
  const table = quoted(name)
  const [after, links, left]: [Later[], Later[], string[]] = [[], [], unparsed.map((each) => utf8(each))]
  const characterSet = options.find(({ keyword }) => /charset|character set/i.test(keyword))?.value
  const columns: MysqlColumn[] = []
  for (const [i, definition] of definitions.entries()) {
    if (definition.resource !== 'column') {
      addKey(name, definition, after, links, left)
      continue
    }
    const column = columnOf(name, definition, written[i]!, characterSet, left)
    columns.push(column)
    const key = definition.primary_key ? 'primary key' : definition.unique
    if (key)
      addKey(
        name,
        { resource: 'constraint', constraint_type: key, definition: [definition.column] },
        after,
        links,
        left,
      )
    const comment = definition.comment?.value?.value
    if (comment !== undefined)
      after.push({
        what: 'a comment',
        text: `COMMENT ON COLUMN ${table}.${quoted(column.name)} IS ${literal(textIn(comment))}`,
      })
  }
  const comment = options.find(({ keyword }) => keyword === 'comment')?.value
  if (typeof comment === 'string')
    after.push({ what: 'a comment', text: `COMMENT ON TABLE ${table} IS ${literal(textIn(comment.slice(1, -1)))}` })
  const jsonChecks = written.filter(isJson).map(({ check }) => check)
  return {
    name,
    columns,
    checks: checks.filter(({ source }) => !jsonChecks.includes(source)),
    after,
    links,
    left,
  }
}

const isShape = ({ rareType }: Written): boolean => rareType !== undefined && !/^(?:inet|vector)/i.test(rareType)

/** MariaDB's JSON is text with this check. */
const isJson = ({ check }: Written): boolean => /^\(json_valid\([^()]*\)\)$/i.test(check ?? '')

function columnOf(
  table: string,
  definition: ColumnTree,
  written: Written,
  characterSet: unknown,
  left: string[],
): MysqlColumn {
  const name = nameOf(definition.column.column)
  const isCounter = definition.auto_increment !== undefined
  const column = { name, ...typeOf(table, name, definition, written) }
  const { suffix, scale } = definition.definition
  if (written.onUpdate !== undefined) left.push(`ON UPDATE CURRENT_TIMESTAMP of ${name}: a trigger can do it`)
  const lost: MysqlColumn['lost'][number][] = []
  if (suffix?.some((word) => /zerofill/i.test(word))) lost.push('zerofill')
  if (/^char$/i.test(definition.definition.dataType)) lost.push('trimming')
  if (!/utf8|ascii/i.test(JSON.stringify(definition.character_set ?? characterSet ?? 'utf8')))
    lost.push('character set')
  if (lost.includes('zerofill')) left.push(`ZEROFILL of ${name}`)
  if (typedAs(column.type).kind === 'float' && typeof scale === 'number')
    left.push(`the rounding of ${name} to ${scale} decimals`)
  if (isShape(written))
    left.push(`the type ${written.rareType} of ${name}: it is bytea, four bytes of SRID and then WKB`)
  if (definition.reference_definition) left.push(`REFERENCES of ${name}`)
  if (definition.check || (isJson(written) && column.type !== 'jsonb')) left.push(`a check of ${name}`)
  const { generated, isInvisible } = written
  if (isInvisible)
    left.push(`INVISIBLE of ${name}: SELECT * shows it, and an INSERT without a list of columns fills it`)
  const isNotNull = definition.nullable?.value === 'not null' && generated === undefined
  return {
    ...column,
    isNotNull,
    isCounter,
    isInvisible,
    generated,
    lost,
    ...defaultOf(written.default ?? 'NULL', column, left),
  }
}

function defaultOf(
  source: string,
  column: ValueColumn,
  left: string[],
): Pick<MysqlColumn, 'default' | 'computedDefault'> {
  const constant = source.replace(/^\((.*)\)$/s, '$1').replace(/^"([^'"]*)"$/, "'$1'")
  if (/^(?:current_timestamp|now)\s*(?:\([\d\s]*\))?$/i.test(constant)) return { default: 'CURRENT_TIMESTAMP' }
  const found = literalAt(constant, 0, column, () => left.push(`the default ${source} of ${column.name}`))
  if (found?.end !== constant.length) return { computedDefault: source }
  if (found.value === null) return {}
  const isNumber = (column.kind === 'number' || column.kind === 'boolean') && /^-?[\d.]+$/.test(found.value)
  return { default: isNumber ? found.value : literal(utf8(found.value)) }
}

function typeOf(
  table: string,
  column: string,
  { definition, auto_increment: counter, character_set: characters }: ColumnTree,
  written: Written,
): Omit<ValueColumn, 'name'> & { readonly type: string } {
  const { length, scale, suffix } = definition
  const { labels } = written
  const isBinary = /^binary$/i.test(characters?.value.value ?? '')
  const dataType = isBinary
    ? definition.dataType.replace(/char/i, 'BINARY').replace(/text/i, 'BLOB')
    : definition.dataType
  const isUnsigned = (suffix ?? []).some((word) => /unsigned|zerofill/i.test(word))
  const plain = (type: string) => ({ type, kind: 'plain' as const })
  const number = (type: string) => ({ type, kind: 'number' as const })
  const { rareType } = written
  if (rareType !== undefined) {
    if (/^inet/i.test(rareType)) return plain('inet')
    return isShape(written)
      ? { type: 'bytea', kind: 'bytes' }
      : { type: `vector${/\(\d+\)/.exec(rareType) ?? ''}`, kind: 'vector' }
  }
  switch (dataType.toUpperCase()) {
    case 'TINYINT':
      return length === 1 ? { type: 'smallint', kind: 'boolean' } : number('smallint')
    case 'BOOLEAN':
    case 'BOOL':
      return { type: 'smallint', kind: 'boolean' }
    case 'SMALLINT':
      return number(isUnsigned ? 'integer' : 'smallint')
    case 'YEAR':
      return { type: 'smallint', kind: 'year' }
    case 'MEDIUMINT':
      return number('integer')
    case 'INT':
    case 'INTEGER':
      return number(isUnsigned ? 'bigint' : 'integer')
    case 'BIGINT':
      // Keys count from 1 and do not come so far.
      return number(isUnsigned && counter === undefined && !/id$/i.test(column) ? 'numeric(20)' : 'bigint')
    case 'DECIMAL':
    case 'NUMERIC':
      return number(`numeric(${length ?? 10},${scale ?? 0})`)
    case 'FLOAT':
      return number(typeof scale !== 'number' && (length ?? 0) > 24 ? 'double precision' : 'real')
    case 'DOUBLE':
    case 'REAL':
      return number('double precision')
    case 'DATE':
      return { type: 'date', kind: 'date' }
    case 'TIME':
      return { type: 'interval', kind: 'time' }
    case 'DATETIME':
      return { type: `timestamp(${length ?? 0})`, kind: 'date' }
    case 'TIMESTAMP':
      return { type: `timestamptz(${length ?? 0})`, kind: 'instant' }
    case 'CHAR':
    case 'VARCHAR':
      return plain(`varchar(${length || 1})`)
    case 'JSON':
      return plain('jsonb')
    case 'UUID':
      return plain('uuid')
    case 'BIT':
      return { type: `bit(${length ?? 1})`, kind: 'bits', length: length ?? 1 }
    case 'ENUM':
      return { type: quoted(`${table}_${column}`), kind: 'enum', labels }
    case 'SET':
      return { type: 'text', kind: 'set', labels }
    case 'BINARY':
      return { type: 'bytea', kind: 'bytes', length: length ?? 1 }
    default:
      if (/blob|binary/i.test(dataType)) return { type: 'bytea', kind: 'bytes' }
      if (/text/i.test(dataType)) return plain(/json_valid/i.test(written.check ?? '') ? 'jsonb' : 'text')
      throw new Error(`the type ${dataType} of ${column} has no counterpart`)
  }
}

function addKey(name: string, definition: KeyTree, after: Later[], links: Later[], left: string[]): void {
  const table = quoted(name)
  const kind = String(definition.constraint_type ?? definition.keyword).toLowerCase()
  const parts: readonly Part[] = definition.definition ?? []
  const columns = parts.map(({ column, suffix }) =>
    suffix === undefined || suffix === null ? nameIn(column) : `left(${nameIn(column)}, ${/\d+/.exec(suffix)![0]})`,
  )
  const list = columns.join(', ')
  const index = definition.index === undefined || definition.index === null ? undefined : utf8(definition.index)
  const own = quoted(`${name}_${index ?? parts.map(({ column }) => utf8(column)).join('_')}`.slice(0, 63))
  if (kind === 'primary key')
    after.push({ what: 'the primary key', text: `ALTER TABLE ${table} ADD PRIMARY KEY (${list})` })
  else if (kind === 'foreign key') {
    const { table: to, definition: theirs, on_action: actions } = definition.reference_definition!
    const rules = (actions ?? []).map((action) => `${action.type} ${action.value.value}`).join(' ')
    links.push({
      ...(to[0].db && { target: { database: utf8(to[0].db), table: utf8(to[0].table) } }),
      joins: theirs
        .slice(0, parts.length)
        .map(({ column }, i) => ({ own: nameOf(parts[i]!.column), table: utf8(to[0].table), theirs: nameOf(column) })),
      what: `the foreign key ${utf8(definition.constraint ?? '')}`,
      text: `ALTER TABLE ${table} ADD ${definition.constraint ? `CONSTRAINT ${nameIn(definition.constraint)} ` : ''}FOREIGN KEY (${list})
        REFERENCES ${quoted(utf8(to[0].table))} (${theirs.map((each) => nameIn(each.column)).join(', ')}) ${rules}`,
    })
  } else if (kind.startsWith('unique'))
    after.push({ what: `the key ${index ?? list}`, text: `CREATE UNIQUE INDEX ${own} ON ${table} (${list})` })
  else if (kind === 'key' || kind === 'index')
    after.push({ what: `the key ${index ?? list}`, text: `CREATE INDEX ${own} ON ${table} (${list})` })
  else left.push(`${kind} ${index ?? ''}`.trim())
}

/**
 * DROP of what is not there, and of kinds that nobody can create here: publications, languages, … A migration that cleans up with IF EXISTS
 * goes on, anything else is told that there is no such thing. What PostgreSQL brings along stays.
 */
import type { DropStmt, Node } from '@pgsql/types'
import { findType, namesOf, typeName } from '../../binder/binder.ts'
import { dataTable, fields } from '../../catalog/builtin/tsv.ts'
import { define } from '../../session/utility.ts'
import { notSupported, type SqlError, sqlError } from '../../types/error.ts'
import { binder, type Ddl, itemsOf, qualifiedName, schemaNamed, stringNode } from '../context.ts'

type ObjectType = NonNullable<DropStmt['removeType']>

interface Absent {
  readonly word: string
  /** Names of those that come with the server, from sql/catalog/data. */
  readonly builtIn?: string
  /** Lives in a schema. */
  readonly qualified?: true
}

const ABSENT: Partial<Record<ObjectType, Absent>> = {
  OBJECT_ACCESS_METHOD: { word: 'access method', builtIn: 'pg_am' },
  OBJECT_CONVERSION: { word: 'conversion', builtIn: 'pg_conversion', qualified: true },
  OBJECT_FDW: { word: 'foreign-data wrapper' },
  OBJECT_FOREIGN_SERVER: { word: 'server' },
  OBJECT_LANGUAGE: { word: 'language', builtIn: 'pg_language' },
  OBJECT_PUBLICATION: { word: 'publication' },
  OBJECT_STATISTIC_EXT: { word: 'statistics object', qualified: true },
  OBJECT_TSCONFIGURATION: { word: 'text search configuration', builtIn: 'pg_ts_config', qualified: true },
  OBJECT_TSDICTIONARY: { word: 'text search dictionary', builtIn: 'pg_ts_dict', qualified: true },
  OBJECT_TSPARSER: { word: 'text search parser', builtIn: 'pg_ts_parser', qualified: true },
  OBJECT_TSTEMPLATE: { word: 'text search template', builtIn: 'pg_ts_template', qualified: true },
}

/** What DROP of this one says instead of doing anything. `ifExists`: a notice where nothing is missed. */
export function absent(ddl: Ddl, type: ObjectType, object: Node, ifExists: boolean): SqlError {
  const kind = ABSENT[type]
  if (kind !== undefined) {
    const { schema, name } = qualifiedName('List' in object ? itemsOf(object) : [object])
    if (schema !== undefined && ifExists && schemaNamed(ddl, schema) === undefined) return noSchema(schema)
    if (kind.builtIn !== undefined && (schema ?? 'pg_catalog') === 'pg_catalog' && has(kind.builtIn, name))
      return required(`${kind.word} ${name}`)
    return missing(`${kind.word} "${schema === undefined ? '' : `${schema}.`}${name}"`)
  }
  switch (type) {
    case 'OBJECT_OPERATOR':
      return operator(ddl, object, ifExists)
    case 'OBJECT_OPCLASS':
    case 'OBJECT_OPFAMILY': {
      const [method, ...names] = itemsOf(object)
      const word = type === 'OBJECT_OPCLASS' ? 'operator class' : 'operator family'
      const { schema, name } = qualifiedName(names)
      const access = stringNode(method)!
      if (!has('pg_am', access)) throw missing(`access method "${access}"`)
      if (schema !== undefined && ifExists && schemaNamed(ddl, schema) === undefined) return noSchema(schema)
      if (has(type === 'OBJECT_OPCLASS' ? 'pg_opclass' : 'pg_opfamily', name))
        return required(`${word} ${name} for access method ${access}`)
      return sqlError('42704', `${word} "${name}" does not exist for access method "${access}"`)
    }
    case 'OBJECT_CAST': {
      const [from, to] = itemsOf(object).map((each) => typeOf(ddl, each, ifExists))
      if (typeof from === 'string' || typeof to === 'string')
        return missing(`type "${typeof from === 'string' ? from : to}"`)
      const cast = ddl.editor.cast(from!.oid, to!.oid)
      if (cast !== undefined) return required(`cast from ${from!.shown} to ${to!.shown}`)
      return missing(`cast from type ${from!.shown} to type ${to!.shown}`)
    }
    case 'OBJECT_TRANSFORM': {
      const [given, language] = itemsOf(object)
      const found = typeOf(ddl, given!, ifExists)
      if (typeof found === 'string') return missing(`type "${found}"`)
      const name = stringNode(language)!
      if (!has('pg_language', name)) throw missing(`language "${name}"`)
      return missing(`transform for type ${found.shown} language "${name}"`)
    }
    default:
      throw notSupported(`DROP ${type.replace('OBJECT_', '').replaceAll('_', ' ')}`)
  }
}

/** The first of these types that is not there, or whose schema is not: with IF EXISTS, what names it is not there either. */
export function missingType(ddl: Ddl, nodes: readonly Node[]): SqlError | undefined {
  for (const node of nodes) {
    if (!('TypeName' in node) || node.TypeName.pct_type === true) continue
    const names = namesOf(node.TypeName.names)
    const schema = names.at(-2)
    if (schema !== undefined && schemaNamed(ddl, schema) === undefined) return noSchema(schema)
    if (findType(binder(ddl), schema, names.at(-1)!) === undefined)
      return missing(`type "${names.join('.')}${node.TypeName.arrayBounds === undefined ? '' : '[]'}"`)
  }
  return undefined
}

const missing = (what: string): SqlError => sqlError('42704', `${what} does not exist`)
const noSchema = (name: string): SqlError => sqlError('3F000', `schema "${name}" does not exist`)
const required = (what: string): SqlError =>
  sqlError('2BP01', `cannot drop ${what} because it is required by the database system`)

function has(table: string, name: string): boolean {
  const { columns, lines } = dataTable(table)
  const at = columns.findIndex((column) => column.endsWith('name'))
  return lines.some((line) => fields(line)[at] === name)
}

/** The type, or its name when there is none. `asWritten`: notices show what the grammar made of the name. */
function typeOf(ddl: Ddl, node: Node, asWritten: boolean) {
  const names = 'TypeName' in node ? namesOf(node.TypeName.names) : []
  const written = names.join('.')
  const row = findType(binder(ddl), names.length > 1 ? names.at(-2) : undefined, names.at(-1) ?? '')
  return row === undefined ? written : { oid: row.oid, shown: asWritten ? written : typeName(binder(ddl), row.oid) }
}

function operator(ddl: Ddl, object: Node, ifExists: boolean): SqlError {
  if (!('ObjectWithArgs' in object)) throw sqlError('XX000', 'an operator is named with its arguments')
  const { objname, objargs } = object.ObjectWithArgs
  const { schema, name } = qualifiedName(objname ?? [])
  if (schema !== undefined && ifExists && schemaNamed(ddl, schema) === undefined) return noSchema(schema)
  // NONE is an argument without a type.
  const [left, right] = (objargs ?? []).map((each) => ('TypeName' in each ? typeOf(ddl, each, false) : undefined))
  for (const each of [left, right]) if (typeof each === 'string') return missing(`type "${each}"`)
  const oids = [left, right].map((each) => (typeof each === 'object' ? each.oid : 0))
  const shown = [left, right].map((each) => (typeof each === 'object' ? each.shown : undefined))
  if (right === undefined) throw sqlError('42601', 'postfix operators are not supported')
  if (ddl.editor.operatorsByName(name).some((row) => row.left === oids[0] && row.right === oids[1]))
    return required(`operator ${name}(${shown.map((each) => each ?? 'none').join(',')})`)
  if (ifExists) return sqlError('42883', `operator ${name} does not exist`)
  return sqlError('42883', `operator does not exist: ${[shown[0], name, shown[1]].filter(Boolean).join(' ')}`)
}

/** The kinds that have statements of their own. */
export function registerDropAbsent(): void {
  define('DropTableSpaceStmt', (session, { tablespacename, missing_ok }) => {
    if (has('pg_tablespace', tablespacename!))
      throw sqlError('2BP01', `tablespace "${tablespacename}" is required by the database system`)
    return skip(session, missing(`tablespace "${tablespacename}"`), missing_ok, 'DROP TABLESPACE')
  })
}

function skip(session: Ddl['session'], error: SqlError, ifExists: boolean | undefined, tag: string): string {
  if (ifExists !== true) throw error
  session.notice({ severity: 'NOTICE', code: '00000', message: `${error.message}, skipping`, fields: {} })
  return tag
}

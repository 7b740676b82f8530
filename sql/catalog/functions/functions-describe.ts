/** pg_describe_object, pg_identify_object: any object of any class in words, and as a name that finds it again. */

import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type { FunctionTable } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import { RecordValue, type Value } from '../../types/value.ts'
import { columnOf, dataTable, type FieldReader, fields, reader } from '../builtin/tsv.ts'
import type { ColumnRow, RelationRow } from '../catalog.ts'
import { CLASS, CLASS_OF } from '../classes.ts'
import { findPart } from '../descriptors/holders.ts'
import { NAMED, NAMED_KINDS, namedByOid, shownNamed } from '../descriptors/named-objects.ts'
import { seenSchema } from '../extensions/extension-home.ts'
import {
  formatType,
  functionSignature,
  namespaceUnless,
  operatorSignature,
  quoteIdentifier,
  quoteQualified,
  relationName,
} from '../names.ts'
import { grantableColumn } from '../privileges/column-grants.ts'
import { grantsOn } from '../privileges/system-grants.ts'
import { type CatalogCallContext, fromCatalog } from './call-context.ts'
import {
  findConstraint,
  findConstraintTrigger,
  findDomainConstraint,
  findTrigger,
  ruleOwner,
  statisticsObject,
} from './functions-show.ts'

const RELATION_WORDS: Readonly<Record<RelationRow['kind'], string>> = {
  r: 'table',
  i: 'index',
  S: 'sequence',
  v: 'view',
  m: 'materialized view',
  c: 'composite type',
  t: 'toast table',
} // prettier-ignore

const relationWord = (row: RelationRow): string =>
  row.foreign === undefined ? RELATION_WORDS[row.kind] : 'foreign table'
const relationText = (c: CatalogCallContext, row: RelationRow): string => `${relationWord(row)} ${relationName(c, row)}`

/** What one class of object is called: undefined when it does not exist. */
interface Described {
  /** 'table p', 'column id of table p'. */
  readonly text: string
  /** pg_identify_object: 'table', 'table column', 'function' … */
  readonly type: string
  readonly schema?: string | undefined
  readonly name?: string | undefined
  readonly identity: string
}
type Describe = (c: CatalogCallContext, object: Oid, sub: number) => Described | undefined

const namespaceName = (c: CatalogCallContext, namespace: Oid): string | undefined =>
  c.catalog.namespace(namespace)?.name
function describeTrigger(c: CatalogCallContext, object: Oid) {
  const found = findTrigger(c, object)
  if (found === undefined) return undefined
  const { table, trigger } = found
  const name = quoteIdentifier(trigger.name)
  return {
    text: `trigger ${trigger.name} on ${relationText(c, table)}`,
    type: 'trigger',
    identity: `${name} on ${qualify(c, table.namespace, table.name)}`,
  }
}

function describeStatistics(c: CatalogCallContext, wanted: number) {
  const found = statisticsObject(c, wanted)
  if (found === undefined) return undefined
  const { namespace, name } = found.object
  return {
    text: `statistics object ${quoteQualified(namespaceUnless(c, c.searchPath.includes(namespace), namespace), name)}`,
    type: 'statistics object',
    schema: namespaceName(c, namespace),
    name: quoteIdentifier(name),
    identity: qualify(c, namespace, name),
  }
}

function describePolicy(c: CatalogCallContext, object: Oid) {
  const found = findPart(c.catalog, 'policy', object)
  if (found === undefined) return undefined
  const { table, part: policy } = found
  return {
    text: `policy ${policy.name} on ${relationText(c, table)}`,
    type: 'policy',
    identity: `${quoteIdentifier(policy.name)} on ${qualify(c, table.namespace, table.name)}`,
  }
}

const DEFAULT_WORDS = { r: 'relations', S: 'sequences', f: 'functions', T: 'types', n: 'schemas' } as const

function describeDefaultPrivileges(c: CatalogCallContext, object: Oid): Described | undefined {
  const row = c.catalog.own('default-acl', object)
  const role = row && c.catalog.role(row.role)?.name
  if (row === undefined || role === undefined) return undefined
  const schema = namespaceName(c, row.namespace)
  const objects = DEFAULT_WORDS[row.objects]
  const whose = (shown: (name: string) => string): string =>
    `role ${shown(role)}${schema === undefined ? '' : ` in schema ${shown(schema)}`}`
  return {
    text: `default privileges on new ${objects} belonging to ${whose(String)}`,
    type: 'default acl',
    identity: `for ${whose(quoteIdentifier)} on ${row.objects === 'r' ? 'tables' : objects}`,
  }
}

const qualify = (c: CatalogCallContext, namespace: Oid, name: string): string =>
  quoteQualified(namespaceName(c, namespace), name)

/** Objects that only the data files have: their name and schema columns. */
const fromData =
  (table: string, word: string, type: string, nameColumn: string, namespaceColumn?: string): Describe =>
  (c, object) => {
    const data = dataTable(table)
    const line = data.lines.find((each) => each.startsWith(`${object}\t`))
    if (line === undefined) return undefined
    const row = fields(line)
    const name = row[columnOf(data, nameColumn)]!
    const namespace = namespaceColumn === undefined ? undefined : oid(Number(row[columnOf(data, namespaceColumn)]))
    const shown =
      namespace === undefined
        ? quoteIdentifier(name)
        : quoteQualified(namespaceUnless(c, c.searchPath.includes(namespace), namespace), name)
    return {
      text: `${word} ${namespace === undefined ? name : shown}`,
      type,
      schema: namespace === undefined ? undefined : namespaceName(c, namespace),
      name: quoteIdentifier(name),
      identity: namespace === undefined ? quoteIdentifier(name) : qualify(c, namespace, name),
    }
  }

const plain = (word: string, type: string, name: string): Described => ({
  text: `${word} ${name}`,
  type,
  name: quoteIdentifier(name),
  identity: quoteIdentifier(name),
})

const CLASSES: ReadonlyMap<Oid, Describe> = new Map<Oid, Describe>([
  [CLASS.relation, describeRelation],
  [
    CLASS.type,
    (c, object) => {
      const row = c.catalog.typeRow(object)
      if (row === undefined) return undefined
      return {
        text: `type ${formatType(c, object)}`,
        type: 'type',
        schema: namespaceName(c, row.namespace),
        name: quoteIdentifier(row.name),
        identity: formatType(c, object, undefined, true),
      }
    },
  ],
  [
    CLASS.function,
    (c, object) => {
      const row = c.catalog.function(object)
      if (row === undefined) return undefined
      const type = row.kind === 'a' ? 'aggregate' : row.kind === 'p' ? 'procedure' : 'function'
      return {
        text: `function ${functionSignature(c, row)}`,
        type,
        schema: namespaceName(c, row.namespace),
        identity: functionSignature(c, row, true),
      }
    },
  ],
  [
    CLASS.operator,
    (c, object) => {
      const row = c.catalog.operator(object)
      if (row === undefined) return undefined
      const schema = namespaceName(c, row.namespace)
      return {
        text: `operator ${operatorSignature(c, row)}`,
        type: 'operator',
        schema,
        identity: operatorSignature(c, row, true),
      }
    },
  ],
  [CLASS.namespace, (c, object) => named(namespaceName(c, object), 'schema', 'schema')],
  [CLASS.role, (c, object) => named(c.catalog.role(object)?.name, 'role', 'role')],
  [CLASS.database, (c, object) => named(c.catalog.database(object)?.name, 'database', 'database')],
  [
    CLASS.extension,
    (c, object) => {
      for (const row of c.catalog.extensions()) if (row.oid === object) return plain('extension', 'extension', row.name)
      return fromData('pg_extension', 'extension', 'extension', 'extname')(c, object, 0)
    },
  ],
  [
    CLASS.publicationTable,
    (c, object) => {
      for (const { name, tables } of c.catalog.publications()) {
        const member = tables.find((each) => each.oid === object)
        const row = member && c.catalog.relation(member.table)
        if (row === undefined) continue
        return {
          text: `publication of ${relationText(c, row)} in publication ${name}`,
          type: 'publication relation',
          identity: `${qualify(c, row.namespace, row.name)} in publication ${name}`,
        }
      }
      return undefined
    },
  ],
  [
    CLASS.publicationSchema,
    (c, object) => {
      for (const { name, schemas } of c.catalog.publications()) {
        const member = schemas.find((each) => each.oid === object)
        const schema = member && namespaceName(c, member.namespace)
        if (schema === undefined) continue
        return {
          text: `publication of schema ${schema} in publication ${name}`,
          type: 'publication namespace',
          identity: `${schema} in publication ${name}`,
        }
      }
      return undefined
    },
  ],
  [
    CLASS.publication,
    (c, object) => {
      const row = [...c.catalog.publications()].find((each) => each.oid === object)
      return named(row?.name, 'publication', 'publication')
    },
  ],
  [
    CLASS.eventTrigger,
    (c, object) => {
      for (const row of c.catalog.eventTriggers())
        if (row.oid === object) return plain('event trigger', 'event trigger', row.name)
      return undefined
    },
  ],
  [
    CLASS.collation,
    (c, object) => {
      const row = c.catalog.collation(object)
      if (row === undefined) return undefined
      const visible = c.searchPath.includes(row.namespace)
      return {
        text: `collation ${quoteQualified(namespaceUnless(c, visible, row.namespace), row.name)}`,
        type: 'collation',
        schema: namespaceName(c, row.namespace),
        name: quoteIdentifier(row.name),
        identity: qualify(c, row.namespace, row.name),
      }
    },
  ],
  [CLASS.constraint, describeConstraint],
  [CLASS.attrdef, describeDefault],
  [CLASS.defaultAcl, describeDefaultPrivileges],
  [CLASS.trigger, describeTrigger],
  [CLASS.policy, describePolicy],
  [CLASS.statisticsObject, describeStatistics],
  [
    CLASS.rewrite,
    (c, object) => {
      const row = ruleOwner(c, object)
      if (row === undefined) return undefined
      const name = row.rules?.find((rule) => rule.oid === object)?.name ?? '_RETURN'
      return {
        text: `rule ${name} on ${relationText(c, row)}`,
        type: 'rule',
        identity: `${quoteIdentifier(name)} on ${qualify(c, row.namespace, row.name)}`,
      }
    },
  ],
  [
    CLASS.cast,
    (c, object) => {
      const own = c.catalog.ownCast(object)
      const line = dataTable('pg_cast').lines.find((each) => each.startsWith(`${object}\t`))
      if (own === undefined && line === undefined) return undefined
      const [source, target] = own === undefined ? fields(line!).slice(1, 3) : [own.source, own.target]
      const words = (qualified: boolean): string =>
        [source, target]
          .map((type) => formatType(c, oid(Number(type)), undefined, qualified))
          .join(qualified ? ' AS ' : ' to ')
      return { text: `cast from ${words(false)}`, type: 'cast', identity: `(${words(true)})` }
    },
  ],
  [
    CLASS.opclass,
    (c, object) => {
      const row = c.catalog.opclass(object)
      if (row === undefined) return undefined
      const visible = c.searchPath.includes(row.namespace)
      return {
        text: `operator class ${quoteQualified(namespaceUnless(c, visible, row.namespace), row.name)} for access method ${row.method}`,
        type: 'operator class',
        schema: namespaceName(c, row.namespace),
        name: quoteIdentifier(row.name),
        identity: `${qualify(c, row.namespace, row.name)} USING ${quoteIdentifier(row.method)}`,
      }
    },
  ],
  [
    CLASS.opfamily,
    (c, object) => {
      const family = familyOf(c, object)
      if (family === undefined) return undefined
      return {
        text: family.text,
        type: 'operator family',
        schema: namespaceName(c, family.namespace),
        name: quoteIdentifier(family.name),
        identity: family.identity,
      }
    },
  ],
  [
    CLASS.familyOperator,
    (c, object) =>
      familyMember(c, object, 'pg_amop', 'amop', 'strategy', 'operator', (row) => {
        const operator = c.catalog.operator(oid(row.number('amopopr')))
        return operator && operatorSignature(c, operator)
      }),
  ],
  [
    CLASS.familyFunction,
    (c, object) =>
      familyMember(c, object, 'pg_amproc', 'amproc', 'num', 'function', (row) => {
        const fn = c.catalog.function(oid(row.number('amproc')))
        return fn && functionSignature(c, fn)
      }),
  ],
  [CLASS.language, fromData('pg_language', 'language', 'language', 'lanname')],
  [CLASS.accessMethod, fromData('pg_am', 'access method', 'access method', 'amname')],
  [CLASS.tablespace, fromData('pg_tablespace', 'tablespace', 'tablespace', 'spcname')],
  [
    CLASS.parameter,
    (c, object) => {
      const row = grantsOn(c.catalog, 'parameter', object)
      return row && { text: `parameter ${row.name}`, type: 'parameter ACL', identity: row.name }
    },
  ],
  [CLASS.conversion, fromData('pg_conversion', 'conversion', 'conversion', 'conname', 'connamespace')],
  [
    CLASS.userMapping,
    (c, object) => {
      const row = c.catalog.own('user-mapping', object)
      if (row === undefined) return undefined
      const identity = `${c.catalog.role(row.role)?.name ?? 'public'} on server ${c.catalog.own('foreign-server', row.server)?.name}`
      return { text: `user mapping for ${identity}`, type: 'user mapping', identity }
    },
  ],
  ...NAMED_KINDS.map((kind): [Oid, Describe] => [
    CLASS_OF[kind],
    (c, object) => {
      const row = namedByOid(c.catalog, kind, object)
      if (row === undefined) return undefined
      const { word } = NAMED[kind]
      if (row.namespace === 0) return plain(word, word, row.name)
      return {
        text: `${word} ${shownNamed(c, kind, object)}`,
        type: word,
        schema: namespaceName(c, row.namespace),
        name: quoteIdentifier(row.name),
        identity: qualify(c, row.namespace, row.name),
      }
    },
  ]),
  [CLASS.tsParser, fromData('pg_ts_parser', 'text search parser', 'text search parser', 'prsname', 'prsnamespace')],
  [
    CLASS.tsTemplate,
    fromData('pg_ts_template', 'text search template', 'text search template', 'tmplname', 'tmplnamespace'),
  ],
])

export const readRow = (table: string, object: Oid): FieldReader | undefined => {
  const data = dataTable(table)
  const line = data.lines.find((each) => each.startsWith(`${object}\t`))
  return line === undefined ? undefined : reader(data, line)
}

export function familyOf(c: CatalogCallContext, object: Oid) {
  const row = readRow('pg_opfamily', object)
  const method = row && readRow('pg_am', oid(row.number('opfmethod')))?.text('amname')
  if (row === undefined || method === undefined) return undefined
  const name = row.text('opfname')
  const namespace = seenSchema(c.catalog, 'opfamily', object, oid(row.number('opfnamespace')))
  const shown = quoteQualified(namespaceUnless(c, c.searchPath.includes(namespace), namespace), name)
  return {
    name,
    namespace,
    method,
    text: `operator family ${shown} for access method ${method}`,
    identity: `${qualify(c, namespace, name)} USING ${quoteIdentifier(method)}`,
  }
}

/** An operator or function of an operator family: its number, the types it is for, and what it is. */
function familyMember(
  c: CatalogCallContext,
  object: Oid,
  table: string,
  prefix: string,
  number: string,
  word: string,
  memberOf: (row: FieldReader) => string | undefined,
): Described | undefined {
  const row = readRow(table, object)
  const family = row && familyOf(c, oid(row.number(`${prefix}family`)))
  if (row === undefined || family === undefined) return undefined
  const types = (qualified: boolean): string =>
    ['left', 'right']
      .map((side) => formatType(c, oid(row.number(`${prefix}${side}type`)), undefined, qualified))
      .join(', ')
  const numbered = `${word} ${row.text(`${prefix}${number}`)}`
  return {
    text: `${numbered} (${types(false)}) of ${family.text}: ${memberOf(row)}`,
    type: `${word} of access method`,
    identity: `${numbered} (${types(true)}) of ${family.identity}`,
  }
}

const named = (name: string | undefined, word: string, type: string): Described | undefined =>
  name === undefined ? undefined : plain(word, type, name)

function describeRelation(c: CatalogCallContext, object: Oid, sub: number): Described | undefined {
  const row = c.catalog.relation(object)
  if (row === undefined) return undefined
  const identity = qualify(c, row.namespace, row.name)
  const schema = namespaceName(c, row.namespace)
  if (sub === 0)
    return {
      text: relationText(c, row),
      type: relationWord(row),
      schema,
      name: quoteIdentifier(row.name),
      identity,
    }
  const column = grantableColumn(row, sub)
  if (column === undefined || column.dropped) return undefined
  return {
    text: `column ${column.name} of ${relationText(c, row)}`,
    type: `${relationWord(row)} column`,
    schema,
    name: quoteIdentifier(row.name),
    identity: `${identity}.${quoteIdentifier(column.name)}`,
  }
}

function describeConstraint(c: CatalogCallContext, object: Oid): Described | undefined {
  const found = findConstraint(c, object)
  const fired = found === undefined ? findConstraintTrigger(c, object) : undefined
  const table = found?.table ?? fired?.table
  if (table !== undefined) {
    const name = found?.constraint.name ?? fired!.trigger.name
    return {
      text: `constraint ${name} on ${relationText(c, table)}`,
      type: 'table constraint',
      schema: namespaceName(c, table.namespace),
      identity: `${quoteIdentifier(name)} on ${qualify(c, table.namespace, table.name)}`,
    }
  }
  const domain = findDomainConstraint(c, object)
  if (domain === undefined) return undefined
  const { type, check } = domain
  return {
    text: `constraint ${check.name}`,
    type: 'domain constraint',
    schema: namespaceName(c, type.namespace),
    identity: `${quoteIdentifier(check.name)} on ${qualify(c, type.namespace, type.name)}`,
  }
}

/** By pg_attrdef.oid. */
export function findDefault(
  c: CatalogCallContext,
  object: Oid,
): { readonly row: RelationRow; readonly column: ColumnRow } | undefined {
  const found = findPart(c.catalog, 'default', object >>> 0)
  return found && { row: found.table, column: found.part.column }
}
function describeDefault(c: CatalogCallContext, object: Oid): Described | undefined {
  const found = findDefault(c, object)
  if (found === undefined) return undefined
  const { row, column } = found
  return {
    text: `default value for column ${column.name} of ${relationText(c, row)}`,
    type: 'default value',
    identity: `for ${qualify(c, row.namespace, row.name)}.${quoteIdentifier(column.name)}`,
  }
}

export function describe(c: CatalogCallContext, classOid: number, object: number, sub: number): Described | undefined {
  return CLASSES.get(oid(classOid))?.(c, oid(object), sub)
}

const IDENTIFIED = [OID.text, OID.text, OID.text, OID.text]

export const DESCRIBE_FUNCTIONS: FunctionTable = {
  pg_describe_object: fromCatalog(
    (c, classOid: number, object: number, sub: number): Value => describe(c, classOid, object, sub)?.text ?? null,
  ),
  pg_identify_object: fromCatalog((c, classOid: number, object: number, sub: number): Value => {
    const found = describe(c, classOid, object, sub)
    if (found === undefined) return new RecordValue([null, null, null, null], IDENTIFIED)
    return new RecordValue(
      [
        found.type,
        found.schema === undefined ? null : quoteIdentifier(found.schema),
        found.name ?? null,
        found.identity,
      ],
      IDENTIFIED,
    )
  }),
}

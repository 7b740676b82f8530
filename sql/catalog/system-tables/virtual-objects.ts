/** System tables about everything but relations: types, functions, operators, schemas, roles, databases, comments, extensions. */

import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { OID } from '../../types/oids.ts'
import { ArrayValue } from '../../types/value.ts'
import type { FunctionRow, TypeRow } from '../catalog.ts'
import { isSharedClass } from '../classes.ts'
import { namedByOid } from '../descriptors/named-objects.ts'
import { defaultText, expressionText, storedText, systemScope } from '../print/deparse.ts'
import { isStandard } from '../print/routine-text.ts'
import { parseAclItem, printAclItem } from '../privileges/acl.ts'
import type { CatalogView } from '../store/view.ts'
import { DEFAULT_PARSER } from '../types/text-search.ts'
import { FOREIGN_ROWS } from './virtual-foreign.ts'
import { aclValue, numberArray, type RowRecord, type RowSource, textArray, userRows, vector } from './virtual-source.ts'

type Lookup = Parameters<RowSource>[1]

/** Input, output, receive and send functions by kind of type. */
const TYPE_FUNCTIONS: Readonly<Record<string, readonly [string, string, string, string]>> = {
  array: ['array_in', 'array_out', 'array_recv', 'array_send'],
  c: ['record_in', 'record_out', 'record_recv', 'record_send'],
  d: ['domain_in', '', 'domain_recv', ''],
  e: ['enum_in', 'enum_out', 'enum_recv', 'enum_send'],
  r: ['range_in', 'range_out', 'range_recv', 'range_send'],
  m: ['multirange_in', 'multirange_out', 'multirange_recv', 'multirange_send'],
}

const functionOid = (view: CatalogView, name: string): number =>
  name === '' ? 0 : (view.functionsByName(name)[0]?.oid ?? 0)

function* typeRows(view: CatalogView, lookup: Lookup): Iterable<RowRecord> {
  for (const row of userRows(view, 'type', lookup, 'oid')) yield typeRecord(view, row)
}

function typeRecord(view: CatalogView, row: TypeRow): RowRecord {
  const scope = systemScope(view)
  const names = TYPE_FUNCTIONS[row.isArray ? 'array' : row.kind] ?? ['', '', '', '']
  const base = row.kind === 'd' ? outputFunctions(view, view.baseType(row.oid)) : undefined
  const fallback = row.domain?.default
  return {
    oid: row.oid,
    typname: row.name,
    typnamespace: row.namespace,
    typowner: row.owner,
    typlen: row.length,
    typbyval: row.byValue,
    typtype: row.kind,
    typcategory: row.category,
    typispreferred: row.preferred,
    typisdefined: row.isShell !== true,
    typdelim: row.delimiter,
    typrelid: row.relation,
    typsubscript: row.isArray ? ARRAY_SUBSCRIPT : 0,
    typelem: row.element,
    typarray: row.array,
    typinput: functionOid(view, names[0]),
    typoutput: base?.output ?? functionOid(view, names[1]),
    typreceive: functionOid(view, names[2]),
    typsend: base?.send ?? functionOid(view, names[3]),
    typmodin: 0,
    typmodout: 0,
    typanalyze: TYPE_ANALYZE[row.isArray ? 'array' : row.kind] ?? 0,
    typalign: row.align,
    typstorage: row.storage,
    typnotnull: row.notNull,
    typbasetype: row.baseType,
    typtypmod: row.typmod,
    typndims: row.dimensions ?? (row.kind === 'd' && view.typeRow(row.baseType)?.isArray === true ? 1 : 0),
    typcollation: row.collation,
    typdefaultbin: fallback === undefined ? null : expressionText(scope, fallback, undefined),
    typdefault: fallback === undefined ? null : expressionText(scope, fallback, undefined),
    typacl: aclValue(view, row.acl),
  }
}
const ARRAY_SUBSCRIPT = 6179
/** array_typanalyze, range_typanalyze, multirange_typanalyze. */
const TYPE_ANALYZE: Readonly<Record<string, number>> = { array: 3816, r: 3916, m: 4242 }

/** A domain is printed by its base type's functions. */
function outputFunctions(view: CatalogView, type: Oid): { readonly output: number; readonly send: number } {
  const row = view.typeRow(type)
  const prefix = row?.name ?? ''
  const first = (...names: string[]): number =>
    names.map((name) => functionOid(view, name)).find((found) => found !== 0) ?? 0
  // oidvector and int2vector are arrays with functions of their own.
  const ofKind =
    row === undefined || type === OID.oidvector || type === OID.int2vector
      ? undefined
      : TYPE_FUNCTIONS[row.isArray ? 'array' : row.kind]
  if (ofKind !== undefined) return { output: first(ofKind[1]), send: first(ofKind[3]) }
  return { output: first(`${prefix}out`, `${prefix}_out`), send: first(`${prefix}send`, `${prefix}_send`) }
}

function* enumRows(view: CatalogView, lookup: Lookup): Iterable<RowRecord> {
  for (const row of userRows(view, 'type', lookup, 'enumtypid')) {
    const labels = (row.enumLabels ?? []).toSorted((a, b) => a.order - b.order)
    // Where a float4 cannot tell them apart, PostgreSQL has numbered them anew.
    const isExact = labels.every(({ order }) => Math.fround(order) === order)
    for (const [at, { oid, label, order }] of labels.entries())
      yield { oid, enumtypid: row.oid, enumsortorder: isExact ? order : at + 1, enumlabel: label }
  }
}

function* rangeRows(view: CatalogView, lookup: Lookup): Iterable<RowRecord> {
  for (const row of userRows(view, 'type', lookup, 'rngtypid')) {
    if (row.range === undefined) continue
    yield {
      rngtypid: row.oid,
      rngsubtype: row.range.subtype,
      rngmultitypid: row.range.multirange,
      rngcollation: row.range.collation,
      rngsubopc: row.range.opclass,
      rngcanonical: row.range.canonical,
      rngsubdiff: row.range.difference,
    }
  }
}

function* functionRows(view: CatalogView, lookup: Lookup): Iterable<RowRecord> {
  for (const row of userRows(view, 'function', lookup, 'oid')) yield functionRecord(view, row)
}

function functionRecord(view: CatalogView, row: FunctionRow): RowRecord {
  const scope = systemScope(view)
  return {
    oid: row.oid,
    proname: row.name,
    pronamespace: row.namespace,
    proowner: row.owner,
    prolang: row.language,
    procost: Math.fround(row.cost),
    prorows: Math.fround(row.rows),
    provariadic: row.variadic,
    prosupport: 0,
    prokind: row.kind,
    prosecdef: row.securityDefiner,
    proleakproof: row.leakproof,
    proisstrict: row.strict,
    proretset: row.returnsSet,
    provolatile: row.volatility,
    proparallel: row.parallel,
    pronargs: row.argTypes.length,
    pronargdefaults: row.argDefaults,
    prorettype: row.returnType,
    proargtypes: vector(row.argTypes),
    proallargtypes: row.allArgTypes === undefined ? null : numberArray(row.allArgTypes),
    proargmodes: textArray(row.argModes),
    proargnames: textArray(row.argNames),
    proargdefaults:
      row.defaults === undefined || row.defaults.length === 0
        ? null
        : row.defaults.map((value) => defaultText(scope, value)).join(', '),
    prosrc: isStandard(row) ? '' : (row.body ?? row.source),
    probin: row.library ?? null,
    proconfig: textArray(row.config),
    proacl: aclValue(view, row.acl),
  }
}

function* aggregateRows(view: CatalogView, lookup: Lookup): Iterable<RowRecord> {
  for (const { oid: fn, aggregate } of userRows(view, 'function', lookup, 'aggfnoid')) {
    if (aggregate === undefined) continue
    const { moving } = aggregate
    yield {
      aggfnoid: fn,
      aggkind: aggregate.kind,
      aggnumdirectargs: aggregate.directArgs,
      aggtransfn: aggregate.step,
      aggfinalfn: aggregate.final ?? 0,
      aggcombinefn: aggregate.combine ?? 0,
      aggserialfn: aggregate.serialize ?? 0,
      aggdeserialfn: aggregate.deserialize ?? 0,
      aggmtransfn: moving?.step ?? 0,
      aggminvtransfn: moving?.inverse ?? 0,
      aggmfinalfn: moving?.final ?? 0,
      aggfinalextra: aggregate.finalTakesArguments ?? false,
      aggmfinalextra: moving?.finalTakesArguments ?? false,
      aggfinalmodify: aggregate.finalModifies,
      aggmfinalmodify: moving?.finalModifies ?? aggregate.finalModifies,
      aggsortop: aggregate.sortOperator ?? 0,
      aggtranstype: aggregate.stateType,
      aggtransspace: aggregate.stateBytes ?? 0,
      aggmtranstype: moving?.stateType ?? 0,
      aggmtransspace: moving?.stateBytes ?? 0,
      agginitval: aggregate.initial ?? null,
      aggminitval: moving?.initial ?? null,
    }
  }
}

function* operatorRows(view: CatalogView, lookup: Lookup): Iterable<RowRecord> {
  for (const row of userRows(view, 'operator', lookup, 'oid')) {
    yield {
      oid: row.oid,
      oprname: row.name,
      oprnamespace: row.namespace,
      oprowner: row.owner ?? 10,
      oprkind: row.kind,
      oprcanmerge: row.canMerge,
      oprcanhash: row.canHash,
      oprleft: row.left,
      oprright: row.right,
      oprresult: row.result,
      oprcom: row.commutator,
      oprnegate: row.negator,
      oprcode: row.function,
      oprrest: functionOid(view, row.restriction),
      oprjoin: functionOid(view, row.join),
    }
  }
}

function* castRows(view: CatalogView, lookup: Lookup): Iterable<RowRecord> {
  for (const row of userRows(view, 'cast', lookup, 'oid')) {
    yield {
      oid: row.oid,
      castsource: row.source,
      casttarget: row.target,
      castfunc: row.function,
      castcontext: row.context,
      castmethod: row.method,
    }
  }
}

function* collationRows(view: CatalogView, lookup: Lookup): Iterable<RowRecord> {
  for (const row of userRows(view, 'collation', lookup, 'oid')) {
    yield {
      oid: row.oid,
      collname: row.name,
      collnamespace: row.namespace,
      collowner: row.owner ?? 10,
      collprovider: row.provider,
      collisdeterministic: row.isDeterministic ?? true,
      collencoding: row.provider === 'c' ? UTF8 : -1,
      collcollate: row.provider === 'c' ? (row.locale ?? row.name) : null,
      collctype: row.provider === 'c' ? (row.locale ?? row.name) : null,
      colliculocale: row.provider === 'i' ? (row.locale ?? null) : null,
    }
  }
}

function* namespaceRows(view: CatalogView): Iterable<RowRecord> {
  for (const row of view.ownAll('namespace')) {
    if (row.oid !== PUBLIC && view.isBuiltin('namespace', row.oid)) continue
    yield { oid: row.oid, nspname: row.name, nspowner: row.owner, nspacl: aclValue(view, row.acl) }
  }
}
const PUBLIC = oid(2200)

function* roleRows(view: CatalogView): Iterable<RowRecord> {
  for (const row of view.roles()) {
    yield {
      oid: row.oid,
      rolname: row.name,
      rolsuper: row.superuser,
      rolinherit: row.inherit,
      rolcreaterole: row.createRole,
      rolcreatedb: row.createDatabase,
      rolcanlogin: row.canLogin,
      rolreplication: row.replication,
      rolbypassrls: row.bypassRls,
      rolconnlimit: row.connectionLimit,
      rolpassword: row.password ?? null,
      rolvaliduntil: row.validUntil === undefined ? null : timestampOf(row.validUntil),
    }
  }
}
const EPOCH_2000_MS = 946_684_800_000
function timestampOf(iso: string): number {
  if (iso === 'infinity') return Number.POSITIVE_INFINITY
  if (iso === '-infinity') return Number.NEGATIVE_INFINITY
  return (Date.parse(iso) - EPOCH_2000_MS) * 1000
}

function* memberRows(view: CatalogView): Iterable<RowRecord> {
  for (const row of view.roles()) {
    for (const { role, admin, grantor } of row.memberOf)
      yield { roleid: role, member: row.oid, grantor, admin_option: admin }
  }
}

const UTF8 = 6

function* databaseRows(view: CatalogView): Iterable<RowRecord> {
  for (const row of view.databases()) {
    yield {
      oid: row.oid,
      datname: row.name,
      datdba: row.owner,
      encoding: UTF8,
      datlocprovider: row.locale?.provider ?? 'c',
      datistemplate: row.isTemplate,
      datallowconn: row.allowConnections,
      datconnlimit: row.connectionLimit,
      datfrozenxid: 3,
      datminmxid: 1,
      dattablespace: 1663,
      datcollate: row.locale?.provider === 'c' ? row.locale.name : 'C',
      datctype: row.locale?.provider === 'c' ? row.locale.name : 'C',
      daticulocale: row.locale?.provider === 'i' ? row.locale.name : null,
      datacl: aclValue(view, row.acl),
    }
  }
}

function* settingRows(view: CatalogView): Iterable<RowRecord> {
  for (const row of view.databases()) {
    if (row.settings !== undefined && row.settings.length > 0)
      yield { setdatabase: row.oid, setrole: 0, setconfig: textArray(row.settings) }
  }
  for (const row of view.roles()) {
    for (const [database, settings] of Object.entries(row.settings ?? {})) {
      if (settings.length > 0) yield { setdatabase: Number(database), setrole: row.oid, setconfig: textArray(settings) }
    }
  }
}

function* descriptionRows(view: CatalogView): Iterable<RowRecord> {
  for (const row of view.comments()) {
    if (!isSharedClass(row.classOid) && row.text !== '')
      yield { objoid: row.object, classoid: row.classOid, objsubid: row.subobject, description: row.text }
  }
}
function* sharedDescriptionRows(view: CatalogView): Iterable<RowRecord> {
  for (const row of view.comments()) {
    if (isSharedClass(row.classOid)) yield { objoid: row.object, classoid: row.classOid, description: row.text }
  }
}

function* defaultAclRows(view: CatalogView): Iterable<RowRecord> {
  for (const row of view.ownAll('default-acl')) {
    yield {
      oid: row.oid,
      defaclrole: row.role,
      defaclnamespace: row.namespace,
      defaclobjtype: row.objects,
      defaclacl: aclValue(view, row.acl),
    }
  }
}

function* publicationRows(view: CatalogView): Iterable<RowRecord> {
  for (const row of view.publications()) {
    yield {
      oid: row.oid,
      pubname: row.name,
      pubowner: row.owner,
      puballtables: row.allTables,
      pubinsert: row.publish.includes('insert'),
      pubupdate: row.publish.includes('update'),
      pubdelete: row.publish.includes('delete'),
      pubtruncate: row.publish.includes('truncate'),
      pubviaroot: row.viaRoot ?? false,
    }
  }
}

function* publishedTables(view: CatalogView): Iterable<RowRecord> {
  for (const row of view.publications()) {
    for (const { oid: object, table, columns, where } of row.tables) {
      const relation = view.relation(table)
      yield {
        oid: object,
        prpubid: row.oid,
        prrelid: table,
        prqual: where === undefined ? null : storedText(view, where, relation),
        prattrs: columns === undefined ? null : vector(columns),
      }
    }
  }
}

function* publishedSchemas(view: CatalogView): Iterable<RowRecord> {
  for (const row of view.publications())
    for (const { oid: object, namespace } of row.schemas) yield { oid: object, pnpubid: row.oid, pnnspid: namespace }
}

function* eventTriggerRows(view: CatalogView): Iterable<RowRecord> {
  for (const row of view.ownAll('event-trigger')) {
    yield {
      oid: row.oid,
      evtname: row.name,
      evtevent: row.event,
      evtowner: row.owner,
      evtfoid: row.function,
      evtenabled: row.enabled,
      evttags: textArray(row.tags),
    }
  }
}

function* extensionRows(view: CatalogView): Iterable<RowRecord> {
  for (const row of view.ownAll('extension')) {
    const dumped = row.dumped?.filter(({ relation }) => view.relation(relation) !== undefined) ?? []
    yield {
      oid: row.oid,
      extname: row.name,
      extowner: row.owner,
      extnamespace: row.namespace,
      extrelocatable: row.isFixed !== true,
      extversion: row.version,
      ...(dumped.length > 0 && {
        extconfig: ArrayValue.of(dumped.map(({ relation }) => relation)),
        extcondition: ArrayValue.of(dumped.map(({ condition }) => condition)),
      }),
    }
  }
}

export const OBJECT_ROWS: Readonly<Record<string, RowSource>> = {
  ...FOREIGN_ROWS,
  pg_type: typeRows,
  pg_enum: enumRows,
  pg_range: rangeRows,
  pg_default_acl: defaultAclRows,
  pg_event_trigger: eventTriggerRows,
  pg_publication: publicationRows,
  pg_publication_rel: publishedTables,
  pg_publication_namespace: publishedSchemas,
  pg_proc: functionRows,
  pg_aggregate: aggregateRows,
  pg_operator: operatorRows,
  pg_cast: castRows,
  pg_collation: collationRows,
  pg_namespace: namespaceRows,
  pg_authid: roleRows,
  pg_auth_members: memberRows,
  pg_database: databaseRows,
  pg_db_role_setting: settingRows,
  pg_description: descriptionRows,
  pg_shdescription: sharedDescriptionRows,
  pg_extension: extensionRows,
  *pg_init_privs(view) {
    for (const { members = [], granted = [], owner } of view.extensions()) {
      // A dump could not name a role that has been dropped.
      const withoutDropped = (text: string): string[] => {
        const item = parseAclItem(text)
        if (item.grantee !== 0 && view.role(item.grantee) === undefined) return []
        return [view.role(item.grantor) === undefined ? printAclItem({ ...item, grantor: owner }) : text]
      }
      const objects = new Set(members.map(({ object }) => object))
      for (const { classOid: classoid, object: objoid, sub: objsubid, acl } of granted)
        if (objects.has(objoid))
          yield { objoid, classoid, objsubid, privtype: 'e', initprivs: aclValue(view, acl.flatMap(withoutDropped)) }
    }
  },
  *pg_parameter_acl(view) {
    for (const { oid, on, name, acl } of view.sharedGrants())
      if (on === 'parameter') yield { oid, parname: name, paracl: aclValue(view, acl) }
  },
  *pg_ts_config(view) {
    for (const { oid, name, namespace, owner } of view.ownAll('search-configuration'))
      yield { oid, cfgname: name, cfgnamespace: namespace, cfgowner: owner, cfgparser: DEFAULT_PARSER }
  },
  *pg_ts_config_map(view) {
    for (const row of view.ownAll('search-configuration'))
      for (const [type, dictionaries] of Object.entries(row.mapping))
        yield* dictionaries.map((mapdict, i) => ({
          mapcfg: row.oid,
          maptokentype: Number(type),
          mapseqno: i + 1,
          mapdict,
        }))
  },
  *pg_ts_dict(view) {
    for (const row of view.ownAll('search-dictionary'))
      yield {
        oid: row.oid,
        dictname: row.name,
        dictnamespace: (namedByOid(view, 'search-dictionary', row.oid) ?? row).namespace,
        dictowner: row.owner,
        dicttemplate: row.template,
        dictinitoption: row.options || null,
      }
  },
}

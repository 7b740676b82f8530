/** Oids of the system catalogs: how comments, dependencies and stored descriptors name the class of an object. */
import { type Oid, oid } from '../../storage/keys/brand.ts'
import type { DescriptorKind } from './catalog.ts'

export const CLASS = {
  type: oid(1247),
  attribute: oid(1249),
  function: oid(1255),
  relation: oid(1259),
  role: oid(1260),
  database: oid(1262),
  largeObject: oid(2613),
  tablespace: oid(1213),
  namespace: oid(2615),
  constraint: oid(2606),
  cast: oid(2605),
  comment: oid(2609),
  operator: oid(2617),
  opclass: oid(2616),
  opfamily: oid(2753),
  familyOperator: oid(2602),
  familyFunction: oid(2603),
  language: oid(2612),
  extension: oid(3079),
  collation: oid(3456),
  attrdef: oid(2604),
  rewrite: oid(2618),
  trigger: oid(2620),
  policy: oid(3256),
  statisticsObject: oid(3381),
  accessMethod: oid(2601),
  conversion: oid(2607),
  statistics: oid(2619),
  defaultAcl: oid(826),
  initialAcl: oid(3394),
  parameter: oid(6243),
  eventTrigger: oid(3466),
  publication: oid(6104),
  publicationTable: oid(6106),
  publicationSchema: oid(6237),
  wrapper: oid(2328),
  server: oid(1417),
  userMapping: oid(1418),
  tsConfig: oid(3602),
  tsDict: oid(3600),
  tsParser: oid(3601),
  tsTemplate: oid(3764),
} as const // prettier-ignore

export const CLASS_OF: Readonly<Record<DescriptorKind, Oid>> = {
  namespace: CLASS.namespace,
  relation: CLASS.relation,
  type: CLASS.type,
  function: CLASS.function,
  role: CLASS.role,
  database: CLASS.database,
  comment: CLASS.comment,
  extension: CLASS.extension,
  statistics: CLASS.statistics,
  cast: CLASS.cast,
  operator: CLASS.operator,
  collation: CLASS.collation,
  'default-acl': CLASS.defaultAcl,
  'event-trigger': CLASS.eventTrigger,
  publication: CLASS.publication,
  'search-configuration': CLASS.tsConfig,
  'search-dictionary': CLASS.tsDict,
  'foreign-data-wrapper': CLASS.wrapper,
  'foreign-server': CLASS.server,
  'user-mapping': CLASS.userMapping,
  'system-grants': CLASS.initialAcl,
  'shared-grants': CLASS.parameter,
}
export const KIND_OF: ReadonlyMap<Oid, DescriptorKind> = new Map(
  Object.entries(CLASS_OF).map(([kind, classOid]) => [classOid, kind as DescriptorKind]),
)

/** Roles and databases belong to the cluster, and so do comments on them. */
export const isShared = (kind: DescriptorKind): boolean =>
  kind === 'role' || kind === 'database' || kind === 'shared-grants'
export const isSharedClass = (classOid: Oid): boolean =>
  classOid === CLASS.role || classOid === CLASS.database || classOid === CLASS.tablespace

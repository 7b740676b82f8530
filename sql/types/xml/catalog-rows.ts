/**
 * SQL/XML's syntax is bound to calls of these functions. They take `internal`, so nobody can call them by name. Their arguments:
 *
 *     element     name, number of attributes, (name, value) …, content …      forest     (name, value) …
 *     parse       text, is a document                                         serialize  xml, is a document
 *     pi          name [, text]                                               root       xml, version, one of STANDALONE
 *     table       row path, document, number of namespaces, (prefix, uri) …, (name, ColumnMode, path, default) …
 */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { OID } from '../oids.ts'

const FORMS = ['concat', 'element', 'forest', 'parse', 'pi', 'root', 'serialize', 'document', 'table'] as const
export type XmlForm = (typeof FORMS)[number]
export type ColumnMode = 'ordinality' | 'not null' | 'nullable'
/** In the grammar's order; the last is for a clause that is left out. */
export const STANDALONE = ['YES', 'NO', 'NO VALUE', undefined] as const

const FIRST_OID = 15_880
export const functionOf = (form: XmlForm): Oid => oid(FIRST_OID + FORMS.indexOf(form))
export const xmlFormOf = (fn: Oid): XmlForm | undefined => FORMS[fn - FIRST_OID]

const RESULTS: Partial<Record<XmlForm, Oid>> = { serialize: OID.text, document: OID.bool, table: OID.record }
export const resultOf = (form: XmlForm): Oid => RESULTS[form] ?? OID.xml

/** Arguments in groups of so many. */
export const grouped = <T>(list: readonly T[], size: number): T[][] =>
  Array.from({ length: list.length / size }, (_, i) => list.slice(i * size, (i + 1) * size))

export const pg_proc = FORMS.map((form) => ({
  oid: functionOf(form),
  proname: `alopex_xml_${form}`,
  prosrc: `alopex_xml_${form}`,
  pronamespace: 11,
  proowner: 10,
  prolang: 12,
  procost: 1,
  prorows: form === 'table' ? 100 : 0,
  provariadic: 0,
  prokind: 'f',
  proisstrict: ['parse', 'serialize', 'document'].includes(form),
  proretset: form === 'table',
  provolatile: ['element', 'forest', 'table'].includes(form) ? 's' : 'i',
  proparallel: 's',
  pronargs: 1,
  pronargdefaults: 0,
  prorettype: resultOf(form),
  proargtypes: [OID.internal],
}))

/** Writing XML needs no parser: SQL's names and values as XML's (SQL/XML, section 9), and the declaration that a value may begin with. */
import type { Oid } from '../../../storage/keys/brand.ts'
import { sqlError } from '../error.ts'
import type { AggregateBody, AggregateTable } from '../function.ts'
import { isoContext, xsd } from '../json/convert.ts'
import { OID } from '../oids.ts'
import { replaceCharacters } from '../text/long.ts'
import type { TypeContext } from '../type.ts'
import type { ArrayValue, Value } from '../value.ts'

/** What cannot stand in a name becomes _xHHHH_. `isColumn`: so do colons and a leading "xml", which were not meant as XML's. */
export const xmlName = (name: string, isColumn: boolean): string =>
  name.replace(
    isColumn
      ? /^[^\p{L}_]|^[xX](?=[mM][lL])|_(?=x)|[^\p{L}\p{M}\p{Nd}._-]/gu
      : /^[^\p{L}_]|_(?=x)|[^\p{L}\p{M}\p{Nd}.:_-]/gu,
    (character) => `_x${character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}_`,
  )
export const sqlName = (name: string): string =>
  name.replace(/_x([\dA-F]{4,6})_/g, (_, code: string) => String.fromCodePoint(Number.parseInt(code, 16)))

const ENTITIES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' }
export const escapeText = (text: string): string =>
  replaceCharacters(text, /[&<>\r]/g, (mark) => ENTITIES[mark] ?? '&#x0d;')
export const escapeAttribute = (text: string): string =>
  replaceCharacters(text, /[&<>"\t\n\r]|[^\0-\x7f]/gu, (mark) => {
    const code = mark.codePointAt(0)!
    return ENTITIES[mark] ?? (code < 0x80 ? `&#${code};` : `&#x${code.toString(16).toUpperCase()};`)
  })

/** A value that is not NULL, as XML Schema spells it. */
export function xmlValue(value: Value, of: Oid, context: TypeContext, escaped = escapeText): string {
  const type = context.type(of)
  if (type.elementOid !== 0) {
    const elements = (value as ArrayValue).elements.filter((each) => each !== null)
    return elements.map((each) => `<element>${xmlValue(each, type.elementOid, context)}</element>`).join('')
  }
  // A domain shares its base type's output function.
  const is = (base: Oid): boolean => type.output === context.type(base).output
  if (typeof value === 'boolean') return String(value)
  if (is(OID.bytea)) {
    const bytes = Buffer.from(value as Uint8Array)
    return context.settings.xmlBinary === 'hex'
      ? bytes.toString('hex').toUpperCase()
      : bytes.toString('base64').replace(/.{72}(?=.)/g, '$&\r\n')
  }
  if (is(OID.date) || is(OID.timestamp) || is(OID.timestamptz)) {
    const word = is(OID.date) ? 'date' : 'timestamp'
    if (!Number.isFinite(Number(value)))
      throw sqlError('22008', `${word} out of range`, { detail: `XML does not support infinite ${word} values.` })
    const text = type.output(value, isoContext(context))
    return word === 'date' ? text : xsd(text)
  }
  return is(OID.xml) ? type.output(value, context) : escaped(type.output(value, context))
}

export interface Declared {
  readonly version: string | undefined
  readonly standalone: string | undefined
  /** What follows the declaration. */
  readonly body: string
}

const DECLARATION =
  /^<\?xml\s+version\s*=\s*(["'])([^"']*)\1(?:\s+encoding\s*=\s*(["'])[^"']*\3)?(?:\s+standalone\s*=\s*(["'])(yes|no)\4)?\s*\?>/

export function declared(xml: string): Declared {
  const found = DECLARATION.exec(xml)
  return { version: found?.[2], standalone: found?.[5], body: xml.slice(found?.[0].length ?? 0) }
}

/** Empty where it would only state the defaults. */
export function declaration(version = '1.0', standalone?: string): string {
  if (version === '1.0' && standalone === undefined) return ''
  return `<?xml version="${escapeAttribute(version)}"${standalone === undefined ? '' : ` standalone="${standalone}"`}?>`
}

/** One declaration says what all of the parts' agree on. */
export function concatenated(values: readonly (string | null)[]): string | null {
  const parts = values.filter((each) => each !== null).map(declared)
  if (parts.length === 0) return null
  const versions = new Set(parts.map(({ version }) => version))
  const standalone = [undefined, 'no', 'yes'].find((weakest) => parts.some((part) => part.standalone === weakest))
  return (
    declaration(versions.size === 1 ? parts[0]!.version : undefined, standalone) +
    parts.map(({ body }) => body).join('')
  )
}

const xmlagg: AggregateBody<string[]> = {
  strict: true,
  bind: () => ({
    init: () => [],
    step(parts, value: string) {
      parts.push(value)
      return parts
    },
    final: concatenated,
  }),
}
export const XML_AGGREGATES: AggregateTable = { 'xmlagg(xml)': xmlagg }

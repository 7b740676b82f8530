/** The type xml, which is a well-formed text kept as it was given, and the functions that make and check it (manual, 8.13 and 9.15). */
import { oid } from '../../../storage/keys/brand.ts'
import { sqlError } from '../error.ts'
import { bound, type CallInfo, type FunctionTable, scalar } from '../function.ts'
import { OID } from '../oids.ts'
import { receiveText } from '../text/encodings.ts'
import type { Type, TypeContext } from '../type.ts'
import type { Value } from '../value.ts'
import { grouped } from './catalog-rows.ts'
import { concatenated, declaration, declared, escapeAttribute, xmlValue } from './markup.ts'
import { flawOf, wellFormed } from './parse.ts'

const wantsDocument = ({ settings }: TypeContext): boolean => settings.xmlOption === 'document'

/** Without the encoding that it was declared in, which is not the client's. */
function output(value: Value): string {
  const { version, standalone, body } = declared(value as string)
  const head = declaration(version, standalone)
  return head === '' ? body.replace(/^\n/, '') : head + body
}

export const xmlType: Type = {
  oid: OID.xml,
  name: 'xml',
  elementOid: oid(0),
  delimiter: ',',
  input: (text, _, context) => wellFormed(text, wantsDocument(context)),
  output,
  receive: (from, start, end, _, context) => wellFormed(receiveText(from, start, end, context), wantsDocument(context)),
  send: (value, to, context) => context.type(OID.text).send(output(value), to, context),
  storage: { kind: 'text' },
}

function element({ argTypes, context }: CallInfo, args: readonly Value[]): string {
  const [name, count] = args as [string, number]
  const contentFrom = 2 + 2 * count
  let tag = name
  for (let i = 3; i < contentFrom; i += 2)
    if (args[i] !== null)
      tag += ` ${args[i - 1] as string}="${escapeAttribute(xmlValue(args[i]!, argTypes[i]!, context, String))}"`
  const content = args.flatMap((value, i) =>
    i < contentFrom || value === null ? [] : [xmlValue(value, argTypes[i]!, context)],
  )
  return content.length === 0 ? `<${tag}/>` : `<${tag}>${content.join('')}</${name}>`
}

const forest = ({ argTypes, context }: CallInfo, args: readonly Value[]): string | null =>
  (grouped(args, 2) as [string, Value][])
    .map(([name, value], i) =>
      value === null ? '' : `<${name}>${xmlValue(value, argTypes[2 * i + 1]!, context)}</${name}>`,
    )
    .join('') || null

function instruction(name: string, text?: string | null): string | null {
  const invalid = (code: string, detail: string) => sqlError(code, 'invalid XML processing instruction', { detail })
  if (name.toLowerCase() === 'xml')
    throw invalid('42601', `XML processing instruction target name cannot be "${name}".`)
  if (text === null) return null
  if (text === undefined) return `<?${name}?>`
  if (text.includes('?>')) throw invalid('2200T', 'XML processing instruction cannot contain "?>".')
  return `<?${name} ${text.replace(/^ +/, '')}?>`
}

const isDocument = (xml: string): boolean => flawOf(xml, true) === undefined
const concat = scalar((...parts: (string | null)[]) => concatenated(parts))

export const XML_FUNCTIONS: FunctionTable = {
  alopex_xml_concat: concat,
  alopex_xml_element: bound(
    (call) =>
      (...args: Value[]) =>
        element(call, args),
  ),
  alopex_xml_forest: bound(
    (call) =>
      (...args: Value[]) =>
        forest(call, args),
  ),
  alopex_xml_parse: scalar(wellFormed),
  alopex_xml_pi: scalar<[string, string | null]>(instruction),
  alopex_xml_document: scalar(isDocument),
  alopex_xml_root: scalar((xml: string | null, version: string | null, choice: number) => {
    if (xml === null) return null
    const { standalone, body } = declared(xml)
    return declaration(version ?? undefined, ['yes', 'no', undefined, standalone][choice]) + body
  }),
  alopex_xml_serialize: scalar((xml: string, asDocument: boolean) => {
    if (asDocument && !isDocument(xml)) throw sqlError('2200L', 'not an XML document')
    return xml
  }),
  xmlconcat2: concat,
  xmlcomment: scalar((text: string) => {
    if (/--|-$/.test(text)) throw sqlError('2200S', 'invalid XML comment')
    return `<!--${text}-->`
  }),
  texttoxml: bound(
    ({ context }) =>
      (text: string) =>
        wellFormed(text, wantsDocument(context)),
  ),
  xmltotext: scalar((xml: string) => xml),
  xml_is_well_formed: bound(
    ({ context }) =>
      (text: string) =>
        flawOf(text, wantsDocument(context)) === undefined,
  ),
  xml_is_well_formed_document: scalar(isDocument),
  xml_is_well_formed_content: scalar((text: string) => flawOf(text, false) === undefined),
}

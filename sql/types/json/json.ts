/**
 * json, jsonb and jsonpath: the door. json is the text as it was written, checked; jsonb is a tree of exact values.
 * https://www.postgresql.org/docs/15/datatype-json.html
 */
import { oid } from '../../../storage/keys/brand.ts'
import { insufficientData, sqlError } from '../error.ts'
import { install, installAggregates } from '../function.ts'
import { OID } from '../oids.ts'
import { registerTypes } from '../registry.ts'
import { receiveText } from '../text/encodings.ts'
import type { Type } from '../type.ts'
import type { Jsonb } from '../value.ts'
import { ACCESS_FUNCTIONS } from './access.ts'
import { CREATE_FUNCTIONS, JSON_AGGREGATES } from './create.ts'
import { compareTrees, encodeTree, hashNode, jsonb, parseTree } from './node.ts'
import { checkJson } from './parse.ts'
import { jsonPathType, PATH_FUNCTIONS } from './path/path.ts'
import { POPULATE_FUNCTIONS } from './populate.ts'
import { printJsonb, readJsonb, writeJsonb } from './stored-value.ts'

/** The version byte before a jsonb's text in its binary form. */
const JSONB_VERSION = 1

const jsonType: Type = {
  oid: OID.json,
  name: 'json',
  elementOid: oid(0),
  delimiter: ',',
  input: (text) => {
    checkJson(text)
    return text
  },
  output: (value) => value as string,
  receive: (from, start, end, _typmod, context) => {
    const text = receiveText(from, start, end, context)
    checkJson(text)
    return text
  },
  send: (value, to) => to.text(value as string),
  storage: { kind: 'text' },
}

const jsonbType: Type = {
  oid: OID.jsonb,
  name: 'jsonb',
  elementOid: oid(0),
  delimiter: ',',
  input: (text) => jsonb(parseTree(text)),
  output: (value) => printJsonb(value as Jsonb),
  receive: (from, start, end, _typmod, context) => {
    if (start === end) throw insufficientData()
    const version = from[start]!
    if (version !== JSONB_VERSION) throw sqlError('XX000', `unsupported jsonb version number ${version}`)
    return jsonb(parseTree(receiveText(from, start + 1, end, context)))
  },
  send: (value, to) => {
    to.uint8(JSONB_VERSION)
    to.text(printJsonb(value as Jsonb))
  },
  compare: (a, b) => compareTrees((a as Jsonb).root, (b as Jsonb).root),
  hashKey: (value) => hashNode((value as Jsonb).root),
  storage: {
    kind: 'bytes',
    write: (value, to) => writeJsonb(value as Jsonb, to),
    read: readJsonb,
  },
  encodeKey: (value, to) => encodeTree((value as Jsonb).root, to),
}

export function registerJson(): void {
  registerTypes([jsonType, jsonbType, jsonPathType])
  install(CREATE_FUNCTIONS)
  install(ACCESS_FUNCTIONS)
  install(POPULATE_FUNCTIONS)
  install(PATH_FUNCTIONS)
  installAggregates(JSON_AGGREGATES)
}

/**
 * A client is told once what a named statement takes and gives. When another node parses it later, its tables may have changed: so
 * that node is given the types of its parameters, and refuses it if its rows are different.
 *
 * A relay asks by closing a portal that does not exist, which nodes of earlier releases answer without doing anything:
 *
 *     Close "alopex.signature", Parse           ─▶  ParameterStatus alopex.signature, ParseComplete
 *     Close "alopex.signature<digest>", Parse   ─▶  ParseComplete, or 0A000
 */
import { createHash } from 'node:crypto'
import type { Field } from '../session.ts'

export const SIGNATURE = 'alopex.signature'

/** Equal where `sameFields` holds. */
export function digestOf(fields: readonly Field[] | undefined): string {
  const columns = fields?.map(({ name, typeOid, typmod }) => [name, typeOid, typmod]) ?? null
  return createHash('sha256').update(JSON.stringify(columns)).digest('base64')
}

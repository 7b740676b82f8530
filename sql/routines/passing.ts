/** A function runs under the present catalog, its caller perhaps under an earlier one: values are carried both ways (catalog/types/carried.ts). */
import type { Catalog } from '../catalog/catalog.ts'
import { carriedBack, carriedRow, needsNoCarrying } from '../catalog/types/carried.ts'
import type { CallInfo } from '../types/function.ts'
import type { Value } from '../types/value.ts'

export function argumentsUnder(catalog: Catalog, call: CallInfo, args: readonly Value[]): readonly Value[] {
  const from = call.madeUnder as Catalog | undefined
  if (from === undefined || needsNoCarrying(from, catalog)) return args
  return carriedRow({ catalog: from, types: call.argTypes }, catalog, args, call.context)
}

/** A result that was made under `catalog`, for the caller. */
export const resultFrom = (catalog: Catalog, call: CallInfo, value: Value): Value =>
  call.madeUnder === undefined
    ? value
    : carriedBack(catalog, call.madeUnder as Catalog, call.returnType, value, call.context)

/** A result with its catalog: an expression of PL/pgSQL that has paused may take it under another one than it made the call with. */
export class Result {
  readonly catalog: Catalog
  readonly value: Value
  constructor(catalog: Catalog, value: Value) {
    this.catalog = catalog
    this.value = value
  }
}

export const taken = (call: CallInfo, answer: unknown): Value =>
  answer instanceof Result ? resultFrom(answer.catalog, call, answer.value) : (answer as Value)

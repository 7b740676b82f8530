/** All types with their functions and aggregates: what needs nothing but values and settings, and so runs in any thread. */
import { registerArrays } from './array/array.ts'
import { registerDatetime } from './datetime/datetime.ts'
import { registerExtensionFunctions } from './extension/extensions.ts'
import { type FunctionBody, functionBodies, installAggregates } from './function.ts'
import { registerGeometry } from './geometry/geometry.ts'
import { registerJson } from './json/json.ts'
import { registerMisc } from './misc/misc.ts'
import { registerNumber } from './number/number.ts'
import { registerRanges } from './range-types/range-types.ts'
import { registerRecords } from './record/record.ts'
import { registerText } from './text/text.ts'
import { registerTextSearch } from './tsearch/tsearch.ts'
import { registerVector } from './vector/vector.ts'
import { XML_AGGREGATES } from './xml/markup.ts'

let own: ReadonlyMap<string, FunctionBody> = new Map()

/** Before the functions of higher layers are installed. */
export function registerTypes(): void {
  registerNumber()
  registerText()
  registerMisc()
  registerExtensionFunctions()
  registerDatetime()
  registerRecords()
  registerJson()
  registerVector()
  registerTextSearch()
  registerRanges()
  registerGeometry()
  // Arrays of everything registered before.
  registerArrays()
  installAggregates(XML_AGGREGATES)
  own = new Map(functionBodies)
}

/** By pg_proc.prosrc: false for a function of the catalog or of sessions. */
export const isOfTypes = (source: string): boolean => functionBodies.get(source) === own.get(source)

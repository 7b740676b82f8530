/** Types and functions that few databases use. They are asked for when the registries have none, so a browser loads them only then. */
import { CUBE_FUNCTIONS } from './extension/cube.ts'
import { cubeType } from './extension/cube-type.ts'
import { EARTHDISTANCE_FUNCTIONS } from './extension/earthdistance.ts'
import { FUZZYSTRMATCH_FUNCTIONS } from './extension/fuzzystrmatch.ts'
import { INTARRAY_FUNCTIONS } from './extension/intarray.ts'
import { PGCRYPTO_FUNCTIONS } from './extension/pgcrypto.ts'
import { intQueryType } from './extension/query-int.ts'
import type { FunctionBody } from './function.ts'
import type { Type } from './type.ts'
import { XPATH_FUNCTIONS } from './xml/paths.ts'
import { XML_FUNCTIONS, xmlType } from './xml/xml.ts'

const TYPES = [cubeType, intQueryType, xmlType]
const FUNCTIONS = [
  CUBE_FUNCTIONS,
  EARTHDISTANCE_FUNCTIONS,
  FUZZYSTRMATCH_FUNCTIONS,
  INTARRAY_FUNCTIONS,
  PGCRYPTO_FUNCTIONS,
  XML_FUNCTIONS,
  XPATH_FUNCTIONS,
]

export const rareType = (oid: number): Type | undefined => TYPES.find((type) => type.oid === oid)

/** By pg_proc.prosrc. */
export const rareBody = (source: string): FunctionBody | undefined =>
  FUNCTIONS.find((table) => Object.hasOwn(table, source))?.[source]

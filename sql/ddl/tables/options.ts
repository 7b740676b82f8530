/** Storage parameters: WITH (fillfactor = 70, …). Checked by name and range, kept as 'name=value', used where they mean something here. */
import type { DefElem, Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { IndexMethod } from '../../catalog/builtin/index-methods.ts'
import {
  isRegionName,
  REGION_NAMES,
  REGIONS,
  REPLICAS,
  REPLICAS_MAX,
  REPLICAS_USUAL,
  regionsIn,
} from '../../catalog/descriptors/placement-options.ts'
import { sqlError } from '../../types/error.ts'
import { roundHalfEven } from '../../types/number/int.ts'
import { elementsOf } from '../attributes.ts'
import { type Ddl, warning } from '../context.ts'

type Kind =
  | 'signature'
  | 'brin-bloom'
  | 'minmax-multi'
  | 'table'
  | 'column'
  | 'index'
  | 'view'
  | 'gin'
  | 'gist'
  | 'spgist'
  | 'brin'
  | 'bloom'
  | 'hnsw'
  | 'ivfflat'
interface Parameter {
  readonly type: 'int' | 'real' | 'bool' | 'enum' | 'regions'
  readonly min?: number
  readonly max?: number
  readonly values?: readonly string[]
}

const int = (min: number, max: number): Parameter => ({ type: 'int', min, max })
const real = (min: number, max: number): Parameter => ({ type: 'real', min, max })
const BOOL: Parameter = { type: 'bool' }

/** This server's own: the elements of the graph's copy of the vectors. */
const QUANTIZATION: Parameter = { type: 'enum', values: ['none', 'f16', 'bit'] }

const VACUUM: Readonly<Record<string, Parameter>> = {
  autovacuum_enabled: BOOL,
  autovacuum_vacuum_threshold: int(0, 2147483647),
  autovacuum_vacuum_insert_threshold: int(-1, 2147483647),
  autovacuum_analyze_threshold: int(0, 2147483647),
  autovacuum_vacuum_cost_limit: int(1, 10000),
  autovacuum_freeze_min_age: int(0, 1000000000),
  autovacuum_freeze_max_age: int(100000, 2000000000),
  autovacuum_freeze_table_age: int(0, 2000000000),
  autovacuum_multixact_freeze_min_age: int(0, 1000000000),
  autovacuum_multixact_freeze_max_age: int(10000, 2000000000),
  autovacuum_multixact_freeze_table_age: int(0, 2000000000),
  autovacuum_vacuum_cost_delay: real(-1, 100),
  autovacuum_vacuum_scale_factor: real(0, 100),
  autovacuum_vacuum_insert_scale_factor: real(0, 100),
  autovacuum_analyze_scale_factor: real(0, 100),
  log_autovacuum_min_duration: int(-1, 2147483647),
  vacuum_index_cleanup: { type: 'enum', values: ['auto', 'on', 'off', 'true', 'false', 'yes', 'no', '1', '0'] },
  vacuum_truncate: BOOL,
}

/** col1 to col32 */
const BITS_OF_COLUMNS = Object.fromEntries(Array.from({ length: 32 }, (_, i) => [`col${i + 1}`, int(1, 4095)]))

const PARAMETERS: Readonly<Record<Kind, Readonly<Record<string, Parameter>>>> = {
  table: {
    fillfactor: int(10, 100),
    toast_tuple_target: int(128, 8160),
    parallel_workers: int(0, 1024),
    user_catalog_table: BOOL,
    [REPLICAS]: int(1, REPLICAS_MAX),
    [REGIONS]: { type: 'regions' },
    ...VACUUM,
  },
  column: { n_distinct: real(-1, Number.MAX_VALUE), n_distinct_inherited: real(-1, Number.MAX_VALUE) },
  index: { fillfactor: int(10, 100), deduplicate_items: BOOL, vacuum_cleanup_index_scale_factor: real(0, 1e10) },
  gin: { fastupdate: BOOL, gin_pending_list_limit: int(64, 2147483647) },
  gist: { fillfactor: int(10, 100), buffering: { type: 'enum', values: ['on', 'off', 'auto'] } },
  spgist: { fillfactor: int(10, 100) },
  signature: { siglen: int(1, 2024) },
  'brin-bloom': { n_distinct_per_range: real(-1, 2147483647), false_positive_rate: real(0.0001, 0.25) },
  'minmax-multi': { values_per_range: int(8, 256) },
  brin: { pages_per_range: int(1, 131072), autosummarize: BOOL },
  bloom: { length: int(1, 4096), ...BITS_OF_COLUMNS },
  hnsw: { m: int(2, 100), ef_construction: int(4, 1000), quantization: QUANTIZATION },
  ivfflat: { lists: int(1, 32768), quantization: QUANTIZATION },
  view: {
    security_barrier: BOOL,
    security_invoker: BOOL,
    check_option: { type: 'enum', values: ['local', 'cascaded'] },
  },
}

/** Which parameters an index of that access method has. */
export const optionKind = (method: IndexMethod): Kind => (method === 'btree' || method === 'hash' ? 'index' : method)

export function textOf(arg: Node | undefined): string {
  if (arg === undefined) return 'true'
  if ('Integer' in arg) return String(arg.Integer.ival ?? 0)
  if ('Float' in arg) return arg.Float.fval ?? '0'
  if ('Boolean' in arg) return arg.Boolean.boolval === true ? 'true' : 'false'
  if ('String' in arg) return arg.String.sval ?? ''
  if ('TypeName' in arg)
    return (arg.TypeName.names ?? []).map((each) => ('String' in each ? (each.String.sval ?? '') : '')).at(-1) ?? ''
  return ''
}

/** As printf's %.0f: all digits, of the largest numbers too. */
const wholeDigits = (x: number): string => BigInt(x).toString()

/** Two are joined by "and"; PostgreSQL's own lists of more end with it. */
function listed(name: string, values: readonly string[]): string {
  const quoted = values.map((value) => `"${value}"`)
  if (name === 'quantization') return quoted.join(', ')
  return quoted.length === 2 ? quoted.join(' and ') : `${quoted.slice(0, -1).join(', ')}, and ${quoted.at(-1)!}`
}

function check(name: string, text: string, parameter: Parameter): void {
  if (parameter.type === 'bool') {
    if (!/^(t|true|f|false|on|off|yes|no|1|0|tr|tru|fa|fal|fals|y|n|ye|of)$/i.test(text))
      throw sqlError('22023', `invalid value for boolean option "${name}": ${text}`)
    return
  }
  if (parameter.type === 'regions') {
    if (!regionsIn(text).every(isRegionName))
      throw sqlError('22023', `invalid list of regions for option "${name}": ${text}`, { detail: REGION_NAMES })
    return
  }
  if (parameter.type === 'enum') {
    if (!parameter.values!.includes(text.toLowerCase())) {
      throw sqlError('22023', `invalid value for enum option "${name}": ${text}`, {
        detail: `Valid values are ${listed(name, parameter.values!)}.`,
      })
    }
    return
  }
  // A whole number is taken by rounding, as PostgreSQL reads it (parse_int).
  const n = parameter.type === 'int' ? roundHalfEven(Number(text)) : Number(text)
  if (text.trim() === '' || Number.isNaN(n) || (parameter.type === 'int' && Math.abs(n) > 2147483647)) {
    throw sqlError(
      '22023',
      `invalid value for ${parameter.type === 'int' ? 'integer' : 'floating point'} option "${name}": ${text}`,
    )
  }
  if (n < parameter.min! || n > parameter.max!) {
    const shown = (x: number): string =>
      parameter.type === 'real' ? (Number.isInteger(x) ? `${wholeDigits(x)}.000000` : x.toFixed(6)) : String(x)
    throw sqlError('22023', `value ${text} out of bounds for option "${name}"`, {
      detail: `Valid values are between "${shown(parameter.min!)}" and "${shown(parameter.max!)}".`,
    })
  }
}

/** This server's own are kept with their namespace, and a dump writes both as one quoted name. */
export const optionName = ({ defnamespace, defname }: DefElem): string =>
  defnamespace === 'alopex' ? `alopex.${defname}` : defname!

/** The list as it is stored; undefined when empty. Throws 22023. */
export function optionList(ddl: Ddl, nodes: readonly Node[] | undefined, kind: Kind): string[] | undefined {
  const out: string[] = []
  for (const node of nodes ?? []) {
    if (!('DefElem' in node)) continue
    const { defnamespace, arg } = node.DefElem
    const name = optionName(node.DefElem)
    const text = textOf(arg)
    if (defnamespace !== undefined && defnamespace !== '' && !(defnamespace === 'alopex' && name in PARAMETERS[kind])) {
      if (defnamespace !== 'toast') throw sqlError('22023', `unrecognized parameter namespace "${defnamespace}"`)
      const parameter = VACUUM[name]
      if (parameter === undefined) throw sqlError('22023', `unrecognized parameter "${name}"`)
      check(name, text, parameter)
      continue
    }
    if (name === 'oids' && kind === 'table') {
      if (/^(t|true|on|yes|1)$/i.test(text)) throw sqlError('0A000', 'tables declared WITH OIDS are not supported')
      continue
    }
    const parameter = PARAMETERS[kind][name]
    if (parameter === undefined) throw sqlError('22023', `unrecognized parameter "${name}"`)
    check(name, text, parameter)
    if (out.some((each) => each.startsWith(`${name}=`)))
      throw sqlError('22023', `parameter "${name}" specified more than once`)
    if (name === REPLICAS && roundHalfEven(Number(text)) < REPLICAS_USUAL)
      warning(ddl, '01000', `with fewer than ${REPLICAS_USUAL} replicas a table does not outlast the loss of a node`, {
        detail: 'In a distributed cluster, other tables may have to wait for that node too.',
      })
    out.push(`${name}=${parameter === QUANTIZATION ? text.toLowerCase() : text}`)
  }
  return out.length === 0 ? undefined : out
}

/** By `method class`. */
const CLASS_KINDS: readonly (readonly [RegExp, Kind])[] = [
  [/^gist (tsvector|gist_(trgm|hstore|_?ltree|_intbig))_ops$/, 'signature'],
  [/^brin .*_bloom_ops$/, 'brin-bloom'],
  [/^brin .*_minmax_multi_ops$/, 'minmax-multi'],
]

/** The options of an index column's operator class. */
export function classOptions(ddl: Ddl, opclass: Oid, nodes: readonly Node[] | undefined): string[] | undefined {
  if (nodes === undefined || nodes.length === 0) return undefined
  const { method, name } = ddl.editor.opclass(opclass)!
  const kind = CLASS_KINDS.find(([names]) => names.test(`${method} ${name}`))?.[1]
  if (kind === undefined) throw sqlError('22023', `operator class ${name} has no options`)
  return optionList(ddl, nodes, kind)
}

/** After ALTER … SET (…) or RESET (…). */
export function changeOptions(
  ddl: Ddl,
  before: readonly string[] | undefined,
  nodes: readonly Node[] | undefined,
  kind: Kind,
  reset: boolean,
): string[] | undefined {
  // Those of the TOAST table are not kept, and leave the table's own alone.
  const own = elementsOf(nodes).filter(({ defnamespace }) => defnamespace !== 'toast')
  const named = new Set(own.map((each) => optionName(each).toLowerCase()))
  const kept = (before ?? []).filter((each) => !named.has(each.slice(0, each.indexOf('='))))
  const out = reset ? kept : [...kept, ...(optionList(ddl, nodes, kind) ?? [])]
  return out.length === 0 ? undefined : out
}

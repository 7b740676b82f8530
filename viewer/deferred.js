/**
 * Keeps what few queries need out of a page's first load. Whoever imports from a file listed here gets stand-ins (host/deferred.ts):
 *
 *     a function                  one that calls it, once it is loaded
 *     a table of SQL functions    an empty one; the real one is installed when a query asks for a function that is not there
 *
 * An import of anything else is left alone, and its file comes with the first load.
 */
import { readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'

/** Beginnings of paths. None of their functions may be needed to open a snapshot. */
const DEFERRED = [
  'sql/binder/expression/xml.ts',
  'sql/binder/modify/',
  'sql/binder/rewrite/rules.ts',
  'sql/binder/select/hybrid-search.ts',
  'sql/binder/select/search-cycle.ts',
  'sql/catalog/functions/functions-',
  'sql/catalog/partitions/prune.ts',
  'sql/catalog/print/',
  'sql/catalog/system-tables/virtual',
  'sql/executor/aggregate/grouping-sets.ts',
  'sql/executor/aggregate/window.ts',
  'sql/executor/expression/null-matches.ts',
  'sql/executor/join/first-partners.ts',
  'sql/executor/join/merge-join.ts',
  'sql/executor/join/parted-join.ts',
  'sql/executor/join/remembered.ts',
  'sql/executor/scan/hashed-with.ts',
  'sql/executor/scan/sought.ts',
  'sql/executor/scan/passing-index.ts',
  'sql/executor/scan/sample.ts',
  'sql/executor/set-op.ts',
  'sql/executor/small/',
  'sql/executor/sort/group-top.ts',
  'sql/planner/explain/',
  'sql/planner/modify.ts',
  'sql/planner/scan/prune.ts',
  'sql/planner/select/set-operation.ts',
  'sql/session/current-row.ts',
  'sql/session/functions/datum-size.ts',
  'sql/session/inlining.ts',
  'sql/session/utilities/cursor-plans.ts',
  'sql/types/datetime/from-char.ts',
  'sql/types/datetime/to-char.ts',
  'sql/types/extension/trigram.ts',
  'sql/types/geometry/areas.ts',
  'sql/types/json/change.ts',
  'sql/types/json/path/execute.ts',
  'sql/types/json/path/parse.ts',
  'sql/types/number/numeric-math.ts',
  'sql/types/text/backslashes.ts',
  'sql/types/text/regex.ts',
  'sql/types/tsearch/query-reader.ts',
]
/** Of these only the tables wait. */
const DEFERRED_TABLES = [
  'sql/routines/',
  'sql/session/functions/',
  'sql/types/extension/',
  'sql/types/geometry/',
  'sql/types/json/populate.ts',
  'sql/types/misc/hash',
  'sql/types/misc/input-output.ts',
  'sql/types/number/to-char.ts',
  'sql/types/range-types/',
  'sql/types/text/format.ts',
  'sql/types/text/regexp.ts',
  'sql/types/tsearch/',
]

const isAmong = (beginnings, name) => beginnings.some((beginning) => name.startsWith(beginning))
const VALUE_IMPORT = /^import \{([^}]*)\} from '(\.[^']+\.ts)'$/gm

/** A source's text with stand-ins, and the files that they stand for. */
export function withStandIns(root, path, source) {
  const files = []
  if (isAmong(DEFERRED, relative(root, path))) return { text: source, files }
  const text = source.replaceAll(VALUE_IMPORT, (statement, list, from) => {
    const file = relative(root, join(dirname(path), from))
    if (!isAmong([...DEFERRED, ...DEFERRED_TABLES], file)) return statement
    const exporter = readFileSync(join(root, file), 'utf8')
    const values = list.split(',').map((name) => name.trim()).filter((name) => name !== '' && !name.startsWith('type '))
    const names = values.map((value) => value.split(' as ')).map(([name, local = name]) => ({ name, local }))
    const makers = names.map(({ name }) => makerOf(file, exporter, name))
    // An empty table will do for installing it, but not for looking into it.
    if (makers.includes(undefined) || names.some(({ local }) => source.includes(`${local}[`))) return statement
    files.push(file)
    return names.map(({ name, local }, i) => `const ${local} = standIns.${makers[i]}('${file}', '${name}');`).join('')
  })
  if (files.length === 0) return { text, files }
  return { text: `import * as standIns from ${JSON.stringify(join(root, 'viewer/host/deferred.ts'))};${text}`, files }
}

function makerOf(file, exporter, name) {
  if (exporter.includes(`export const ${name}: FunctionTable`)) return 'deferredTable'
  const isFunction = new RegExp(`^export (function\\*? ${name}\\b|const ${name} = \\((\\s*\\w+:|\\)))`, 'm').test(exporter)
  return isFunction && isAmong(DEFERRED, file) ? 'deferredFunction' : undefined
}

/** The module that holds them all, by their paths. */
export function deferredModule(root, sources) {
  const files = [...new Set(sources.flatMap((path) => withStandIns(root, path, readFileSync(path, 'utf8')).files))]
  const imports = files.map((file, i) => `import * as part${i} from './${file}'`)
  return `${imports.join('\n')}\nexport default { ${files.map((file, i) => `'${file}': part${i}`).join(', ')} }`
}

/** Other programs' files may name a column as no table can: like a system column (`xmin`, in bounding boxes), or not at all. */
import { SYSTEM_COLUMNS } from '../catalog/builtin/system-columns.ts'

export const isSystemName = (name: string): boolean => SYSTEM_COLUMNS.some((column) => column.name === name)

/** The name itself, or with the first number that makes it free: `xmin_2`. */
export function freeName(name: string, taken: ReadonlySet<string>): string {
  let free = name
  for (let again = 2; taken.has(free) || isSystemName(free); again++) free = `${name}_${again}`
  return free
}

/** Changes only those that a table cannot have. `present`: the target's columns, since a view may have an `xmin`. */
export function allowedNames(names: readonly string[], present: readonly string[]): readonly string[] {
  const taken = new Set(names)
  return names.map((name, i) =>
    name === '' || (isSystemName(name) && !present.includes(name)) ? freeName(name || `column_${i + 1}`, taken) : name,
  )
}

/** A query may give one name several times: `id`, `id_2`. */
export function distinctNames(names: readonly string[]): readonly string[] {
  const taken = new Set(names)
  return names.map((name, i) => {
    const own = names.indexOf(name) === i ? name : freeName(name, taken)
    taken.add(own)
    return own
  })
}

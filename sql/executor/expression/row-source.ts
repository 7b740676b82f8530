/**
 * How generated code makes a row. V8 stores a literal of numbers alone, such as an id and a timestamp, as an array of doubles. The
 * first shared function that reads it (a comparison, a hash table) then converts it, by a call that costs more than making the row,
 * and is compiled again for each new kind of array. A literal with a null in it is an array of any values from the start.
 */

/** Statements that declare the row `name`. The values are evaluated in their order. */
export function declareRow(name: string, values: readonly string[]): string {
  // A literal of constants alone is shared, and would be copied by the assignment.
  if (values.length < 2 || values.includes('null')) return `const ${name} = [${values.join(', ')}];`
  return `const ${name} = [${values.slice(0, -1).join(', ')}, null]; ${name}[${values.length - 1}] = ${values.at(-1)};`
}

/** The body of a function that returns such a row. */
export const returnRow = (values: readonly string[]): string => `${declareRow('made', values)} return made`

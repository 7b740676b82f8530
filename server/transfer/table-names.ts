/** How a user names tables on a command line: `name` or `schema.name`, as they are or in SQL's double quotes. */
export interface Named {
  readonly schema: string
  readonly name: string
}

const PART = '"(?:[^"]|"")+"|[^".]+'
const PARTS = new RegExp(String.raw`^(?:(${PART})\.)?(${PART})$`)

const unquoted = (part: string): string => (part.startsWith('"') ? part.slice(1, -1).replaceAll('""', '"') : part)

/** One that need not be there yet. Without a schema it is in public. */
export function tableCalled(said: string): Named {
  const [, schema = 'public', name] = PARTS.exec(said) ?? []
  if (name !== undefined) return { schema: unquoted(schema), name: unquoted(name) }
  const dot = said.indexOf('.')
  return { schema: dot < 0 ? schema : said.slice(0, dot), name: said.slice(dot + 1) }
}

/** Whether it is said without a schema. */
export function isBare(said: string): boolean {
  const [, schema, name] = PARTS.exec(said) ?? []
  return name === undefined ? !said.includes('.') : schema === undefined
}

/** `matches` compares what is not in quotes. A name that has quotes of its own comes first. */
export function tablesCalled<T extends Named>(
  tables: readonly T[],
  said: string,
  matches = (bare: string, name: string): boolean => bare === name,
): readonly T[] {
  const found = tables.filter(({ schema, name }) => matches(said, name) || matches(said, `${schema}.${name}`))
  const [, schema, name] = PARTS.exec(said) ?? []
  if (found.length > 0 || name === undefined) return found
  const fits = (part: string, own: string): boolean =>
    part.startsWith('"') ? unquoted(part) === own : matches(part, own)
  return tables.filter((table) => fits(name, table.name) && (schema === undefined || fits(schema, table.schema)))
}

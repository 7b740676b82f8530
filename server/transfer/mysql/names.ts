/**
 * Follows which database each table and view of a dump belongs to. All go into one database here, so a dump in which one name stands
 * for two tables is refused before anything is made.
 */
import { ConfigError } from '../../config/config.ts'
import { unquoted, utf8 } from './statements.ts'

const NAME = /`(?:[^`]|``)+`|[\w$\x80-\xff]+/.source
const PATH = String.raw`(?:(${NAME})\.)?(${NAME})`
const USE = new RegExp(String.raw`^USE\s+(${NAME})`, 'i')
const DROP = /^DROP (?:TABLE|VIEW)\s+(?:IF EXISTS\s+)?(.*)/is
const CLAIM = new RegExp(
  String.raw`^(?:CREATE TABLE|CREATE\b[^(]*?\sVIEW|(INSERT|REPLACE)\s+(?:IGNORE\s+)?INTO)\s+(IF NOT EXISTS\s+)?${PATH}`,
  'i',
)
const EMPTY = new RegExp(String.raw`^(?:TRUNCATE(?:\s+TABLE)?|DELETE\s+FROM)\s+${PATH}`, 'i')
const bare = (name: string): string => utf8(unquoted(name))

export class DumpNames {
  readonly #known = new Map<string, { readonly database: string | undefined; readonly hasRows: boolean }>()
  readonly #dropped = new Set<string>() // after their rows, which are kept
  #current: string | undefined

  /** `database`: the one meant before any USE, if the dump names it. */
  constructor(database: string | undefined) {
    this.#current = database
  }

  /** A database without a name may be any. */
  mayBeIn(name: string, database: string | undefined): boolean {
    return database === undefined || (this.#known.get(name)?.database ?? database) === database
  }

  /** HeidiSQL and phpMyAdmin empty a table before they fill it. */
  deletesNothing(statement: string): boolean {
    const name = EMPTY.exec(statement)?.[2]
    return name !== undefined && this.#known.get(bare(name))?.hasRows === false
  }

  /** Returns the views and empty tables that the statement drops, such as the stand-ins for views that others need. */
  follow(statement: string, line: number): string[] {
    this.#current = this.#or(USE.exec(statement)?.[1])
    const [, insert, ifAbsent, qualifier, claimed] = CLAIM.exec(statement) ?? []
    if (claimed !== undefined) {
      const [name, database] = [bare(claimed), this.#or(qualifier)]
      const known = this.#known.get(name) ?? { database, hasRows: false }
      if (!this.mayBeIn(name, database))
        throw new ConfigError(
          `line ${line}: the databases ${known.database} and ${database} both have ${name}: dump and import them one at a time`,
        )
      if (insert === undefined && known.hasRows && (ifAbsent === undefined || this.#dropped.has(name)))
        throw new ConfigError(`line ${line}: ${name} is made again after its rows: import one dump at a time`)
      this.#known.set(name, { database: database ?? known.database, hasRows: known.hasRows || insert !== undefined })
    }
    const dropped = [...(DROP.exec(statement)?.[1]?.matchAll(new RegExp(PATH, 'g')) ?? [])]
      .filter(([, database, name]) => this.mayBeIn(bare(name!), this.#or(database)))
      .map(([, , name]) => bare(name!))
    for (const name of dropped)
      if (this.#known.get(name)?.hasRows === true) this.#dropped.add(name)
      else this.#known.delete(name)
    return dropped.filter((name) => !this.#dropped.has(name))
  }

  #or(database: string | undefined): string | undefined {
    return database === undefined ? this.#current : bare(database)
  }
}

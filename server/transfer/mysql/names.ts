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
const bare = (name: string): string => utf8(unquoted(name))

export class DumpNames {
  readonly #known = new Map<string, { readonly database: string; readonly hasRows: boolean }>()
  #current: string

  /** `database`: the one meant before any USE. */
  constructor(database: string) {
    this.#current = database
  }

  databaseOf(name: string): string | undefined {
    return this.#known.get(name)?.database
  }

  /** Returns the tables and views that the statement drops, such as the stand-ins for views that others need. */
  follow(statement: string, line: number): string[] {
    this.#current = this.#or(USE.exec(statement)?.[1])
    const [, insert, ifAbsent, qualifier, claimed] = CLAIM.exec(statement) ?? []
    if (claimed !== undefined) {
      const [name, database] = [bare(claimed), this.#or(qualifier)]
      const known = this.#known.get(name) ?? { database, hasRows: false }
      if (known.database !== database)
        throw new ConfigError(
          `line ${line}: the databases ${known.database} and ${database} both have ${name}: dump and import them one at a time`,
        )
      if (insert === undefined && ifAbsent === undefined) this.#forget(name, line)
      this.#known.set(name, { database, hasRows: known.hasRows || insert !== undefined })
    }
    const dropped = [...(DROP.exec(statement)?.[1]?.matchAll(new RegExp(PATH, 'g')) ?? [])]
      .filter(([, database, name]) => this.databaseOf(bare(name!)) === this.#or(database))
      .map(([, , name]) => bare(name!))
    for (const name of dropped) this.#forget(name, line)
    return dropped
  }

  #or(database: string | undefined): string {
    return database === undefined ? this.#current : bare(database)
  }

  #forget(name: string, line: number): void {
    if (this.#known.get(name)?.hasRows === true)
      throw new ConfigError(`line ${line}: ${name} is dropped or made again after its rows: import one dump at a time`)
    this.#known.delete(name)
  }
}

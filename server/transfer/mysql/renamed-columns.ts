/** MySQL has no system columns, so a table may have an `xmin`. It gets another name before the statements that mention it are read. */
import { freeName, isSystemName } from '../../../sql/transfer/column-names.ts'
import { IN_QUOTES, uncommented, unquoted } from './statements.ts'

const WORD = new RegExp(String.raw`${IN_QUOTES.source}|[\w$\x80-\xff]+`, 'g')
const BEFORE_OTHER_NAME = /^(?:TABLE|EXISTS|REFERENCES|CONSTRAINT|KEY|INDEX|VIEW|FROM|JOIN)$/i
const MADE = new RegExp(
  String.raw`^(?:(?:CREATE|ALTER) (TABLE)|CREATE\b[^(]*?\sVIEW)\s+(?:IF NOT EXISTS\s+)?(${WORD.source})`,
  'i',
)

export class RenamedColumns {
  /** By the dump's name; the same in all tables, as views and foreign keys join them. */
  readonly names = new Map<string, { readonly name: string; readonly line: number }>()
  /** The tables and views that have one. Other views keep their names, which they may have here too. */
  readonly #relations = new Set<string>()

  rewrite(statement: string, line: number): string {
    const [, table, relation] = MADE.exec(statement) ?? []
    if (relation === undefined) return statement
    const words = new Set(uncommented(statement).match(WORD)?.map(unquoted))
    if (table === undefined && ![...words].some((word) => this.#relations.has(word))) return statement
    let last = ''
    return statement.replaceAll(WORD, (word, at: number) => {
      const name = unquoted(word)
      const mayBeColumn =
        !(BEFORE_OTHER_NAME.test(last) && statement[at - 1] !== '(') && statement[at + word.length] !== '.'
      last = word
      if (!mayBeColumn || !isSystemName(name) || !words.has(name)) return word
      this.#relations.add(unquoted(relation))
      if (!this.names.has(name)) this.names.set(name, { name: freeName(name, words), line })
      return `\`${this.nameOf(name)}\``
    })
  }

  nameOf(column: string): string {
    return this.names.get(column)?.name ?? column
  }
}

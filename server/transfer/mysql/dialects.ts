/**
 * Rewrites a dump's statements as the usual dump has them: names in backticks, and in UTF-8. `--compatible=ansi` writes names in double
 * quotes, and rows in latin1 without saying so. The values of an INSERT stay as they are, since only the columns' types tell which are text.
 */
import { DumpSettings } from './settings.ts'
import { type DumpStatement, fromLatin1, isUtf8, opened, statementsOf } from './statements.ts'

export interface UsualStatement extends DumpStatement {
  /** Its values may be in latin1. Such dumps often hold UTF-8 all the same, which a program stored in latin1 columns. */
  readonly mayBeLatin1: boolean
}

/** No string can stand there. */
const ANSI_NAME = /^(?:USE|(?:[^'"`(]|`[^`]*`){1,200}?\s(?:TABLES?|VIEW|EXISTS|INTO))\s+"/i
const ANSI_QUOTES = /'(?:[^'\\]|\\[\s\S])*'|`[^`]*`|"((?:[^"]|"")*)"/g
const BEFORE_VALUES = /^(?:INSERT|REPLACE)\b(?:"[^"]*"|`[^`]*`|[^'"`])*?\bVALUES?\b/i
/** Its bytes are no text, and must not be converted with the rest of the table's definition. */
const DEFAULT_BYTES = /(?:binary|blob)\b[^,']*\sDEFAULT\s[^,']*'(?:[^'\\]|\\.|'')*?[\x80-\xff]/i

export async function* usualStatementsOf(path: string, read: (bytes: number) => void): AsyncGenerator<UsualStatement> {
  const settings = new DumpSettings()
  for await (const { text, line } of statementsOf(path, read)) {
    const statement = opened(text)
    settings.follow(statement)
    const isAnsi = ANSI_NAME.test(statement)
    const mayBeLatin1 = settings.characterSet === undefined ? isAnsi : settings.characterSet === 'latin1'
    if (!isAnsi && !mayBeLatin1) {
      yield { text, line, mayBeLatin1 }
      continue
    }
    const head = BEFORE_VALUES.exec(text)?.[0] ?? text
    const decoded = mayBeLatin1 && !isUtf8(head) && !DEFAULT_BYTES.test(head) ? fromLatin1(head) : head
    yield { text: (isAnsi ? backticked(decoded) : decoded) + text.slice(head.length), line, mayBeLatin1 }
  }
}

const backticked = (text: string): string =>
  text.replaceAll(ANSI_QUOTES, (all, name?: string) =>
    name === undefined ? all : `\`${name.replaceAll('""', '"').replaceAll('`', '``')}\``,
  )

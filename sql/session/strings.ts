/**
 * How a session reads string constants: by standard_conforming_strings, backslash_quote and escape_string_warning. Every text of a
 * user's passes here before it is parsed or looked for in a cache, and goes on in standard form (sql/types/text/backslashes.ts).
 */

import { FIRST_USER_OID } from '../catalog/builtin/bootstrap.ts'
import type { FunctionRow } from '../catalog/catalog.ts'
import { isStandard as isStandardBody } from '../catalog/print/routine-text.ts'
import { type Notice, SqlError } from '../types/error.ts'
import { type Standardized, standardized } from '../types/text/backslashes.ts'
import { hidesAscii } from '../types/text/encodings.ts'
import type { SessionSettings } from './settings/settings.ts'

interface StringsHost {
  readonly settings: SessionSettings
  notice(notice: Notice): void
}

export class Strings {
  readonly #session: StringsHost
  /** Of the client's message that is being answered. */
  #message: Standardized | undefined

  constructor(session: StringsHost) {
    this.#session = session
  }

  /** Of a Query or Parse message. */
  ofClient(sql: string): string {
    this.#message = this.#read(sql)
    return this.#told(this.#message, true) ?? sql
  }

  /** Of what a routine puts together, and of DO. */
  ofRoutine(sql: string): string {
    return this.#told(this.#read(sql), false) ?? sql
  }

  /** A body in quotes is read when it is called, under the function's own settings where it has some. */
  ofBody(row: FunctionRow): string {
    const body = row.body!
    if (row.oid < FIRST_USER_OID || isStandardBody(row)) return body
    const read = this.#read(body, ownSetting(row, 'standard_conforming_strings'))
    return this.#told(read, false, ownSetting(row, 'escape_string_warning')) ?? body
  }

  /** For who only looks at a text: nobody is warned. */
  quietly(sql: string): string {
    return this.#read(sql)?.text ?? sql
  }

  /** Makes an error point into the text that the client has sent. */
  place(error: unknown): void {
    if (this.#message === undefined || !(error instanceof SqlError) || error.fields.position === undefined) return
    error.fields = { ...error.fields, position: this.#message.positionAsWritten(error.fields.position) }
  }

  answered(): void {
    this.#message = undefined
  }

  /** undefined: it stays as it is. */
  #read(sql: string, isStandard = this.#session.settings.live.standardStrings): Standardized | undefined {
    const { settings } = this.#session
    const allowsEscapedQuote = hidesAscii(settings.live.clientEncoding)
      ? settings.get('backslash_quote') === 'on'
      : settings.quick.allowsEscapedQuote
    return isStandard && allowsEscapedQuote ? undefined : standardized(sql, { isStandard, allowsEscapedQuote })
  }

  #told(read: Standardized | undefined, isPlaced: boolean, warns?: boolean): string | undefined {
    if (read !== undefined && (warns ?? this.#session.settings.bool('escape_string_warning')))
      for (const { message, hint, position } of read.nonstandard)
        this.#session.notice({
          severity: 'WARNING',
          code: '22P06',
          message,
          fields: isPlaced ? { hint, position } : { hint },
        })
    return read?.text
  }
}

/** A boolean of the function's SET clauses, which are kept as they were written. */
function ownSetting({ config }: FunctionRow, name: string): boolean | undefined {
  const setting = config?.find((each) => each.startsWith(`${name}=`))
  return setting === undefined ? undefined : /=(on|1|[ty]\w*)$/i.test(setting)
}

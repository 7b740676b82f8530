/**
 * A statement that is kept as it was written, made fit for a script. psql has to find its end: a semicolon must not land in a
 * comment, and a column called `end` must not close a BEGIN ATOMIC.
 */
import { tokensOf } from '../../types/text/tokens.js'

const NESTING = /^(?:begin|case|end)$/i

export function forScript(text: string): string {
  let written = ''
  let end = 0
  let before = ''
  let isInComment = false
  for (const token of tokensOf(text)) {
    const isComment = token.text.startsWith('--')
    isInComment = isComment && token.at + token.text.length === text.length
    if (isComment || token.text.trim() === '') continue
    if (NESTING.test(token.text) && (before === '.' || before === 'as')) {
      written += `${text.slice(end, token.at)}"${token.text.toLowerCase()}"`
      end = token.at + token.text.length
    }
    // After a dot, `as` is a name.
    before = before === '.' ? '' : token.text.toLowerCase()
  }
  return written + text.slice(end) + (isInComment ? '\n' : '')
}

/**
 * Parameters written as `?`, numbered in their order, and `??` for the operator ?. Where $1 is written too, or no values are given, each ? is the operator.
 *
 *     WHERE category = ? AND tags ?? 'new'   →   WHERE category = $1 AND tags ? 'new'
 */

/** What is no plain SQL: strings, names, comments (two deep), and the bodies between dollars. */
const QUOTED =
  /\be'(?:[^'\\]|''|\\[\s\S])*'|'(?:[^']|'')*'|"(?:[^"]|"")*"|--[^\n]*|\/\*(?:\/\*(?:[^*]|\*(?!\/))*\*\/|[^*/]|\*(?!\/)|\/(?!\*))*\*\/|[a-z_\u0080-\uffff][\w$\u0080-\uffff]*|\$([A-Za-z_\u0080-\uffff][\w\u0080-\uffff]*)?\$[\s\S]*?\$\1\$|\$\d+|\?\??/gi

export function numbered(text: string, hasValues: boolean): string {
  const parts = [...text.matchAll(QUOTED)]
  const isParameter = hasValues && !parts.some(([part]) => /^\$\d/.test(part))
  let count = 0
  const gap = (at: number): string => (/[\w$\u0080-\uffff]/.test(text[at] ?? '') ? ' ' : '')
  return text.replaceAll(QUOTED, (part: string, _: unknown, at: number) =>
    part === '??' ? '?' : part === '?' && isParameter ? `${gap(at - 1)}$${++count}${gap(at + 1)}` : part,
  )
}

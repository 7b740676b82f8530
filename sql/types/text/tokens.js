/**
 * SQL text cut into tokens, as far as it takes to tell what stands outside of strings, quoted names and comments. Plain JavaScript:
 * the parser's thread runs it as it is, to look for what its grammar, a later version's, would read otherwise than 15.
 */

const IDENTIFIER = '[A-Za-z_\\u0080-\\uffff][\\w$\\u0080-\\uffff]*'
/** Looked ahead for, then taken whole: of 1e-5 the 1 alone would leave an e behind it. */
const NUMBER = '(?=(?<number>(?:\\d+(?:\\.(?!\\.)\\d*)?|\\.\\d+)(?:[eE][+-]?\\d+)?))\\k<number>'
const TOKEN = new RegExp(
  [
    "[eE]'(?:[^'\\\\]|\\\\[^]|'')*'",
    "'(?:[^']|'')*'",
    '"(?:[^"]|"")*"',
    '--[^\\n\\r]*',
    '(?<comment>/\\*)',
    `(?<dollar>\\$(?:${IDENTIFIER.replace('$', '')})?\\$)`,
    `(?<parameter>\\$\\d+${IDENTIFIER})`,
    `(?<word>${IDENTIFIER})`,
    `${NUMBER}(?<behind>[eE][+-]|${IDENTIFIER})?`,
    '[^]',
  ].join('|'),
  'gy',
)

/** Every token but comments and what is between dollars. */
export function* tokensOf(sql) {
  let next = 0
  for (;;) {
    TOKEN.lastIndex = next
    const match = TOKEN.exec(sql)
    if (match === null) return
    next = TOKEN.lastIndex
    const { comment, dollar, parameter, behind, word } = match.groups
    if (comment !== undefined) next = afterComment(sql, match.index)
    else if (dollar !== undefined) {
      const end = sql.indexOf(dollar, next)
      if (end < 0) return
      next = end + dollar.length
    } else {
      const junk = parameter !== undefined ? 'parameter' : behind !== undefined ? 'numeric literal' : undefined
      yield { text: match[0], at: match.index, kind: word === undefined ? 'other' : 'word', junk }
    }
  }
}

/** Comments nest. */
function afterComment(sql, from) {
  const edge = /\/\*|\*\//g
  edge.lastIndex = from
  let depth = 0
  for (let match = edge.exec(sql); match !== null; match = edge.exec(sql)) {
    depth += match[0] === '/*' ? 1 : -1
    if (depth === 0) return edge.lastIndex
  }
  return sql.length
}

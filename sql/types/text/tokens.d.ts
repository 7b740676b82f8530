export interface Token {
  readonly text: string
  /** Where it begins, in UTF-16 units. */
  readonly at: number
  readonly kind: 'word' | 'other'
  /** A number or parameter with letters directly behind it, which version 15 refuses. */
  readonly junk: 'numeric literal' | 'parameter' | undefined
}
/** Every token but comments and what is between dollars. */
export function tokensOf(sql: string): Generator<Token>

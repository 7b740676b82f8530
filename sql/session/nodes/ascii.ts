/** Quoting for statements that go to a session on another node: in ASCII, they mean the same whatever its client_encoding is. */

const ESCAPED = /[^ -~]|['"\\]/gu
const digits = (sign: string, count: number): string => sign.codePointAt(0)!.toString(16).padStart(count, '0')

export const literal = (text: string): string => `E'${text.replace(ESCAPED, (sign) => `\\U${digits(sign, 8)}`)}'`

export const identifier = (name: string): string => `U&"${name.replace(ESCAPED, (sign) => `\\+${digits(sign, 6)}`)}"`

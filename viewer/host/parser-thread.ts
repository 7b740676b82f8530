/** The viewer's thread has nobody to hold up, and parses long texts itself. */
export const LONG_TEXT = Number.POSITIVE_INFINITY
export class ParserThread {}

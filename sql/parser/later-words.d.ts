export interface Disguised {
  readonly sql: string
  /** The same text with the names again: what the grammar wrote of them, a tree or a message. */
  readonly reveal: (text: string) => string
}
/** Undefined: the text has no such words. */
export function disguiseLaterWords(sql: string, isAnyJson?: boolean): Disguised | undefined

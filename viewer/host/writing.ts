/** COPY and DO come with the other statements: ddl.ts. */
export const registerCopy = (): void => {}
export const registerDo = (): void => {}

/** A snapshot's rows never change, and no session has left anything in it. */
export const startAutoanalyze = (): undefined => undefined
export const followRules = (): void => {}
export const mendCopiedIndexes = (): void => {}

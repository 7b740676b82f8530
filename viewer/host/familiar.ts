/** A page seldom repeats a string of statements: it parses each, and loads less. */
export const familiarPieces = (): undefined => undefined

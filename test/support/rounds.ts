/** `TEST_LONG=1 npm test` repeats more: faults, crashes, seeds. */
export const isLong = process.env.TEST_LONG === '1'

export const rounds = (few: number, many: number): number => (isLong ? many : few)

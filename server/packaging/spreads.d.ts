export const LEADING_SPREAD: RegExp
export function withSharedClasses(source: string): string

/**
 * V8 11 clones the object that a literal begins with, and where the literal then adds a property, each result gets a hidden class of its
 * own. That takes microseconds, and whoever reads such objects misses its inline caches for ever. Behind an empty spread the
 * meaning is the same, and the results share their class:
 *
 *     { ...path, rows }    →    { ...null, ...path, rows }
 *
 * The formatter puts white space there, so no parser is needed. test/package/spreads.test.ts sees that nothing else is matched.
 */
export const LEADING_SPREAD = /\{(?=\s+\.\.\.)/g

export const withSharedClasses = (source) => source.replaceAll(LEADING_SPREAD, '{ ...null,')

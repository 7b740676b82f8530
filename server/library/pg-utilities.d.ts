/** node-postgres exports this module, but its types leave it out. */
declare module 'pg/lib/utils.js' {
  const utilities: { prepareValue(this: void, value: unknown): Buffer | string | null }
  export default utilities
}

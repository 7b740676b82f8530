/** The script that makes an instance of the grammar; the package has no types for it. */
declare module 'libpg-query/wasm/libpg-query.js' {
  const factory: unknown
  export default factory
}

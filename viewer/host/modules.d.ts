declare module 'libpg-query/wasm/libpg-query.js' {
  const factory: unknown
  export default factory
}
declare module 'names:*' {
  const names: readonly string[]
  export default names
}
/** Parts of the engine as they are, without the host that stands for them. */
declare module '*?' {
  type Call<Result = void> = (...given: unknown[]) => Result
  export const registerDdl: Call
  export const registerCopy: Call
  export const registerDo: Call
  export const registerTableOperators: Call
  export const runProcedure: Call<unknown>
  export const stopWords: Call<ReadonlySet<string>>
  export const stemmers: unknown
  export const KERNEL_BYTES: string
}
declare module '*/english.js' {
  const stemmer: unknown
  export default stemmer
}
declare module 'pack:*' {
  const content: string
  export default content
}
declare module '*.css'
declare module 'deferred:all' {
  const files: Readonly<Record<string, Readonly<Record<string, unknown>>>>
  export default files
}

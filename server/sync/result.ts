/** A client's calls do not throw: being offline is no exception. */
export class SyncError extends Error {
  /** A word such as `not_found`, a system's code such as `ECONNREFUSED`, or a SQLSTATE. */
  readonly code: string
  constructor(code: string, message: string, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause })
    this.name = 'SyncError'
    this.code = code
  }
}

export interface Result<T> {
  isOk(): boolean
  isErr(): boolean
  /** Throws the error, if it is one. */
  value(): T
  /** Throws if it is none. */
  error(): SyncError
}

export function asSyncError(error: unknown): SyncError {
  if (error instanceof SyncError) return error
  const { code = 'failed', message = String(error) } = error as NodeJS.ErrnoException
  return new SyncError(code, message, error)
}

export async function resultOf<T>(work: () => Promise<T>): Promise<Result<T>> {
  try {
    const value = await work()
    const error = (): never => {
      throw new TypeError('the result is no error')
    }
    return { isOk: () => true, isErr: () => false, value: () => value, error }
  } catch (caught) {
    const error = asSyncError(caught)
    const value = (): never => {
      throw error
    }
    return { isOk: () => false, isErr: () => true, value, error: () => error }
  }
}

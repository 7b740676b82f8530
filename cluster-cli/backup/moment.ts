/** Times as people type them, read and written as PostgreSQL does; without a zone, in the one of this machine. */
import { timestamptzType } from '../../sql/types/datetime/types.ts'
import { SqlError } from '../../sql/types/error.ts'
import { DEFAULT_SETTINGS } from '../../sql/types/settings.ts'
import type { TypeContext } from '../../sql/types/type.ts'
import type { Timestamp } from '../../storage/keys/brand.ts'
import { millisecondsOf } from '../../storage/keys/clock.ts'
import { BackupError } from './archive.ts'

const POSTGRES_EPOCH_MS = Date.UTC(2000, 0, 1)

const context = (): TypeContext => ({
  type: () => timestamptzType,
  settings: { ...DEFAULT_SETTINGS, timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone },
  transactionTimestamp: (Date.now() - POSTGRES_EPOCH_MS) * 1000,
})

/** Milliseconds since 1970. */
export function readMoment(text: string): number {
  try {
    const micros = Number(timestamptzType.input(text, -1, context()))
    if (Number.isFinite(micros)) return Math.floor(micros / 1000) + POSTGRES_EPOCH_MS
  } catch (error) {
    if (!(error instanceof SqlError)) throw error
    throw new BackupError(`${error.message}. It is to be like '2026-01-02 03:04' or '2026-01-02 03:04:05+01'`)
  }
  throw new BackupError(`${text} is no moment`)
}

export const showTime = (milliseconds: number): string =>
  timestamptzType.output((milliseconds - POSTGRES_EPOCH_MS) * 1000, context())
export const showMoment = (at: Timestamp): string => showTime(millisecondsOf(at))

/** The languages that functions can be written in: pg_language.oid. */
import { oid } from '../../storage/keys/brand.ts'

export const LANGUAGE = { internal: oid(12), c: oid(13), sql: oid(14), plpgsql: oid(13563) } as const

/** Rare types and functions, when a query uses one. */
import type * as Rare from '../../sql/types/rare.ts'
import { Later } from './later.ts'

const rare = new Later(async () => (await import('../../sql/types/rare.ts?')) as unknown as typeof Rare)

export const rareType: typeof Rare.rareType = (oid) => rare.value.rareType(oid)
export const rareBody: typeof Rare.rareBody = (source) => rare.value.rareBody(source)

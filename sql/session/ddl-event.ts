/** What an event trigger is told of the command that sets it off. */
import type { Oid } from '../../storage/keys/brand.ts'

/** What a command has made or altered. `type`: of GRANT, which names no single object. */
export interface ChangedObject {
  readonly classOid: Oid
  readonly object: Oid
  readonly sub: number
  readonly tag: string
  readonly type?: string
}
/** As pg_event_trigger_dropped_objects() tells it. */
export interface DroppedObject {
  readonly classOid: Oid
  readonly object: Oid
  readonly sub: number
  readonly isOriginal: boolean
  readonly isNormal: boolean
  readonly isTemporary: boolean
  readonly type: string
  readonly schema: string | null
  readonly name: string | null
  readonly identity: string
  /** As pg_get_object_address takes them. */
  readonly names: readonly string[]
  readonly args: readonly string[]
}
export type DdlEvent =
  | { readonly kind: 'start' }
  | { readonly kind: 'end'; readonly commands: readonly ChangedObject[] }
  | { readonly kind: 'drop'; readonly dropped: readonly DroppedObject[] }
  | { readonly kind: 'rewrite'; readonly table: number; readonly reason: number }

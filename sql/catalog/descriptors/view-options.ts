/** A view's options are kept as they were written: `security_barrier=on`. */
import type { RelationRow } from '../catalog.ts'

const TRUE = /^(t|tr|tru|true|y|ye|yes|on|1)$/i

export const isSet = (view: RelationRow | undefined, option: 'security_barrier' | 'security_invoker'): boolean =>
  view?.options?.some((each) => each.startsWith(`${option}=`) && TRUE.test(each.slice(option.length + 1))) === true

/** DO: a block without a name, run once (PostgreSQL 15 manual, "DO"). */

import { requireLanguage } from '../catalog/privileges/privileges.ts'
import { mayEndTransaction } from '../session/control.ts'
import { define } from '../session/utility.ts'
import { sqlError } from '../types/error.ts'
import { compileInline, compiling, runBody } from './plpgsql/plpgsql.ts'

export function registerDo(): void {
  define('DoStmt', async (session, node, call, statement) => {
    let body: string | undefined
    let language = 'plpgsql'
    for (const arg of node.args ?? []) {
      if (!('DefElem' in arg)) continue
      const value = arg.DefElem.arg
      const text = value !== undefined && 'String' in value ? (value.String.sval ?? '') : ''
      if (arg.DefElem.defname === 'language') language = text
      else body = text
    }
    if (body === undefined) throw sqlError('42601', 'no inline code specified')
    if (['sql', 'c', 'internal'].includes(language))
      throw sqlError('0A000', `language "${language}" does not support inline code execution`)
    if (language !== 'plpgsql') throw sqlError('42704', `language "${language}" does not exist`)
    requireLanguage(session.catalog, session.userOid, language)
    const text = body
    const compiled = compiling('inline_code_block', text, statement.source, () => compileInline(session, text))
    const isTop = mayEndTransaction(session, call)
    session.transaction.ensure()
    await session.waits.drive(runBody(session, compiled, [], { isVolatile: true, isTop }))
    return 'DO'
  })
}

/** Roles of the source that the target lacks are made there, as they are: things need their owners, and clients their passwords. */
import type pg from 'pg'
import { runOne } from '../../server/transfer/from-files.ts'
import { column } from './connections.ts'

const ATTRIBUTES = Object.entries({
  rolsuper: 'SUPERUSER',
  rolinherit: 'INHERIT',
  rolcreaterole: 'CREATEROLE',
  rolcreatedb: 'CREATEDB',
  rolcanlogin: 'LOGIN',
  rolreplication: 'REPLICATION',
  rolbypassrls: 'BYPASSRLS',
})
  .map(([name, word]) => `CASE WHEN ${name} THEN '${word}' ELSE 'NO${word}' END`)
  .join(', ')

const MEMBERSHIPS = `SELECT format('GRANT %I TO %I%s', r.rolname, m.rolname, CASE WHEN admin_option THEN ' WITH ADMIN OPTION' END)
  FROM pg_auth_members JOIN pg_roles r ON r.oid = roleid JOIN pg_roles m ON m.oid = member WHERE m.rolname = ANY ($1)`

/** For people: what was made. undefined: nothing. */
export async function copyRoles(source: pg.ClientBase, target: pg.ClientBase): Promise<string | undefined> {
  const there = await column(target, 'SELECT rolname FROM pg_roles')
  const [seesPasswords] = await column<boolean>(source, "SELECT has_table_privilege('pg_authid', 'SELECT')")
  const { rows } = await source.query<{ name: string; statement: string }>(
    `SELECT rolname AS name, concat_ws(' ', format('CREATE ROLE %I', rolname), ${ATTRIBUTES}, 'CONNECTION LIMIT ' || rolconnlimit,
         'VALID UNTIL ' || quote_literal(rolvaliduntil)${seesPasswords ? ", 'PASSWORD ' || quote_literal(rolpassword)" : ''}) AS statement
       FROM ${seesPasswords ? 'pg_authid' : 'pg_roles'} WHERE rolname !~ '^pg_' AND rolname <> ALL ($1) ORDER BY oid`,
    [there],
  )
  if (rows.length === 0) return undefined
  const names = rows.map(({ name }) => name)
  await target.query('BEGIN')
  for (const text of [...rows.map(({ statement }) => statement), ...(await column(source, MEMBERSHIPS, [names]))])
    await runOne(target, text)
  await target.query('COMMIT')
  return `made the roles ${names.join(', ')}${seesPasswords ? '' : ', without their passwords, which only a superuser may read'}`
}

/** For people: roles that both servers have, and whose clients would be superusers only at the target. undefined: none. */
export async function raisedRoles(source: pg.ClientBase, target: pg.ClientBase): Promise<string | undefined> {
  const superusers = await column(target, 'SELECT rolname FROM pg_roles WHERE rolsuper')
  const text = 'SELECT rolname FROM pg_roles WHERE NOT rolsuper AND rolname = ANY ($1) ORDER BY 1'
  const names = await column(source, text, [superusers])
  return names.length === 0 ? undefined : `superusers at the target, but not at the source: ${names.join(', ')}`
}

/** A private copy of a store is changed as a superuser. Those that a new store has may have been locked, renamed or dropped since. */
import { Config } from '../library/config.ts'
import { openStore } from '../library/store.ts'

/** For one session in the folder's store: as `usual` where that is a superuser who may log in, else as another. */
export async function asSuperuser(folder: string, usual: string): Promise<Config> {
  const config = Config.default().path(folder).sessions(1)
  const { database, close } = await openStore(config.options, () => {})
  const roles = database.superusers().filter(({ canLogin }) => canLogin)
  await close(0)
  const role = roles.find(({ name }) => name === usual) ?? roles[0]
  if (role === undefined) throw new Error('the store has no superuser that may log in')
  return config.user(role.name)
}

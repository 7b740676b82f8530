/** A session outlives its role. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

test('a dropped role makes no roles', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask('create role gone createrole; set role gone')
  await ask('drop role gone', 'c2')
  expect(await ask('create role other')).toContain('42501')
})

test('a dropped role becomes no other', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask('create role other; create role gone in role other; set session authorization gone')
  await ask('drop role gone', 'c2')
  expect(await ask('set role other')).toContain('42501')
})

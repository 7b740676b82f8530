/** What a session's utility statements answer, as golden scripts. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'vitest'
import { openEmbedded } from '../../session/embedded.ts'
import { isCluster } from '../../support/target.ts'
import { golden } from '../golden.ts'

/** It shows that there is no address to connect to, and no other node. */
const LEFT_OUT = isCluster ? 'functions.txt' : undefined
const scripts = readdirSync(import.meta.dirname).filter((name) => name.endsWith('.txt') && name !== LEFT_OUT)

test.each(scripts)('%s', async (script) => {
  const embedded = await openEmbedded()
  try {
    await golden(join(import.meta.dirname, script), embedded.run)
  } finally {
    await embedded.close()
  }
})

/** Under an older Node.js much would seem to work, while some texts and numbers came out otherwise and were stored so. */
'use strict'

const OLDEST = 26

if (Number.parseInt(process.versions.node, 10) < OLDEST)
  throw new Error(`Alopex needs Node.js ${OLDEST} or later; this is ${process.version} (${process.execPath})`)

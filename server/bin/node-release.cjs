/** Under an older Node.js much would seem to work, while some texts and numbers came out otherwise and were stored so. */
'use strict'

const OLDEST = '26.4'
const rank = (release) => release.split('.', 2).reduce((major, minor) => major * 1000 + Number(minor))

if (rank(process.versions.node) < rank(OLDEST))
  throw new Error(`Alopex needs Node.js ${OLDEST} or later; this is ${process.version} (${process.execPath})`)

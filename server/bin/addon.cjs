/** The server's addon (../native), for what a start does before its program is loaded. Each use has a way without it. */
'use strict'
require('./node-release.cjs')
const { existsSync } = require('node:fs')
const { join } = require('node:path')

function load() {
  const file = ['build/Release', `prebuilt/${process.platform}-${process.arch}`]
    .map((folder) => join(__dirname, '../native', folder, 'pump.node'))
    .find(existsSync)
  if (file === undefined) return {}
  try {
    return require(file)
  } catch (error) {
    // The server says so when it comes to need the addon; --help needs none.
    if (error.code !== 'ERR_DLOPEN_FAILED') throw error
    return {}
  }
}

module.exports = { addon: load() }

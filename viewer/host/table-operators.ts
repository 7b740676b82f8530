/** The common scans are there at once. The others, and plans that write, which EXPLAIN shows too, are loaded when there is one. */
import { registerCompiler } from '../../sql/executor/registry.ts'
import { compileScan } from '../../sql/executor/scan/scan.ts'
import { compileVectorScan } from '../../sql/executor/vector/vector-scan.ts'
import { Later } from './later.ts'

type ScanCompiler = Parameters<typeof registerCompiler>[1]

const all = new Later(async () => {
  const { registerTableOperators: register } = await import('../../sql/executor/modify/modify.ts?')
  register()
  return true
})

export function registerTableOperators(): void {
  registerCompiler(['seq-scan', 'index-scan', 'bitmap-scan'], compileScan as ScanCompiler)
  registerCompiler(['vector-scan'], compileVectorScan as ScanCompiler)
  registerCompiler(['nearest-scan', 'insert', 'update', 'delete', 'merge', 'lock-rows'], () => {
    throw new Error(`the operators are ${String(all.value)}`)
  })
}

/** From what a suite printed to the cases that passed. */

/** By the case's name: what it answered, or `ok` where the suite itself has judged it. */
export type Passed = Readonly<Record<string, string>>
export type Reader = (output: string) => Passed

/** Each match is a case that passed. Those of one name are numbered. */
const matching =
  (pattern: RegExp): Reader =>
  (output) => {
    const passed: Record<string, string> = {}
    for (const { groups } of output.matchAll(pattern)) {
      const { name, answer = 'ok' } = groups!
      let free = name!
      for (let count = 2; Object.hasOwn(passed, free); count++) free = `${name} (${count})`
      passed[free] = answer
    }
    return passed
  }

/** The lines of `check` and `answer` in recipes/common.sh. */
export const checks = matching(/^passed: (?<name>.+?)(?: => (?<answer>\w+))?$/gm)
export const goTest = matching(/^ *--- PASS: (?<name>\S+)/gm)
export const minitest = matching(/^(?<name>\S[^\n]*#test_[^\n]*?) = (?:(?!#test_)[\s\S])*?\d+\.\d\d s = \.$/gm)
export const unittest = matching(/^test\w* \((?<name>[\w.]+)\)(?:\n(?!test\w* \().*?)? \.\.\. ok$/gm)
export const pytest = matching(/^PASSED (?<name>.+)$/gm)
export const phpt = matching(/\bPASS .*\[(?<name>.+\.phpt)\]/g)
export const tap = matching(/^ok \d+ - (?<name>.+)$/gm)

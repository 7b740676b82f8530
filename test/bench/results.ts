/** Where results go: the manual's page, between two marks that name the section. What a run did not measure stays. */
import { readFileSync, writeFileSync } from 'node:fs'

/** A line of a table that puts a figure of Alopex beside another. */
export interface Row {
  readonly work: string
  readonly beside: string
  readonly floor: number
  readonly aim: number
  /** Both in times a second. */
  other(): Promise<number>
  own(): Promise<number>
}

export function writeResults(page: string, section: string, text: string): void {
  const path = new URL(`../../docs/${page}.md`, import.meta.url).pathname
  const [begin, end] = [`<!-- ${section} -->`, `<!-- end of ${section} -->`]
  const before = readFileSync(path, 'utf8')
  const [from, to] = [before.indexOf(begin), before.indexOf(end)]
  if (from < 0 || to < from) throw new Error(`${path} has no place for ${section}`)
  writeFileSync(path, `${before.slice(0, from + begin.length)}\n\n${text.trim()}\n\n${before.slice(to)}`)
}

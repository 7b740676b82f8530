/**
 * Cuts a file of JSON into the objects that become rows: those of one array, or one after the other as in JSON lines. They stay text,
 * so numbers keep every digit, and only one is in memory at a time.
 */
import { basename } from 'node:path'
import { ConfigError } from '../config/config.ts'
import { utf16Of } from './delimited/decode.ts'
import { bytesOf } from './file-bytes.ts'

export interface ObjectText {
  /** On one line. Whether it is valid inside is left to its reader. */
  readonly text: string
  /** Where it begins, from 1. */
  readonly line: number
}

export async function* objectsOf(
  file: string,
  onRead?: (bytes: number) => void,
): AsyncGenerator<readonly ObjectText[]> {
  const decoder = new TextDecoder((await utf16Of(file)) ?? 'utf-8', { fatal: true })
  const decode = (piece?: Buffer): string => {
    try {
      return decoder.decode(piece, { stream: piece !== undefined })
    } catch (cause) {
      throw new ConfigError(`${basename(file)} has bytes that are not ${decoder.encoding}: save it as UTF-8`, { cause })
    }
  }
  const cutter = new Cutter(basename(file))
  for await (const piece of bytesOf(file, onRead)) yield cutter.push(decode(piece))
  yield cutter.push(decode())
  cutter.end()
}

class Cutter {
  readonly #name: string
  #line = 1
  #array: 'possible' | 'none' | 'open' | 'closed' = 'possible'
  /** Of the object that has begun: its line, its text in earlier pieces, and how many braces are open. */
  #firstLine = 1
  #begun = ''
  #depth = 0
  #isInString = false
  #isEscaped = false

  constructor(name: string) {
    this.#name = name
  }

  push(piece: string): ObjectText[] {
    const objects: ObjectText[] = []
    let from = 0
    for (let at = 0; at < piece.length; at++) {
      const character = piece[at]!
      if (this.#isInString) this.#inString(character)
      else if (character === '\n') this.#line++
      else if (this.#depth === 0) {
        this.#betweenObjects(character)
        from = at
      } else if (character === '"') this.#isInString = true
      else if (character === '{') this.#depth++
      else if (character === '}' && --this.#depth === 0) {
        const text = (this.#begun + piece.slice(from, at + 1)).replaceAll(/[\r\n]/g, ' ')
        objects.push({ text, line: this.#firstLine })
        this.#begun = ''
      }
    }
    if (this.#depth > 0) this.#begun += piece.slice(from)
    return objects
  }

  end(): void {
    if (this.#depth > 0) throw new ConfigError(`${this.#name}, line ${this.#firstLine}: the object is never closed`)
    if (this.#array === 'open') throw new ConfigError(`${this.#name} ends before its array is closed`)
  }

  #inString(character: string): void {
    if (character === '\n' || character === '\r')
      throw new ConfigError(`${this.#name}, line ${this.#line} ends inside a string`)
    this.#isInString = this.#isEscaped || character !== '"'
    this.#isEscaped = !this.#isEscaped && character === '\\'
  }

  #betweenObjects(character: string): void {
    if (character === '{' && this.#array !== 'closed') {
      if (this.#array === 'possible') this.#array = 'none'
      this.#depth = 1
      this.#firstLine = this.#line
    } else if (character === '[' && this.#array === 'possible') this.#array = 'open'
    else if (character === ']' && this.#array === 'open') this.#array = 'closed'
    else if (character.trim() !== '' && !(character === ',' && this.#array === 'open'))
      throw new ConfigError(
        `${this.#name}, line ${this.#line} has "${character}" where rows are expected: JSON objects, in one array or one after the other`,
      )
  }
}

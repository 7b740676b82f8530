/**
 * The settings of a running server. A reload (SIGHUP, pg_reload_conf) reads the files again; what belongs to the process for as
 * long as it runs keeps its value, and is marked as waiting for a restart.
 *
 *     ALTER SYSTEM → alopex.auto.toml → reload → new sessions at once, others between two statements
 */
import { resolve } from 'node:path'
import type { Configuration } from '../../sql/session/settings/configuration.ts'
import { settingDefinition } from '../../sql/session/settings/definitions.ts'
import { type Layer, type Place, SessionSettings } from '../../sql/session/settings/settings.ts'
import { SqlError } from '../../sql/types/error.ts'
import type { Log } from '../monitoring/log.ts'
import { type Config, ConfigError, systemFileOf, variableOfSetting } from './config.ts'
import { alterSetting, writeSettings } from './system-file.ts'
import { warnOfSettings } from './warnings.ts'

type Layers = ReadonlyMap<string, Layer>

export class ServerConfiguration implements Configuration {
  #layers: Layers
  readonly #config: Config
  readonly #log: Log
  readonly #file: string
  readonly #awaitingRestart = new Set<string>()
  readonly #listeners = new Set<() => void>()
  /** The last that had no mistakes. */
  #latest: Config
  /** What else is read from files, by its name in the log. Each throws ConfigError when it will not do, and holds up no other. */
  files: Readonly<Record<string, (config: Config) => void>> = {}

  /** Throws ConfigError for wrong values, with their places. */
  constructor(config: Config, log: Log) {
    this.#config = this.#latest = config
    this.#log = log
    this.#file = systemFileOf(config.data)
    this.#layers = layersOf(config)
    const mistakes = wrongSettings(config)
    if (mistakes.length > 0) throw new ConfigError(mistakes.join('\n'))
  }

  [Symbol.iterator](): Iterator<Layer> {
    return this.#layers.values()
  }
  awaitsRestart(name: string): boolean {
    return this.#awaitingRestart.has(name)
  }
  follow(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Where any free port was asked for, this is the one. */
  listens(port: number): void {
    this.#layers = new Map([...this.#layers, ['port', ['port', String(port), this.#config.settingPlaces.get('port')!]]])
  }

  /** A new node's copy has brought the file of ALTER SYSTEM along. Nothing is served yet, so no setting waits for a restart. */
  takeCopied(): void {
    const next = this.#readAgain()
    if (next === undefined) return
    const { settings, settingOrigins, settingPlaces } = next
    this.#take({ ...this.#config, settings, settingOrigins, settingPlaces }, true)
    this.tellChanged()
  }

  reload(): void {
    const next = this.#readAgain()
    if (next === undefined) return
    this.#log.info('the configuration files were read again')
    this.#log.level = next.logLevel
    this.#take(next)
    this.tellChanged()
  }

  tellChanged(): void {
    for (const listener of this.#listeners) listener()
  }

  /** Undefined where the files of settings have mistakes, which are logged. */
  #readAgain(): Config | undefined {
    const next = this.#attempt('the settings', () => this.#config.again())
    this.#latest = next ?? this.#latest
    for (const [what, take] of Object.entries(this.files)) this.#attempt(what, () => take(this.#latest))
    return next
  }

  #attempt<T>(what: string, read: () => T): T | undefined {
    try {
      return read()
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      for (const mistake of error.message.split('\n')) this.#log.error(`${what} stay as they were: ${mistake}`)
      return undefined
    }
  }

  #take(next: Config, isStarting = false): void {
    const layers = new Map(layersOf(next))
    this.#awaitingRestart.clear()
    for (const name of new Set([...this.#layers.keys(), ...layers.keys()])) {
      const [before, after] = [this.#layers.get(name), layers.get(name)]
      const wrong = after === undefined ? undefined : errorOf(after)
      const isOfProcess = !isStarting && settingDefinition(name)?.context === 'postmaster'
      if (wrong !== undefined) this.#log.error(`${next.settingOrigins.get(name) ?? name}: ${wrong}`)
      else if (effective(name, before) !== effective(name, after) && !(name === 'port' && next.port === 0)) {
        if (isOfProcess) {
          this.#awaitingRestart.add(name)
          this.#log.warn(`parameter "${name}" cannot be changed without restarting the server`)
        } else if (after === undefined) this.#log.info(`parameter "${name}" reset to default`)
        else {
          this.#log.info(`parameter "${name}" changed to "${after[1]}"`)
          const settings = new Map([...next.settings].filter(([said]) => said.toLowerCase() === name.toLowerCase()))
          for (const warning of warnOfSettings({ ...next, settings })) this.#log.warn(warning)
        }
      }
      if (wrong === undefined && !isOfProcess) continue
      if (before === undefined) layers.delete(name)
      else layers.set(name, before)
    }
    this.#layers = layers
  }

  alter(name: string, value: string | undefined): void {
    // Options have fewer spellings than settings, and one that cannot be read keeps the server from starting.
    const isOption = name === 'ssl' || variableOfSetting(name) !== undefined
    alterSetting(this.#file, name, isOption && value !== undefined ? effective(name, [name, value]) : value)
  }
  alterNone(): void {
    writeSettings(this.#file, {})
  }
}

/** Values that their settings do not take, with their places. */
export const wrongSettings = ({ settings, settingOrigins }: Config): readonly string[] =>
  [...settings].flatMap(([name, value]) => {
    const wrong = errorOf([name, value])
    return wrong === undefined ? [] : [`${settingOrigins.get(name)}: ${wrong}`]
  })

export function errorOf(layer: Layer): string | undefined {
  try {
    new SessionSettings([layer])
    return undefined
  } catch (error) {
    if (!(error instanceof SqlError)) throw error
    const { hint } = error.fields
    return hint === undefined ? error.message : `${error.message} (${hint.replace(/\.$/, '')})`
  }
}
const effective = (name: string, layer: Layer | undefined): string | undefined =>
  layer === undefined ? settingDefinition(name)?.boot : new SessionSettings([layer]).get(name)

/** What SHOW and pg_settings tell of this process. */
function layersOf(config: Config): Layers {
  const { port, host, socketDir, data, tlsCert, tlsKey, tlsCa, hba, settingPlaces } = config
  const file = (name: string | undefined): string => (name === undefined ? '' : resolve(name))
  const values: readonly (readonly [string, string])[] = [
    // 0: any free port, which is known once the server listens.
    ...(port === 0 ? [] : [['port', String(port)] as const]),
    ['listen_addresses', host],
    ['unix_socket_directories', socketDir ?? ''],
    ['data_directory', resolve(data)],
    ['ssl', tlsCert === undefined ? 'off' : 'on'],
    ['ssl_cert_file', file(tlsCert)],
    ['ssl_key_file', file(tlsKey)],
    ['ssl_ca_file', file(tlsCa)],
    ['hba_file', file(hba)],
    ...config.settings,
  ]
  const byDefault: Place = { source: 'default' }
  return new Map(
    values.map(([said, value]) => {
      const name = settingDefinition(said)?.name ?? said.toLowerCase()
      return [name, [name, value, settingPlaces.get(said) ?? byDefault]]
    }),
  )
}

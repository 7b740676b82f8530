/** current_setting, set_config, pg_settings, and the session's prepared statements and cursors (manual 9.27.1, 54). */
import { Calls } from '../../types/calls.ts'
import { sqlError } from '../../types/error.ts'
import type { FunctionTable } from '../../types/function.ts'
import { float4ToText } from '../../types/number/float-text.ts'
import { ArrayValue, type Value } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import { mayExamine, setByName, settingsShown, showByName } from '../control.ts'
import { settingEffect } from '../settings/effects.ts'
import { printed } from '../settings/values.ts'
import { cursorRows } from '../utilities/cursors.ts'
import { ofSession, rowsOfSession } from './session-function.ts'

export const SETTING_FUNCTIONS: FunctionTable = {
  show_config_by_name: ofSession((session, name: string) => showByName(session, name)),
  show_config_by_name_missing_ok: ofSession((session, name: string, missingOk: boolean) =>
    missingOk && !session.settings.has(name) ? null : showByName(session, name),
  ),
  set_config_by_name: ofSession((session, name: string | null, value: string | null, local: boolean | null) => {
    if (name === null) throw sqlError('22004', 'SET requires parameter name')
    return setConfig(session, name, value ?? undefined, local === true)
  }),
  // pg_trgm's.
  set_limit: ofSession((session, limit: number) => {
    setByName(session, 'pg_trgm.similarity_threshold', float4ToText(limit, 1), false)
    return limit
  }),
  ...rowsOfSession('show_all_settings', settingRows),
  ...rowsOfSession('alopex_setting_effects', effectRows),
  ...rowsOfSession('show_all_file_settings', () => []),
  ...rowsOfSession('pg_prepared_statement', preparedRows),
  ...rowsOfSession('pg_cursor', cursorRows),
}

/** In a row that is evaluated again it acts again, unless that would undo what a paused function has set since. */
function setConfig(session: Backend, name: string, value: string | undefined, local: boolean): string {
  const { retry } = session.context
  const calls = retry && (retry.calls ??= new Calls())
  const key = name.toLowerCase()
  const first = calls?.read<string, { shown?: string }>(setConfig, [key], () => ({})) ?? {}
  if (first.shown !== undefined && calls?.settings?.get(key) !== showByName(session, name)) return first.shown
  setByName(session, name, value, local)
  const shown = showByName(session, name)
  if (calls !== undefined) (calls.settings ??= new Map()).set(key, shown)
  return (first.shown ??= shown)
}

function* settingRows(session: Backend): Iterable<readonly Value[]> {
  const { settings } = session
  const seesFiles = mayExamine(session, 'config_file')
  for (const definition of settingsShown(session)) {
    const { name, unit, category, description, extra, context, type, min, max, values, boot } = definition
    const place = settings.place(definition)
    yield [
      name,
      printed(definition, settings.get(name)),
      unit ?? null,
      category,
      description,
      extra ?? null,
      context,
      type,
      place.source,
      min === undefined ? null : String(min),
      max === undefined ? null : String(max),
      values.length === 0 ? null : ArrayValue.of([...values]),
      boot,
      settings.resetValue(definition),
      (seesFiles && place.file) || null,
      (seesFiles && place.line) || null,
      session.server.configuration?.awaitsRestart(name) === true,
    ]
  }
  for (const name of settings.customNames()) {
    yield [
      name,
      settings.get(name),
      null,
      'Customized Options',
      '',
      null,
      'user',
      'string',
      'session',
      null,
      null,
      null,
      null,
      null,
      null,
      null,
      false,
    ]
  }
}

function* effectRows(session: Backend): Iterable<readonly Value[]> {
  const { settings } = session
  for (const definition of settingsShown(session)) {
    const { effect, note } = settingEffect(definition)
    yield [definition.name, settings.show(definition.name), effect, note ?? null]
  }
}

/** Named ones. Each run counts as one of a generic plan, also where the plan was fitted to its values. */
function* preparedRows(session: Backend): Iterable<readonly Value[]> {
  for (const [name, { types, fromSql, at, text, runs }] of session.prepared) {
    if (name === '') continue
    yield [name, text, at, ArrayValue.of([...types]), fromSql, runs, 0]
  }
}

/** A parameter that PostgreSQL does not have, or has from an extension: sessions may set it unless `rest` says otherwise. */
import type { SettingDefinition } from './definitions.ts'

export const ownParameter = (
  name: string,
  type: SettingDefinition['type'],
  boot: string,
  description: string,
  rest: Partial<Pick<SettingDefinition, 'min' | 'max' | 'values' | 'extra' | 'unit' | 'context'>> = {},
): SettingDefinition => ({
  name,
  type,
  unit: undefined,
  category: 'Customized Options',
  description,
  extra: undefined,
  context: 'user',
  min: undefined,
  max: undefined,
  values: [],
  boot,
  reported: false,
  ...rest,
})

/** Folders with extensions that are scripts. */
export const EXTENSION_PATH = 'alopex.extension_path'

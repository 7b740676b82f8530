/** The parameters of pg_trgm: from which similarity on its operators hold (manual, appendix F.35). */
import type { Settings } from '../../types/settings.ts'
import type { SettingDefinition } from './definitions.ts'

const threshold = (name: string, boot: string, description: string): SettingDefinition => ({
  name: `pg_trgm.${name}`,
  type: 'real',
  unit: undefined,
  category: 'Customized Options',
  description,
  extra: 'Valid range is 0.0 .. 1.0.',
  context: 'user',
  min: 0,
  max: 1,
  values: [],
  boot,
  reported: false,
})

export const TRIGRAM_PARAMETERS: readonly SettingDefinition[] = [
  threshold('similarity_threshold', '0.3', 'Sets the threshold used by the % operator.'),
  threshold('strict_word_similarity_threshold', '0.5', 'Sets the threshold used by the <<% operator.'),
  threshold('word_similarity_threshold', '0.6', 'Sets the threshold used by the <% operator.'),
]

export const TRIGRAM_FIELDS: Readonly<Record<string, keyof Settings['trigramThresholds']>> = {
  'pg_trgm.similarity_threshold': 'similarity',
  'pg_trgm.strict_word_similarity_threshold': 'strictWord',
  'pg_trgm.word_similarity_threshold': 'word',
}

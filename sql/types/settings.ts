/** The session settings that change what a value looks like or means. The session keeps one such object up to date with its GUCs. */
export interface Settings {
  /** A name known to Intl or PostgreSQL ('UTC', 'Europe/Berlin'), or a POSIX/offset form as SHOW TimeZone prints. */
  readonly timeZone: string
  readonly dateStyle: 'ISO' | 'SQL' | 'Postgres' | 'German'
  readonly dateOrder: 'MDY' | 'DMY' | 'YMD'
  readonly intervalStyle: 'postgres' | 'postgres_verbose' | 'sql_standard' | 'iso_8601'
  readonly byteaOutput: 'hex' | 'escape'
  readonly extraFloatDigits: number
  /** timezone_abbreviations: the name of a set in datetime/abbreviations.ts. */
  readonly zoneAbbreviations: string
  /** The character set of texts in binary form, as PostgreSQL names it. */
  readonly clientEncoding: string
  /** default_text_search_config: a configuration's name as regconfig reads it. */
  readonly textSearchConfig: string
  /** session_replication_role is replica: ordinary triggers rest. */
  readonly isReplica: boolean
  /** False in that role, unless alopex.replica_checks_keys is on: what is loaded was checked where it comes from. */
  readonly checksForeignKeys: boolean
  /** In that role with alopex.replica_replays: no trigger or rule is at work, however it is enabled. */
  readonly isReplaying: boolean
  /** alopex.replica_syncs: but for those of offline sync. */
  readonly syncsReplays: boolean
  /** array_nulls: a bare NULL in an array's text is one. */
  readonly arrayNulls: boolean
  /** standard_conforming_strings: in '…' a backslash is a character like others. */
  readonly standardStrings: boolean
  /** transform_null_equals: `x = NULL` is read as `x IS NULL`. */
  readonly nullEquals: boolean
  /** xmloption: 'content' or 'document'. */
  readonly xmlOption: string
  /** xmlbinary: 'base64' or 'hex'. */
  readonly xmlBinary: string
  /** pg_trgm's: how similar texts have to be for its operators. */
  readonly trigramThresholds: { readonly similarity: number; readonly word: number; readonly strictWord: number }
}

export const DEFAULT_SETTINGS: Settings = {
  timeZone: 'UTC',
  zoneAbbreviations: 'Default',
  dateStyle: 'ISO',
  dateOrder: 'MDY',
  intervalStyle: 'postgres',
  byteaOutput: 'hex',
  extraFloatDigits: 1,
  clientEncoding: 'UTF8',
  textSearchConfig: 'pg_catalog.english',
  isReplica: false,
  checksForeignKeys: true,
  isReplaying: false,
  syncsReplays: false,
  arrayNulls: true,
  standardStrings: true,
  nullEquals: false,
  xmlOption: 'content',
  xmlBinary: 'base64',
  trigramThresholds: { similarity: 0.3, word: 0.6, strictWord: 0.5 },
}

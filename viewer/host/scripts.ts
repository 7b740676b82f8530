/** In place of what alopex_enable runs (sql/catalog/own-routines): nothing can be made in a snapshot, which has its own functions. */
const REFUSAL = `RAISE read_only_sql_transaction USING MESSAGE = 'cannot execute alopex_enable() in a read-only transaction';`

export { REFUSAL as KEY_VALUE_SCRIPT, REFUSAL as LEDGER_SCRIPT, REFUSAL as SAGAS_SCRIPT }

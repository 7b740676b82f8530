/** A page to look into a snapshot: its tables, SQL, results as a table or a plot, and the nearest of a vector. */
import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { AlopexViewer, type Answer } from '../viewer.ts'
import './page.css'
import { Editor } from './editor.tsx'
import { Nearest } from './nearest.tsx'
import { Plot, plottable } from './plot.tsx'
import { Results } from './results.tsx'

export interface Table {
  /** As SQL writes it. */
  readonly name: string
  readonly kind: string
  readonly columns: readonly string[]
  readonly vectors: readonly string[]
}

const TABLES = `
  select c.oid::regclass::text as name, c.relkind::text as kind,
    coalesce(array_agg(a.attname::text order by a.attnum) filter (where a.attname is not null), '{}') as columns,
    coalesce(array_agg(a.attname::text order by a.attnum) filter (where format_type(a.atttypid, null) in ('vector', 'halfvec')), '{}') as vectors
  from pg_class c join pg_namespace n on n.oid = c.relnamespace
    left join pg_attribute a on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
  where c.relkind in ('r', 'p', 'v', 'm') and not c.relispartition and n.nspname !~ '^pg_' and n.nspname <> 'information_schema'
  group by 1, 2 order by 1`
const KINDS: Readonly<Record<string, string>> = { v: 'view', m: 'materialized' }

type Shown = 'table' | 'plot' | 'nearest'

function Page({ viewer, tables, title }: { viewer: AlopexViewer; tables: readonly Table[]; title: string }) {
  const [table, setTable] = useState(tables[0])
  const [text, setText] = useState(tables[0] === undefined ? 'select version()' : selectAll(tables[0]))
  const [answer, setAnswer] = useState<Answer>()
  const [error, setError] = useState<string>()
  const [told, setTold] = useState('')
  const [shown, setShown] = useState<Shown>('table')

  const run = async (sql: string): Promise<void> => {
    setTold('…')
    const began = performance.now()
    try {
      const found = await viewer.table(sql)
      setAnswer(found)
      setError(undefined)
      const rows = `${found.rows.length.toLocaleString()} ${found.rows.length === 1 ? 'row' : 'rows'}`
      const loaded = `${(viewer.loadedBytes / 1e6).toFixed(1)} MB of the snapshot loaded`
      setTold(`${rows}, ${Math.round(performance.now() - began)} ms, ${loaded}`)
    } catch (failure) {
      const { message, hint } = failure as Error & { hint?: string }
      setError(hint === undefined ? message : `${message}\n${hint}`)
      setTold('')
    }
  }
  const choose = (chosen: Table): void => {
    setTable(chosen)
    setText(selectAll(chosen))
    if (shown === 'nearest' && chosen.vectors.length === 0) setShown('table')
    void run(selectAll(chosen))
  }
  useEffect(() => void run(text), [])

  const views: Shown[] = ['table', ...(answer !== undefined && plottable(answer) ? ['plot' as const] : [])]
  if (table !== undefined && table.vectors.length > 0) views.push('nearest')
  return (
    <div class="page">
      <nav>
        <h1>{title}</h1>
        {tables.map((each) => (
          <button type="button" key={each.name} aria-current={each === table} onClick={() => choose(each)}>
            {each.name} <small>{KINDS[each.kind]}</small>
          </button>
        ))}
      </nav>
      <main>
        <Editor text={text} tables={tables} onChange={setText} onRun={(sql) => void run(sql)} />
        <div class="bar">
          <button type="button" class="run" title="Ctrl+Enter" onClick={() => void run(text)}>
            Run
          </button>
          {views.length > 1 &&
            views.map((view) => (
              <button type="button" key={view} aria-pressed={view === shown} onClick={() => setShown(view)}>
                {view === 'nearest' ? 'Nearest vectors' : view === 'plot' ? 'Plot' : 'Table'}
              </button>
            ))}
          <span class="told" role="status">
            {told}
          </span>
        </div>
        {error !== undefined && <div class="error" role="alert">{error}</div>}
        {shown === 'nearest' && table !== undefined ? (
          <Nearest key={table.name} viewer={viewer} table={table} />
        ) : answer === undefined ? null : shown === 'plot' && plottable(answer) ? (
          <Plot answer={answer} />
        ) : (
          <Results answer={answer} />
        )}
      </main>
    </div>
  )
}

const selectAll = ({ name }: Table): string => `select * from ${name} limit 100`

async function start(): Promise<void> {
  const name = new URLSearchParams(location.search).get('snapshot') ?? 'snapshot.alopex'
  document.body.textContent = 'Loading …'
  try {
    const viewer = await AlopexViewer.loadSnapshot(encodeURIComponent(name))
    const tables = await viewer.query<Table>(TABLES)
    document.body.textContent = ''
    render(<Page viewer={viewer} tables={tables} title={name} />, document.body)
  } catch (error) {
    document.body.textContent = (error as Error).message
  }
}
void start()

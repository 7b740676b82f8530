/** How pg_regress runs PostgreSQL's regression scripts: in which order, and with which environment. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export const regressNames = (corpus: string): string[] =>
  readFileSync(join(corpus, 'parallel_schedule'), 'utf8')
    .split('\n')
    .filter((line) => line.startsWith('test:'))
    .flatMap((line) => line.slice(5).trim().split(/\s+/))

export const regressEnv = (corpus: string) => ({
  PGTZ: 'PST8PDT',
  PGDATESTYLE: 'Postgres, MDY',
  PGOPTIONS: '-c intervalstyle=postgres_verbose',
  PG_ABS_SRCDIR: corpus,
  PG_ABS_BUILDDIR: corpus,
  PG_LIBDIR: '/nowhere',
  PG_DLSUFFIX: '.so',
})

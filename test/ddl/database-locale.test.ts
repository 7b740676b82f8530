/** A database with a locale of its own orders text by it, through indexes too. */
import { expect, onTestFinished, test } from 'vitest'
import { openMemory, runScript } from './run.ts'

test.each([
  ["lc_collate 'de_DE.UTF-8' lc_ctype 'de_DE.UTF-8'", 'a ä b B z Z', 'ß'],
  ["locale_provider icu icu_locale 'sv'", 'a b B z Z ä', 'SS'],
  ["lc_collate 'C.UTF-8'", 'B Z a b z ä', 'ß'],
])('create database … %s', async (options, ordered, capital) => {
  const server = await openMemory()
  try {
    const admin = await server.connect()
    await runScript(admin, `create database own template template0 ${options};\n`)
    const session = await server.connect('postgres', 'own')
    const answer = await runScript(
      session,
      `create table t(x text primary key);
insert into t values ('ä'), ('z'), ('a'), ('B'), ('b'), ('Z');
select string_agg(x, ' ') from (select x from t order by x) s;
select upper('ß');
select x from t where x = 'Z';
`,
    )
    expect(answer.split('\n').filter((line) => line !== '' && !line.startsWith('>>'))).toEqual([
      'CREATE TABLE',
      'INSERT 0 6',
      'string_agg',
      ordered,
      'upper',
      capital,
      'x',
      'Z',
    ])
  } finally {
    await server.close()
  }
})

test("a copy has its template's provider unless one is named, and spellings of a locale are one", async () => {
  const server = await openMemory()
  onTestFinished(() => server.close())
  const admin = await server.connect()
  const templates = { icu: "locale_provider icu icu_locale 'sv'", libc: "locale 'de_DE.UTF-8'" }
  for (const [name, options] of Object.entries(templates)) {
    await runScript(admin, `create database ${name} template template0 ${options};\n`)
    const session = await server.connect('postgres', name)
    await runScript(session, 'create table t (v text);\ncreate index on t (lower(v));\n')
    await session.close()
  }
  const copy = (options: string): Promise<string> =>
    runScript(
      admin,
      `drop database if exists copied;
create database copied template ${options};
select concat(datlocprovider, '/', daticulocale) from pg_database where datname = 'copied';
`,
    )
  for (const options of ["lc_collate 'C'", "locale 'C'", 'locale_provider icu', "icu_locale 'sv'"])
    expect(await copy(`icu ${options}`)).toContain('i/sv')
  for (const options of ["icu icu_locale 'fr'", "icu locale_provider libc locale 'C'", "libc icu_locale 'de'"])
    expect(await copy(options)).toContain('22023')
  expect(await copy("libc locale 'de_DE'")).toContain('c/')
})

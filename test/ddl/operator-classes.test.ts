/**
 * Every operator of every operator class, over every type that the class takes: an index, or a table that is partitioned by the
 * class, gives the rows that a plain scan gives. The classes and operators come from the catalog, so a new one is tried too.
 * Left out are the two classes that answer 0A000.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Session } from '../../sql/session/session.ts'
import { type Open, openMemory, runScript } from './run.ts'

/** Values at the edges of each type, with semicolons between them. */
const SAMPLES: Readonly<Record<string, string>> = {
  point: '0,0;1,1;1.0000005,1;-1,5;1e300,0;Infinity,0;NaN,1;-0.0000005,0',
  box: '0,0,1,1;0,0,0,0;1.0000005,0,2,2;-Infinity,-Infinity,Infinity,Infinity;-5,-5,-4,9;' + '0,0,1e300,1',
  circle: '0,0,1;2.0000005,0,1;1,1,0;0,0,1e200',
  polygon: '0,0,1,1,1,0;1,1;0,0,0,1,1,1,1,0;-9,-9,9,-9,0,9;1.0000005,0,3,3,3,0',
  text: ';a;a ;abc;ABC;abc def;%a_c%;abc%;İstanbul;ΟΔΟΣ;οδος;(?i)ısı;ISI;(abc)?def;ab{0}cde;acde;' + '日本語',
  tsvector: ';a;a:1A b:2;ab:1 c:3;b:1 a:2;é',
  tsquery: ';a;!a;a:*;!a:A;a<->b;!a<->b;a&!b;a|!b;!(a<->b);!!a;a&!a:B;!(!a&!c);a:B;!a<->!b;é:*',
  jsonb:
    '1;"a";["a"];{"a":1};{"a":[1.0,2]};[{"a":1}];{"a":{"b":null}};{};[];{"a":[{"b":1}]};' +
    '{"a":"a"};{"":true};{"a":[]};{"a":[[1]]}',
  jsonpath:
    '$.a;$.a==1;$.a[*]==1;$[0].a==1;$.*==1;$.**==1;$.a?(@.b==null);!($.a==1);$.a!=1;' +
    'strict $.a==1;$=="a";exists($.a.b);$.a.size()==1;$.a.type()=="array";$.keyvalue().key=="a";' +
    '($.a==1) is unknown;$?(@.a==1||!exists(@.a));-$.a==-1;$.a?($.a==2);$."";' +
    '!($.a!=1);$.a.b==1',
  'text[]': '{};{a};{a,b};{NULL};{a,NULL};{""}',
  'integer[]': '{};{1};{1,1};{2,1};{-1,3}',
  query_int: '1;!1;1&!2;1|!3;!(1&2)',
  hstore: ';a=>1;a=>NULL;a=>a,b=>2;""=>""',
  ltree: ';a;a.b;A.b;a_b.c;ab;a.b.c;b',
  lquery: '*;a.*;a@.*;a*.*;a%.*;!a.*;a|b;*.b;a{0,1}.b;a{0}.*',
  ltxtquery: 'a;!a;a@;b%;a* & !c',
  cube: '1;(1,0);(0,0),(2,2);(1,1,1);(-1),(5)',
  inet: '0.0.0.0/0;::/0;10.0.0.1/8;10.0.0.0/8;10.0.0.1;::ffff:10.0.0.1;10.0.0.0/9',
  int4range: 'empty;(,);[1,2);[2,5);[5,);(,1)',
  int4multirange: '{};{(,)};{[1,2),[5,9)};{[2,5)}',
  integer: '0;1;-1;5;2147483647',
  smallint: '0;1;-1',
  bigint: '0;1;4294967297;-9223372036854775808',
  real: '0;-0;0.1;NaN;16777216',
  'double precision': '0;0.1;NaN;16777217;1e300',
  numeric: '1;1.0;NaN;-0.1',
  interval: '1 mon;30 days;-1 s',
  name: 'a;abc',
  'time with time zone': '12:00+00;13:00+01;01:00-12',
  money: '1;-1',
  bytea: ';\\x00;\\x0000;\\xff',
  'bit varying': ';0;00;1',
  boolean: 't;f',
  varchar: 'a;a ;A;ab;',
  citext: 'a;A;abc;ABC;B',
  date: '-infinity;infinity;2024-03-10;2024-11-03;1500-01-01;9999-01-01;300000-01-01',
  timestamp:
    '-infinity;infinity;2024-03-10 00:00;2024-03-10 02:30;2024-03-10 03:15;2024-11-03 01:30-04;' +
    '2024-11-03 01:15-05;2024-11-02 23:00;1500-01-01;9999-01-01',
  timestamptz:
    '-infinity;infinity;2024-03-10 00:00;2024-03-10 02:30;2024-03-10 03:15;2024-11-03 01:30-04;' +
    '2024-11-03 01:15-05;2024-11-02 23:00;1500-01-01;9999-01-01',
  time: '00:00;12:00;24:00',
  cidr: '0.0.0.0/0;::/0;10.0.0.0/8;10.1.0.0/16',
  oid: '0;1;4294967295',
  regclass: '1;pg_class',
  '"char"': ';a;\\377',
  'bit(2)': '00;01;10',
  uuid: '00000000000000000000000000000000;ffffffffffffffffffffffffffffffff',
  macaddr: '000000000001;ff0000000000',
  macaddr8: '000000000001;ff0000000000',
  pg_lsn: '0/1;FFFFFFFF/0',
  tid: '(0,1);(2,1);(10,1)',
  xid: '1;4294967295',
  xid8: '1;18446744073709551615',
  cid: '1;2',
  oidvector: '2;1 2;1',
  'ltree[]': '{};{a,b.c};{a.b}',
  'lquery[]': '{};{a.*,b}',
  vector: '[1];[1,2];[-1,0];[2]',
  halfvec: '[1];[1,2];[-1,0];[2]',
  sparsevec: '{}/2;{1:1}/2;{2:-1}/2;{1:1}/3',
  mood: 'low;fair;high',
  moods: 'empty;[low,fair];[fair,high];[high,);[low,high)',
  pair: '(1.0,a);(1.00,a);(2,);(10,b)',
  floats: 'empty;[0,1);[0,NaN];(,NaN);[NaN,NaN];[NaN,);[5,5];[1,Infinity]',
  numrange: 'empty;[0,1);[1,NaN];(,-Infinity];[1e400,1e401];[1,1]',
  tstzrange: 'empty;(,);[2024-03-10,infinity);[infinity,);(,-infinity];[2024-03-10,2024-11-03)',
  bpchar: 'a;b; ;a ;A',
}

const EXTENSIONS = ['btree_gin', 'btree_gist', 'bloom', 'citext', 'cube', 'hstore', 'intarray', 'ltree', 'pg_trgm']

const SETUP = `
${EXTENSIONS.map((name) => `create extension ${name};`).join('\n')}
create type mood as enum ('low', 'high');
alter type mood add value 'fair' before 'high';
create type moods as range (subtype = mood);
create type floats as range (subtype = float8);
create type pair as (n numeric, t text);
create table samples (name text, type regtype, list text[]);
${Object.entries(SAMPLES)
  .map(([type, list]) => `insert into samples values ('${type}', '${type}', string_to_array('${list}', ';'));`)
  .join('\n')}
create table takes as
  select name, type, list, input from samples join pg_type t on t.oid = type, lateral (
    select type::oid
    union select casttarget from pg_cast where castsource = type and castmethod = 'b' and castcontext = 'i'
    union select case typtype when 'e' then 'anyenum' when 'r' then 'anyrange' when 'm' then 'anymultirange' when 'c' then 'record'
      else case name when 'text[]' then 'anyarray' end end::regtype::oid) inputs (input);
create function answer(source text, condition text, type text, list text[]) returns text language plpgsql as $$
declare found text;
begin
  execute format('select array(select array(select v::text from %s where %s order by 1)::text from unnest($1) given, lateral (select given::%s q offset 0) s)',
    source, condition, type) into found using list;
  return found;
exception when data_exception then return null; when internal_error then return sqlerrm;
end $$;
create function differences(method text, partitioned bool) returns setof text language plpgsql as $$
declare class record; asked record; sample text; wanted text; found text;
begin
  for class in select opcname, opcfamily, opcintype, takes.* from pg_opclass join pg_am m on m.oid = opcmethod
    left join takes on input = opcintype where amname = method and (amname, opcname) not in (('gist', 'tsquery_ops'), ('hash', 'aclitem_ops'))
  loop
    if class.name is null then return next 'no samples for ' || class.opcname; continue; end if;
    execute format('create table plain as select unnest(%L::text[] || null::text)::%s v', class.list, class.name);
    if not partitioned then
      execute format('create table tried as table plain; create index on tried using %s (v %s)', method, class.opcname);
      insert into tried table plain;
    else
      execute format('create table tried (like plain) partition by hash (v %s)', class.opcname);
      for i in 0..2 loop
        execute format('create table tried%s partition of tried for values with (modulus 3, remainder %1$s)', i);
      end loop;
      insert into tried table plain union all table plain;
    end if;
    insert into plain table plain;
    for asked in
      select format('v::%s %s q', case when l.typtype = 'p' then class.name else format_type(l.oid, -1) end, oprname) condition, name, list
      from pg_amop join pg_operator o on o.oid = amopopr join pg_type l on l.oid = oprleft
      left join pg_range on class.type in (rngtypid, rngmultitypid)
      join samples on type = case oprright::regtype::text when 'anyrange' then rngtypid when 'anymultirange' then rngmultitypid
        when 'anyelement' then rngsubtype else case when l.typtype = 'p' then class.type::oid else oprright end end
      where amopfamily = class.opcfamily and amoplefttype = class.opcintype and amoppurpose = 's'
      union select 'v = q', class.name, class.list where class.name in ('citext', 'varchar', 'integer', 'pair')
      union select 'v *= q', class.name, class.list where class.name = 'pair'
      union select 'v *= any (array[q])', class.name, class.list where class.name = 'pair'
    loop
      continue when answer('plain', asked.condition, asked.name, asked.list) = answer('tried', asked.condition, asked.name, asked.list);
      foreach sample in array asked.list loop
        wanted := answer('plain', asked.condition, asked.name, array[sample]);
        found := answer('tried', asked.condition, asked.name, array[sample]);
        continue when wanted is null or found = wanted;
        return next format('%s of %s, %s for %s %L: %s instead of %s', class.opcname, class.name, asked.condition, asked.name, sample, found, wanted);
      end loop;
    end loop;
    drop table plain, tried;
  end loop;
end $$;
set timezone = 'America/New_York';
set enable_seqscan = off;
set client_min_messages = warning;
`

let server: Open
let session: Session
beforeAll(async () => {
  server = await openMemory()
  session = await server.connect()
  expect(await runScript(session, SETUP)).not.toMatch(/^ERROR/m)
})
afterAll(async () => {
  await session.close()
  await server.close()
})

async function differences(method: string, partitioned: boolean): Promise<string[]> {
  const printed = await runScript(session, `select differences('${method}', ${partitioned})`)
  return printed
    .split('\n')
    .slice(1, -1)
    .filter((line) => line !== 'differences')
}

test.for(['btree', 'hash', 'gin', 'gist', 'spgist', 'brin', 'bloom'])(
  'a %s index finds what a scan finds',
  { timeout: 300_000 },
  async (method) => {
    expect(await differences(method, false)).toEqual([])
  },
)

test('partitions by hash give what one table gives', { timeout: 300_000 }, async () => {
  expect(await differences('hash', true)).toEqual([])
})

create collation loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
create table t (id int primary key, big bigint, name varchar(20), word text collate loose, n numeric, pad char(5), u uuid);
insert into t select i, case when i % 9 > 0 then 9007199254740900 + i end, 'n' || i, 'W' || i, i * 1.00, 'p' || i, md5(i::text)::uuid from generate_series(1, 1200) i;
insert into t (id) values (0);
create function loud(i int) returns int language plpgsql as $$begin insert into heard values (i); return i; end$$;
create table heard (i int);
create function sum_of(subject text, arm text, otherwise text default 'null') returns text language plpgsql as $$
declare answer text; begin
  execute format('select count(v) || '' '' || md5(string_agg(coalesce(v::text, ''-''), '','' order by id)) from (select id, case %s %s else %s end v from t offset 0) s',
    subject, (select string_agg(replace(arm, '#', (i % 150)::text), ' ' order by i) from generate_series(1, 200) i), otherwise) into answer;
  return answer; end$$;
select sum_of('id', 'when # then ''v#''');
select sum_of('', 'when id = # then nullif(#, 7)', '-1');
select sum_of('', 'when id = # / 2 then #');
select sum_of('', 'when id = nullif(#, 3) then # > 70', 'false');
select sum_of('big', 'when 9007199254740900 + # then #');
select sum_of('name', 'when ''n#'' then #');
select sum_of('word', 'when ''w#'' then #');
select sum_of('n', 'when # then #');
select sum_of('pad', 'when ''p#  '' then #');
select sum_of('u', 'when md5(''#'')::uuid then #');
select sum_of('', 'when id = # then 1 when big = 9007199254741000 + # then 2');
select sum_of('', 'when id < # * 10 then name || #', 'word collate "C"');
select sum_of('id % 170', 'when # then case name when ''n#'' then null else 1000 / (id % 170 - # + 1) end', 'id');
select sum_of('id', 'when # then (select t.id + #)');
select sum_of('loud(id)', 'when # then loud(-#)');
select count(*), sum(i) from heard;
select sum_of('id', 'when # then 1 / (id - 140 + (# - 140) * 1000 + 1)');

-- The first fill of a materialized view is as restricted as every refresh.
create function run(text) returns int language plpgsql as $$ begin
  execute $1; return 1;
exception when insufficient_privilege then raise notice '%', sqlerrm; return 0;
end $$;
create materialized view a as select run('create temp table left_behind ()');
create materialized view b as select run('listen x');
create materialized view c as select run('set work_mem = 777');
select current_setting('work_mem') = '777kB';
create table d as select run('create temp table left_behind ()');
create function folded() returns int immutable language plpgsql as 'begin return run(''listen x''); end';
create materialized view e as select folded();

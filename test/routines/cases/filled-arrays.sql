-- Arrays that loops fill: quickly, and never under another holder's eyes.
do $$ declare a int[] := '{}'; b text[]; c int[]; d int[]; total bigint := 0; begin
  for i in 1..100000 loop
    a := array_append(a, i); b := b || i::text; c[i] := a[i] + cardinality(b); d := d || array[i, -i];
  end loop;
  for i in 1..100000 loop c[i] := c[i] + c[100001 - i]; total := total + c[i] + array_length(d, 1); end loop;
  raise notice '% % % %', total, md5(a::text), md5(b::text), md5(c::text || d::text);
end $$;
create type holder as (n int, list int[]);
create table kept (n int, list int[]);
create function spoiled(a int[]) returns int[] language plpgsql as $$ begin a[1] := -1; a := a || -2; return a; end $$;
create function versions() returns setof int[] language plpgsql as $$
declare a int[] := array_fill(0, array[70]); b int[]; r holder; seen int; c refcursor; begin
  a := a || 1; a[2] := 2;
  b := a; a[3] := 3; b[4] := 4; a := a || 5; b := b || 6;
  return next a; return next b;
  a[5] := 7; r := (1, a); a[5] := 8; r.list[6] := 9; a := a || 10;
  insert into kept values (1, a), (2, r.list);
  a[7] := 11; b := spoiled(a); a[8] := 12;
  return next a; return next b;
  a[9] := 13; open c for select a; a[9] := 14; a := a || 15; fetch c into b; close c;
  return next b;
  a[10] := 16;
  begin a[11] := 17; a := a || 18 || 1 / (a[11] - 17); exception when division_by_zero then a[12] := 19; end;
  return next a;
  a[1] := 1;
  foreach seen in array a loop a[70] := a[70] + 1; a := a || seen; end loop;
  a[80] := 20; a[160] := 21; a[-1] := 22; a := a || a;
  return next a;
end $$;
select versions();
select versions();
select * from kept order by n;
do $$ declare grid int[] := array_fill(0, array[40, 3]); before int[]; begin
  for i in 1..40 loop
    grid[i][2] := i; grid := grid || array[i, i, i];
    if i = 20 then before := grid; end if;
  end loop;
  raise notice '% %', grid, before;
end $$;
create domain small_list as int[] check (value[1] < 10);
do $$ declare a small_list := array_fill(0, array[70]); begin
  a[1] := 1;
  begin a[1] := 10; exception when check_violation then raise notice '%', a[1:2]; end;
end $$;
with recursive walk(n, path) as (
  select 0, array_fill(0, array[64]) union all select n + 1, path || step from walk, (values (1), (2)) steps(step) where n < 3)
select path[65:] from walk order by 1;

-- Arrays that a loop fills from the front take no copy for each element, and no holder of an earlier version sees a change.
do $$ declare a int[] := '{}'; b int[] := '{}'; c int[] := '{}'; grid int[] := '{{0,0}}'; begin
  for i in 1..20000 loop
    a := i || a; b[-i - i / 9000] := i; c := array[i] || c; grid := array[i, -i] || grid;
  end loop;
  raise notice '% % % %', md5(a::text), md5(b::text), md5(c::text), md5(grid::text);
end $$;
-- One of three variables is copied, changed or read, by a fixed sequence of numbers.
do $$ declare a int[] := array_fill(0, array[64]); b int[] := a; c int[] := a; x bigint := 1; digest text := ''; begin
  for i in 1..5000 loop
    x := x * 48271 % 2147483647;
    case x % 17
      when 0 then b := a; when 1 then c := b; when 2 then a := c; when 3 then a := a || i; when 4, 5 then a := i || a;
      when 6 then b := array[i, -i] || b; when 7 then c[array_lower(c, 1) - 1 - x % 3] := i; when 8 then b := b || i;
      when 9 then digest := md5(digest || c::text);
      when 10, 11 then digest := md5(concat(digest, b[array_lower(b, 1) + x % 7], a[array_upper(a, 1)], array_dims(b)));
      when 12, 13 then a[array_lower(a, 1) + x % 5] := i; when 14 then b[array_lower(b, 1) + x % 5] := -i;
      else a[array_lower(a, 1) + x % cardinality(a)] := i;
    end case;
  end loop;
  raise notice '%', md5(digest || a::text || b::text || c::text);
end $$;

select g, first_value(g) over w, nth_value(g, 2) over w, last_value(g) over w from generate_series(1, 7) g
  window w as (partition by g / 6 order by g / 2 rows between 2 preceding and 1 following exclude ties);
select g, first_value(g) over w, nth_value(g, 2) over w, last_value(g) over w from generate_series(1, 7) g
  window w as (partition by g / 6 order by g / 2 rows between 1 following and 3 following exclude group);
select g, first_value(g) over w, nth_value(g, 2) over w, last_value(g) over w from generate_series(1, 7) g
  window w as (partition by g / 6 order by g / 2 rows between 1 preceding and 2 following exclude group);
select g, first_value(g) over w, nth_value(g, 2) over w, last_value(g) over w from generate_series(1, 7) g
  window w as (partition by g / 6 order by g / 2 rows between current row and 2 following exclude current row);
select sum(l) from (select last_value(g) over (order by g rows unbounded preceding exclude current row) l from generate_series(1, 100000) g) w;

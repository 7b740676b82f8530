-- Aggregates that join texts are asked after each row.
select string_agg(s, n::text) over w, string_agg(s::bytea, '-') over w, to_json((json_agg(row(s)) over w)::text), json_agg(s) over w, json_object_agg(n, s) over w
from unnest(array[null, '', 'a', null, 'b']) with ordinality u (s, n) window w as (order by n);

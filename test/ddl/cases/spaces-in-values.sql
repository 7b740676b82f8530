-- Only ASCII's spaces make a field or a bound need quotes.
create type words as range (subtype = text, collation = "C");
select n, row('a' || chr(n))::text like '%"%' as in_row, words('a' || chr(n), 'b')::text like '%"%' as in_range from unnest(array[9, 10, 11, 12, 13, 32, 160, 8195, 12288, 65279]) n;

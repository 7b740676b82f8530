select json_typeof('{"a":"\u0000"}'), json_array_length('["\u0000","\ud800"]'), json_array_elements('["\u0000","\ud800"]');
select json_strip_nulls('{"a":"\u00e9\/","b":["\u0041\n"]}'), '{"a":{"b":1},"a":{"c":2}}'::json #> '{a,b}';
select * from json_to_record('{"a":"\u0041\/"}') t(a json);
create domain tenths as numeric(4,1)[];
create domain codes as varchar(3)[];
select * from jsonb_to_record('{"a":[1.26,null],"b":["a,b"]}') t(a tenths, b codes);
select * from jsonb_to_record('{"a":["abcdef"]}') t(a codes);

-- A line end follows 57 whole bytes, not a last line that padding has filled.
select array_agg(n) from generate_series(0, 300) n where right(encode(repeat('a', n)::bytea, 'base64'), 1) = chr(10);
select decode('YW😀j', 'base64');

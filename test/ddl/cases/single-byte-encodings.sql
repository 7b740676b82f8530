select convert_to('șȚ€', 'LATIN10'), convert_to(convert_from('\x1a1c7f', 'WIN866'), 'UTF8');
select md5(string_agg(convert_from(set_byte('a', 0, n), 'LATIN10'), '')) from generate_series(1, 255) n;
select length('\xc3a9'::bytea, 'SQL_ASCII'), convert('\xe9', 'SQL_ASCII', 'LATIN1'), convert('\xe9', 'LATIN1', 'SQL_ASCII'), convert('\x81', 'WIN1252', 'WIN1252');

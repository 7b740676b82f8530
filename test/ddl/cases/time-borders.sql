set timezone = 'UTC';
select interval '3000000:00:00.000001', interval '-2000000000:00:01.5', interval '1 usecond 1 msecond', interval '1-2 ago';
select make_timestamptz(1999, 4, 4, 2, 59, 59.5, 'America/New_York'), make_timestamptz(1999, 10, 31, 0, 59, 59.5, 'America/New_York');

set timezone = 'UTC';
create table z as select z, timestamptz '2024-03-09 20:00Z' t from unnest('{UTC,Asia/Tokyo,America/New_York}'::text[]) z;
select set_config('timezone', z, true), date_trunc('day', '2024-01-01Z'::timestamptz)::text from z;
select set_config('timezone', z, true), t::date, t::timestamp, t::timetz, extract(hour from t), to_char(t, 'HH24 TZ'), to_json(t) from z;
select set_config('timezone', z, true), t + '1 day' - t, t < date '2024-03-10', make_timestamptz(2024, 3, 9, 0, 0, 0) - t from z;
select set_config('timezone', z, true), age(current_date::timestamp), age(current_date::timestamptz) from z;
select set_config('my.z', z, true), current_setting('my.z'), z = any (string_to_array(current_setting('my.z'), ',')) from z;
select h, count(*) from (select set_config('timezone', z, true), extract(hour from t) h from z, generate_series(1, 2000)) s group by 1 order by 1;
select set_config('my.z', z, true), (select current_setting('my.z') where t is not null) from z;

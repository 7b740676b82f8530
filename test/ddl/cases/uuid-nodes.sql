create extension "uuid-ossp";
select bit_and(get_byte(uuid_send(uuid_generate_v1mc()), 10)) from generate_series(1, 200);

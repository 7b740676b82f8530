create sequence down cache 5 increment -3 minvalue -20 maxvalue 0 start 0 cycle;
select nextval('down'), pg_sequence_last_value('down') from generate_series(1, 9);
create sequence far cache 1000000000;
select nextval('far'), pg_sequence_last_value('far') from generate_series(1, 2);
discard sequences;
select nextval('far');
create sequence late cache 2 start 9223372036854775805;
select nextval('late'), pg_sequence_last_value('late') from generate_series(1, 3);
select nextval('late');

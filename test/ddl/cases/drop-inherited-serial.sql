-- A column goes together with its children's, whose defaults need its sequence.
CREATE TABLE event (id serial, day int) PARTITION BY LIST (day);
CREATE TABLE early PARTITION OF event DEFAULT;
INSERT INTO event (day) VALUES (7);
ALTER TABLE event DROP id;
SELECT *, to_regclass('event_id_seq') FROM early;
CREATE TABLE top (id serial, n int);
CREATE TABLE one () INHERITS (top);
CREATE TABLE two () INHERITS (one);
CREATE VIEW ids AS SELECT id FROM two;
ALTER TABLE top DROP id;
ALTER TABLE top DROP id CASCADE;
TABLE two;

-- A literal with COLLATE takes its type from the other operand.
CREATE EXTENSION citext;
CREATE TABLE word (id int, c char(3), ci citext, v varchar(5), list varchar[]);
INSERT INTO word VALUES (1, 'a', 'a', 'a', '{a}'), (2, 'B', 'B', 'B', '{B}');
SELECT c = 'a ' COLLATE "C", 'A' COLLATE "C" = ci, ci IN ('b' COLLATE "C", 'x'), c || 'x ' COLLATE "C" FROM word ORDER BY id;
SELECT c < 'b' COLLATE "en-x-icu", v < 'b' COLLATE "en-x-icu", v < 'b' COLLATE "C", ci = 'A'::text COLLATE "C" FROM word ORDER BY id;
SELECT id = '2' COLLATE "C", list < '{b}' COLLATE "en-x-icu" FROM word ORDER BY id;
CREATE VIEW found AS SELECT id FROM word WHERE c = 'a ' COLLATE "C";
SELECT pg_get_viewdef('found');
-- An ordered-set aggregate has the collation of its key.
SELECT mode() WITHIN GROUP (ORDER BY v COLLATE "C") < 'b', percentile_disc(1) WITHIN GROUP (ORDER BY v COLLATE "en-x-icu") < 'b' FROM word;
SELECT pg_collation_for(m) FROM (SELECT mode() WITHIN GROUP (ORDER BY v COLLATE "POSIX") AS m FROM word) s;

-- What is hard to move. The first part is there before the migration, the second happens while it runs.
CREATE ROLE clerk LOGIN PASSWORD 'it''s secret';
CREATE SCHEMA "odd; schema" AUTHORIZATION clerk;
CREATE TYPE mood AS ENUM ('low', 'high');
CREATE TABLE "odd; schema"."a ""table""" (
  id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, "it's" text, big text, doubled int GENERATED ALWAYS AS (id * 2) STORED,
  at timestamptz DEFAULT '2024-02-03 04:05:06.789+02', f float8 DEFAULT 0.1, b bytea DEFAULT '\x00ff', m mood DEFAULT 'low',
  a int[] DEFAULT '{1,NULL}', j jsonb DEFAULT '{"a": [1]}', i interval DEFAULT '1 year -2 hours');
INSERT INTO "odd; schema"."a ""table""" ("it's", big)
  SELECT E'tab\t line\n \\ é ' || n, (SELECT string_agg(md5(n || '.' || k), '') FROM generate_series(1, 600) k) FROM generate_series(1, 3) n;
CREATE TABLE parent (id serial PRIMARY KEY, name text UNIQUE);
CREATE TABLE child (parent int REFERENCES parent ON DELETE CASCADE ON UPDATE CASCADE, n int, PRIMARY KEY (parent, n));
CREATE TABLE audit (what text, j json, flag bool);
ALTER TABLE audit REPLICA IDENTITY FULL;
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO public.audit VALUES (TG_OP, '{ }', true); RETURN NULL; END $$;
CREATE TRIGGER noted AFTER INSERT OR DELETE ON parent FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER always AFTER INSERT ON child FOR EACH ROW EXECUTE FUNCTION note();
ALTER TABLE child ENABLE ALWAYS TRIGGER always;
INSERT INTO parent (name) VALUES ('a'), ('b'), ('c');
INSERT INTO child VALUES (1, 1), (1, 2), (2, 1), (3, 1);
CREATE TABLE parted (id int, day int, code text, PRIMARY KEY (id, day)) PARTITION BY RANGE (day);
CREATE TABLE early PARTITION OF parted FOR VALUES FROM (0) TO (10);
CREATE TABLE late PARTITION OF parted DEFAULT;
CREATE UNIQUE INDEX parted_code ON parted (code, day);
INSERT INTO parted SELECT n, n, 'c' FROM generate_series(1, 20) n;
CREATE TABLE emptied (id int PRIMARY KEY);
INSERT INTO emptied SELECT generate_series(1, 10);
CREATE TABLE keyless (n int);
INSERT INTO keyless VALUES (1), (1), (2);
CREATE UNLOGGED TABLE scratch (n int PRIMARY KEY);
CREATE TABLE nothing ();
INSERT INTO nothing DEFAULT VALUES;
CREATE VIEW names WITH (security_barrier) AS SELECT name FROM parent;
CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM parent;
CREATE SEQUENCE unused START 50;
GRANT SELECT ON parent, names TO clerk;
GRANT UPDATE (name) ON parent TO clerk;
REVOKE EXECUTE ON FUNCTION note FROM PUBLIC;
ALTER TABLE parent ENABLE ROW LEVEL SECURITY;
CREATE POLICY few ON parent TO clerk USING (name = 'a');
-- meanwhile
UPDATE "odd; schema"."a ""table""" SET "it's" = E'\\N\r' WHERE id = 1;
UPDATE "odd; schema"."a ""table""" SET id = DEFAULT WHERE id = 2;
BEGIN;
UPDATE parent SET name = 'x' WHERE id = 1;
UPDATE parent SET name = 'a' WHERE id = 2;
UPDATE parent SET name = 'b' WHERE id = 1;
UPDATE parent SET id = 10 WHERE id = 1;
DELETE FROM parent WHERE id = 3;
INSERT INTO parent (name) VALUES ('d');
INSERT INTO child VALUES (4, 1);
COMMIT;
BEGIN;
INSERT INTO parent (name) VALUES ('never');
ROLLBACK;
DELETE FROM audit WHERE ctid = (SELECT ctid FROM audit WHERE what = 'INSERT' LIMIT 1);
UPDATE parted SET day = day + 100 WHERE id < 4;
BEGIN;
INSERT INTO emptied VALUES (11);
TRUNCATE emptied;
INSERT INTO emptied VALUES (1), (12);
COMMIT;
INSERT INTO emptied SELECT generate_series(100, 70000);
UPDATE keyless SET n = 3 WHERE n = 2;
INSERT INTO scratch VALUES (1);
INSERT INTO nothing DEFAULT VALUES;
SELECT setval('unused', 70, false);
REFRESH MATERIALIZED VIEW counted;
CREATE TEMPORARY TABLE passing AS SELECT 1;

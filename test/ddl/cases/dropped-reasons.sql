-- What needs a dropped object is `normal`, even if it is a part of it or the command names it too.
CREATE FUNCTION tell() RETURNS event_trigger LANGUAGE plpgsql AS $$DECLARE r record; BEGIN FOR r IN SELECT original, normal, object_type, schema_name, object_name, object_identity, address_names FROM pg_event_trigger_dropped_objects() WHERE object_identity NOT LIKE 'pg_toast%' ORDER BY object_type COLLATE "C", object_identity COLLATE "C" LOOP RAISE NOTICE '%', r; END LOOP; END$$;
CREATE TABLE t (id serial PRIMARY KEY, a int CHECK (a > 0), b int CHECK (b > 0), c int DEFAULT 1 CHECK (c > 0), CHECK (true));
CREATE VIEW v AS SELECT id FROM t;
CREATE VIEW w AS SELECT id FROM v;
CREATE VIEW alone AS SELECT 1 AS one;
CREATE MATERIALIZED VIEW kept AS SELECT 1 AS one;
CREATE EVENT TRIGGER tell ON sql_drop EXECUTE FUNCTION tell();
ALTER TABLE t DROP a;
ALTER TABLE t DROP CONSTRAINT t_b_check;
DROP VIEW alone;
DROP MATERIALIZED VIEW kept;
DROP VIEW v, w;
CREATE VIEW v AS SELECT id FROM t;
DROP TABLE t CASCADE;

-- A sort key that names an argument has the argument's conversion, also in a view's text.
CREATE EXTENSION citext;
CREATE DOMAIN amount AS int;
CREATE TABLE tag (v varchar(9), c char(3), ci citext, n amount);
INSERT INTO tag VALUES ('b', 'b', 'a', 1), ('A', 'a', 'B', 2), ('A', 'a', 'c', 2), ('C', 'c', 'c', 3);
CREATE FUNCTION restored(name text) RETURNS text LANGUAGE plpgsql AS $$BEGIN
  EXECUTE format('CREATE OR REPLACE VIEW %I AS %s', name, pg_get_viewdef(name)); RETURN pg_get_viewdef(name); END$$;
CREATE VIEW lists AS SELECT string_agg(DISTINCT v, ',' ORDER BY v DESC) AS v, string_agg(DISTINCT c, ',' ORDER BY c) AS c,
  string_agg(ci, ',' ORDER BY ci) AS ci, array_agg(ci ORDER BY ci), sum(DISTINCT n ORDER BY n) FROM tag;
TABLE lists;
SELECT restored('lists');
TABLE lists;
SELECT array_agg(DISTINCT v COLLATE "en-x-icu" ORDER BY v COLLATE "en-x-icu") FROM tag;
SELECT string_agg(v COLLATE "en-x-icu", ',' ORDER BY v COLLATE "C") FROM tag;
-- VARIADIC is printed where the array is.
CREATE AGGREGATE flat(VARIADIC int[]) (sfunc = array_cat, stype = int[]);
CREATE FUNCTION head(a int, VARIADIC rest int[]) RETURNS int LANGUAGE sql RETURN a + rest[1];
CREATE VIEW spread AS SELECT flat(1, 2), head(a => 1, VARIADIC rest => ARRAY[2]);
SELECT restored('spread');

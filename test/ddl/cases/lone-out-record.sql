-- A function's only OUT parameter is its result, also when it is a record.
CREATE FUNCTION pair(OUT r record) LANGUAGE sql AS 'SELECT 7, 8';
CREATE FUNCTION single(OUT r record) LANGUAGE sql STABLE AS 'SELECT 7';
CREATE FUNCTION whole(OUT r record) LANGUAGE sql AS 'SELECT ROW(7, 8)';
SELECT pair(), single(), whole();
SELECT * FROM pair() AS p (a int, b int);
CREATE FUNCTION ends(VARIADIC list int[]) RETURNS record LANGUAGE sql AS 'SELECT list[1], list[2]';
CREATE VIEW listed AS SELECT * FROM pair() AS p (a int, b int), ends(1, 2) AS e (c int, d int);
SELECT pg_get_viewdef('listed');
TABLE listed;

-- Rows of the catalogs can be kept in a table.
CREATE TABLE whole (a int DEFAULT 5) PARTITION BY LIST (a);
CREATE TABLE piece PARTITION OF whole FOR VALUES IN (1);
GRANT SELECT ON piece TO PUBLIC;
CREATE TABLE kept AS SELECT * FROM pg_class WHERE relname = 'piece';
SELECT k.relacl = c.relacl, pg_get_expr(k.relpartbound, oid) FROM kept k JOIN pg_class c USING (oid);
REVOKE SELECT ON piece FROM PUBLIC;
SELECT privilege_type FROM kept, aclexplode(relacl) WHERE grantee = 0;
CREATE TABLE defaults AS TABLE pg_attrdef;
SELECT pg_get_expr(adbin, adrelid) FROM defaults;

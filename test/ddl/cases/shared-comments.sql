-- obj_description reads the comments of this database only.
BEGIN;
CREATE ROLE commented;
COMMENT ON ROLE commented IS 'shared';
SELECT obj_description(oid), shobj_description(oid, 'pg_authid') FROM pg_roles WHERE rolname = 'commented';
ROLLBACK;

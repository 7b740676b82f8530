SELECT x.extname, e.comment FROM pg_extension x JOIN pg_available_extensions() e ON x.extname = e.name;
SELECT v.* FROM pg_available_extension_versions v JOIN pg_available_extensions USING (name) WHERE version = default_version AND name IN ('plpgsql', 'hstore', 'dblink', 'uuid-ossp') ORDER BY 1;
SELECT DISTINCT requires FROM pg_available_extension_versions WHERE name = 'earthdistance';
SELECT * FROM pg_extension_update_paths('plpgsql');
ALTER EXTENSION plpgsql UPDATE;

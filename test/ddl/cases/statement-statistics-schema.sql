-- Monitoring tools name pg_stat_statements by its extension's schema. No rows are read: PostgreSQL would need its library preloaded.
CREATE SCHEMA tools;
SELECT calls FROM tools.pg_stat_statements LIMIT 0;
CREATE EXTENSION pg_stat_statements SCHEMA tools;
CREATE VIEW busy AS SELECT calls, dealloc FROM tools.pg_stat_statements, tools.pg_stat_statements_info;
TABLE busy LIMIT 0;
SELECT queryid, query FROM tools.pg_stat_statements(showtext => false) LIMIT 0;
SELECT tools.pg_stat_statements_reset() LIMIT 0;
SELECT calls FROM public.pg_stat_statements LIMIT 0;

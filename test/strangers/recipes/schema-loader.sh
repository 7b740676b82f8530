# Only the tests for PostgreSQL: they make tables of every kind, and read them back from the catalogs.
cp -r "$FILES/t" .
export DBICTEST_PG_DSN="dbi:Pg:dbname=$PGDATABASE;host=$PGHOST;port=$PGPORT" DBICTEST_PG_USER=$PGUSER SCHEMA_LOADER_TESTS_BACKCOMPAT=1
for file in t/10_03pg_common.t t/backcompat/0.04006/12pg_common.t; do timeout 400 perl -I. "$file"; done

# The tests of replication pass themselves over.
cp -r "$FILES/tests" .
sql -c 'create extension hstore'
PSYCOPG2_TESTDB=$PGDATABASE python3 -m pytest -q -rpfE --tb=short --timeout 120 -p no:asyncio -p no:cacheprovider tests

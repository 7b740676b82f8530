# Only the tests for PostgreSQL, without those of disconnecting, which put a proxy in between, the one that names another host, and those
# of two-phase commit, which is off there.
export STORM_POSTGRES_URI=postgres://$PGUSER@$PGHOST:$PGPORT/$PGDATABASE PYTHONWARNINGS=ignore
python3 -m unittest -v storm.tests.store.postgres.Postgres{Store,EmptyResultSet}Test
python3 -m unittest -v $(python3 - <<'PYTHON'
import unittest
from storm.tests.databases import postgres
for cases in postgres.PostgresTest, postgres.PostgresTimeoutTracerTest:
    print(*(case.id() for case in unittest.defaultTestLoader.loadTestsFromTestCase(cases) if 'wb_create_database' not in case.id()))
PYTHON
)

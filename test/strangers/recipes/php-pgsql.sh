cp -r "$FILES/run-tests.php" "$FILES/ext/pgsql/tests" .
export PGSQL_TEST_CONNSTR="host=$PGHOST port=$PGPORT dbname=$PGDATABASE user=$PGUSER"
php_tests tests

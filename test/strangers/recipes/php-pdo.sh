# Without the test that names another host.
mkdir ext
cp "$FILES/run-tests.php" .
cp -r "$FILES/ext/pdo" "$FILES/ext/pdo_pgsql" ext
rm ext/pdo_pgsql/tests/bug_64705.phpt
export PDO_PGSQL_TEST_DSN="pgsql:host=$PGHOST port=$PGPORT dbname=$PGDATABASE user=$PGUSER"
php_tests ext/pdo_pgsql/tests

# The package's own list of tests is emptied: it would load those of other databases.
cp -r "$FILES/peewee.py" "$FILES/pwiz.py" "$FILES/playhouse" "$FILES/tests" .
: >tests/__init__.py
createdb peewee_test
sql -d peewee_test -c 'create extension hstore'
PEEWEE_TEST_BACKEND=postgres python3 -m unittest -v tests.{postgres,models,fields,keys,regressions,schema,migrations,reflection,transactions,prefetch_tests}

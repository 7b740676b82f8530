createdb default
createdb other
cat >on_postgres.py <<PYTHON
DATABASES = {name: {'ENGINE': 'django.db.backends.postgresql', 'NAME': name, 'HOST': '$PGHOST', 'PORT': $PGPORT, 'USER': '$PGUSER'} for name in ('default', 'other')}
SECRET_KEY = 'for tests'
DEFAULT_AUTO_FIELD = 'django.db.models.AutoField'
PYTHON
cp -r "$FILES/tests" .
PYTHONPATH=$PWD:$FILES python3 tests/runtests.py --settings on_postgres --noinput --parallel 1 -v 2 \
  postgres_tests schema aggregation aggregation_regress annotations expressions expressions_case expressions_window db_functions \
  queries lookup constraints indexes introspection inspectdb model_fields.test_jsonfield bulk_create

# What every recipe has. The server is in PGHOST, PGPORT, PGUSER and PGDATABASE, the suite's files are in FILES, and compiled ones in BUILT.

URL=postgresql://$PGUSER@$PGHOST:$PGPORT/$PGDATABASE

sql() { psql -X -q -At -v ON_ERROR_STOP=1 -v VERBOSITY=verbose "$@"; }

# check NAME COMMAND…: a case that passes when the command does.
check() {
  local name=$1; shift
  if "$@"; then echo -e "\npassed: $name"; else echo -e "\nfailed: $name"; fi
}

# answer NAME COMMAND…: a case that must also print what it prints on PostgreSQL.
answer() {
  local name=$1 printed; shift
  printed=$("$@") || { echo "failed: $name"; return; }
  echo "${printed:0:20000}"
  echo "passed: $name => $(md5sum <<<"$printed" | cut -c1-32)"
}

# contents WHEN: a case for each table that has rows.
contents() {
  sql >tables.txt <<'SQL' || return
select format($$select 'passed: ' || %L || ' => ' || count(*) || '_' || md5(string_agg(md5(t::text), '' order by md5(t::text))) from %s t having count(*) > 0;$$,
  'WHEN, rows of ' || oid::regclass, oid::regclass) from pg_class where relkind = 'r' and relnamespace = 'public'::regnamespace
SQL
  sql -f tables.txt | sed "s/WHEN/$1/"
}

schema() { pg_dump --schema-only >dump.sql && grep -Ev '^(--|\\(un)?restrict|$)' dump.sql; }

# go_tests PACKAGE LEFT_OUT: each test in a process of its own, so that a panic or a hang takes no other along.
go_tests() {
  local program=$BUILT/${1//\//-} folder=/usr/share/gocode/src/$1 name
  [ -x "$program" ] || GO111MODULE=off CGO_ENABLED=0 GOPATH=/usr/share/gocode:$HOME/go GOCACHE=$BUILT/go go test -vet=off -c -o "$program" "$1"
  for name in $("$program" -test.list '^Test' | grep -Ev "$2"); do
    (cd "$folder" && "$program" -test.v -test.timeout 150s -test.run "^$name\$") | sed "s|--- PASS: |&${1##*/}.|"
  done
}

# php_tests FILE…
php_tests() { NO_INTERACTION=1 php run-tests.php -q --no-color --show-diff --set-timeout 40 -p /usr/bin/php "$@"; }

# dialect_suite LIBRARY: the tests that SQLAlchemy and Alembic ship for those who write dialects.
dialect_suite() {
  sql -c 'create schema test_schema' -c 'create schema test_schema_2'
  printf '[sqla_testing]\nrequirement_cls=requirements:Requirements\nprofile_file=profiles.txt\n[db]\ndefault=%s\n' "$URL" >setup.cfg
  printf '[pytest]\npython_classes=*Test\n' >pytest.ini
  cp "$RECIPES/requirements.py" .
  echo 'from sqlalchemy.testing.plugin.pytestplugin import *' >conftest.py
  echo "from $1.testing.suite import *" >test_suite.py
  # The cases' names have the server's minor version.
  python3 -m pytest -q -rpfE --tb=short -p no:asyncio -p no:cacheprovider test_suite.py | sed -E 's/(psycopg2_15)_[0-9]+/\1/'
}

# tpc BENCHMARK SCALE [WITHOUT_LOOPS]: each query is a case, and says how long it took. Its rows are sorted, for those that tie may come
# in any order. The queries whose numbers match WITHOUT_LOOPS run with enable_nestloop off.
tpc() {
  local folder=$BUILT/$1-$2 number loops
  if [ ! -d "$folder" ]; then
    rm -rf "$folder.partial"
    "$FILES/bin/python" "$RECIPES/tpc.py" "$1" "$2" "$folder.partial" && mv "$folder.partial" "$folder"
  fi
  cd "$folder" || return
  check load sql -f load.sql
  sorted_rows() (set -o pipefail; TIMEFORMAT="query $1 took %R s"; time sql -c "set enable_nestloop = $2" -f "queries/$1.sql" | sort)
  for number in $(basename -s .sql queries/*.sql); do
    [[ $number =~ ^(${3:-})$ ]] && loops=off || loops=on
    answer "query $number" sorted_rows "$number" $loops
  done
}

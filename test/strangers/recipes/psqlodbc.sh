# Nothing is left out: every program connects by the one data source. Each has to print what it prints on PostgreSQL, in four of the
# driver's modes: with and without cursors, with and without prepared statements, and each way of rolling back after an error.
tests=$FILES/test
built=$BUILT/psqlodbc
names=$(grep -oP 'exe/\K[\w-]+(?=-test)' "$tests/tests")
mkdir -p "$built"
printf '#define %s\n' WITH_UNIXODBC 'SIZEOF_LONG 8' 'SIZEOF_VOID_P 8' HAVE_SSIZE_T HAVE_STDBOOL_H >config.h
compile() { [ -x "$built/$1" ] || gcc -w -I . "$tests/$2" "$tests/src/common.c" -lodbc -o "$built/$1"; }
compile reset-db reset-db.c
for name in $names; do compile "$name" "src/$name-test.c"; done

export ODBCSYSINI=$HOME ODBCINI=$HOME/odbc.ini
printed() { timeout 100 "$built/$1" 2>&1 || { echo "ended with $?" >&2; false; }; }
for mode in '0 1 2' '0 0 1' '1 1 1' '1 0 0'; do
  read -r cursors prepared rollback <<<"$mode"
  printf '%s\n' '[psqlodbc_test_dsn]' "Driver=$(dpkg -L odbc-postgresql | grep psqlodbcw.so)" "Servername=$PGHOST" "Port=$PGPORT" "Username=$PGUSER" \
    Database=contrib_regression "UseDeclareFetch=$cursors" "UseServerSidePrepare=$prepared" "Protocol=7.4-$rollback" >odbc.ini
  "$built/reset-db" <"$tests/sampletables.sql"
  for name in $names; do answer "$name, cursors $cursors, prepared $prepared, rollback $rollback" printed "$name"; done
done

# Without the tests that dial other ports, or servers of their own.
export PGX_TEST_DATABASE=$URL PGX_TEST_CONN_STRING=$URL
sql -c 'create extension hstore' -c 'create domain uint64 as numeric(20,0)'
# Debian installs pgtype's tests without their helpers.
mkdir -p go/src/github.com/jackc/pgtype
cp -r "$FILES/testutil" go/src/github.com/jackc/pgtype
go_tests github.com/jackc/pgconn 'ParseConfig|ConfigCopy|Refused|Fallback|ConnectTimeout|Lookup|SNI|FatalErrorReceived'
go_tests github.com/jackc/pgx/v4 'ParseConfig|ConfigCopy'
go_tests github.com/jackc/pgx/v4/stdlib '^$'
go_tests github.com/jackc/pgtype '(Set|AssignTo|JSON)$'

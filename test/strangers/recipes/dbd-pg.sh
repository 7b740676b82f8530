# Without the test of connecting, which names another host.
cp -r "$FILES/t" .
export DBI_DSN="dbi:Pg:dbname=$PGDATABASE;host=$PGHOST;port=$PGPORT" DBI_USER=$PGUSER
for file in t/0[2-9]*.t t/[1-3]*.t; do timeout 200 perl -It "$file"; done

# Over the objects with which psql's commands are tested here. Commands that show sizes, or what a new server comes with, need only succeed.
psql -X -q -f "$RECIPES/../../clients/psql/setup.sql" >/dev/null
special() {
  python3 -c 'import sys, psycopg, pgspecial
for title, rows, head, status in pgspecial.PGSpecial().execute(psycopg.connect(autocommit=True).cursor(), sys.argv[1]):
    print(title, head, status, *(rows or []), sep="\n")' "$1"
}
for command in d dt dv dm ds di df df+ dn dn+ dT dD dD+ ddp dx dE 'dF english' 'dF+ simple'; do answer "$command" special "\\$command"; done
for command in l l+ du db dt+ di+ dT+ dx+ dF; do check "$command" special "\\$command"; done
for name in $(sql -c "select oid::regclass from pg_class where relnamespace = 'public'::regnamespace and relkind in ('r', 'p', 'v', 'm') and relname ~ '^[a-z_]+$' order by relname limit 30"); do
  answer "d+ $name" special "\\d+ $name"
done

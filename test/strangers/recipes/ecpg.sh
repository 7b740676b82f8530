# PostgreSQL's own programs in embedded SQL, without those about connecting, which name other hosts and sockets; and its tests of libpq's
# pipeline mode. Each has to log the same statements and answers, or the same messages of the protocol, as on PostgreSQL.
tests=$FILES/src/interfaces/ecpg/test
built=$BUILT/ecpg
mkdir -p "$built"
sql -c 'create database ecpg1_regression' -c 'create database ecpg2_regression' -c 'create role regress_ecpg_user1 superuser login'
logged() { ECPG_REGRESS=yes PGTZ=PST8PDT timeout 100 "$built/$1" 2>&1; }
for name in $(grep -oP '^test: \K(?!connect/).*' "$tests/ecpg_schedule"); do
  program=${name/\//-}
  if [ ! -x "$built/$program" ]; then
    gcc -w -I "$tests" -I "$tests/${name%/*}" -I /usr/include/postgresql -I /usr/include/postgresql/informix/esql -DENABLE_THREAD_SAFETY "$tests/expected/$program.c" \
      -lecpg_compat -lecpg -lpgtypes -lpq -lm -pthread -o "$built/$program"
  fi
  answer "$name" logged "$program"
done

pipeline=$built/libpq_pipeline
# It takes the numbers of five types from a header that only a build makes.
mkdir catalog
sql -c "select format('#define %sOID %s', upper(typname), oid) from pg_type where typname in ('int4', 'int8', 'interval', 'numeric', 'text')" >catalog/pg_type_d.h
[ -x "$pipeline" ] || gcc -w -I . -I /usr/include/postgresql -I /usr/include/postgresql/internal -I "$FILES/src/include" \
  "$FILES/src/test/modules/libpq_pipeline/libpq_pipeline.c" -L "$(pg_config --pkglibdir)" -lpgcommon -lpgport -lpq -o "$pipeline"
traced() { timeout 100 "$pipeline" -r 700 -t trace "$1" "$URL" >&2 && cat trace; }
for name in $("$pipeline" tests); do
  if [ -f "$FILES/src/test/modules/libpq_pipeline/traces/$name.trace" ]; then answer "pipeline $name" traced "$name"
  else check "pipeline $name" timeout 100 "$pipeline" -r 700 "$name" "$URL"; fi
done

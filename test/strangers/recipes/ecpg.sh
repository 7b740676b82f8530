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
# What it needs of PostgreSQL's own libraries, the C library has too.
cat >port.c <<'C'
#define _GNU_SOURCE
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#define PRINTS(call) { va_list values; va_start(values, format); return call; }
int pg_vfprintf(FILE *file, char *format, va_list values) { return vfprintf(file, format, values); }
int pg_fprintf(FILE *file, char *format, ...) PRINTS(vfprintf(file, format, values))
int pg_printf(char *format, ...) PRINTS(vprintf(format, values))
int pg_sprintf(char *text, char *format, ...) PRINTS(vsprintf(text, format, values))
int pg_snprintf(char *text, size_t size, char *format, ...) PRINTS(vsnprintf(text, size, format, values))
char *psprintf(char *format, ...) { char *text; PRINTS((vasprintf(&text, format, values), text)) }
void pfree(void *memory) { free(memory); }
char *pg_strdup(char *text) { return strdup(text); }
char *pg_strerror(int number) { return strerror(number); }
C
[ -x "$pipeline" ] || gcc -w -I . -I /usr/include/postgresql -I /usr/include/postgresql/internal -I "$FILES/src/include" \
  "$FILES/src/test/modules/libpq_pipeline/libpq_pipeline.c" port.c -lpq -o "$pipeline"
traced() { timeout 100 "$pipeline" -r 700 -t trace "$1" "$URL" >&2 && cat trace; }
for name in $("$pipeline" tests); do
  if [ -f "$FILES/src/test/modules/libpq_pipeline/traces/$name.trace" ]; then answer "pipeline $name" traced "$name"
  else check "pipeline $name" timeout 100 "$pipeline" -r 700 "$name" "$URL"; fi
done

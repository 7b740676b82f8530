# Without the tests that name other hosts or ports, put a proxy in between, need certificates, or need libraries that Debian lacks.
LEFT_OUT='/(ssl|sspi|hostchooser|socketfactory|jre8|jdbcurlresolver)/|/(Driver|ConnectTimeout|LoginTimeout|ConnectionValid\w*|\w*FailoverUrls|OSUtil|\w*LoaderLeak)Test|StubEnvironment'
classes=$BUILT/pgjdbc
export CLASSPATH=$classes:$FILES/src/test/resources:$(printf '/usr/share/java/%s.jar:' postgresql junit4 hamcrest opentest4j apiguardian-api \
  univocity-parsers junit-vintage-engine junit-jupiter-{api,engine,params} junit-platform-{commons,engine,launcher})
if [ ! -f "$classes/Cases.class" ]; then
  cp -r "$FILES/src/test/java" sources
  perl -0pi -e 's/\@Test(\([^)]*\))?\s+(public void testCancelQueryWithBrokenNetwork)/$2/' sources/org/postgresql/test/jdbc2/StatementTest.java
  # It writes to a system catalog before each case, which is refused here.
  sed -i '/update pg_description set/d' sources/org/postgresql/test/jdbc2/DatabaseMetaDataTest.java
  javac -nowarn -encoding UTF-8 -d "$classes" $(find sources -name '*.java' | grep -Ev "$LEFT_OUT") "$RECIPES/Cases.java"
fi
sql -c "create role test login password 'test' createdb createrole" -c 'create database test owner test'
sql -d test -c 'create extension hstore'
printf '%s\n' "server=$PGHOST" "port=$PGPORT" database=test username=test password=test "privilegedUser=$PGUSER" privilegedPassword= >build.properties
cd "$classes" || exit
for package in $(find org -name '*Test.class' -printf '%h\n' | sort -u); do
  timeout 600 java -XX:TieredStopAtLevel=1 -Dbuild.properties.relative.path="$HOME" Cases $(ls "$package"/*Test.class | sed 's/\.class$//; s,/,.,g')
done

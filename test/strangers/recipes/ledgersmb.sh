# Its aggregates get the types that PostgreSQL wants since 14. Some of its migrations are meant to fail on a new database.
cp -r "$FILES/sql" .
sed -i -E '/(CREATE|ON) AGGREGATE/,/;/ { s/anyelement/anycompatible/I; s/anyarray/anycompatiblearray/I }' sql/Pg-database.sql sql/modules/*.sql
sql -f sql/Pg-database.sql
for folder in sql/changes sql/modules; do
  for file in $(sed 's/#.*//; s/^!//' $folder/LOADORDER); do psql -Xq -f "$folder/$file"; done
done
for file in "$FILES"/xt/42-*.pg; do psql -XqAt -f "$file"; done

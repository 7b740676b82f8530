# The adapter's tests and those for all databases, without associations and plugins.
cp -r "$FILES/lib" "$FILES/spec" .
export SEQUEL_INTEGRATION_URL=${URL/postgresql/postgres} MT_NO_PLUGINS=1
sql -c 'create extension hstore'
ruby -e '$stdout.sync = true; require "./spec/adapters/postgres_spec"
  %w[database dataset migrator model prepared_statement schema timezone transaction type].each { require "./spec/integration/#{_1}_test" }' -- -v --seed 1

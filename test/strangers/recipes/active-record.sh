# PostgreSQL's adapter, migrations and some kinds of queries; without the tests that try another socket.
mkdir activerecord
cp -r "$FILES/activerecord/test" activerecord
ln -s "$FILES/tools" "$FILES/activesupport" .
cd activerecord
createdb activerecord_unittest
createdb activerecord_unittest2
ARCONN=postgresql MT_NO_PLUGINS=1 ruby -W0 -Itest -e '$stdout.sync = true
  Dir["test/cases/{adapters/postgresql/*,migration/*,calculations,finder,insert_all,locking,transactions,schema_dumper,defaults,view,comment}_test.rb"].sort.each { require "./#{_1}" }' \
  -- -v --seed 1 --exclude '/test_bad_connection|test_reconnection_error/'

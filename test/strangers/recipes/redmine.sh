# Its 301 migrations, with rows from the first one on; then the tests of its queries, searches and trees. It takes Debian's gems as they are.
cp -r "$FILES/." .
{
  printf "gem '%s'\n" rails rouge request_store mini_mime actionpack-xml_parser roadie-rails marcel mail csv nokogiri rbpdf addressable rotp rqrcode net-ldap pg
  printf "gem '%s', require: false\n" rubyzip rexml mocha net-smtp net-imap net-pop
} >Gemfile
echo "test: { adapter: postgresql, database: $PGDATABASE, host: $PGHOST, port: $PGPORT, username: $PGUSER }" >config/database.yml
export RAILS_ENV=test RUBYOPT=-W0 MT_NO_PLUGINS=1
bundle install --local --quiet
check 'first migration' bundle exec ruby bin/rake db:migrate VERSION=1
sql <<'SQL'
insert into projects (name, description, created_on, updated_on) select 'Project ' || n, 'Old', '2006-07-01', '2006-07-01' from generate_series(1, 5) n;
insert into trackers (name) values ('Fault'), ('Wish');
insert into issue_statuses (name, is_default, is_closed) values ('New', true, false), ('Done', false, true);
insert into issues (tracker_id, project_id, subject, description, status_id, author_id, created_on, updated_on)
  select n % 2 + 1, n % 5 + 1, 'Issue ' || n, repeat('Words. ', n), n % 3 % 2 + 1, 1, '2006-07-02', '2006-07-03' from generate_series(1, 600) n;
SQL
check 'all migrations' bundle exec ruby bin/rake db:migrate
answer schema schema
answer issues sql -c 'select md5(i::text) from issues i order by id'
answer projects sql -c 'select id, name, lft, rgt from projects order by id'
bundle exec ruby -Itest -e '$stdout.sync = true
  %w[query time_entry_query search issue_nested_set project_nested_set].each { require "./test/unit/#{_1}_test" }' -- -v --seed 1

# Its migrations one by one with jobs in the tables; then its benchmark, made smaller, with the address of the server.
migrate() {
  perl -MMojo::Pg -e 'Mojo::Pg->new(shift)->migrations->name("minion")->from_file(shift)->migrate(shift)' \
    "$URL" /usr/share/perl5/Minion/Backend/resources/migrations/pg.sql "$1"
}
for version in 18 19 20 22 23; do
  check "migration $version" migrate $version
  sql -c "insert into minion_jobs (args, delayed, priority, task) select jsonb_build_array(n), '2020-01-01', n % 3, 'foo' from generate_series(1, 200) n"
  answer "schema $version" schema
  answer "jobs $version" sql -c "select to_jsonb(j) - 'created' from minion_jobs j order by id"
done
sed -E "s|postgresql://[^']*|$URL|; s/(ENQUEUE += )10000/\1500/; s/(DEQUEUE += )1000/\150/; s/(LOCK += )1000/\1100/; s/(= )100;/\120;/" \
  /usr/share/doc/libminion-perl/examples/minion_bench.pl >bench.pl
check benchmark perl bench.pl
answer 'jobs by state' sql -c 'select state, count(*) from minion_jobs group by 1 order by 1'
check 'all the way down' migrate 0
answer 'schema 0' schema

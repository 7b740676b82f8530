# The schema with the 170,000 rows that it comes with, its two upgrades over measurements, and a delete that cascades through the templates.
load() { zcat "$FILES/usr/share/zabbix-server-pgsql/$1.sql.gz" | sql; }
for name in schema images data; do check $name load $name; done
answer 'schema as installed' schema
contents installed
sql -c 'insert into history select itemid, itemid % 1000, itemid / 7.0, 0 from items' \
  -c 'insert into trends select itemid, 0, 1, min(value), avg(value), max(value) from history group by 1'
for name in double history_pk_prepare; do check $name load $name; done
check 'history moved' sql -c 'insert into history select * from history_old on conflict (itemid, clock, ns) do nothing'
check 'templates deleted' sql -c 'delete from hosts where hostid % 10 = 3'
answer 'schema as upgraded' schema
contents upgraded

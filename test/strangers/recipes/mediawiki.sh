# By its own scripts, for which PHP may open no URL.
wiki=$FILES/usr/share/mediawiki
script() { php -d allow_url_fopen=0 -d error_reporting=E_ERROR "$wiki/maintenance/$1.php" "${@:2}"; }
maintain() { script "$@" --conf "$PWD/LocalSettings.php"; }
check install script install --dbtype postgres --dbserver "$PGHOST" --dbport "$PGPORT" --dbname wiki --dbuser wiki --dbpass secret \
  --installdbuser "$PGUSER" --installdbpass none --confpath "$PWD" --pass 'a long passphrase' Wiki Admin
echo "\$wgCacheDirectory = '$PWD/cache'; \$wgPingback = false;" >>LocalSettings.php
export PGDATABASE=wiki PGOPTIONS=--search_path=mediawiki
for number in $(seq 30); do
  echo "Page $number links to [[Page $((number * 7 % 40))]] and uses {{Box}}. [[Category:Group $((number % 4))]]" >"Page $number.txt"
done
check import maintain importTextFiles --rc Page*.txt
check edit maintain edit Template:Box <<<'A box with [[Page 1|a link]].'
check move maintain moveBatch <<<'Page 2|Moved page'
check delete maintain deleteBatch <<<'Page 3'
check undelete maintain undelete 'Page 3'
check update maintain update --quick
for name in runJobs refreshLinks rebuildrecentchanges updateSpecialPages namespaceDupes; do check $name maintain $name; done
check statistics maintain initSiteStats --update
answer text maintain getText 'Moved page'
answer schema schema
answer links sql -c 'select page_title, pl_title from pagelinks join page on page_id = pl_from order by 1, 2'
answer categories sql -c 'select cat_title, cat_pages from category order by 1'
answer reports sql -c 'select qc_type, count(*) from querycache group by 1 order by 1'
answer search sql -c "select page_title from page where titlevector @@ to_tsquery('moved') order by 1"

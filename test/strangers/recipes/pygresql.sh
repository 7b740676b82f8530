cp "$FILES"/tests/{dbapi20,test_*}.py .
printf '%s\n' "dbname = '$PGDATABASE'" "dbhost = '$PGHOST'" "dbport = $PGPORT" >LOCAL_PyGreSQL.py
for file in test_*.py; do timeout 400 python3 -m pytest -q -rpfE --tb=short -p no:asyncio -p no:cacheprovider "$file"; done

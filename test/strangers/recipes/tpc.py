"""Writes a benchmark of the TPC into a folder, from DuckDB's copy of its generator: load.sql, a CSV file a table, and queries/NN.sql.

    tpc.py tpch|tpcds SCALE FOLDER
"""
import sys
from pathlib import Path

import duckdb

# The primary key of any other table is its first column.
KEYS = {
    'lineitem': 'l_orderkey, l_linenumber',
    'partsupp': 'ps_partkey, ps_suppkey',
    'store_sales': 'ss_item_sk, ss_ticket_number',
    'store_returns': 'sr_item_sk, sr_ticket_number',
    'catalog_sales': 'cs_item_sk, cs_order_number',
    'catalog_returns': 'cr_item_sk, cr_order_number',
    'web_sales': 'ws_item_sk, ws_order_number',
    'web_returns': 'wr_item_sk, wr_order_number',
    'inventory': 'inv_date_sk, inv_item_sk, inv_warehouse_sk',
}
INDEXES = {'lineitem': 'l_partkey, l_suppkey', 'orders': 'o_custkey'}

benchmark, scale, folder = sys.argv[1], float(sys.argv[2]), Path(sys.argv[3])
(folder / 'queries').mkdir(parents=True)
db = duckdb.connect(config={'autoinstall_known_extensions': False})
db.execute(f"call {'dbgen' if benchmark == 'tpch' else 'dsdgen'}(sf = {scale})")
with open(folder / 'load.sql', 'w') as load:
    for (table,) in db.execute('show tables').fetchall():
        columns = db.execute(f'describe {table}').fetchall()
        listed = ', '.join(f'{name} {kind}' for name, kind, *_ in columns)
        print(f'create table {table} ({listed}, primary key ({KEYS.get(table, columns[0][0])}));', file=load)
        db.execute(f"copy {table} to '{folder / table}.csv' (header false)")
        print(f"\\copy {table} from '{table}.csv' csv", file=load)
        if table in INDEXES:
            print(f'create index on {table} ({INDEXES[table]});', file=load)
    print('analyze;', file=load)
for number, query in db.execute(f'select * from {benchmark}_queries()').fetchall():
    (folder / 'queries' / f'{number:02}.sql').write_text(query)

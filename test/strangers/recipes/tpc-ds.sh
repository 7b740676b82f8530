# With nested loops PostgreSQL takes far longer for these two than for any other.
tpc tpcds 0.05 '04|11'

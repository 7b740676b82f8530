tpc tpcds 0.05

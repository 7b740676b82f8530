tpc tpch 0.02

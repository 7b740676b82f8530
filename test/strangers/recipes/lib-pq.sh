# Without the tests of TLS and of password files, which name other hosts and sockets.
go_tests github.com/lib/pq 'SSL|SNI|Pgpass'

create function f(x int, y int) returns int strict immutable return 1 / x + y;
create function g(x text, y int) returns int strict stable return f(x::int, y);
prepare p (int, int) as select f($1, $2), g($1::text, $2);
execute p(0, null);
execute p(1, 2);
prepare q (int) as select f(0, $1), g('no number', $1);
execute q(null);
do $$ declare a int = 0; b int; begin perform f(a, b); end $$;

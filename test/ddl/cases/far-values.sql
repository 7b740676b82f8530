-- Values at the ends of their types.
select '::ff'::inet, '::1'::inet, '::ffff'::inet, '::1:0'::inet, hostmask('::ffff:1.2.3.4/120');
select cosh(1700000000::float8), sinh(-1e15::float8);
select '{{1,2},{3,4}}'::int[] || '[0:1]={1,2}'::int[];
select '{{1,2}}'::int[] || '[1:1][0:1]={{1,2}}'::int[];
select '[5:5][0:1]={{1,2}}'::int[] || '[1:1][0:1]={{3,4}}'::int[];
-- Arrays of rows that have no named type.
select array[row(1)] = array[row(1)], array[row(1, 'b'::text)] < array[row(1, 'a'::text)], array_position(array[(0, 0), (1, 1)], (1, 1));
select a from (values (array[row(2)]), (array[row(1)]), (array[row(2)])) v (a) group by a order by a;

select regexp_replace('abc', 'b', '[\1]'), regexp_replace('abc', '(b)', '[\1\2\9]');
select n, regexp_substr('abc', 'b', 1, 1, '', n), regexp_instr('abc', 'b', 1, 1, 1, '', n) from generate_series(0, 2) n;
create extension citext;
select replace('a😀b'::citext, '😀', 'x'), split_part('a😀b'::citext, '😀', 2);
select regexp_match(repeat('ab,', 30000) || 'c,', '^(.*?,)*$'), regexp_match('abcd', '^(abc|ab|cd)*$');

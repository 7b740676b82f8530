-- Back-references in texts of some kilobytes.
select repeat('abcdefghij klmno ', 100) ~ '(.)\1{4,}';
select right(regexp_replace(repeat('abcdefghij klmno ', 100) || 'sooooo good!!!', '(.)\1+', '\1', 'g'), 12);
select regexp_match(repeat('abcdefghij klmno ', 100) || 'hahaHa', '(..)\1+?', 'i');

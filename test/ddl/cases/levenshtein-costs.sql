create extension fuzzystrmatch;
select levenshtein('abc', 'xyzz', 2000000000, 2000000000, 2000000000);
select levenshtein('', 'abd', 2000000000, 1, 1);
select levenshtein('abc', 'abd', 2000000000, 2000000000, 1);
select levenshtein('abcd', 'abxy', 2147483647, 2147483647, 1);
select levenshtein_less_equal('abc', 'xyzz', 2000000000, 2000000000, 2000000000, 5);

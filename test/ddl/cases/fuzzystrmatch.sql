-- The extension fuzzystrmatch: how far texts are from each other, and how they sound.
create extension fuzzystrmatch;
select levenshtein('GUMBO', 'GAMBOL'), levenshtein('GUMBO', 'GAMBOL', 2, 1, 1), levenshtein('', 'abc', 2, 3, 4), levenshtein('abc', '', 2, 3, 4), levenshtein('', ''), levenshtein('straße', 'strasse'), levenshtein('😀a', 'a'), levenshtein('kitten', 'sitting', 1, 1, 3), levenshtein('', repeat('a', 300)), levenshtein(null, 'a') is null;
select levenshtein_less_equal('extensive', 'exhaustive', 2), levenshtein_less_equal('extensive', 'exhaustive', 4), levenshtein_less_equal('abc', 'abcd', 0), levenshtein_less_equal('abc', 'xyzabcd', -1), levenshtein_less_equal('GUMBO', 'GAMBOL', 2, 1, 1, 9);
select levenshtein(repeat('a', 256), 'b');
select levenshtein(repeat('é', 255), 'b');
select soundex('hello world!'), soundex('Anne'), soundex('Ann'), soundex('Andrew'), soundex('Margaret'), soundex(''), soundex('123'), soundex(' x'), soundex('Tymczak'), soundex('Pfister'), soundex('Élan'), soundex('a é b'), text_soundex('Ashcraft');
select difference('Anne', 'Ann'), difference('Anne', 'Andrew'), difference('Anne', 'Margaret'), difference('Anne', ''), difference('', '');
select word, metaphone(word, 20), metaphone(word, 3) from unnest(string_to_array('GUMBO Thompson Aeon Gnome Knight Pneumonia Who Write Wrack Water Wy Xavier Eel Idea Over Ugly Lamb Climber Social Science Cell Cycle Christ School Church Cat Edge Dodgy Dog Laugh Night Though Bough Ghost Sign Signed Signal Gem Egg Agile Bigger Hat Ahead Choir Back Kick Phone Pat Queen Vision Asia Ship Schwartz Sun Nation Initial Thing Matthew Match Vow Away Box Yes Boy Zoo Fjord accident access x knee kit gate pot hhello wh q sch schw tch edging aggie 9lives O''Neil ÉCOLE naïve', ' ')) word;
select metaphone('two words, three', 40), metaphone('', 0), metaphone('123', 4), metaphone('box', 2), metaphone(repeat('box', 30), 255);
select metaphone('abc', 0);
select metaphone('abc', 256);
select metaphone(repeat('é', 128), 4);
select extname, extversion from pg_extension where extname = 'fuzzystrmatch';
drop extension fuzzystrmatch;
select soundex('a');
select w, dmetaphone(w), dmetaphone_alt(w) from unnest('{gumbo,Smith,Schmidt,Thompson,Xavier,Jose,caesar,knight,Wasserman,façade,""}'::text[]) w;

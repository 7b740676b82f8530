select p, xpath(p, '<r><i a="x">1</i>t<j>2</j><i>3</i><i a="y">4</i></r>') from unnest(array['/r/i[2]', '/r/i[0]', '/r/i[9]', '/r/i[1.5]', '/r/i[1+1]', '/r/i[(2)]', '/r/i[3][@a]', '/r/i[@a][2]', '/r/i[2][last()]', '/r/node()[2]', '//i/preceding-sibling::*[1]', '//i/preceding-sibling::i[2]', '//i/following-sibling::*[2]', '//@a/following-sibling::*[1]', '//@a/*[1]', '//i/../i[last()]', 'count(//i/..)', '(//i/../*)[2]']) p;
create table doc as select xmlelement(name r, xmlagg(xmlelement(name i, g))) x from generate_series(1, 8000) g;
select sum(a), sum(b), sum(c) from doc, xmltable('/r/i' passing x columns a int path 'preceding-sibling::i[1]', b int path 'following-sibling::*[2]', c int path '../i[1]');
select xpath('count(/r/i/../i/../i)', x) from doc;

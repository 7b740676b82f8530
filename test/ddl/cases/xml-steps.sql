select p, xpath(p, '<r><i a="x">1</i>t<j>2</j><i>3</i><i a="y">4</i></r>') from unnest(array['/r/i[2]', '/r/i[0]', '/r/i[9]', '/r/i[1.5]', '/r/i[1+1]', '/r/i[(2)]', '/r/i[3][@a]', '/r/i[@a][2]', '/r/i[2][last()]', '/r/node()[2]', '//i/preceding-sibling::*[1]', '//i/preceding-sibling::i[2]', '//i/following-sibling::*[2]', '//@a/following-sibling::*[1]', '//@a/*[1]', '//i/../i[last()]', 'count(//i/..)', '(//i/../*)[2]']) p;
create table doc as select xmlelement(name r, xmlagg(xmlelement(name i, g))) x from generate_series(1, 8000) g;
select sum(a), sum(b), sum(c) from doc, xmltable('/r/i' passing x columns a int path 'preceding-sibling::i[1]', b int path 'following-sibling::*[2]', c int path '../i[1]');
select xpath('count(/r/i/../i/../i)', x) from doc;
select p, xpath(p, '<r><n>1.0E7</n><n>5e-1</n><s>😀xy</s></r>') from unnest(array['sum(//n)', '//n[. > 50]', 'string(0.1 + 0.2)', 'string(-0.0000001)', 'string(4 div 3)', 'string-length(//s)', 'count(//s[string-length() = 3])', 'substring(//s, 2)', 'substring(//s, 0, 2) = "😀"', 'substring(//s, 2, -1)']) p;
select * from xmltable('/r' passing '<r><n>0.1</n><n>0.2</n></r>' columns total numeric path 'sum(n)');
select xpath('/r', '<r>a&#13;b</r>');

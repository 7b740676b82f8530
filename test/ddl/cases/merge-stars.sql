create table t (a int, b text);
insert into t values (1, 'x'), (2, 'Y');
create table copied (a text, b text, c int default 7);
merge into copied using t on false when not matched then insert values (t.*);
merge into copied using t on false when not matched then insert (c, b, a) values ((t).*, default);
merge into copied using t on false when not matched then insert (a) values (t.*);
select * from copied order by a, c;

create table t (a int);
begin read only;
do $$ begin set transaction read write; insert into t values (1); end $$;
commit;
select * from t;

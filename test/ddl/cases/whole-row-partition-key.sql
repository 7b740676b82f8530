create table p (a int, g int generated always as (a) stored) partition by list ((p));
create table q (a int, g int) partition by list ((q));

-- Aggregates of one's own that are made of the functions of built-in ones.
create table t (g int, i int, b bigint, n numeric, s text, r int4range);
insert into t values (1, 1, 10, 1.5, 'a', '[1,3)'), (1, 2, 20, 2.25, 'b', '[2,5)'), (2, 6, null, null, null, null);
create aggregate gather(anynonarray) (sfunc = array_agg_transfn, stype = internal, finalfunc = array_agg_finalfn, finalfunc_extra);
create aggregate gather_ints(int) (sfunc = array_agg_transfn, stype = internal, finalfunc = array_agg_finalfn, finalfunc_extra);
create aggregate stack(anyarray) (sfunc = array_agg_array_transfn, stype = internal, finalfunc = array_agg_array_finalfn, finalfunc_extra);
create aggregate mean(numeric) (sfunc = numeric_avg_accum, stype = internal, finalfunc = numeric_avg,
  combinefunc = numeric_avg_combine, serialfunc = numeric_avg_serialize, deserialfunc = numeric_avg_deserialize);
create aggregate total(numeric) (sfunc = numeric_accum, stype = internal, finalfunc = numeric_sum);
create aggregate total(int) (sfunc = int4_accum, stype = internal, finalfunc = numeric_poly_sum);
create aggregate mean(bigint) (sfunc = int8_accum, stype = internal, finalfunc = numeric_avg);
create aggregate spread(int) (sfunc = int4_accum, stype = internal, finalfunc = numeric_poly_stddev_samp);
create aggregate group_concat(text, text) (sfunc = string_agg_transfn, stype = internal, finalfunc = string_agg_finalfn);
create aggregate listed(anyelement) (sfunc = jsonb_agg_transfn, stype = internal, finalfunc = jsonb_agg_finalfn);
create aggregate keyed(text, int) (sfunc = json_object_agg_transfn, stype = internal, finalfunc = json_object_agg_finalfn);
create aggregate covered(anyrange) (sfunc = range_agg_transfn, stype = internal, finalfunc = range_agg_finalfn, finalfunc_extra);
select gather(s order by i desc), gather(distinct g), gather_ints(i), stack(array[g, i]), group_concat(s, '+'), listed(n), covered(r) from t;
select g, mean(n), total(n), total(i), mean(b), spread(i), keyed(s, i) filter (where s is not null) from t group by g order by g;
select gather(s), mean(n), total(i) from t where false;
select i, gather(i) over w, mean(n) over w, total(i) over w from t window w as (order by i rows 1 preceding);
create aggregate my_percentile(float8 order by anyelement) (stype = internal, sfunc = ordered_set_transition,
  finalfunc = percentile_disc_final, finalfunc_extra, finalfunc_modify = read_write);
create aggregate my_rank(variadic "any" order by variadic "any") (stype = internal, sfunc = ordered_set_transition_multi,
  finalfunc = rank_final, finalfunc_extra, hypothetical);
select my_percentile(0.5) within group (order by i), my_rank(3) within group (order by i) from t;
create aggregate int_mean(int) (sfunc = int4_avg_accum, stype = int8[], finalfunc = int8_avg, initcond = '{0,0}');
create aggregate float_spread(float8) (sfunc = float8_accum, stype = float8[], finalfunc = float8_stddev_pop, initcond = '{0,0,0}');
select int_mean(i), float_spread(i) from t;
create role aggregate_user;
revoke execute on function mean(numeric) from public;
set role aggregate_user;
select mean(1.0);
reset role;
drop role aggregate_user;

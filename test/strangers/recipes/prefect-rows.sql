-- A week of a Prefect server: 10,000 runs of 50 flows, with their tasks, logs and events. Ids are hashes, so that each run has the same.
create function pg_temp.id(kind text, n int) returns uuid immutable return md5(kind || n)::uuid;
create function pg_temp.at(n int) returns timestamptz immutable return to_timestamp(1735689600 + 60 * n);
insert into flow (id, name, tags) select pg_temp.id('flow', n), 'flow' || n, jsonb_build_array('team' || n % 5) from generate_series(0, 49) n;
insert into work_pool (id, name, type, concurrency_limit) select pg_temp.id('pool', n), 'pool' || n, 'process', nullif(n, 0) * 400 from generate_series(0, 2) n;
insert into work_queue (id, name, priority, work_pool_id, concurrency_limit)
  select pg_temp.id('queue', n), 'queue' || n, n + 1, pg_temp.id('pool', n % 3), nullif(n % 2, 0) * 100 from generate_series(0, 9) n;
update work_pool set default_queue_id = pg_temp.id('queue', right(name, 1)::int) where name like 'pool_';
insert into deployment (id, name, flow_id, work_queue_id, work_queue_name)
  select pg_temp.id('deployment', n), 'deployment' || n, pg_temp.id('flow', n % 50), pg_temp.id('queue', n % 10), 'queue' || n % 10 from generate_series(0, 99) n;
insert into flow_run (id, name, flow_id, deployment_id, work_queue_id, work_queue_name, tags, state_type, state_name, expected_start_time,
    next_scheduled_start_time, start_time, end_time, total_run_time)
  select pg_temp.id('run', n), 'run' || n, pg_temp.id('flow', n % 50), pg_temp.id('deployment', n % 100), pg_temp.id('queue', n % 10), 'queue' || n % 10,
    jsonb_build_array('a' || n % 7, 'b' || n % 101), state::state_type, initcap(state), pg_temp.at(n), case when n >= 9000 then pg_temp.at(n) end,
    case when n < 9000 then pg_temp.at(n) + n % 50 * interval '1 s' end, case when n < 9000 then pg_temp.at(n + 2) end, n % 70 * interval '1 s'
  from generate_series(0, 9999) n, lateral (select case when n >= 9000 then 'SCHEDULED' when n % 13 = 0 then 'FAILED' else 'COMPLETED' end state) s;
insert into flow_run_state (id, flow_run_id, type, name, timestamp) select id, id, state_type, state_name, expected_start_time from flow_run;
update flow_run set state_id = id;
insert into task_run (id, name, flow_run_id, task_key, dynamic_key, state_type, state_name, expected_start_time, start_time, end_time, tags, task_inputs)
  select pg_temp.id('task', n), 'task' || n, pg_temp.id('run', case when n < 300 then 0 else n / 3 end), 'key' || n % 3, n, 'COMPLETED', 'Completed', at, at, at + '5 s',
    jsonb_build_array('c' || n % 211), jsonb_build_object('x', jsonb_build_array(jsonb_build_object('input_type', 'task_run', 'id', pg_temp.id('task', n - 1))))
  from generate_series(0, 19999) n, lateral (select pg_temp.at(0) + n * interval '20 s' as at) s;
insert into log (id, name, level, flow_run_id, message, timestamp)
  select pg_temp.id('log', n), 'log' || n, 10 + n % 4 * 10, pg_temp.id('run', n / 4), 'line ' || n, pg_temp.at(n) from generate_series(0, 19999) n;
insert into events (id, occurred, received, recorded, event, resource_id, resource, related_resource_ids, related, payload)
  select id, expected_start_time, expected_start_time, expected_start_time, 'prefect.flow-run.' || state_name, 'prefect.flow-run.' || name,
    jsonb_build_object('prefect.resource.id', 'prefect.flow-run.' || name, 'prefect.resource.name', name), jsonb_build_array(work_queue_name),
    jsonb_build_array(jsonb_build_object('prefect.resource.id', work_queue_name, 'prefect.resource.role', 'queue')), '{}' from flow_run;
insert into event_resources (occurred, resource_id, resource_role, resource, event_id)
  select occurred, resource_id, '', resource, id from events union all select occurred, related_resource_ids ->> 0, 'queue', related -> 0, id from events;
analyze;

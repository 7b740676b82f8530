-- Two experiments of MLflow, with 3,000 runs and 5,000 traces. The numbers are exact in binary, so that sums do not depend on their order.
insert into runs (run_uuid, name, source_type, user_id, status, start_time, lifecycle_stage, artifact_uri, experiment_id)
  select md5(n::text), 'run' || n, 'LOCAL', 'user', 'FINISHED', n, 'active', 'artifacts', 1 + n % 2 from generate_series(1, 3000) n;
insert into params (run_uuid, key, value) select run_uuid, 'p' || k, start_time % (2 * k + 1) from runs, generate_series(1, 8) k;
insert into tags (run_uuid, key, value) select run_uuid, 't' || k, 'Tag' || start_time % (11 * k) from runs, generate_series(1, 3) k;
insert into latest_metrics (run_uuid, key, value, timestamp, step, is_nan)
  select run_uuid, 'm' || k, start_time * (36 + k) % 1024 / 1024.0, 0, 0, start_time % 97 = 0 from runs, generate_series(1, 5) k;
insert into metrics (run_uuid, key, value, timestamp, step, is_nan) select run_uuid, 'm1', k % 17, k, k, false from runs, generate_series(1, 500) k where start_time <= 20;
insert into trace_info (request_id, experiment_id, timestamp_ms, execution_time_ms, status)
  select 'tr-' || n, 1 + n % 2, n * 1000, n * 7 % 900, case when n % 9 = 0 then 'ERROR' else 'OK' end from generate_series(1, 5000) n;
insert into trace_tags (request_id, key, value) select request_id, key, 'name' || timestamp_ms % 7 from trace_info, unnest('{mlflow.traceName,team}'::text[]) key;
insert into trace_request_metadata (request_id, key, value) select request_id, 'mlflow.trace.session', 'session' || timestamp_ms / 10000 from trace_info;
insert into trace_metrics (request_id, key, value) select request_id, key || '_tokens', timestamp_ms % 333 from trace_info, unnest('{input,output,total}'::text[]) key;
insert into spans (trace_id, experiment_id, span_id, name, type, status, start_time_unix_nano, end_time_unix_nano, content, dimension_attributes)
  select request_id, experiment_id, k, 'span' || (timestamp_ms + k) % 23, ('{LLM,TOOL,CHAIN}'::text[])[k], status, timestamp_ms * 1000000,
    (timestamp_ms + execution_time_ms) * 1000000, json_build_object('attributes', json_build_object('text', md5(request_id))),
    json_build_object('mlflow.llm.model', 'model' || timestamp_ms % 3, 'mlflow.llm.provider', 'provider' || k) from trace_info, generate_series(1, 3) k;
insert into span_metrics (trace_id, span_id, key, value) select request_id, 1, key || '_cost', timestamp_ms % 77 / 8.0 from trace_info, unnest('{input,output,total}'::text[]) key;
insert into assessments (assessment_id, trace_id, name, assessment_type, value, created_timestamp, last_updated_timestamp, source_type, valid)
  select request_id, request_id, 'quality', 'feedback', ('{true,0.5,\"yes\"}'::text[])[1 + timestamp_ms % 3], timestamp_ms, timestamp_ms, 'CODE', true from trace_info;
analyze;

"""MLflow's store: its migrations, searches that join a table once for each condition, the charts of traces, and writers that meet."""
import os
import sys
from concurrent.futures import ThreadPoolExecutor
from hashlib import md5

from cases import answer, shell
from mlflow.entities import Metric, ViewType
from mlflow.entities.trace_metrics import MetricAggregation
from mlflow.store.tracking.sqlalchemy_store import SqlAlchemyStore
from mlflow.store.tracking.utils.sql_trace_metrics_utils import VIEW_TYPE_CONFIGS

RUN_FILTERS = [
    '',
    'metrics.m1 > 0.9',
    "params.p1 = '1' and tags.t1 ilike 'tag1%' and metrics.m2 < 0.5",
    ' and '.join([f"params.p{number} != '0'" for number in range(1, 7)] + [f'metrics.m{number} > 0.1' for number in range(1, 5)]),
]
TRACE_FILTERS = [
    '',
    "status = 'ERROR' and tags.team = 'name3'",
    "metadata.`mlflow.trace.session` = 'session7'",
    "span.name = 'span3' and span.type = 'LLM'",
    "span.name RLIKE '^span2.'",
    "trace.text like '%abc%'",
    "feedback.quality = 'yes'",
    'feedback.quality is null',
]

store = SqlAlchemyStore(sys.argv[1], os.getcwd())
run_ids = [md5(str(number).encode()).hexdigest() for number in range(1, 11)]


def runs(wanted, order):
    return [(run.info.run_id, run.data.metrics) for run in store.search_runs(['1'], wanted, ViewType.ACTIVE_ONLY, 25, order)]


def traces(wanted, order):
    return [trace.trace_id for trace in store.search_traces(locations=['1'], filter_string=wanted, max_results=25, order_by=order)[0]]


def chart(view, metric, config, seconds):
    aggregations = [MetricAggregation(kind, 90 if kind == 'PERCENTILE' else None) for kind in sorted(config.aggregation_types)]
    return store.query_trace_metrics(['1'], view, metric, aggregations, sorted(config.dimensions), None, seconds, 0, 4_000_000)


def log_together():
    def log(step):
        store.log_batch(run_ids[step % 2], [Metric(f'm{number}', step, step, 1000 + step) for number in range(1, 6)], [], [])

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(log, range(100)))
    return [store.get_run(run_id).data.metrics for run_id in run_ids]


answer('schema', lambda: shell('schema'))
answer('experiments', lambda: [store.create_experiment(name) for name in ('first', 'second')])
answer('rows', lambda: shell('sql', '-f', f'{os.environ["RECIPES"]}/mlflow-rows.sql'))
for number, wanted in enumerate(RUN_FILTERS):
    for order in ([], ['metrics.m3 desc'], ['params.p2', 'tags.t2 desc', 'metrics.m1']):
        answer(f'runs {number} by {order}', lambda: runs(wanted, order))
for number, wanted in enumerate(TRACE_FILTERS):
    for order in ([], ['name', 'execution_time_ms desc']):
        answer(f'traces {number} by {order}', lambda: traces(wanted, order))
    answer(f'correlation {number}', lambda: store.calculate_trace_filter_correlation(['1'], wanted, "status = 'OK'"))
for view, configs in VIEW_TYPE_CONFIGS.items():
    for metric, config in configs.items():
        for seconds in (None, 600):
            answer(f'{metric} of {view} by {seconds}', lambda: chart(view, metric, config, seconds))
answer('history', lambda: [metric.value for metric in store.get_metric_history_bulk(run_ids, 'm1', 2000)])
answer('writers meet', log_together)
answer('traces are deleted', lambda: store.delete_traces('1', max_timestamp_millis=3_000_000, max_traces=1000))
answer('spans that are left', lambda: shell('sql', '-c', 'select count(*), sum(duration_ns) from spans'))

"""Prefect's migrations up; what its dashboard and its workers ask of a week's rows; then the migrations down and up with those rows."""
import asyncio
import hashlib
import os
import uuid

import httpx
from anyio.to_thread import run_sync
from cases import answer, shell
from prefect.server.api.server import create_api_app
from prefect.server.database.alembic_commands import alembic_downgrade, alembic_upgrade
from prefect.server.database.dependencies import provide_database_interface
from prefect.server.models.workers import get_scheduled_flow_runs

START, END = '2025-01-01T00:00:00Z', '2025-01-06T23:59:59Z'
FILTERS = {
    'nothing': {},
    'state': {'flow_runs': {'state': {'type': {'any_': ['FAILED']}}}},
    'tags': {'flow_runs': {'tags': {'all_': ['a1', 'b1']}}},
    'name': {'flow_runs': {'name': {'like_': 'un123'}}},
    'flow': {'flows': {'tags': {'all_': ['team1']}}},
    'task': {'task_runs': {'tags': {'all_': ['c5']}}},
    'deployment': {'deployments': {'name': {'any_': ['deployment7']}}},
    'pool': {'work_pools': {'name': {'any_': ['pool1']}}, 'flow_runs': {'start_time': {'before_': END}}},
}
EVENT_FILTERS = {
    'nothing': {},
    'prefix': {'event': {'prefix': ['prefect.flow-run.F']}},
    'label': {'resource': {'labels': {'prefect.resource.name': ['run12*']}}},
    'related': {'related': {'id': ['queue3'], 'role': ['queue']}},
    'any resource': {'any_resource': {'id_prefix': ['prefect.flow-run.run77']}},
    'text': {'text': {'query': 'run45 -failed'}},
}
SORTS = {'flows': 'NAME_ASC', 'deployments': 'NAME_ASC', 'flow_runs': 'START_TIME_DESC', 'task_runs': 'EXPECTED_START_TIME_DESC'}

run = asyncio.new_event_loop().run_until_complete
client = httpx.AsyncClient(transport=httpx.ASGITransport(create_api_app()), base_url='http://in-process')


def id_of(name):
    return str(uuid.UUID(hashlib.md5(name.encode()).hexdigest()))


async def send(path, **body):
    response = await client.post(path, json=body)
    assert response.is_success, response.text
    return response.json()


def post(path, **body):
    return run(send(path, **body))


def names(rows):
    return [row['name'] for row in rows]


def history(kind, filters):
    periods = post(f'/{kind}/history', history_start=START, history_end=END, history_interval_seconds=14400, **filters)
    return [sorted(period['states'], key=str) for period in periods]


async def scheduled(pool):
    async with provide_database_interface().session_context(begin_transaction=True) as session:
        rows = await get_scheduled_flow_runs(session=session, work_pool_ids=[uuid.UUID(id_of(pool))], limit=50)
    return [row.flow_run.name for row in rows]


async def compete():
    """Four workers want each of 30 runs, and one gets it."""

    async def work():
        paths = [f'/flow_runs/{id_of(f"run{number}")}/set_state' for number in range(9000, 9030)]
        return [(await send(path, state={'type': 'PENDING'}))['status'] for path in paths]

    return [sorted(statuses) for statuses in zip(*await asyncio.gather(*(work() for _ in range(4))))]


answer('up', lambda: run(run_sync(alembic_upgrade)))
answer('schema', lambda: shell('schema'))
answer('rows', lambda: shell('sql', '-f', f'{os.environ["RECIPES"]}/prefect-rows.sql'))
for by, filters in FILTERS.items():
    for kind, sort in SORTS.items():
        answer(f'{kind} by {by}', lambda: names(post(f'/{kind}/filter', sort=sort, limit=20, **filters)))
        answer(f'count of {kind} by {by}', lambda: post(f'/{kind}/count', **filters))
    for kind in ('flow_runs', 'task_runs'):
        answer(f'history of {kind} by {by}', lambda: history(kind, filters))
for by, filters in EVENT_FILTERS.items():
    wanted = {'occurred': {'since': START, 'until': END}, **filters}
    answer(f'events by {by}', lambda: post('/events/filter', filter=wanted)['events'])
    for unit in ('day', 'event', 'resource'):
        answer(f'events by {by} for each {unit}', lambda: post(f'/events/count-by/{unit}', filter=wanted))
flows = [id_of(f'flow{number}') for number in range(20)]
period = {'start_time': {'after_': START, 'before_': END}}
answer('next runs', lambda: post('/ui/flows/next-runs', flow_ids=flows))
answer('deployments of flows', lambda: post('/ui/flows/count-deployments', flow_ids=flows))
answer('dashboard', lambda: post('/ui/task_runs/dashboard/counts', task_runs=period))
answer('lateness', lambda: post('/flow_runs/lateness', flow_runs=period))
answer('logs', lambda: names(post('/logs/filter', logs={'flow_run_id': {'any_': [id_of('run9')]}})))
answer('graph', lambda: run(client.get(f'/flow_runs/{id_of("run0")}/graph-v2')).json()['nodes'])
for pool in ('pool0', 'pool1', 'pool2'):
    answer(f'scheduled in {pool}', lambda: run(scheduled(pool)))
answer('workers compete', lambda: run(compete()))
answer('a flow is deleted', lambda: run(client.delete(f'/flows/{flows[3]}')).status_code)
answer('down', lambda: run(run_sync(alembic_downgrade, '-60')))
answer('older schema', lambda: shell('schema'))
answer('up again', lambda: run(run_sync(alembic_upgrade)))
answer('schema again', lambda: shell('schema'))
answer('runs again', lambda: shell('sql', '-c', 'select name, state_type, state_name, tags from flow_run order by id'))
answer('all the way down', lambda: run(run_sync(alembic_downgrade, 'base')))
answer('last schema', lambda: shell('schema'))

# The server's API is called within the process, without its background services, so nothing listens and nothing reports home.
export DO_NOT_TRACK=1 PREFECT_SERVER_ANALYTICS_ENABLED=false PREFECT_SERVER_DATABASE_TIMEOUT=120
export PREFECT_SERVER_DATABASE_CONNECTION_URL=${URL/postgresql/postgresql+asyncpg}
"$FILES/bin/python" -B "$RECIPES/prefect-cases.py"

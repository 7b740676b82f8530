export DO_NOT_TRACK=true MLFLOW_DISABLE_TELEMETRY=true
"$FILES/bin/python" -B "$RECIPES/mlflow-cases.py" "$URL"

"""`answer` of common.sh, for recipes that drive a library in Python. Each case also says how long it took."""
import hashlib
import json
import subprocess
import time
import traceback


def answer(name, ask):
    began = time.monotonic()
    try:
        printed = json.dumps(ask(), default=str, sort_keys=True)
    except Exception:
        print(f'{traceback.format_exc()[-2000:]}\nfailed: {name}', flush=True)
        return
    print(f'{printed[:2000]}\n{name} took {time.monotonic() - began:.3f} s')
    print(f'passed: {name} => {hashlib.md5(printed.encode()).hexdigest()}', flush=True)


def shell(*words):
    """Runs a function of common.sh, and returns what it prints."""
    return subprocess.check_output(['bash', '-c', '. "$RECIPES/common.sh"; "$@"', 'bash', *words], text=True)

"""check.py DRD SEED COUNT PROGRAM: makes COUNT of the file calls of each command fail, one at a time.

Only probes can see that PROGRAM violates Raft. So each command must report the violation or an error, and must leave
nothing behind that changes the next answer. The current directory has fail.so.
"""

import os
import random
import shutil
import struct
import subprocess
import sys
from pathlib import Path

STATE = struct.Struct("QQ400s")
ERRORS = (125, 128)
drd, seed, count, program = sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), sys.argv[4]
COMMANDS = [
    ["explain", "--no-passing", "work/run.drd"],
    ["triage", "--jobs", "1", "work"],
    ["explore", "--jobs", "1", "--runs", "1", "--chaos", "none", "--", program],
    ["verify", "--jobs", "1", "--runs", "2", "work/run.drd"],
]


def run(command, failing):
    """Returns the process, the number of its file calls, and the call that failed."""
    Path("state").write_bytes(STATE.pack(failing, 0, b""))
    variables = {**os.environ, "LD_PRELOAD": str(Path("fail.so").resolve()), "FAIL_STATE": "state"}
    done = subprocess.run([drd, *command], env=variables, capture_output=True, text=True, timeout=120, check=False)
    _, calls, what = STATE.unpack(Path("state").read_bytes())
    return done, calls, what.rstrip(b"\0").decode()


def reset():
    for folder in ("work", "store", Path(os.environ["XDG_CACHE_HOME"]) / "drd/triage"):
        shutil.rmtree(folder, ignore_errors=True)
    Path("work").mkdir()
    shutil.copy("fresh.drd", "work/run.drd")


def is_right(done):
    return done.returncode == 1 and "Election Safety" in " ".join(done.stdout.split())


def is_clear_error(done):
    has_reason = "drd: " in done.stderr or "not judged" in done.stdout.lower()
    return done.returncode in ERRORS and has_reason and "please report" not in done.stdout


def check(command):
    """Returns the number of wrong answers."""
    reset()
    done, calls, _ = run(command, 0)
    assert is_right(done), done
    wrong = errors = 0
    chosen = random.Random(seed).sample(range(1, calls + 1), min(count, calls))
    for failing in chosen:
        reset()
        done, _, what = run(command, failing)
        errors += is_clear_error(done)
        if is_right(done) or is_clear_error(done):
            what = f"after {what}"
            done, _, _ = run(COMMANDS[1], 0)
        if not is_right(done):
            wrong += 1
            print(f"{command[0]}, call {failing}, {what}: status {done.returncode}: {done.stderr[-200:]}{done.stdout[:300]}")
    print(f"{command[0]}: {len(chosen)} of {calls} calls failed; {errors} errors, {wrong} wrong answers", flush=True)
    return wrong


os.environ["DRD_STORE"] = str(Path("store").resolve())
subprocess.run([drd, "simulate", "-o", "fresh.drd", "--", program], capture_output=True, check=True)
sys.exit(sum(map(check, COMMANDS)) > 0)

"""check.py BUILD FIRST COUNT [SEED:SIMULATOR]...: simulates the correct Raft with these seeds, in the current directory.

Fails if DRD reports anything, if DRD did not read Raft, or if a freedom was never taken. Keeps the runs that fail.
Each SEED once had a false alarm, under that version of the simulator. DRD in the environment names another drd.
"""

import collections
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

SETUPS = [
    ("tcp", "messages,files"),
    ("tcp", "messages"),
    ("tcp", "marks,messages,files"),
    ("tcp", "marks,messages"),
    ("tcp", "marks"),
    ("udp", "marks"),
    ("unix", "marks"),
    ("unix", "messages,files"),
    ("pipes", "marks"),
    ("memory", "marks"),
]
MILLISECONDS = "6000"

# All faults that Raft tolerates. Those that are not named keep their default weights.
FAULTS = """from 500ms
until 4500ms
every 400ms
messages 32
cut 6 600ms
cut-one-way 2 600ms
pause 3 400ms
disk-slow 2 500ms
disk-stall 1 500ms
"""
KILLS = "kill 3 300ms\ncrash 4 300ms\nkill-all 1 200ms\ncrash-all 1 200ms\n"
NO_KILLS = "kill 0\ncrash 0\n"


def complaints_of(report):
    """Returns what DRD holds against the run."""
    found = [f"{b['class']} {b['event']} {b['text']}" for b in [report["cause"], *report["rule_breaks"]] if b and b.get("class")]
    if report["verdict"]["status"] == "violated":
        found.insert(0, report["verdict"]["text"])
    return found


def try_seed(drd, program, seed, simulator):
    """Returns the freedoms taken, the complaints, and whether Raft was fully checked."""
    transport, shown = SETUPS[seed % len(SETUPS)]
    folder = Path(f"seed{seed}")
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    (folder / "faults").write_text(FAULTS + (NO_KILLS if transport == "pipes" else KILLS))

    def run(*arguments):
        return subprocess.run([drd, *arguments], cwd=folder, capture_output=True, text=True, check=False)

    faults = [] if transport == "memory" else ["--model", "faults"]
    if simulator:
        (folder / "plan").write_text(f"simulator {simulator}\n")
        faults += ["--plan", "plan"]
    ran = run("simulate", "--seed", str(seed), *faults, "-o", "run.drd", "--", program, str(seed), transport, shown, MILLISECONDS)
    explained = run("explain", "--json", "--no-source", "run.drd")
    report = json.loads(explained.stdout)
    complaints = complaints_of(report)
    if ran.returncode or (explained.returncode == 1 and not complaints):
        complaints.append(f"the run failed: {ran.stderr}")
    for complaint in complaints:
        print(f"seed {seed}, {transport}, {shown}: {complaint}", flush=True)
    if not complaints:
        shutil.rmtree(folder)
    return set(re.findall(r"^took (\w+)$", ran.stdout, re.M)), complaints, report["verdict"]["status"] != "unknown"


def main():
    build, first, count = Path(sys.argv[1]).resolve(), int(sys.argv[2]), int(sys.argv[3])
    freedoms = re.findall(r"^FREEDOM\((\w+)\)", Path(__file__).with_name("freedoms.def").read_text(), re.M)
    taken = collections.Counter()
    alarms = unchecked = 0
    drd = os.environ.get("DRD", build / "drd")
    kept = dict(map(int, pair.split(":")) for pair in sys.argv[4:])
    seeds = [*range(first, first + count), *kept]
    for seed in seeds:
        took, complaints, is_checked = try_seed(drd, build / "tests/nodes/lawful", seed, kept.get(seed))
        taken.update(took)
        alarms += bool(complaints)
        unchecked += not is_checked
    print("runs that took each freedom:", ", ".join(f"{name} {taken[name]}" for name in freedoms))
    print(f"{alarms} of {len(seeds)} runs had a false alarm; {unchecked} were not fully checked")
    # Faults may keep a rare cluster from committing anything.
    return alarms > 0 or unchecked > count // 50 or not all(taken[name] for name in freedoms)


if __name__ == "__main__":
    sys.exit(main())

"""ask.py DRD SEED SEEDS FOLDER...: asks random questions about each folder's run.drd, and disturbs some of them.

Each undisturbed answer must equal the answer for the run as it was recorded, with an empty cache. A folder also has
trial.probes, and `removable`, which names the files that may be missing for a while. The current directory has disturb.so.
"""

import contextlib
import difflib
import functools
import json
import os
import random
import re
import resource
import shutil
import subprocess
import sys
from pathlib import Path

ROUNDS = 3  # of one seed; each has some disturbed questions, and then one that counts
FINGERPRINT = r"\b[0-9a-f]{6}-\w+"
TRIAL = " --probes trial.probes"
QUESTIONS = [
    *(
        command + source + probes
        for command in ("explain", "explain --json", "triage --jobs 1", "report -o page.html")
        for source in ("", " --no-source")
        for probes in ("", "", TRIAL)
    ),
    *["why", "why", "why" + TRIAL, "log", "log", "ls --json", "ls --json"],
]
# The latest call at which a disturbance begins. A machine denies ptrace from the start.
CALLS = {"ptrace": 1, "interrupt": 300, "disk": 60, "kill": 60, "mmap": 60, "fork": 6}

drd, first_seed, seeds = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
top = Path.cwd()
cache = top / "answers"


def ask(question, variables=None, memory=None):
    """Returns the status, the output and the page."""
    page = Path("page.html")
    page.unlink(missing_ok=True)
    done = subprocess.run(
        [drd, *question.split(), "run.drd"],
        env={**os.environ, "XDG_CACHE_HOME": str(cache), **(variables or {})},
        preexec_fn=memory and functools.partial(resource.setrlimit, resource.RLIMIT_AS, (memory, memory)),
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    if "--no-source" in question:  # The option only saves replays, so the answer has the lines that the run has stored.
        return f"status {done.returncode}\n{re.findall(FINGERPRINT, done.stdout)}"
    return f"status {done.returncode}\n{done.stdout}{page.read_text() if page.exists() else ''}"


def verdict_listed():
    run = json.loads(ask("ls --json").partition("\n")[2])["runs"][0]
    return run["verdict"] and f"{run['verdict']} {run['fingerprint']}"


def disturb(chance, question, removable):
    """Returns what it did."""
    way = chance.choice([*CALLS, "memory", "time", "nothing", *removable, *removable])
    if way in CALLS:
        way = f"{way} {chance.choice([1, chance.randint(1, CALLS[way])])}"
        ask(question, {"LD_PRELOAD": str(top / "disturb.so"), "DISTURB": way})
    elif way == "memory":
        megabytes = chance.randint(30, 400)
        way = f"{megabytes} MiB"
        ask(question, memory=megabytes << 20)
    elif way == "time":
        way = f"{chance.uniform(0.0001, 0.05):.4f}"
        ask(question, {"DRD_REPLAY_LIMIT": way})
    elif way in removable:
        Path(way).rename(top / "away")
        ask(question)
        (top / "away").rename(way)
    else:
        ask(question)
    return way


def check(folder):
    """Returns the number of wrong answers."""
    recorded = Path("run.drd").read_bytes()
    removable = Path("removable").read_text().split()

    def reset():
        shutil.rmtree(cache, ignore_errors=True)
        Path("run.drd-journal").unlink(missing_ok=True)
        Path("run.drd").write_bytes(recorded)  # The same file stays a run of this machine.

    @functools.cache
    def fresh_answer(question):
        reset()
        if not question.startswith("ls"):
            return ask(question)
        ask("triage --jobs 1")
        return verdict_listed()

    wrong = 0
    for seed in range(first_seed, first_seed + seeds):
        chance = random.Random(f"{folder} {seed}")
        plan = [(question, fresh_answer(question)) for question in chance.choices(QUESTIONS, k=ROUNDS)]
        steps = []
        reset()
        for question, right in plan:
            for earlier in chance.choices(QUESTIONS, k=chance.randint(1, 2)):
                steps.append(f"{earlier} [{disturb(chance, earlier, removable)}]")
            steps.append(question)
            answer = (verdict_listed() or right) if question.startswith("ls") else ask(question)
            if answer != right:
                wrong += 1
                print(f"{folder}, seed {seed}: {'; '.join(steps)}")
                parts = [text.replace(",", ",\n").splitlines() for text in (right, answer)]
                print(*(line[:200] for line in list(difflib.unified_diff(*parts, lineterm="", n=1))[2:22]), sep="\n")
                break
    assert fresh_answer("explain").partition("\n")[2].startswith("error"), "set-up: the run has no failure"
    return wrong


wrong_answers = 0
for name in sys.argv[4:]:
    with contextlib.chdir(name):
        wrong_answers += check(name)
sys.exit(wrong_answers > 0)

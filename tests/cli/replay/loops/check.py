"""Records and replays generated loops, and compares the counts that they print.

    check.py BUILD FIRST-LAST [--keep DIRECTORY]

Prints each seed whose replay was not exact, and the score. Exit status 1: a replay was not exact.
"""
import argparse
import collections
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile

import programs

PATIENCE = 600  # seconds for one command
OUTCOMES = (
    "exact",
    "diverged at a preemption",
    "diverged later",
    "hung",
    "wrong, and not verified",
    "wrong, and called identical",
)
NOT_VERIFIED = 2  # exit status


def run(folder, *words):
    return subprocess.run(words, cwd=folder, capture_output=True, text=True, timeout=PATIENCE, check=False)


def must_run(folder, *words):
    done = run(folder, *words)
    if done.returncode:
        sys.exit(f"{' '.join(words)} exited with status {done.returncode}:\n{done.stderr}")
    return done.stdout


def outcome_of(drd, program, folder):
    (folder / "loop.c").write_text(program.source())
    must_run(folder, "cc", *program.flags, "-w", "-o", "loop", "loop.c", "-pthread")
    printed = must_run(folder, drd, "record", "-o", "loop.drd", "--", "./loop")
    assert " rounds, " in printed

    replay = run(folder, drd, "replay", "--echo", "loop.drd")
    if replay.returncode in (0, NOT_VERIFIED):
        is_same = all(line in replay.stdout for line in printed.splitlines(keepends=True))
        if is_same:
            return "exact"
        return "wrong, and not verified" if replay.returncode else "wrong, and called identical"
    (folder / "replay.txt").write_text(replay.stdout + replay.stderr)
    if "hung" in replay.stdout:
        return "hung"
    return "diverged at a preemption" if ", in interrupted" in replay.stdout else "diverged later"


def has_inexact_points(drd, folder):
    inexact = json.loads(must_run(folder, drd, "show", "--json", "loop.drd"))["inexact_preemptions"]
    return any(inexact.values())


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("seeds")
    parser.add_argument("--keep", type=pathlib.Path)
    options = parser.parse_args()
    drd = str(options.build.resolve() / "drd")
    first, last = map(int, options.seeds.split("-"))
    has_avx = "avx" in pathlib.Path("/proc/cpuinfo").read_text().split()

    score = collections.Counter()
    inexact = 0
    for seed in range(first, last + 1):
        program = programs.Program(seed, has_avx)
        with tempfile.TemporaryDirectory(prefix="drd-loop.") as name:
            folder = pathlib.Path(name)
            outcome = outcome_of(drd, program, folder)
            score[outcome] += 1
            inexact += has_inexact_points(drd, folder)
            if outcome != "exact":
                print(f"seed {seed}: {outcome}: {program}", flush=True)
            if outcome != "exact" and options.keep:
                shutil.copytree(folder, options.keep / str(seed), dirs_exist_ok=True)

    print("; ".join(f"{outcome}: {score[outcome]}" for outcome in OUTCOMES))
    print(f"runs with a point that drd show calls inexact: {inexact}")
    return score["exact"] != last - first + 1


if __name__ == "__main__":
    sys.exit(main())

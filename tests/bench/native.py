"""What the first `drd explain` of a cluster in C costs, in plain replays of the same run.

Replay and explain take turns, and a figure is the median of the rounds. Times are the processor time of all processes.
Exits with status 1 if a ratio is above 10, or if twice the commits cost more than 2.5 times as much.
"""

import argparse
import ctypes
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

from paired import PR_SET_CHILD_SUBREAPER, TESTS, processor_seconds

SOURCE = TESTS / "nodes/probed/halfway.c"
REPLAYS_MOST = 10
DOUBLING_MOST = 2.5


def timed(*command):
    before = processor_seconds()
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    return processor_seconds() - before, done


def simulate(drd, commits, words):
    Path("run.drd").unlink(missing_ok=True)
    script = f"for i in 1 2 3; do DRD_NODE=n$i ./halfway $i {commits} {words} & done; wait"
    timed(drd, "simulate", "--seed", "1", "-o", "run.drd", "--", "sh", "-c", script)[1].check_returncode()


def measure(drd, answer):
    """A run keeps what DRD has found, so each round takes a new copy."""
    shutil.copy("run.drd", "copy.drd")
    replay, replayed = timed(drd, "replay", "copy.drd")
    replayed.check_returncode()
    explain, explained = timed(drd, "explain", "copy.drd")
    if answer not in explained.stdout:
        sys.exit(f"drd explain does not say {answer!r}:\n{explained.stdout}{explained.stderr}")
    return replay, explain, explain / replay


def compare(options, words):
    """Prints the rows for one kind of cluster, and returns whether they are within the limits."""
    is_good, half = True, {}
    for commits in options.commits // 2, options.commits:
        simulate(options.drd, commits, words)
        answer = f"violated at index {commits}" if "stray" in words else "leaders, votes and logs"
        for file in "guessed", "written":
            if file == "written":
                shutil.copy(SOURCE.with_suffix(".probes"), "drd.probes")
            rounds = [measure(options.drd, answer) for _ in range(options.rounds)]
            replay, explain, ratio = map(statistics.median, zip(*rounds))
            print(f"{words:14} {file:8} {commits:7} {replay:7.2f} s {explain:7.2f} s {ratio:6.1f}", flush=True)
            if file in half:
                is_good &= ratio <= REPLAYS_MOST and explain <= DOUBLING_MOST * half[file]
            half[file] = explain
        os.unlink("drd.probes")
    return is_good


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("clusters", nargs="*", default=["struct", "struct stray", "json"], help="words of halfway.c")
    parser.add_argument("--commits", type=int, default=15000)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    options.drd = options.build.resolve() / "drd"
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)

    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        os.environ["XDG_CACHE_HOME"] = directory
        subprocess.run(["cc", "-O2", "-g", "-pthread", "-o", "halfway", SOURCE], check=True)
        print(f"{'cluster':14} {'file':8} {'commits':>7} {'replay':>9} {'explain':>9} {'ratio':>6}")
        results = [compare(options, words) for words in options.clusters]
    sys.exit(not all(results))


if __name__ == "__main__":
    main()

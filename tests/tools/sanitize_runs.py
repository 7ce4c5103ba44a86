"""Runs explain -v, triage, log, diff and report of a build with sanitizers on copies of the runs in some folders.

    sanitize_runs.py [--jobs N] [--seconds N] SANITIZER_BUILD FOLDER...

A sanitizer's report, a failed assertion or a signal fails it, also in a worker. A command's own status does not, because
tests leave failed and damaged runs. Each folder gives one run in turn, so a time limit leaves out the folders' last runs.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import hashlib
import itertools
import os
import pathlib
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time

COMMANDS = [
    "triage run.drd",
    "explain -v run.drd",
    "log run.drd",
    "diff run.drd other.drd",
    "report -o run.html run.drd",
]
COMMAND_SECONDS = 120
LARGEST = 8 << 20  # bytes; the commands take minutes for a larger run
UNDEFINED = re.compile(rb"^\S+:\d+:\d+: runtime error: ", re.MULTILINE)  # gcc's UBSan may ignore log_path


def is_run(path):
    """Searches and stores give their runs other names, so the header decides."""
    if path.is_symlink() or not path.is_file():
        return False
    with path.open("rb") as file:
        return file.read(72)[68:] == b"DRD1"


def runs_find(top, left_out, seen):
    """Returns the runs below each entry of `top`, which is usually one test's folder."""
    groups = collections.defaultdict(list)
    for directory, _, names in os.walk(top):
        for path in (pathlib.Path(directory, name) for name in sorted(names)):
            with contextlib.suppress(OSError):  # Tests leave files that nobody may read.
                if not is_run(path):
                    continue
                if path.stat().st_size > LARGEST:
                    left_out["too large"] += 1
                elif (digest := hashlib.sha256(path.read_bytes()).digest()) in seen:
                    left_out["copies"] += 1
                else:
                    seen.add(digest)
                    groups[path.relative_to(top).parts[:-1][:1]].append(path)
    return list(groups.values())


def run_copy(path, copy):
    """The copy of an unfinished run must not lead to the original's recording buffer."""
    shutil.copyfile(path, copy)
    with contextlib.suppress(sqlite3.Error), contextlib.closing(sqlite3.connect(copy)) as database, database:
        database.execute("DELETE FROM fact WHERE key = 'spool'")


def command_check(drd, command, place):
    """Returns the evidence of a fault, or "". Raises TimeoutExpired."""
    options = f"log_path={place}/sanitizer:handle_abort=1:handle_sigill=1:handle_sigtrap=1:print_stacktrace=1"
    environment = {name: value for name, value in os.environ.items() if not name.startswith("DRD_")}
    environment.update(ASAN_OPTIONS=options, UBSAN_OPTIONS=options, TMPDIR=str(place), XDG_CACHE_HOME=f"{place}/cache")
    nothing = subprocess.DEVNULL
    with (place / "errors").open("w+b") as errors:
        process = subprocess.Popen(
            [drd, *command.split()], cwd=place, env=environment, stdin=nothing, stdout=nothing, stderr=errors
        )
        try:
            status = process.wait(COMMAND_SECONDS)
        finally:
            process.kill()
            process.wait()
        errors.seek(0)
        printed = errors.read()

    reports = b""
    for log in place.glob("sanitizer.*"):
        reports += log.read_bytes()
        log.unlink()
    if status < 0:
        reports += f"killed by {signal.Signals(-status).name}\n".encode()
    if not reports and not UNDEFINED.search(printed):
        return ""
    return (printed[-2000:] + reports[:4000]).decode(errors="replace")


def run_check(drd, path, other, deadline):
    """Returns why the run was left out, or None; and the faults."""
    if time.monotonic() > deadline:
        return "no time left", []
    why, faults = None, []
    with tempfile.TemporaryDirectory(prefix="sanitize-", ignore_cleanup_errors=True) as name:
        place = pathlib.Path(name)
        try:
            run_copy(path, place / "run.drd")
            run_copy(other, place / "other.drd")
            for command in COMMANDS:
                if evidence := command_check(drd, command, place):
                    faults.append(f"FAULT: drd {command}\n  run.drd is {path}\n  other.drd is {other}\n{evidence}")
        except subprocess.TimeoutExpired:
            why = "too slow"
            print(f"drd {command} took more than {COMMAND_SECONDS} s for {path}", flush=True)
        except FileNotFoundError:
            why = "deleted meanwhile"
    return why, faults


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("--seconds", type=float, default=float("inf"), help="begin no run after this time")
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("folders", type=pathlib.Path, nargs="+")
    arguments = parser.parse_args()
    drd = (arguments.build / "drd").resolve()
    if not drd.is_file() or b"__asan_init" not in drd.read_bytes():
        sys.exit(f"{drd} is no build with sanitizers; configure it with -DDRD_ASAN=ON")

    left_out, seen = collections.Counter(), set()
    groups = [group for folder in arguments.folders for group in runs_find(folder, left_out, seen)]
    pairs = [zip(group, group[1:] + group[:1]) for group in groups]  # A run is compared with its neighbour.
    queue = [pair for turn in itertools.zip_longest(*pairs) for pair in turn if pair]
    deadline = time.monotonic() + arguments.seconds
    checked = faulty = 0
    with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as pool:
        for why, faults in pool.map(lambda pair: run_check(drd, *pair, deadline), queue):
            checked += not why
            faulty += bool(faults)
            left_out.update([why] if why else [])
            for fault in faults:
                print(fault, flush=True)

    reasons = ", ".join(f"{why}: {count}" for why, count in left_out.most_common())
    print(f"Runs checked with sanitizers: {checked}. With a fault: {faulty}. Left out: {reasons or 0}.")
    return 1 if faulty or not checked else 0


if __name__ == "__main__":
    sys.exit(main())

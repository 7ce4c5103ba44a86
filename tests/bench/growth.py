#!/usr/bin/env python3
"""How the cost of DRD grows with the clusters of one process, and with the runs of a store, in two builds.

Each cell is measured at its size and at ten times that size. The large one may cost at most twelve times as much, or the
status is 1. Times are the processor time of all processes, and the median of the rounds. OLD records the runs. Each
measurement gets new copies and an empty cache, and who begins changes with each round.

A cell's name is SUBJECT/RESULT/QUESTION. The subjects `probes`, `lines` and `marks` are growth/suite.c, `guess` is a Go
test that DRD probes by itself, and `store` is a directory of runs.
"""

import argparse
import ctypes
import fnmatch
import shutil
import statistics
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from paired import PR_SET_CHILD_SUBREAPER, Side, processor_seconds

FACTOR = 10
MOST_GROWTH = 12
CLUSTERS = 300
RUNS = 200
STATUSES = (0, 1, 2)

CC = shutil.which("cc")  # A side's PATH may have an older compiler.
BUILD_C = f"cp $T/bench/growth/suite.c . && {CC} -g -I$T/../include -o suite suite.c"
BUILD_PROBED = f"{BUILD_C} && cp $T/bench/growth/suite.probes drd.probes"
BUILD_GO = "cp $T/../docs/examples/raft/* $T/bench/growth/suite_test.go . && go test -c"
EXPLAIN = "drd explain runs/a.drd"


@dataclass(frozen=True)
class Subject:
    name: str
    build: str
    record: str  # It writes into runs/. {size} is the number of clusters or runs.
    size: int = CLUSTERS


@dataclass
class Cell:
    subject: Subject
    question: str
    command: str
    before: str = ""  # a command that runs first, and is not timed

    @property
    def name(self):
        return f"{self.subject.name}/{self.question}"


def suite_cells(subject, probe=""):
    if probe:
        yield Cell(subject, "probe", probe)
    yield Cell(subject, "log", "drd log runs/a.drd >/dev/null", before=probe)
    yield Cell(subject, "explain", EXPLAIN)
    yield Cell(subject, "second", EXPLAIN, before=EXPLAIN)
    yield Cell(subject, "triage", "drd triage runs")
    yield Cell(subject, "report", "drd report -o a.html runs/a.drd", before=EXPLAIN)


def all_cells():
    record = "drd record -o runs/a.drd --"
    for result, period, go_tests in ("passes", "", "Elections"), ("fails", "{size}", "'Elections|Rejoin'"):
        probes = Subject(f"probes/{result}", BUILD_PROBED, f"{record} ./suite probes {{size}} {period}")
        yield from suite_cells(probes, "drd probe --file drd.probes runs/a.drd")
        for way in "lines", "marks":
            yield from suite_cells(Subject(f"{way}/{result}", BUILD_C, f"{record} ./suite {way} {{size}} {period}"))
        guess = Subject(
            f"guess/{result}", BUILD_GO, f"TESTS={{size}} {record} ./raft.test -test.v -test.run {go_tests}"
        )
        yield from suite_cells(guess, "drd probe --guess runs/a.drd")

    for result, period in ("passes", 0), ("fails", 1):
        loop = f"for n in $(seq {{size}}); do drd record -o runs/$n.drd -- ./suite marks 1 {period}; done"
        store = Subject(f"store/{result}", BUILD_C, loop, RUNS)
        yield Cell(store, "triage", "drd triage runs")
        yield Cell(store, "second", "drd triage runs", before="drd triage runs")


def project_of(side, subject, size):
    """The folder with the subject's program. Its folder `recorded` has the runs."""
    project = side.home / subject.name / str(size)
    if not project.exists():
        (project / "runs").mkdir(parents=True)
        (project / ".git").mkdir()  # DRD looks for drd.probes and the source up to here.
        side.run(subject.build, project)
        side.run(subject.record.format(size=size), project, STATUSES)
        shutil.copytree(project / "runs", project / "recorded")
    return project


def measure(side, cell, project):
    shutil.rmtree(side.home / ".cache/drd/triage", ignore_errors=True)
    shutil.rmtree(project / "runs")
    shutil.copytree(project / "recorded", project / "runs", copy_function=shutil.copy)
    if cell.before:
        side.run(cell.before, project, STATUSES)
    before = processor_seconds()
    side.run(cell.command, project, STATUSES)
    return processor_seconds() - before


def compare(cell, sides, rounds):
    """Prints the cell's row, and returns the growth of the last side."""
    sizes = cell.subject.size, FACTOR * cell.subject.size
    taken = {(side, size): [] for side in sides for size in sizes}
    for number in range(rounds):
        for side, size in reversed(taken) if number % 2 else taken:
            taken[side, size].append(measure(side, cell, project_of(sides[0], cell.subject, size)))
    row = f"{cell.name:22}"
    for side in sides:
        small, large = (statistics.median(taken[side, size]) for size in sizes)
        row += f" {small:9.3f} {large:9.3f} {large / small:6.1f}"
    print(row, flush=True)
    return large / small


def main():
    cells = list(all_cells())
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", metavar="OLD", type=Path, help="a build directory")
    parser.add_argument("new", metavar="NEW", type=Path, help="another one")
    parser.add_argument("cells", metavar="CELL", nargs="*", default=["*"], help="for example '*/log' (default: all)")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_intermixed_args()
    chosen = [cell for cell in cells if any(fnmatch.fnmatch(cell.name, pattern) for pattern in options.cells)]
    if not chosen or options.rounds < 1:
        parser.error("nothing to measure; the cells are " + " ".join(cell.name for cell in cells))

    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    with tempfile.TemporaryDirectory(prefix="drd-bench.", dir="/var/tmp") as scratch:
        tests = options.new.resolve() / "tests"
        sides = [Side(Path(scratch, "old"), options.old, tests), Side(Path(scratch, "new"), options.new, tests)]
        print(f"{'seconds':22} {'old small':>9} {'large':>9} {'growth':>6} {'new small':>9} {'large':>9} {'growth':>6}")
        too_steep = [cell.name for cell in chosen if compare(cell, sides, options.rounds) > MOST_GROWTH]
    if too_steep:
        sys.exit(f"these grew more than {MOST_GROWTH} times: {' '.join(too_steep)}")


if __name__ == "__main__":
    main()

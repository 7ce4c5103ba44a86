"""Makes twins of the small Raft, and checks the first step that `drd diff` shows against what the nodes really did.

Each seed gives four pairs:

    edit   the twins differ by a harmless edit (edits.c); both have the bug, so their outcomes may differ by chance
    sight  the twins differ in what DRD can read of them
    bug    only B has the bug
    both   only B has the bug and the edit, like a build that is several commits later

A "later step" comes after the bug first acted, as when a vote is lost that DRD cannot see.
Prints each misleading answer, and totals. Exits with status 1 if an answer is misleading.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from pathlib import Path
from typing import NamedTuple

from check import HERE, absolute, seed_range
from settings import BUGS, LINE, choose, choose_from

STATES = ["printed", "printed", "marks", "none"]
CHANGES = {
    "bug": [*BUGS],
    "state": STATES,
    "edit": ["print", "draw", "work", "sleep"],
    "edit_place": ["send", "save", "wait"],
    "edit_from": ["1", "5", "20"],
}
NO_BUG = {"bug": "fixed"}  # With "none", the test would also be shorter.
NO_EDIT = {"edit": "none"}
CLOCK_START_NS = 1_000_000_000  # of the simulator's monotonic clock
BROADCAST_NS = 500_000  # Several nodes handle one broadcast within this time.
STEP_NS = 10_000_000  # A step may take this long with the edit "sleep".


class Action(NamedTuple):
    pid: int
    time: int
    words: str


class Twins:
    """The runs of one seed."""

    def __init__(self, options, seed, directory):
        self.options, self.seed, self.directory = options, seed, directory
        changes = choose_from(CHANGES, seed, {})
        self.settings = choose(seed, changes | {"state": "printed"}) | changes

    def drd(self, *words, settings=None):
        environment = {"PATH": "/usr/bin:/bin", "XDG_CACHE_HOME": str(self.directory), **(settings or {})}
        command = [self.options.drd, *words]
        return subprocess.run(
            command, cwd=self.directory, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True
        )

    def simulate(self, run, changes):
        """Returns what the nodes did. A run that an earlier call has kept is used again."""
        output = self.directory / f"{run}.txt"
        if not output.exists():
            programs = [self.options.build / "tests/nodes" / name for name in ("own_raft_cluster", "own_raft_edited")]
            model = ["--model", HERE / "network.model"] if self.settings["named"] == "yes" else []
            words = ["simulate", "-o", run, "--seed", str(self.seed), *model, "--", *programs]
            output.write_text(self.drd(*words, settings=self.settings | changes).stderr)
        lines = [line.split() for line in output.read_text().splitlines() if line.startswith("^ ")]
        assert lines, output.read_text()
        return [Action(int(pid), int(time), words) for _, pid, time, words in lines]

    def other_sight(self):
        table = {name: LINE[name] for name in ("output", "extent", "omit", "prints")}
        return choose_from(table | {"state": STATES + ["some-print"]}, -self.seed, {})

    def label(self, a, b, effects):
        """`effects` are the first actions that the bug changes."""
        done = self.drd("diff", "--json", a, b)
        first = None if "cannot compare" in done.stderr else json.loads(done.stdout)["first_step"]
        if not first:
            return "says nothing" if effects else "rightly no step"
        if not effects:
            return "misleading"
        run, shown = (b, first["b"]) if first["b"] else (a, first["a"])
        processes = json.loads(self.drd("show", "--json", run).stdout)["processes"]
        pid = next(process["pid"] for process in processes if process["process"] == shown["process"])
        is_same_node = any(effect.pid == pid for effect in effects)
        delay = CLOCK_START_NS + shown["time_ns"] - effects[0].time
        if is_same_node and abs(delay) < STEP_NS:
            return "right step"
        return "later step" if delay > 0 else "misleading"

    def labels(self):
        good, bad = self.simulate("good.drd", NO_BUG | NO_EDIT), self.simulate("bug.drd", NO_EDIT)
        edited, both = self.simulate("edit.drd", NO_BUG), self.simulate("both.drd", {})
        self.simulate("sight.drd", NO_EDIT | self.other_sight())
        yield "edit", self.label("bug.drd", "both.drd", [])
        yield "sight", self.label("bug.drd", "sight.drd", [])
        yield "bug", self.label("good.drd", "bug.drd", first_effects(good, bad))
        yield "both", self.label("good.drd", "both.drd", first_effects(edited, both))


def first_effects(good, bad):
    """Until the bug acts, both runs do the same at the same times."""
    changed = sorted(set(good) ^ set(bad), key=lambda action: action.time)
    return [action for action in changed if action.time < changed[0].time + BROADCAST_NS]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=absolute, help="the build directory; the variable DRD may name another drd")
    parser.add_argument("seeds", type=seed_range, nargs="+", help="N or FIRST-LAST")
    parser.add_argument("--keep", type=absolute, metavar="DIR", help="keep the runs in DIR/SEED, and use them again")
    parser.add_argument("-v", "--verbose", action="store_true", help="print the other answers too")
    options = parser.parse_args()
    options.drd = absolute(os.environ.get("DRD", options.build / "drd"))

    totals = defaultdict(Counter)
    for seed in (seed for seeds in options.seeds for seed in seeds):
        with tempfile.TemporaryDirectory() as temporary:
            twins = Twins(options, seed, Path(options.keep or temporary, str(seed)))
            twins.directory.mkdir(parents=True, exist_ok=True)
            for pair, label in twins.labels():
                totals[pair][label] += 1
                if label == "misleading" or options.verbose:
                    words = " ".join(twins.settings[name] for name in [*CHANGES, "encoding"])
                    print(f"seed {seed}, {pair}: {label} [{words}]", flush=True)
    for pair, labels in totals.items():
        print(f"{pair}: " + ", ".join(f"{count} {label}" for label, count in sorted(labels.items())))
    return any(labels["misleading"] for labels in totals.values())


if __name__ == "__main__":
    sys.exit(main())

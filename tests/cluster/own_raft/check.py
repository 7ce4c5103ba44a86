"""Simulates a small Raft once for each seed, and compares what DRD says with what its nodes really held.

Prints one line for each wrong seed, and totals. Exits with status 1 if a seed is wrong.
"""

import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path

import claims
import shapes
import truth
from settings import BUGS, FAULTY_FUNCTIONS, TABLES, all_nodes_report, choose, choose_shape

HERE = Path(__file__).resolve().parent
# Each state that drd bisect visits on its way to the first violation goes to standard error. The run's end is first.
BISECT_CHECK = """read -r state; printf '%s\\n' "$state" >&2; case $state in *'"violations":[{'*) exit 1; esac"""


class Failed(Exception):
    """A command gave no answer."""


class Simulation:
    """One simulated run, and its true states."""

    def __init__(self, options, seed, settings, server, directory):
        self.options, self.settings, self.directory = options, settings, directory
        self.simulate(seed, server)
        self.diverging = truth.diverging_indexes(self.states)
        if settings["bug"] == "none" and (self.diverging or truth.terms_with_two_leaders(self.states)):
            raise Failed("the control itself has a bug")

        if settings["state"] == "probe":
            self.drd("probe", "--file", HERE / "node.probes", "run.drd")
        nodes = {state.pid: state.node for state in self.states}
        processes = self.ask("show", "run.drd")["processes"]
        self.nodes = {process["node"]: nodes[process["pid"]] for process in processes if process["pid"] in nodes}

    def drd(self, *words):
        environment = {"PATH": "/usr/bin:/bin", "XDG_CACHE_HOME": str(self.directory), **self.settings}
        command = [self.options.drd, *words]
        done = subprocess.run(
            command, cwd=self.directory, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True
        )
        if not 0 <= done.returncode < 125:
            raise Failed(f"drd {words[0]} exited with status {done.returncode}: {done.stderr[-300:]!r}")
        return done

    def ask(self, command, *words):
        done = self.drd(command, "--json", *words)
        if not done.stdout:
            raise Failed(f"drd {command}: {done.stderr.strip()}")
        return json.loads(done.stdout)

    def simulate(self, seed, server):
        programs = [self.options.build / "tests/nodes/own_raft_cluster", server]
        # A model would name the servers by their addresses, and so spare DRD the restarts without names.
        model = ["--model", HERE / "network.model"] if self.settings["named"] == "yes" else []
        done = self.drd("simulate", "-o", "run.drd", "--seed", str(seed), *model, "--", *programs)
        (self.directory / "output").write_text(done.stdout + done.stderr)
        self.states = truth.read_states(done.stdout)
        if not self.states:
            raise Failed(f"the cluster did not finish: {done.stderr[-300:]!r}")

    def node_of(self, name):
        """DRD names a node after one of its processes."""
        node = self.nodes.get(name.partition("/")[0])
        if node is None:
            raise Failed(f"DRD names a node {name}, which is no server")
        return node

    def states_of(self, name):
        node = self.node_of(name)
        return [state for state in self.states if state.node == node]


class Run(Simulation):
    """A simulated run with DRD's answers about it."""

    def __init__(self, options, seed, settings, server, directory):
        super().__init__(options, seed, settings, server, directory)
        self.explanation = self.ask("explain", "--no-source", "run.drd")
        visited = self.drd("bisect", "run.drd", "--", "sh", "-c", BISECT_CHECK).stderr
        self.clusters = [json.loads(line) for line in visited.splitlines() if line.startswith("{")]
        if not self.clusters:
            raise Failed(f"drd bisect: {visited.strip()}")

        contested = truth.keys_with_two_values(pair for state in self.states for pair in state.log.items())
        self.blamed = []
        for index in (self.diverging + contested)[:1]:
            answer = self.drd("blame", "--json", "run.drd", str(index)).stdout or "{}"
            self.blamed = [(index, entry) for entry in json.loads(answer).get("entries", [])]

    def logs_seen(self):
        return {self.node_of(name) for name in self.explanation["logs"]["seen"]}

    def claims_all_logs(self):
        return len(self.logs_seen()) == int(self.settings["nodes"])

    def claimed_index(self):
        """Both properties say that another entry took the place of a committed one."""
        verdict = self.explanation["verdict"]
        return verdict["index"] if verdict.get("property") in (claims.SAFETY, claims.COMPLETENESS) else None

    def claimed_class(self):
        return self.explanation["cause"]["class"]

    def shows_faulty_function(self):
        """The first screen ends at the first heading."""
        screen = re.split(r"^[A-Z]{4,}\b", self.drd("explain", "run.drd").stdout, flags=re.MULTILINE)[0]
        (self.directory / "screen").write_text(screen)
        return FAULTY_FUNCTIONS[self.settings["bug"]] in re.findall(r"\w+", screen)


def count(run, totals):
    totals["seen entries"] += sum(
        entry["seen"] for cluster in run.clusters for node in cluster["nodes"] for entry in node["log"]
    )
    totals["false inferences"] += any(not finding["seen"] for finding in claims.false_findings(run))
    totals["bugs"] += run.settings["bug"] != "none"
    if not run.diverging:
        return
    has_state = all_nodes_report(run.settings)
    totals["diverged", has_state] += 1
    totals["index", has_state] += run.claimed_index() == run.diverging[0]
    totals["rule", has_state] += run.claimed_class() == BUGS[run.settings["bug"]]
    totals["other rule", has_state] += run.claimed_class() not in (None, BUGS[run.settings["bug"]])
    if run.options.shapes:
        totals["screens", run.settings["bug"]] += 1
        totals["function", run.settings["bug"]] += run.shows_faulty_function()


def choose_server(options, seed):
    """Returns the seed's settings, and the program that its nodes run."""
    fixed, programs = dict(options.set), options.build / "tests/nodes"
    if options.shapes:
        shape = choose_shape(seed, fixed)
        return choose(seed, fixed | {"state": "guessed"}) | shape, shapes.build(shape, programs)
    settings = choose(seed, fixed)
    # With debug information, DRD would guess the state that this seed hides.
    return settings, programs / ("own_raft" if all_nodes_report(settings) else "no_debug/own_raft")


def find_problems(run, totals):
    problems = []
    for kind, checks in claims.CHECKS.items():
        found = list(filter(None, (next(check(run), None) for check in checks)))
        totals[kind] += bool(found)
        problems += found
    return "; ".join(problems)


def check_seed(options, seed, directory, totals):
    settings, server = choose_server(options, seed)
    directory.mkdir(parents=True, exist_ok=True)
    try:
        run = Run(options, seed, settings, server, directory)
        problems = find_problems(run, totals)
        summary = f"diverged at {run.diverging[:1]}, DRD says {run.claimed_index()} and {run.claimed_class()}"
        count(run, totals)
    except Failed as failure:
        problems = str(failure)
        totals["miss"] += 1

    totals["runs"] += 1
    totals["wrong"] += bool(problems)
    if problems or options.verbose:
        words = " ".join(f"{name}={value}" for name, value in settings.items())
        print(f"seed {seed}: {'WRONG: ' + problems if problems else summary} [{words}]", flush=True)


def print_totals(totals):
    print(f"{totals['runs']} runs, {totals['bugs']} with a bug: {totals['wrong']} wrong")
    print(", ".join(f"{totals[kind]} with a {kind}" for kind in claims.CHECKS))
    for has_state, label in ((True, "with every node's state"), (False, "without")):
        diverged, index, rule, other = (totals[key, has_state] for key in ("diverged", "index", "rule", "other rule"))
        print(f"{label}: {diverged} diverged, {index} right indexes, {rule} right rules, {other} other rules")
    print(f"{totals['seen entries']} seen entries compared; {totals['false inferences']} runs with a false inference")
    bugs = [bug for bug in BUGS if totals["screens", bug]]
    if bugs:
        shown, screens = (sum(totals[key, bug] for bug in bugs) for key in ("function", "screens"))
        print(f"{shown} of {screens} first screens have the faulty function")
    for bug in bugs:
        print(f"  {bug}: {totals['function', bug]} of {totals['screens', bug]}")


def seed_range(text):
    first, _, last = text.partition("-")
    return range(int(first), int(last or first) + 1)


def setting(text):
    name, value = text.split("=")
    if not any(value in table.get(name, []) for table in TABLES):
        raise ValueError(text)
    return name, value


def absolute(text):
    return Path(text).resolve()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=absolute, help="the build directory; the variable DRD may name another drd")
    parser.add_argument("seeds", type=seed_range, nargs="+", help="N or FIRST-LAST")
    parser.add_argument("--shapes", action="store_true", help="vary the node's C or C++ shape, and report no state")
    parser.add_argument("--set", type=setting, nargs="+", default=[], metavar="NAME=VALUE", help="fix these settings")
    parser.add_argument("--keep", type=absolute, metavar="DIR", help="keep each run and its output in DIR/SEED")
    parser.add_argument("-v", "--verbose", action="store_true", help="print the right seeds too")
    options = parser.parse_args()
    options.drd = absolute(os.environ.get("DRD", options.build / "drd"))

    totals = Counter()
    for seed in (seed for seeds in options.seeds for seed in seeds):
        with tempfile.TemporaryDirectory() as temporary:
            check_seed(options, seed, Path(options.keep or temporary, str(seed)), totals)
    print_totals(totals)
    return totals["wrong"] > 0


if __name__ == "__main__":
    sys.exit(main())

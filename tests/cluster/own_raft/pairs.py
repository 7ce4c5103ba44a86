"""Compares what `drd diff` says about the logs of two runs with what their nodes really held.

Each case has a failing run and two passing runs of one cluster, whose nodes all report their state. They make a
failing pair and a passing pair. Prints each wrong pair, and totals. Exits with status 1 if a pair is wrong.
"""

import argparse
import itertools
import os
import sys
import tempfile
from collections import Counter, defaultdict
from pathlib import Path

import claims
from check import Failed, Simulation, absolute
from settings import all_nodes_report, choose

TRIES = 4  # A bug does not make every run fail.


def committers(run, index):
    nodes = defaultdict(set)
    for state in run.states:
        if index in state.log and index <= state.commit:
            nodes[state.log[index]].add(state.node)
    return nodes


def check_entries(run, index, entries):
    """The entries must be all that were committed at the index, each with all of its nodes."""
    true_nodes = committers(run, index)
    committed = [entry for entry in entries if entry["committed"]]
    if len(committed) != len(true_nodes):
        yield f"{len(true_nodes)} entries were committed at index {index}, not {len(committed)}"
    for entry, nodes in true_nodes.items():
        matches = [one for one in committed if claims.is_entry({"term": one["term"], "text": one["command"]}, entry)]
        named = [{run.node_of(name) for name in one["nodes"]} for one in matches]
        # A node may also have got the entry as the end of a snapshot.
        allowed = {state.node for state in run.states if index <= state.commit and entry in state.held_at(index)}
        if not any(nodes <= claimed <= allowed for claimed in named):
            yield f"nodes {nodes} committed {entry} at index {index}, not {named}"


def check_side(run, other, diverged):
    claimed = [diverged["index"]] if diverged else []
    if claimed != run.diverging[:1]:
        yield f"{run.directory.name} diverged at {run.diverging[:1]}, not at {claimed}"
    elif diverged:
        yield from check_entries(run, diverged["index"], diverged["entries"])
        yield from check_entries(other, diverged["index"], diverged["other_run"])


def check_logs_part(a, b, part):
    own, other = (a, b) if part["only_in"] == "a" else (b, a)
    entry = part[part["only_in"]]
    node, claimed = own.node_of(entry["nodes"][0]), {"term": entry["term"], "text": entry["command"]}
    for run in (own, other):
        held = {state.log.get(part["index"]) for state in run.states if state.node == node} - {None}
        was_held = any(claims.is_entry(claimed, one) for one in held)
        if was_held != (run is own):
            yield f"logs_part is {part}, but in {run.directory.name} the node held {held}"


def check_pair(a, b, totals):
    answer = a.ask("diff", a.directory / "run.drd", b.directory / "run.drd")
    yield from check_side(a, b, answer["a"]["diverged"])
    yield from check_side(b, a, answer["b"]["diverged"])
    if answer["logs_part"]:
        totals["parted"] += 1
        yield from check_logs_part(a, b, answer["logs_part"])


def make_pairs(options, seed, directory):
    """Returns no pairs if the seed has no bug, hides a node's state, or does not fail."""
    settings = choose(seed, {})
    if settings["bug"] == "none" or not all_nodes_report(settings):
        return {}

    def simulate(bug, attempt):
        place = directory / f"{bug}-{attempt}"
        place.mkdir(parents=True, exist_ok=True)
        server = options.build / "tests/nodes/own_raft"
        return Simulation(options, seed * TRIES + attempt, settings | {"bug": bug}, server, place)

    lucky = None
    for attempt in range(TRIES):
        run = simulate(settings["bug"], attempt)
        if run.diverging:
            correct = simulate("none", 0)  # It is the twin of the first attempt.
            failing = (correct, run) if seed % 2 else (run, correct)
            return {"failing": failing, "passing": (correct, lucky or simulate("none", 1))}
        lucky = run
    return {}


def check_seed(options, seed, directory, totals):
    for kind, pair in make_pairs(options, seed, directory).items():
        try:
            problems = "; ".join(check_pair(*pair, totals))
        except Failed as failure:
            problems = str(failure)
        totals[kind] += 1
        totals["right", kind] += not problems
        if problems:
            print(f"seed {seed}, {kind} pair: WRONG: {problems}", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=absolute, help="the build directory; the variable DRD may name another drd")
    parser.add_argument("cases", type=int)
    parser.add_argument("first", type=int, help="the first seed")
    parser.add_argument("--keep", type=absolute, metavar="DIR", help="keep the runs in DIR/SEED")
    options = parser.parse_args()
    options.drd = absolute(os.environ.get("DRD", options.build / "drd"))

    totals = Counter()
    seeds = itertools.count(options.first)
    while totals["failing"] < options.cases:
        seed = next(seeds)
        with tempfile.TemporaryDirectory() as temporary:
            check_seed(options, seed, Path(options.keep or temporary, str(seed)), totals)
    print(f"{totals['right', 'failing']} of {totals['failing']} failing pairs have the true index, entries and nodes")
    print(f"{totals['right', 'passing']} of {totals['passing']} passing pairs have no divergence")
    print(f"{totals['parted']} pairs are twins whose logs part")
    return any(totals["right", kind] < totals[kind] for kind in ("failing", "passing"))


if __name__ == "__main__":
    sys.exit(main())

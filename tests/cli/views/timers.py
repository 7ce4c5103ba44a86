"""Compares the timers of drd log and drd diff with the true timeouts of tests/nodes/timed_node.c.

timers.py BUILD [SEEDS]
"""

import functools
import json
import subprocess
import sys

BUILD = sys.argv[1]
SEEDS = int(sys.argv[2]) if len(sys.argv) > 2 else 1
MS = 1e6
CLUSTER = 'for id in 1 2 3; do DRD_NODE=n$id "$0" "$1" $id & done; wait'


def drd(*arguments):
    done = subprocess.run([f"{BUILD}/drd", *arguments], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert done.returncode in (0, 1), done.stderr
    return done.stdout


@functools.cache
def simulate(style, seed):
    """Returns the run, and for each node and term the timeout in ms that ran before it, with its random number."""
    run = f"{style}{seed}.drd"
    node = f"{BUILD}/tests/nodes/timed_node"
    output = drd("simulate", "--seed", str(seed), "-o", run, "--", "sh", "-c", CLUSTER, node, style)
    lines = [line.split()[1:] for line in output.splitlines() if line.startswith("truth ")]
    return run, {(name, int(term)): (int(ms), number) for name, term, ms, number in lines}


def elections_check(style, seed):
    """Returns the timers of the elections."""
    run, truth = simulate(style, seed)
    rows = [] if style == "seeded" else drd("log", "--kind", "draw", run).splitlines()
    draws = {row.split()[0]: row.split()[-1] for row in rows}
    steps = [json.loads(row)["step"] for row in drd("log", "--json", "--kind", "candidate", run).splitlines()]
    assert len(steps) >= 5, run
    for step in steps:
        timer = step["timer"]
        ms, number = truth.get((step["node"], step["after"]["term"]), (None, None))
        context = (run, step["name"], timer, ms)
        assert timer["timed_out"] == (ms is not None), context
        if timer["length_ns"]:
            assert round(timer["length_ns"] / MS) == ms, context
        if ms:
            assert -1 <= timer["since_restart_ns"] / MS - ms <= (12 if style == "tick" else 2), context
        for draw in filter(None, (timer["drawn_event"], timer["last_draw_event"])):
            assert draws[draw] == number, context
    return [step["timer"] for step in steps]


def styles_check():
    for style in ("poll", "select", "timerfd", "fixed", "tick", "capped", "told", "seeded"):
        timers = [timer for seed in range(1, SEEDS + 1) for timer in elections_check(style, seed)]
        lengths = sum(timer["length_ns"] is not None for timer in timers)
        drawn = sum(timer["drawn_event"] is not None for timer in timers)
        print(f"{style}: {len(timers)} elections, {lengths} with a length, {drawn} with a random number")
        if style in ("tick", "capped"):
            assert lengths == 0 and any(timer["since_leader_ns"] for timer in timers)
        elif style == "told":
            assert lengths < len(timers) / 2
        elif style == "seeded":
            assert lengths and not any(timer["drawn_event"] or timer["last_draw_event"] for timer in timers)
        elif style == "fixed":
            assert lengths == len(timers)
            assert not any(timer["drawn_event"] for timer in timers if timer["restart"] != "start")
        else:
            assert drawn > len(timers) / 2


def race_check(style):
    (a, truth_a), (b, truth_b) = simulate(style, 1), simulate(style, 2)
    election = json.loads(drd("diff", "--json", a, b))["election"]
    assert election["a"]["leader"] != election["b"]["leader"], election
    for side, truth in ((election["a"], truth_a), (election["b"], truth_b)):
        followers = 3 if election["number"] == 1 else 2  # A leader has no election timer.
        assert len({row["node"] for row in side["timers"]}) >= followers, side
        assert all(row["timer"]["since_restart_ns"] > 100 * MS for row in side["timers"]), side
        known = [row for row in side["timers"] if row["timer"]["length_ns"]]
        assert len(known) == 0 if style == "tick" else len(known) >= 1, side
        for row in known:
            assert round(row["timer"]["length_ns"] / MS) == truth[row["node"], side["term"]][0], row
    assert json.loads(drd("diff", "--json", a, a))["election"] is None


styles_check()
for race_style in ("poll", "timerfd", "tick"):
    race_check(race_style)

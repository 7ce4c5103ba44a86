"""Draws runs of Go tests whose subject is known, and checks it: subject_cases.py DRD PROGRAM FIRST_SEED COUNT

PROGRAM has the tests of cli/explain/subject_cases.sh. One of them fails, before or after its own cluster has run.
"""

import json
import os
import random
import subprocess
import sys

TESTS = "ABC"
VIOLATIONS = {"rivals": "T01", "overwrite": "T10"}
SCENES = ["none", "healthy", "duplicate", *VIOLATIONS]
MESSAGE = "the books do not balance"
HEALTHY_TABLE = ["n0 leader 1 n0 1 (term 1) 1", "n1 follower 1 n0 1 (term 1) 1", "n2 follower 1 - 1 (term 1) 1"]


def drd(*words, **settings):
    command = [sys.argv[1], *words]
    return subprocess.run(command, capture_output=True, text=True, env=dict(os.environ, **settings))


def why(run, *options):
    done = drd("why", "--json", run, *options)
    return json.loads(done.stdout)["title"] if done.returncode == 0 else done.stderr


def check_violation(run, screen, rule):
    assert screen["class"] == rule, "the violation is not the title"
    assert any(MESSAGE in note["text"] for note in screen["notes"]), "the test's failure is missing"
    assert screen["title"].removeprefix("likely: ")[:40] in why(run), "drd why has another subject"
    assert f"drd why {run} --failure" in [each["command"] for each in screen["commands"]], "the test has no drd why"
    assert MESSAGE in why(run, "--failure"), "the test's drd why has another subject"


def check_failure(run, screen, own_scene, scenes):
    text = drd("explain", run).stdout.partition("\nFAILED ")[0]
    assert MESSAGE in screen["title"], "the failure is not the title"
    assert MESSAGE in why(run), "drd why has another subject"
    assert "possible:" not in text, "a hint is on the screen"
    assert text.count("\nalso: ") == bool(scenes - {"none", "healthy"}), "other defects need one line"
    assert ("Last seen" in text) == (own_scene != "none"), "only the test's own cluster has a table"
    if own_scene == "healthy" and "n0." not in text:  # The nodes of several clusters have longer names.
        assert all(row in " ".join(text.split()) for row in HEALTHY_TABLE), "the table is wrong"


def check(seed):
    chance = random.Random(seed)
    scene = {test: chance.choice(SCENES) for test in TESTS}
    failing = chance.choice(TESTS)
    is_early = chance.random() < 0.25
    steps = {f"Test{test}": scene[test] for test in TESTS}
    steps[f"Test{failing}"] = f"fail {scene[failing]}" if is_early else f"{scene[failing]} fail"
    run = f"{seed}.drd"
    drd("simulate", "--seed", str(seed), "-o", run, "--", sys.argv[2], f"-test.run=^Test[{TESTS}]$", **steps)

    done = drd("explain", "--json", run)
    screen = json.loads(done.stdout)["diagnostic"]
    own_scene = "none" if is_early else scene[failing]
    try:
        assert (done.returncode == 1) == any(each in VIOLATIONS for each in scene.values()), "the exit code is wrong"
        if own_scene in VIOLATIONS:
            check_violation(run, screen, VIOLATIONS[own_scene])
        else:
            check_failure(run, screen, own_scene, set(scene.values()))
    except AssertionError as problem:
        print(f"seed {seed}: {problem}: {steps}")
        return False
    return True


def main():
    first, count = map(int, sys.argv[3:])
    right = sum(check(seed) for seed in range(first, first + count))
    print(right, "of", count, "runs are right")
    return right != count


if __name__ == "__main__":
    sys.exit(main())

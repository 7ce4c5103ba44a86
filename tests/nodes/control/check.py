"""check.py BUILD SEED...: tests the control service with these seeds, in the current directory.

Prints a line for each wrong verdict, and the score. Keeps the folders of those seeds, each with its runs in .drd.
A seed with a bug runs twice: the run without the bug shows when DRD's set-up ends, and the bug starts after that.
SEED:OTHER gives DRD the seed OTHER, which chooses the faults and the operator's actions.
DRD in the environment names another drd, and KEEP a seed whose folder stays in any case.
"""

import collections
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

PROMISES = {
    "FORGETS_KEY": "durable",
    "REVERTS_KEY": "durable",
    "CORRUPTS_KEY": "durable",
    "FORGETS_ALL": "durable",
    "ONE_FORGETS_KEY": "equal",
    "REFUSES_WRITES": "recovers",
    "ALL_HANG": "recovers",
    "ALL_CLOSE_PORT": "recovers",
    "ALL_CRASH": "recovers",
    "ONE_HANGS": "recovers",
    "ONE_STAYS_BEHIND": "recovers",
    "JOINER_FORGETS_KEY": "equal",
    "SNAPSHOT_OMITS_KEY": "equal",
    "UPGRADE_FORGETS_KEY": "equal",
    "STOP_RUINS_FILES": "recovers",
    "REMOVAL_CRASHES": "failed",
}
ACTION = "restart|lag|replace|upgrade"
CURED = {"SNAPSHOT_OMITS_KEY": ["equal", "passed"], "STOP_RUINS_FILES": ["failed"]}


def described(program, seed):
    """Returns the seed's lists of freedoms, options and lines, by kind."""
    found = collections.defaultdict(list)
    for line in subprocess.check_output([program, str(seed)], text=True).splitlines():
        kind, text = line.split(" ", 1)
        found[kind].append(text)
    return found


class Run:
    """One simulation, with the faults that a search injects."""

    def __init__(self, drd, folder, seed, service, ready):
        def ask(*arguments):
            environment = os.environ | {"DRD_STORE": str(folder / ".drd")}
            return subprocess.run([drd, *arguments], cwd=folder, env=environment, capture_output=True, text=True, check=False)

        (folder / "Procfile").write_text("".join(f"{line}\n" for line in service["line"]).replace("READY", str(ready)))
        ran = ask("explore", "--json", "--jobs=1", f"--seeds={seed}..{seed}", "--keep=always", "Procfile", *service["option"])
        if not ran.stdout:
            sys.exit(f"seed {seed}: {ran.stderr}")
        self.status = ran.returncode
        self.result = json.loads(ran.stdout)
        self.output = ask("log", "--kind=output").stdout
        is_explained = self.status == 1 and self.printed(f"DRD action ({ACTION})")
        self.explanation = ask("explain", "--no-source").stdout if is_explained else ""

    def printed(self, pattern):
        """Returns the first such line, with its time in milliseconds as group 1."""
        return re.search(rf"(\d+\.\d+) s +\| {pattern}", self.output)

    def ready(self):
        """Returns the time of day at which the set-up ended."""
        ready = self.printed("DRD ready")
        # A node may be delayed between its clock reading and its line, which makes the time of day seem earlier.
        starts = re.findall(r"(\d+\.\d+) s +\| started at (\d+)", self.output[: ready.start()])
        return max(int(day) + round(1000 * (float(ready[1]) - float(time))) for time, day in starts)

    def actions(self):
        return re.findall(rf"\| DRD done ({ACTION})", self.output)

    def is_in_burst(self, line):
        """Returns whether the line came while the operator wrote in order to force a snapshot."""
        begin, end = self.printed("DRD action lag"), self.printed("The operator sent")
        return bool(line and end) and float(begin[1]) <= float(line[1]) <= float(end[1])

    def blames_operator(self):
        """Returns the words of the first screen about an exit or a deletion that the operator intended."""
        screen = " ".join(self.explanation.split("\nFAILED")[0].split())
        return re.search(r"exit\w* (\d+ times )?with status (1|143)\b.{0,80}|(deleted|removed) n\d's.{0,80}", screen)

    def claims_snapshot(self):
        totals = self.result.get("totals", {})
        return bool(totals.get("snapshots") or totals.get("compactions"))

    def verdict(self):
        """Returns "passed", the name of the broken promise or "unchecked", and DRD's reason."""
        broken = self.printed(r"DRD broken (\w+)(.*)")
        if self.status == 1:
            return (broken[2], broken[3].strip(": ")) if broken else ("failed", self.result["groups"][0]["title"])
        if self.status or self.result["not_judged"]:
            return "unchecked", "; ".join(group["reason"] for group in self.result["not_judged"])
        return "passed", f"{self.result['totals']['writes_read_back']} writes read back"


def complaint_of(run, right):
    verdict, reason = run.verdict()
    if run.claims_snapshot() and not run.printed("snapshot of"):
        return "the summary has a snapshot, but the service took none"
    if blame := run.blames_operator():
        return f"the first screen blames the operator's work: {blame[0]}"
    return None if verdict in right else f"{verdict} instead of {right[0]}: {reason[:200]}"


def right_verdicts(faulty, service):
    bug = service["freedom"][0]
    promise = PROMISES[bug]
    affected = set(re.findall(r"\| injected on (\w+)", faulty.output))
    if promise == "equal" and len(affected) == (5 if "FIVE_NODES" in service["freedom"] else 3):
        promise = "durable"
    right = [promise]
    # A new member has neither the snapshot nor the files of the member that it replaces.
    if "replace" in faulty.actions():
        right += CURED.get(bug, [])
    # No promise covers a node that serves no reads, but its crash fails the run.
    if bug == "STOP_RUINS_FILES" and "READS_AT_LEADER" in service["freedom"]:
        right.append("failed")
    # A reader may see a loss before the final checks do.
    if promise == "durable" and "CLAIMS_LINEARIZABLE" in service["freedom"]:
        right.append("linearizable")
    # DRD reads only a sample of the operator's writes back.
    if bug.endswith("_KEY") and faulty.is_in_burst(faulty.printed("chose the victim")):
        right.append("passed")
    return right


def try_seed(drd, folder, seed, service, done):
    """Returns what is wrong, or None, and the bug that started. Counts the operator's work in `done`."""
    correct = Run(drd, folder, seed, service, 0)
    done.update(correct.actions())
    done["runs with a snapshot"] += bool(correct.printed("snapshot of"))
    done["summaries with a snapshot"] += correct.claims_snapshot()
    complaint = complaint_of(correct, ["passed"])
    bug = service["freedom"][0]
    if correct.is_in_burst(correct.printed("snapshot of")) and not correct.claims_snapshot():
        complaint = complaint or "the summary lacks the snapshot that the operator forced"
    if failed := correct.printed(f"DRD (failed ({ACTION}).*)"):
        complaint = complaint or failed[2][:200]
    if complaint or bug == "NO_BUG":
        return complaint, "NO_BUG"

    faulty = Run(drd, folder, seed, service, correct.ready())
    injected = faulty.printed("injected")
    if not injected:
        return complaint_of(faulty, ["passed"]), "NO_BUG"
    if not faulty.printed("DRD ready") or float(injected[1]) < float(faulty.printed("DRD ready")[1]):
        sys.exit(f"seed {seed}: the bug started during the set-up")
    return complaint_of(faulty, right_verdicts(faulty, service)), bug


def main():
    build, seeds = Path(sys.argv[1]).resolve(), sys.argv[2:]
    drd = Path(os.environ.get("DRD", build / "drd")).resolve()
    right, tried, done = collections.Counter(), collections.Counter(), collections.Counter()
    taken = set()
    for seed in seeds:
        folder = Path(f"seed{seed.replace(':', '-')}").resolve()
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        service = described(build / "tests/nodes/control", seed.split(":")[0])
        complaint, bug = try_seed(drd, folder, seed.split(":")[-1], service, done)
        taken.update([bug, *service["freedom"][1:]])
        tried[PROMISES.get(bug, "passed")] += 1
        right[PROMISES.get(bug, "passed")] += not complaint
        if complaint:
            print(f"seed {seed}, {bug}: {complaint}", flush=True)
        elif seed != os.environ.get("KEEP"):
            shutil.rmtree(folder)

    freedoms = re.findall(r"^FREEDOM\(\w+, (\w+)", Path(__file__).with_name("freedoms.def").read_text(), re.M)
    print("never taken:", " ".join(name for name in freedoms if name not in taken) or "none")
    print("without bugs:", ", ".join(f"{name} {done[name]}" for name in sorted(done)))
    parts = ", ".join(f"{verdict} {right[verdict]} of {tried[verdict]}" for verdict in sorted(tried))
    print(f"right in {right.total()} of {len(seeds)} runs ({parts})")
    return right.total() < len(seeds)


if __name__ == "__main__":
    sys.exit(main())

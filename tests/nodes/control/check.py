"""check.py BUILD SEED...: tests the control service with these seeds, in the current directory.

Prints a line for each wrong verdict, and the score. Keeps the folders of those seeds, each with its runs in .drd.
A seed with a bug runs twice: the run without the bug shows when DRD's set-up ends, and the bug starts after that.
DRD in the environment names another drd.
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
}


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

    def printed(self, pattern):
        """Returns the first such line, with its time in milliseconds as group 1."""
        return re.search(rf"(\d+\.\d+) s +\| {pattern}", self.output)

    def ready(self):
        """Returns the time of day at which the set-up ended."""
        ready = self.printed("DRD ready")
        # A node may be delayed between its clock reading and its line, which makes the time of day seem earlier.
        starts = re.findall(r"(\d+\.\d+) s +\| started at (\d+)", self.output[: ready.start()])
        return max(int(day) + round(1000 * (float(ready[1]) - float(time))) for time, day in starts)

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
    return None if verdict in right else f"{verdict} instead of {right[0]}: {reason[:200]}"


def try_seed(drd, folder, seed, service):
    """Returns what is wrong, or None, and the bug that started."""
    correct = Run(drd, folder, seed, service, 0)
    complaint = complaint_of(correct, ["passed"])
    bug = service["freedom"][0]
    if complaint or bug == "NO_BUG":
        return complaint, "NO_BUG"

    faulty = Run(drd, folder, seed, service, correct.ready())
    injected = faulty.printed("injected")
    if not injected:
        return complaint_of(faulty, ["passed"]), "NO_BUG"
    if not faulty.printed("DRD ready") or float(injected[1]) < float(faulty.printed("DRD ready")[1]):
        sys.exit(f"seed {seed}: the bug started during the set-up")
    # A reader may see a loss before the final checks do.
    is_read_early = PROMISES[bug] == "durable" and "CLAIMS_LINEARIZABLE" in service["freedom"]
    return complaint_of(faulty, [PROMISES[bug], "linearizable"] if is_read_early else [PROMISES[bug]]), bug


def main():
    build, seeds = Path(sys.argv[1]).resolve(), [int(seed) for seed in sys.argv[2:]]
    drd = Path(os.environ.get("DRD", build / "drd")).resolve()
    right, tried = collections.Counter(), collections.Counter()
    taken = set()
    for seed in seeds:
        folder = Path(f"seed{seed}").resolve()
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        service = described(build / "tests/nodes/control", seed)
        complaint, bug = try_seed(drd, folder, seed, service)
        taken.update([bug, *service["freedom"][1:]])
        tried[PROMISES.get(bug, "passed")] += 1
        right[PROMISES.get(bug, "passed")] += not complaint
        if complaint:
            print(f"seed {seed}, {bug}: {complaint}", flush=True)
        else:
            shutil.rmtree(folder)

    freedoms = re.findall(r"^FREEDOM\(\w+, (\w+)", Path(__file__).with_name("freedoms.def").read_text(), re.M)
    print("never taken:", " ".join(name for name in freedoms if name not in taken) or "none")
    parts = ", ".join(f"{verdict} {right[verdict]} of {tried[verdict]}" for verdict in sorted(tried))
    print(f"right in {right.total()} of {len(seeds)} runs ({parts})")
    return right.total() < len(seeds)


if __name__ == "__main__":
    sys.exit(main())

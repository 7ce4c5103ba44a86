"""Plays a team's history with the recipes of the manual, and checks each answer of DRD against the truth.

    control.py BUILD SEED... [--short] [--keep FOLDER]

A flaky bug arrives, is found by bisection, and is accepted. Harmless commits follow, and a second bug. Both bugs are
fixed, and the first one returns. Every job has a fresh clone, and its folder is gone when somebody opens its artifact.
"""

import argparse
import dataclasses
import json
import os
import pathlib
import random
import re
import shutil
import subprocess
import sys
import tempfile

from project import BUGS, HIDES, Project

ROOT = pathlib.Path(__file__).resolve().parents[3]
JOBS_MOST = 60  # A bug that shows in one run of four stays hidden in 3 of 100 million such series.


def recipe(page, heading):
    """The first block of code below a heading."""
    section = (ROOT / "docs" / page).read_text().split(f"# {heading}\n", 1)[1]
    return re.sub(r"(?m)^    ", "", re.search(r"(?m)(^    .*\n)+", section).group())


@dataclasses.dataclass
class Job:
    commit: str
    is_red: bool
    log: str
    struck: set  # the bugs that showed
    runs: list  # the published files, without receipts


class Team:
    def __init__(self, build, seed, folder, is_short):
        self.random = random.Random(seed)
        self.folder = folder
        self.is_short = is_short
        self.counts = {}
        self.wrong = []
        self.sightings = {}  # the commits at which each bug showed
        self.artifacts = folder / "artifacts"
        self.artifacts.mkdir()

        tools = folder / "bin"
        tools.mkdir()
        (tools / "drd").symlink_to(build / "drd")
        shutil.copy(ROOT / "src/show/packaging/drd-ci", tools)
        self.path = f"{tools}:{os.environ['PATH']}"

        # A client that never gives up makes the script wait until the timeout after a crash.
        waits_for_ever = not is_short and self.random.random() < 0.5
        self.project = Project(folder / "origin", 1000000 if waits_for_ever else 8000)
        self.test = recipe("ci.md", "Record the test itself")
        if waits_for_ever:
            self.test = self.test.replace("--timeout 300", "--timeout 12")

    def check(self, what, is_right, details):
        right, total = self.counts.get(what, (0, 0))
        self.counts[what] = (right + bool(is_right), total + 1)
        if not is_right:
            self.wrong.append(f"{what}: {details}")

    def clone(self, user, commit):
        """A built checkout, and a function that runs a script in it with that user's home and cache."""
        home = pathlib.Path(tempfile.mkdtemp(prefix=user, dir=self.folder))
        (home / "tmp").mkdir()
        checkout = home / "cluster"
        environment = {"PATH": self.path, "HOME": str(home), "TMPDIR": str(home / "tmp")}

        def run(script, **variables):
            streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
            command = ["sh", "-ec", script]
            return subprocess.run(command, cwd=checkout, env=environment | variables, text=True, **streams)

        self.project.git("clone", "-q", ".", str(checkout))
        run(f"git checkout -q {commit}; make -s").check_returncode()
        return checkout, run

    def job(self, commit, script):
        checkout, run = self.clone("job", commit)
        truth = checkout.parent / "truth"
        truth.touch()
        done = run(script, GITHUB_SHA=commit, TRUTH=str(truth))
        struck = set(truth.read_text().split()) | ({"vote"} if "without b" in done.stdout else set())
        published = [pathlib.Path(shutil.copy(path, self.artifacts)) for path in checkout.glob("drd-runs/runs/*.drd")]
        shutil.rmtree(checkout.parent)
        runs = [path for path in published if not path.name.endswith("-passed.drd")]
        return Job(commit, done.returncode != 0, done.stdout, struck, runs)

    def test_job(self, commit):
        job = self.job(commit, self.test)
        for bug in job.struck:
            self.sightings.setdefault(bug, []).append(commit)
        if job.struck - set(self.project.known):
            self.check("a new bug turns the job red", job.is_red and "NEW" in job.log, f"{job.struck}\n{job.log}")
        else:
            self.check("the job stays green without a new bug", not job.is_red, f"{job.struck}\n{job.log}")
        return job

    def test_until(self, commit, bug):
        """Repeats a commit's job until that bug shows."""
        for _ in range(JOBS_MOST):
            job = self.test_job(commit)
            if bug in job.struck:
                return job
        raise SystemExit(f"the bug {bug} did not show in {JOBS_MOST} jobs")

    def search_job(self, commit, must_be_red):
        script = recipe("ci.md", "Search in every job").replace("--for 2min", "--for 30s")
        job = self.job(commit, script)
        for path in job.runs:  # The history below counts the test's jobs alone.
            path.unlink()
        self.check("a search is red only for a new bug", job.is_red == must_be_red, job.log)

    def bisect(self, job, good, introduced):
        _, run = self.clone("developer", job.commit)
        script = recipe("drd-explain.md", "Find the commit that introduced a bug")
        if self.is_short:
            script = script.replace("--runs 70", "--runs 40")
        done = run(script.replace("BAD", job.commit).replace("GOOD", good))
        self.check("bisection names the commit", f"{introduced} is the first bad commit" in done.stdout, done.stdout)

    def verify(self, job, commit, is_fixed):
        _, run = self.clone("developer", commit)
        done = run(recipe("ci.md", "Verify the fix").replace("RUN.drd", str(job.runs[0])))
        if is_fixed:
            self.check("a fix is CURED", done.returncode == 0 and "\nCURED" in done.stdout, done.stdout)
        else:
            self.check("a harmless commit is no cure", done.returncode == 1 and "\nFAILS" in done.stdout, done.stdout)

    def look(self, job):
        """The artifact names its commit, and a clone of that commit has its source."""
        _, run = self.clone("developer", job.commit)
        shown = run(f"drd show {job.runs[0]}; drd explain {job.runs[0]} || true").stdout
        self.check(
            "an artifact has its commit and source", job.commit[:7] in shown and re.search(r"\d \| ", shown), shown
        )

    def history_check(self, bug, line):
        _, run = self.clone("nightly", "main")
        groups = json.loads(run(f"drd triage --json {self.artifacts} 2>/dev/null || true").stdout)["groups"]
        group = next((g for g in groups if g["fingerprint"]["value"] in line), {})
        found = [group.get(key) for key in ("first_commit", "last_commit", "count")]
        seen = self.sightings[bug]
        self.check("triage has the bug's history", found == [seen[0], seen[-1], len(seen)], f"{found}, not {seen}")

    def harmless(self, count):
        commits = [self.project.edit(self.random.choice(["comment", "function"])) for _ in range(count)]
        return commits[-1] if commits else None

    def introduce(self, bug):
        self.project.bugs.add(bug)
        return self.project.commit(f"Introduce {bug}")

    def fix(self, bug):
        self.project.bugs.remove(bug)
        self.project.known.pop(bug, None)
        return self.project.commit(f"Fix {bug}")

    def play(self):
        project = self.project
        first = self.random.choice([name for name, bug in BUGS.items() if bug.is_flaky])
        second = self.random.choice([name for name in BUGS if name not in (first, HIDES.get(first))])
        # A statement that both moves and changes is NEW by design, so one history does only one of these.
        refactoring = self.random.choice(["move", "move", "rename"])
        print(f"{first}, then {second}; {refactoring}", flush=True)

        good = project.commit("Begin")
        self.test_job(good)
        self.harmless(self.random.randint(0, 1 if self.is_short else 3))
        introduced = self.introduce(first)
        found = self.test_until(self.harmless(self.random.randint(1, 1 if self.is_short else 3)), first)
        self.look(found)
        self.bisect(found, good, introduced)

        project.known[first] = "".join(re.findall(r"(?m)^   (4:.*\n)", found.log))
        line = project.known[first]
        project.commit(f"Accept {first}")
        for kind in [refactoring] if self.is_short else ["comment", refactoring, "function", refactoring]:
            head = project.edit(kind)
            self.test_until(head, first)
        if not self.is_short:
            self.search_job(head, must_be_red=False)
            self.verify(found, head, is_fixed=False)

        found_second = self.test_until(self.introduce(second), second)
        self.fix(second)
        self.test_job(self.fix(first))
        self.verify(found, "main", is_fixed=True)
        if not self.is_short:
            self.verify(found_second, "main", is_fixed=True)

        returned = self.introduce(first)
        self.test_until(returned, first)
        if refactoring == "move" or first == "vote":  # A renamed statement begins a new group.
            self.history_check(first, line)
        if not self.is_short:
            self.search_job(returned, must_be_red=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("seeds", type=int, nargs="+")
    parser.add_argument("--short", action="store_true", help="leave out the searches, and most harmless commits")
    parser.add_argument("--keep", type=pathlib.Path, help="work in this folder, and leave the files there")
    options = parser.parse_args()

    counts = {}
    for seed in options.seeds:
        folder = pathlib.Path(tempfile.mkdtemp(prefix=f"team{seed}-", dir=options.keep)).resolve()
        print(f"seed {seed}: ", end="")
        team = Team(options.build.resolve(), seed, folder, options.short)
        try:
            team.play()
        finally:
            for text in team.wrong:
                print(f"WRONG, seed {seed}: {text}", flush=True)
            if not options.keep:
                shutil.rmtree(folder)
        for what, (right, total) in team.counts.items():
            before = counts.get(what, (0, 0))
            counts[what] = (before[0] + right, before[1] + total)

    for what, (right, total) in counts.items():
        print(f"{right:4} of {total:<4} {what}")
    return any(right < total for right, total in counts.values())


if __name__ == "__main__":
    sys.exit(main())

"""Checks that explain, log, show, diff, blame, sql and triage agree about each run, and that DRD accepts each command
that a first screen suggests.

Works on copies of the runs. Prints one line for each disagreement, and totals. Exits with status 1 if there is one.
"""

import argparse
import csv
import json
import os
import re
import shlex
import shutil
import sys
import tempfile
from collections import Counter
from pathlib import Path
from subprocess import DEVNULL, PIPE, Popen, TimeoutExpired

NAME = r"[\w.#/:-]+@\d+(?:\.\d+)?"
# These name events on purpose: the inputs that drd whatif changes, the calls of a step, and the stop of a replay.
EVENT = re.compile(rf"(?:(?:chosen|set|drawn|number|to \S+|to a client)\s+at|--until)\s+'?{NAME}")
SUGGESTION = re.compile(r"^(?:[a-zA-Z ]+:|   REPRODUCE) +(drd .*)$", re.M)
RAFT_MESSAGES = """SELECT count(*) FROM message WHERE type IN ('RequestVote', 'RequestVoteResult', 'AppendEntries',
    'AppendEntriesResult', 'InstallSnapshot', 'InstallSnapshotResult', 'TimeoutNow')"""
ANSWERS = (0, 1, 2)  # exit statuses
NOTHING, CANNOT = 5, 125
OUTCOMES = {"healthy": "passed", "broken": "unchecked", "possible": "unchecked"}  # of the kinds of drd triage
SEARCHES = {"verify": ["--runs", "1", "--jobs", "1"], "shrink": ["--jobs", "1"]}
SEARCH_SECONDS = 1  # A search that still runs after this time has accepted the run.


class Refused(Exception):
    """A command gave no answer."""


def section(text, heading):
    return "".join(re.findall(rf"^{heading}\b.*\n(?: .*\n)*", text, re.M))


def message_count(text):
    found = re.search(r"([\d,]+)\s+Raft\s+message", text)
    return int(found[1].replace(",", "")) if found else 0


def values_of(document, key):
    """Yields the strings that this key has anywhere in a JSON document."""
    if isinstance(document, dict):
        if isinstance(document.get(key), str):
            yield document[key]
        document = list(document.values())
    if isinstance(document, list):
        for item in document:
            yield from values_of(item, key)


class Run:
    """One run, and the answers that several checks need."""

    def __init__(self, options, original, copy):
        self.options, self.original, self.path = options, original, copy
        shutil.copyfile(original, copy)
        # The first command may add the facts of probes to the run.
        self.explanation = self.text("explain", "-v", copy)
        self.screen = re.split(r"^[A-Z]{3}[A-Z ]{7} ", self.explanation, maxsplit=1, flags=re.M)[0]
        self.explained = self.json("explain", copy)
        self.shown = self.json("show", copy)
        self.story = self.log()
        self.rows = set(re.findall(rf"^{NAME}", self.story, re.M))
        self.step_names = re.findall(rf"^{NAME}", self.log("--kind", "step"), re.M)
        self.steps = [json.loads(line) for line in self.log("--kind", "step", "--json").splitlines()]
        self.names = self.rows | set(self.step_names)
        self.tried = {f"drd explain {copy}"}

    def text(self, *words, statuses=ANSWERS, seconds=None):
        command = [self.options.drd, *map(str, words)]
        with Popen(command, stdin=DEVNULL, stdout=PIPE, stderr=PIPE, errors="replace") as process:
            try:
                output, errors = process.communicate(timeout=seconds)
            except TimeoutExpired:
                process.terminate()
                return process.communicate()[0]
        if process.returncode not in statuses:
            raise Refused(f"drd {shlex.join(command[1:])}: status {process.returncode}: {errors.splitlines()[-1:]}")
        return output

    def json(self, command, *words, statuses=ANSWERS):
        return json.loads(self.text(command, "--json", *words, statuses=statuses) or "null")

    def log(self, *words):
        return self.text("log", *words, self.path, statuses=(0, NOTHING))

    def sql(self, query):
        return list(csv.reader(self.text("sql", "--csv", self.path, query).splitlines()))[1:]


class Checker:
    """Compares the answers about one run after another."""

    def __init__(self):
        self.totals = Counter()
        self.disagreements = 0
        self.subject = None

    def wrong(self, text):
        print(f"{self.subject}: {text}", flush=True)
        self.disagreements += 1

    def same(self, topic, what, **answers):
        self.totals[topic] += 1
        first, *others = answers.values()
        if any(other != first for other in others):
            self.wrong(f"{what}: " + ", ".join(f"{who} {str(answer)[:200]}" for who, answer in answers.items()))

    def among(self, topic, what, items, known):
        items = set(items)
        self.totals[topic] += len(items)
        if items - known:
            self.wrong(f"{what}: {len(items - known)}, such as {sorted(items - known, key=str)[:4]}")

    def names(self, where, text, known):
        self.among("names", f"names in {where} that log lacks", re.findall(NAME, EVENT.sub("", text)), known)

    def check_steps(self, run):
        self.same("counts", "steps", text=len(run.step_names), json=len(run.steps))
        logged = {(row["step"]["name"], row["step"]["node"], row["step"]["text"]) for row in run.steps}
        listed = set(map(tuple, run.sql("SELECT event, node, text FROM step")))
        self.among("steps", "steps of log that sql lacks", logged, listed)

    def check_explanation(self, run):
        if len(re.findall(r"^EVENTS\b", run.explanation, re.M)) > 1:
            self.wrong("explain repeats EVENTS")
        self.names("explain --json", " ".join(values_of(run.explained, "step")), run.names)
        self.names("the first screen", " ".join(re.findall(rf"^ *({NAME})  ", run.screen, re.M)), run.names)
        evidence = re.findall(rf"^.{{11}}(?:{NAME}|term .*)", section(run.explanation, "EVENTS"), re.M)
        self.names("EVENTS", " ".join(evidence), run.names)
        self.names("a broken rule", " ".join(re.findall(rf"({NAME}) +\[T\d\d", run.explanation)), run.names)

        chain = re.findall(rf"^.{{11}}\d+[ >]+({NAME})", section(run.explanation, "CHAIN"), re.M)
        self.names("CHAIN", " ".join(chain), run.rows)
        if chain:
            self.among("names", "steps that only JSON has", values_of(run.explained["chain"], "step_name"), set(chain))

    def check_cause(self, run):
        cause = run.explained.get("cause") or {}
        if cause.get("step") not in run.step_names:
            return
        shown = run.text("show", f"{run.path}@{cause['step']}")
        self.among("names", "show lacks the step", [cause["step"]], set(re.findall(NAME, shown)))
        marked = re.findall(rf"^({NAME}) .*<-- (T\d\d)", run.story, re.M)
        self.same("causes", "the broken rule", explain=[(cause["step"], cause["class"])], log=marked)

    def check_counts(self, run):
        counts = {
            "sql": int(run.sql(RAFT_MESSAGES)[0][0]),
            "show": message_count(run.text("show", run.path)),
            "show_json": run.shown["raft_messages"],
            "explain_json": run.explained["checked"]["raft_messages"],
        }
        if message_count(section(run.explanation, "CHECKED")):
            counts["explain"] = message_count(section(run.explanation, "CHECKED"))
        self.same("counts", "Raft messages", **counts)
        rows = int(run.sql("SELECT count(*) FROM message")[0][0])
        self.same("counts", "all messages", sql=rows, show=sum(run.shown["messages"].values()))

    def check_nodes(self, run):
        """After the last step, show has each node as log left it."""
        if not run.steps:
            return
        latest = {row["step"]["node"]: row for row in run.steps}
        ends = {process["process"]: process["end_ns"] for process in run.shown["processes"]}
        moment = f"{run.path}@{run.step_names[-1]}"
        cluster = run.json("show", moment).get("cluster", [])
        for node in cluster:
            row = latest.get(node["node"])
            if not row:
                continue
            has_exited = row is not run.steps[-1] and 0 < (ends[row["process"]] or 0) < run.steps[-1]["time_ns"]
            if row["step"]["kind"] == "stop" or has_exited:
                self.same("stopped nodes", f"{node['node']} has stopped", log=True, show=node["down"])
            self.same("nodes", f"the term of {node['node']}", log=row["step"]["after"]["term"], show=node["term"])
        running = re.findall(r"^\S+ +(?:leader|candidate|follower|non-voter) ", run.text("show", moment), re.M)
        if len(running) > sum(not node["down"] for node in cluster):
            self.wrong("show gives a role to a node that has stopped")

    def check_blame(self, run):
        verdict = run.explained["verdict"]
        committed = max((int(row["step"]["after"]["commit"] or 0) for row in run.steps), default=0)
        index = verdict.get("index") or committed
        if not index:
            return
        self.names("blame", run.text("blame", run.path, index, statuses=(0, NOTHING)), run.names)
        if verdict.get("property") != "State Machine Safety":
            return
        blamed = {
            (entry["term"], entry["text"], event["node"])
            for entry in run.json("blame", run.path, index)["entries"]
            for event in entry["committed"] + entry["applied"]
        }
        sides = [(verdict["entries"][event["side"]], event["node"]) for event in verdict["events"]]
        explained = [(entry["term"], entry["text"], node) for entry, node in sides]
        self.among("entries", "commits of explain that blame lacks", explained, blamed)

    def check_triage(self, run):
        triaged = run.json("triage", run.path, statuses=(*ANSWERS, CANNOT))["runs"][0]
        self.same("counts", "events", show=run.shown["events"], triage=triaged["events"])
        outcome = OUTCOMES.get(triaged["kind"], "failed")
        if triaged["kind"] != "rule":  # A broken rule fails a run only in a search with faults.
            self.same("causes", "the outcome", explain=run.explained["outcome"], triage=outcome)
        fingerprint = run.explained.get("fingerprint")
        if fingerprint and triaged["fingerprint"]:
            explained = f"{fingerprint['algorithm']}:{fingerprint['value']}"
            self.same("causes", "the fingerprint", explain=explained, triage=triaged["fingerprint"])
        text = run.text("triage", run.path, statuses=(*ANSWERS, CANNOT))
        if triaged["kind"] == "violation":
            self.names("triage", text, run.names)
        self.try_suggestions(run, text)

    def check_grade(self, run):
        verdict = run.explained["verdict"]
        if "seen" not in verdict:
            return
        words = re.search(r"^VERDICT +(.*)", run.explanation, re.M)[1]
        self.same(
            "grades",
            "the violation was seen",
            json=verdict["seen"],
            status=verdict["status"] == "violated",
            text=not words.startswith("possible: "),
        )
        if run.explained["outcome"] != "failed":
            self.same("grades", "the title says possible", json=not verdict["seen"], screen="possible: " in run.screen)

    def check_diff(self, run, other):
        if not run.steps:
            return
        compared = other and other.steps and run.json("diff", run.path, other.path, statuses=(*ANSWERS, CANNOT))
        if not compared or "a" not in compared or compared["not_compared"]:
            other, compared = run, run.json("diff", run.path, run.path)
        self.same("counts", "Raft messages", show=run.shown["raft_messages"], diff=compared["a"]["raft_messages"])

        text = run.text("diff", "-U", "0", run.path, other.path)
        head = re.search(r"^A  .*: (\d+) nodes, .*", text, re.M)
        if head:
            self.same("counts", "Raft messages", show=run.shown["raft_messages"], diff=message_count(head[0]))
            self.same("nodes", "nodes", explain=run.explained["checked"]["nodes"], diff=int(head[1]))
        self.names("A of diff", " ".join(re.findall(rf"^  - ({NAME})", text, re.M)), run.names)
        self.names("B of diff", " ".join(re.findall(rf"^  \+ ({NAME})", text, re.M)), other.names)
        screen = text[: head.start()] if head else text
        self.names("the first screen of diff", screen, run.names | other.names)
        self.try_suggestions(run, screen)
        self.check_divergence(run.explained["verdict"], compared["a"].get("diverged"))

    def check_divergence(self, verdict, diverged):
        if verdict["status"] == "none":
            self.same("entries", "the logs diverge", explain=None, diff=diverged)
        if verdict.get("property") != "State Machine Safety":
            return
        self.same("entries", "the first index", explain=verdict["index"], diff=diverged and diverged["index"])
        if diverged:
            held = {(entry["term"], node) for entry in diverged["entries"] for node in entry["nodes"]}
            explained = [(verdict["entries"][event["side"]]["term"], event["node"]) for event in verdict["events"]]
            self.among("entries", "commits of explain that diff lacks", explained, held)

    def try_suggestions(self, run, screen):
        for line in SUGGESTION.findall(screen):
            command, *words = shlex.split(line)[1:]
            if line in run.tried or (command in SEARCHES and run.options.no_searches):
                continue
            run.tried.add(line)
            if "--gdb" in words:
                words += ["--gdb-args", "-batch -readnever"]
            self.totals["commands"] += 1
            statuses = ANSWERS if command in ("explain", "diff", "replay", "verify") else (0,)
            try:
                seconds = SEARCH_SECONDS if command in SEARCHES else None
                run.text(command, *SEARCHES.get(command, []), *words, statuses=statuses, seconds=seconds)
            except Refused as refusal:
                # Only a trial shows that this machine lacks a file which was prepared before the recording.
                if "the old build does not run" not in str(refusal):
                    self.wrong(f"a screen suggests {refusal}")

    def check(self, run, previous):
        self.check_steps(run)
        self.check_explanation(run)
        self.check_cause(run)
        self.check_counts(run)
        self.check_nodes(run)
        self.check_blame(run)
        self.check_triage(run)
        self.check_grade(run)
        self.check_diff(run, previous)
        self.try_suggestions(run, run.screen)
        self.totals["runs"] += 1


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("drd", type=os.path.abspath, help="the program")
    parser.add_argument("runs", nargs="+", type=Path, help="runs, or directories with runs")
    parser.add_argument("--no-searches", action="store_true", help="do not try drd verify and drd shrink")
    options = parser.parse_args()
    paths = [run for path in options.runs for run in (sorted(path.rglob("*.drd")) if path.is_dir() else [path])]
    paths = [path.resolve() for path in paths if not path.is_dir()]

    checker, previous = Checker(), None
    with tempfile.TemporaryDirectory() as scratch:
        os.chdir(scratch)
        os.environ.update(DRD_STORE=f"{scratch}/store", XDG_CACHE_HOME=f"{scratch}/cache")
        for number, path in enumerate(paths):
            checker.subject = path
            try:
                run = Run(options, path, f"{number}.drd")
                checker.check(run, previous)
                previous = run
            except Refused as refusal:
                checker.wrong(refusal)
    print("compared: " + ", ".join(f"{count} {topic}" for topic, count in sorted(checker.totals.items())))
    return 1 if checker.disagreements or not paths else 0


if __name__ == "__main__":
    sys.exit(main())

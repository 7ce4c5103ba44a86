#!/usr/bin/env python3
"""Edits one line of a correct Raft at random, finds a run that fails, and looks for that line in DRD's answers.

    drill.py BUILD DIRECTORY [--seed N] [--count N]

DIRECTORY gets a folder for each failing edit, with its sources, run and answers. Edits that it already has are only
asked about again, so two builds can be compared. The default Raft is tests/nodes/council.
"""

import argparse
import json
import os
import random
import re
import resource
import shutil
import statistics
import subprocess
from pathlib import Path

COUNCIL = Path(__file__).resolve().parent.parent / "nodes/council"
SCREEN_LINES = {"explain": 24, "why": 40}
TIMED_OUT = 124
REPLACEMENTS = {
    r" >= ": " > ",
    r" > ": " >= ",
    r" <= ": " < ",
    r" < ": " <= ",
    r" == ": " != ",
    r" != ": " == ",
    r" && ": " || ",
    r" \|\| ": " && ",
    r" ?[+-] ?1\b": "",
    r"\bmax\(": "min(",
    r"\bmin\(": "max(",
    r"\btrue\b": "false",
}
OPERAND = r"[\w.\[\]*>-]+"
SIMPLE_STATEMENT = re.compile(rf"\s+{OPERAND}( \+?= .*[^{{(]|\+\+;?|\(.*\);?)$")
PLAIN_COPY = re.compile(rf"(\s+{OPERAND} :?= {OPERAND}(?:\(\))?)(;?)$")
FUNCTION_HEAD = re.compile(r"(?:func (?:\(.*?\) )?|\s*(?:pub )?fn |\w[^(]*[ *])(\w+)[(<]")
# A program without one of its locks has no defined behaviour.
UNTOUCHED = re.compile(r"[lL]ock\(|^\s*(//|/?\* )|^\S")


def changes_of(text):
    for pattern, replacement in REPLACEMENTS.items():
        for found in re.finditer(pattern, text):
            yield text[: found.start()] + replacement + text[found.end() :]
    if copy := PLAIN_COPY.match(text):
        yield f"{copy[1]} + 1{copy[2]}"


def edits_of(lines, with_deletions):
    function = None
    for number, text in enumerate(lines, 1):
        if text.startswith("#[cfg(test)]"):
            return
        if head := FUNCTION_HEAD.match(text):
            function = head[1]
        elif function and not UNTOUCHED.search(text):
            deletion = [""] if with_deletions and SIMPLE_STATEMENT.match(text) else []
            for new in [*changes_of(text), *deletion]:
                yield {"line": number, "function": function, "old": text, "new": new}


def shell(command, folder, seconds=300):
    return subprocess.run(
        ["timeout", str(seconds), "sh", "-c", command],
        cwd=folder,
        env={**os.environ, "DRD_STORE": f"{folder}/.store"},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
        check=False,
    )


def outcome_of(options, folder, lines):
    """Builds and runs a copy of the project. A failed run stays in first.drd."""
    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(options.project, folder)
    (folder / ".git").mkdir(exist_ok=True)
    (folder / options.file).write_text("\n".join(lines))
    if shell(options.compile, folder).returncode:
        return "does not build"
    for seed in range(1, options.runs + 1):
        simulate = f"rm -f first.drd; drd simulate --seed {seed} --limit 120 -o first.drd -- {options.test}"
        status = shell(simulate, folder, options.seconds).returncode
        if status == TIMED_OUT or not (folder / "first.drd").exists():
            return "leaves no run"
        if status:
            return "fails"
    return "passes"


def cases_make(options):
    lines = (options.project / options.file).read_text().split("\n")
    outcome = outcome_of(options, options.directory / "unchanged", lines)
    if outcome != "passes":
        raise SystemExit(f"without any edit, the test {outcome}")

    edits = list(edits_of(lines, not options.no_deletions))
    random.Random(options.seed).shuffle(edits)
    made = 0
    while edits and made < options.count:
        edit = {**edits.pop(), "file": Path(options.file).name}
        folder = options.directory / f"{made + 1:02}"
        edited = [edit["new"] if number == edit["line"] else text for number, text in enumerate(lines, 1)]
        if outcome_of(options, folder, edited) == "fails":
            (folder / "edit.json").write_text(json.dumps(edit))
            made += 1


def processor_seconds():
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def answers_read(folder):
    """A run keeps some answers, so the commands get a new copy of it."""
    shutil.copyfile(folder / "first.drd", folder / "run.drd")
    seen = []
    for command, lines in SCREEN_LINES.items():
        result = shell(f"XDG_CACHE_HOME=$PWD/.cache exec drd {command} run.drd", folder)
        if result.returncode == TIMED_OUT or result.returncode < 0:
            print(f"{folder.name} drd {command} timed out or crashed (status {result.returncode})")
        output = result.stdout
        (folder / f"{command}.txt").write_text(output)
        seen += output.split("\n")[:lines]
    shutil.rmtree(folder / ".cache", ignore_errors=True)
    return "\n".join(seen)


def is_shown(edit, answers):
    """A deleted line cannot be shown, so its function counts."""
    if not edit["new"]:
        return bool(re.search(rf"\b(in|by) \S*\b{edit['function']}\b", answers))
    return bool(re.search(rf"\b{re.escape(edit['file'])}:{edit['line']}\b|^>? *{edit['line']} \|", answers, re.M))


def cases_score(directory):
    results = {"changed": [], "deleted": []}
    seconds = []
    for path in sorted(directory.glob("*/edit.json")):
        edit = json.loads(path.read_text())
        before = processor_seconds()
        shown = is_shown(edit, answers_read(path.parent))
        seconds.append(processor_seconds() - before)
        kind = "changed" if edit["new"] else "deleted"
        results[kind].append(shown)
        text = (edit["new"] or edit["old"]).strip()
        verdict = "shown " if shown else "missed"
        print(f"{path.parent.name} {verdict} {seconds[-1]:4.1f} s {kind} {edit['line']:4} {text[:90]}", flush=True)
    if not seconds:
        raise SystemExit("no edit made the test fail")
    counts = "; ".join(f"{kind}: {sum(shown)} of {len(shown)}" for kind, shown in results.items())
    print(f"{counts}; median of both commands: {statistics.median(seconds):.1f} s")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path)
    parser.add_argument("directory", type=lambda name: Path(name).resolve())
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=30, help="edits that make the test fail")
    parser.add_argument("--runs", type=int, default=2, help="simulated runs for each edit")
    parser.add_argument("--seconds", type=int, default=20, help="skip an edit whose run takes longer")
    parser.add_argument("--no-deletions", action="store_true", help="only change lines")
    parser.add_argument("--no-answers", action="store_true", help="only make the runs")
    parser.add_argument("--project", type=Path, default=COUNCIL)
    parser.add_argument("--file", default="council.go", help="the file to edit")
    parser.add_argument("--compile", default="go test -vet=off -c -o raft.test")
    parser.add_argument("--test", default="./raft.test")
    options = parser.parse_args()

    os.environ.update(PATH=f"{options.build.resolve()}:{os.environ['PATH']}", NO_COLOR="1")
    if not any(options.directory.glob("*/edit.json")):
        cases_make(options)
    if not options.no_answers:
        cases_score(options.directory)


if __name__ == "__main__":
    main()

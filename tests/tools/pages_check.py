"""What the pages of README.md, docs/ and traces/ promise, tried: pages_check.py SOURCES DRD, in a folder with a copy of traces/.

links     lead to files and headings that are there
index     docs/README.md lists every page, and README.md links to it
commands  of drd take their options: each is asked with --help before its first word that is no option, and before "--"
outputs   of commands on the runs of traces/ are shown as they are: the lines below "$ drd ...", where "..." stands for some
options   in a table headed "option of `drd COMMAND`" are spelled as in its help, with the same defaults; each main command has such a table
messages  of docs/troubleshooting.md are in the program
keywords  that the parser of probe files accepts are in docs/probe-files.md
guides    that the index lists are followed by a test, and so is every page with a "$ " command that needs more than traces/

pages_check.py SOURCES DRD PAGE[#HEADING] [--prompted] [--outputs=FILE] ['OLD=>NEW']... follows a guide instead: it runs every command of the page or
section (PAGE# is the text before the first section), with OLD replaced, and compares the lines that are shown. With --prompted, it runs only
the commands after a "$ ", and not the patterns for the reader's own files. The last command's output is left in the files out and err.
With --outputs, a command that an earlier guide left in FILE does not run again, and the others are added to FILE. So pages can share a search.
"""

import glob
import json
import os
import re
import shlex
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from typing import NamedTuple

sources, drd = sys.argv[1:3]
start = os.getcwd()
failed = 0
INDEX = "docs/README.md"
MAIN_COMMANDS = "catch record replay explain why diff triage verify simulate explore shrink report autopsy log show sql".split()


def wrong(words: str) -> None:
    global failed
    failed += 1
    print(words)


def pages() -> Iterator[str]:
    yield "README.md"
    yield "traces/README.md"
    for folder, _, names in sorted(os.walk(os.path.join(sources, "docs"))):
        for name in sorted(names):
            if name.endswith(".md"):
                yield os.path.relpath(os.path.join(folder, name), sources)


def text(page: str) -> str:
    with open(os.path.join(sources, page), encoding="utf-8") as file:
        return file.read()


def prose(page: str) -> str:
    """The page without its code."""
    return re.sub(r"^```.*?^```|^    [^\n]*$", "", text(page), flags=re.M | re.S)


def anchors(page: str) -> set[str]:
    """The names of headings, as GitHub makes them."""
    found = set()
    for heading in re.findall(r"^#+ (.*)$", prose(page), re.M):
        plain = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", heading).lower()
        found.add(re.sub(r"[^\w\- ]", "", plain).replace(" ", "-"))
    return found


def links(markdown: str) -> list[str]:
    return re.findall(r"\]\(([^)\s]+)\)", markdown)


def target_of(page: str, link: str) -> str:
    path = link.partition("#")[0]
    return os.path.normpath(os.path.join(os.path.dirname(page), path)) if path else page


def linked(page: str, markdown: str) -> list[str]:
    """The files that this part of the page links to."""
    return [target_of(page, link) for link in links(markdown)]


def check_links() -> None:
    for page in pages():
        for link in links(prose(page)):
            if re.match(r"https?:", link):
                continue
            target, anchor = target_of(page, link), link.partition("#")[2]
            if not os.path.exists(os.path.join(sources, target)):
                wrong(f"{page}: {link} leads nowhere")
            elif anchor and anchor not in anchors(target):
                wrong(f"{page}: {link}: {target} has no such heading")


def check_index() -> None:
    if INDEX not in linked("README.md", prose("README.md")):
        wrong(f"README.md: no link to {INDEX}")
    for page in sorted(set(pages()) - {INDEX, *linked(INDEX, prose(INDEX))}):
        wrong(f"{page}: {INDEX} does not list this page")


def code(markdown: str) -> Iterator[list[str]]:
    """Blocks of code, without their indentation."""
    block: list[str] = []
    fence = False
    for line in markdown.splitlines() + ["end"]:
        if line.startswith("```"):
            fence = not fence
        elif fence or line.startswith("    ") or (not line and block):
            block.append(line if fence else line[4:])
            continue
        if any(block):
            yield block
        block = []


def commands(line: str) -> Iterator[list[str]]:
    """The words of each call of drd in a line of shell."""
    lexer = shlex.shlex(re.sub(r"\s#\s.*", "", line), posix=True, punctuation_chars="();<>|&")
    lexer.whitespace_split, lexer.commenters = True, ""
    words: list[str] = []
    try:
        for word in [*lexer, ";"]:
            if set(word) <= set("();<>|&"):
                if "drd" in words:
                    yield words[words.index("drd") + 1 :]
                words = []
            else:
                words.append(word)
    except ValueError:
        return  # a quote that another line closes


def check_options(page: str, words: list[str]) -> None:
    if words == ["shwo"]:
        return  # what a slip is answered
    if not words or not re.fullmatch(r"[a-z]+", words[0]) or any(w.startswith("[") for w in words):
        return  # a synopsis
    end = words.index("--") if "--" in words else len(words)
    if words[0] in ("bisect", "fault"):
        end = 1  # their options end at the first word that is none
    asked = [drd, *words[:end], "--help"]
    said = subprocess.run(asked, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    if said.returncode:
        wrong(f"{page}: drd {shlex.join(words)}: {said.stderr.strip()}")


def is_shown(shown: str, real: str) -> bool:
    shown, real = (re.sub(r"[\d.,]+ ([KM]iB|m?s)\b", r"N \1", line).rstrip() for line in (shown, real))
    return real.startswith(shown[:-3].rstrip()) if shown.endswith("...") else shown == real


def check_output(page: str, command: str, shown: list[str]) -> None:
    environment = {**os.environ, "PATH": os.path.dirname(drd) + ":" + os.environ["PATH"], "COLUMNS": "200"}
    said = subprocess.run(["sh", "-c", command], capture_output=True, text=True, env=environment, stdin=subprocess.DEVNULL)
    real = said.stdout.splitlines() + said.stderr.splitlines()
    at, leaves_out = 0, False
    for line in shown:
        if line.strip() == "...":
            leaves_out = True
            continue
        found = next((i for i in range(at, len(real)) if is_shown(line, real[i])), None)
        if found is None or (found != at and not leaves_out):
            wrong(f"{page}: $ {command}\n  shown: {line}\n  said:  {real[at] if at < len(real) else 'nothing more'}")
            return
        at, leaves_out = found + 1, False


def session(block: list[str], only_prompted: bool = False) -> Iterator[tuple[str, list[str]]]:
    """Each command of a block, and the output that is shown below it. A command that goes on ends its line with a backslash."""
    at = 0
    while at < len(block):
        line = block[at]
        at += 1
        while line.endswith("\\") and at < len(block):
            line = line[:-1] + block[at].strip()
            at += 1
        has_prompt = line.startswith("$ ")
        shown = []
        while has_prompt and at < len(block) and not block[at].startswith("$ "):
            shown.append(block[at])
            at += 1
        while shown and not shown[-1].strip():
            shown.pop()
        if has_prompt or (not only_prompted and re.match(r"(\w+=\S* )*(drd|go|cargo|mvn|sh|git|cd) ", line)):
            yield line.removeprefix("$ "), shown


def check_block(page: str, block: list[str]) -> None:
    for line, shown in session(block):
        for words in commands(line):
            check_options(page, words)
        if shown and re.match(r"drd .*traces/T\d\d\.drd", line):
            check_output(page, line, shown)


def constant_part(line: str) -> str:
    """The line without what differs between runs: their ids, events, durations and spacing."""
    return " ".join(re.sub(r"\b[0-9a-f]{7}\b|\S+@\d+(\.\d+)?|\d[\d.,]* ?(events|[KM]iB|[mu]?s)\b", "", line).split())


def first_missing(shown: list[str], real: list[str]) -> str | None:
    """The first shown line that the output lacks. "..." stands for any text in a line, and alone for any lines."""
    text = "".join(constant_part(line) + "\n" for line in real)
    pattern = r"(?:.*\n)*?"
    for line in map(constant_part, shown):
        pattern += r"(?:.*\n)*?" if line == "..." else ".*".join(re.escape(part.strip()) for part in line.split("...")) + r"\n"
        if not re.match(pattern, text):
            return line
    return None


class Output(NamedTuple):
    status: int
    stdout: str
    stderr: str


def run_command(command: str) -> Output:
    environment = {**os.environ, "PATH": os.path.dirname(drd) + ":" + os.environ["PATH"], "COLUMNS": "", "DRD_PAGER": ""}
    said = subprocess.run(["sh", "-c", command], capture_output=True, text=True, errors="replace", env=environment, stdin=subprocess.DEVNULL)
    return Output(said.returncode, said.stdout, said.stderr)


def check_command(command: str, shown: list[str], said: Output) -> None:
    for name, content in (("out", said.stdout), ("err", said.stderr)):
        with open(os.path.join(start, name), "w", encoding="utf-8") as file:
            file.write(content)

    # The guides are about tests that fail, so drd may report a failure, but only an error that the page shows.
    is_error = said.status in (5, 125, 126, 127, 128, 129) if "drd " in command else said.status != 0
    is_error = is_error and not (shown and shown[0].startswith("drd: "))
    missing = first_missing(shown, (said.stdout + said.stderr).splitlines())
    if is_error or missing is not None:
        wrong(f"$ {command}: status {said.status}, line not found: {missing}\n{said.stdout[:3000]}{said.stderr[:1000]}")


def read_outputs(path: str | None) -> dict[str, Output]:
    if not path or not os.path.exists(path):
        return {}
    with open(path, encoding="utf-8") as file:
        return {command: Output(*said) for command, said in json.load(file).items()}


def follow(target: str, options: list[str]) -> None:
    page, has_part, heading = target.partition("#")
    markdown = re.sub(r"<!-- source tree -->.*?<!-- end of source tree -->", "", text(page), flags=re.S)
    if heading:
        markdown = markdown.partition(f"## {heading}\n")[2]
    if has_part:
        markdown = markdown.partition("\n## ")[0]

    blocks = [textwrap.dedent("\n".join(block)).splitlines() for block in code(markdown)]  # A block may be in a list.
    steps = [step for block in blocks for step in session(block, "--prompted" in options)]
    if not steps:
        wrong(f"{target} has no commands")
    kept = next((os.path.abspath(option.partition("=")[2]) for option in options if option.startswith("--outputs=")), None)
    earlier = read_outputs(kept)
    outputs = dict(earlier)
    for typed, shown in steps:
        command = typed
        for old, _, new in (option.partition("=>") for option in options if "=>" in option):
            command = command.replace(old, new)
        if command.startswith("cd "):
            os.chdir(command[3:])
        else:
            outputs[typed] = earlier.get(typed) or run_command(command)
            check_command(command, shown, outputs[typed])
    if kept:
        with open(kept, "w", encoding="utf-8") as file:
            json.dump(outputs, file)


def check_guides() -> None:
    names = glob.glob("tests/cli/*/*", root_dir=sources)
    scripts = "".join(text(name) for name in names if name.endswith((".sh", ".inc")))
    listed = linked(INDEX, text(INDEX).partition("## Guides\n")[2].partition("\n## ")[0])
    if not listed:
        wrong(f"{INDEX} lists no guides")
    prompted = [page for page in pages() if os.path.dirname(page) == "docs" and re.search(r"^ +\$ (?!.*traces/)", text(page), re.M)]
    for page in [*prompted, *listed]:
        if not re.search(rf"\bfollow(_in \S+ \S+)? '?{re.escape(page)}", scripts):
            wrong(f"{page}: no test in tests/cli follows this guide")

    for section in text("README.md").split("\n## ")[1:]:
        heading = section.partition("\n")[0]
        if "\n    $ " in section and f"'README.md#{heading}'" not in scripts:
            wrong(f"README.md: no test in tests/cli follows the section {heading}")


def check_messages() -> None:
    """A message is what stands in quotes in the first column; "..." and words in capitals stand for others, and drd puts some together."""
    with open(drd, "rb") as file:
        program = re.sub(rb"%[-.*0-9]*(?:l*[a-z])", b"\0", file.read())
    for row in re.findall(r"^\| `([^|]*)` \|", text("docs/troubleshooting.md"), re.M):
        for part in re.split(r"\.\.\.|[:;] |\b[A-Z]{4,}\b|\bTLS\b|\bn1\b|\"3\"|\b10\b", row):
            part = part.strip(" ;:,")
            if len(part) > 7 and part.encode() not in program and part != "No such file":
                wrong(f"docs/troubleshooting.md: drd does not say: {part}")


def check_probe_keywords() -> None:
    keywords = re.findall(r"^    WORD\((\w+),", text("src/inspect/probe/file.h"), re.M)
    if not keywords:
        wrong("probe/file.h has no table of keywords")
    for keyword in keywords:
        if not re.search(rf"`{keyword}[ `]", prose("docs/probe-files.md")):
            wrong(f"docs/probe-files.md lacks the statement {keyword}")


def check_named_options() -> None:
    """An option that a command's page names by itself, as in `--seeds K`, is in the help of some command."""
    names = re.findall(r"^  ([a-z]+) ", subprocess.check_output([drd, "help", "--all"], text=True), re.M)
    helps = "".join(subprocess.check_output([drd, "help", "--all", name], text=True) for name in names)
    options = set(re.findall(r"--[a-z-]+", helps))
    for page in pages():
        for option in re.findall(r"`(--[a-z-]+)(?: [A-Z/]+)?`", prose(page)):
            if re.search(r"^#+ drd ", text(page), re.M) and page != "docs/install.md" and option not in options:
                wrong(f"{page}: no command has the option {option}")


def help_entries(command: str) -> list[str]:
    """Each option of the command's help, with its description, on one line."""
    said = subprocess.check_output([drd, "help", "--all", command], text=True)
    return [" ".join(entry.split()) for entry in re.split(r"\n(?=  (?:-\w,|   ) --)", said)[1:]]


def check_option_row(page: str, command: str, entries: list[str], row: str) -> None:
    names, effect = re.split(r"(?<!\\)\|", row)[1:3]
    for option in re.findall(r"`([^`]+)`", names.replace("\\|", "|")):
        # The description begins in lower case, so an option that lacks its ARGUMENT does not match.
        entry = next((entry for entry in entries if re.match(rf"{re.escape(option)} [a-z]", entry)), None)
        if entry is None:
            wrong(f"{page}: the help of drd {command} does not have {option}")
            continue
        for default in re.findall(r"\(default: [^)]*\)", effect):
            if default not in entry:
                wrong(f"{page}: the help of drd {command} {option} does not say {default}")


def check_option_tables() -> None:
    described = set()
    for page in pages():
        for command, rows in re.findall(r"^\| option of `drd (\w+)` \|.*\n.*\n((?:\|.*\n)+)", text(page), re.M):
            described.add(command)
            entries = help_entries(command)
            for row in rows.splitlines():
                check_option_row(page, command, entries, row)
    for command in MAIN_COMMANDS:
        if command not in described:
            wrong(f"no page has a table of the options of drd {command}")


if len(sys.argv) > 3:
    follow(sys.argv[3], sys.argv[4:])
    sys.exit(failed > 0)

check_links()
check_index()
check_named_options()
check_probe_keywords()
check_option_tables()
check_guides()
for name in pages():
    for lines in code(text(name)):
        check_block(name, lines)
check_messages()
sys.exit(failed > 0)

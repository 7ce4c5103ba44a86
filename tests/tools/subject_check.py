"""Checks that every format and drd why give a run the same subject: subject_check.py DRD RUN...

Prints how many titles and stops it has compared.
"""

import html
import json
import os
import re
import subprocess
import sys

ENVIRONMENT = dict(os.environ, COLUMNS="1000")
STOP = re.compile(r"stop [a-z ]+:?\s*drd replay .*? --until (.*) --gdb")


def ask(*command, text=None):
    done = subprocess.run(command, input=text, capture_output=True, env=ENVIRONMENT, text=True, errors="replace")
    return done.stdout


def visible(markup):
    return html.unescape(re.sub(r"<[^>]*>", "", markup))


def words(text):
    """The formats differ in blanks, and in how they show code and control characters."""
    return re.sub(r"\\x..|\\u....|\\[nrt]|\W", "", text)


def heading(markup, tag):
    return words(visible(re.search(f"<{tag}>(.*?)</{tag}>", markup).group(1)))


def check_why(drd, run, screen):
    """The answer begins with the subject or with the line that failed. Otherwise the error quotes the subject."""
    done = subprocess.run([drd, "why", "--json", run], capture_output=True, text=True, errors="replace")
    title = words(screen["title"].removeprefix("likely: "))[:30]
    if done.returncode:
        assert "DRD found no line for" in done.stderr and title in words(done.stderr), f"{run}: {done.stderr}"
        return

    answer = json.loads(done.stdout)["title"]
    lines = [f"{os.path.basename(place['file'])}:{place['line']} failed" for place in screen["places"]]
    assert title in words(answer) or answer.startswith(tuple(lines)), f"{run}: drd why is about {answer}"


def check(drd, run):
    """Returns whether the run has a title, and whether it has a stop."""
    screen = json.loads(ask(drd, "explain", "--no-source", "--json", run)).get("diagnostic")
    text = ask(drd, "explain", "--no-source", "-v", run)
    markdown = ask("cmark-gfm", text=ask(drd, "export", "--no-source", "-f", "markdown", run))
    page = ask(drd, "report", "--no-source", "-o", "-", run)
    page = page[page.index("<main>") : page.index("</main>")]
    if not screen:
        assert not re.match("error|warning", text), f"{run}: only the text has a subject"
        assert not markdown or heading(markdown, "h2") == heading(page, "h1"), f"{run}: the titles differ"
        return False, False

    title = words(screen["title"])
    assert words(text.splitlines()[0].partition(": ")[2]) == title, f"{run}: the text has another title"
    assert heading(markdown, "h2") == title, f"{run}: Markdown has another title"
    assert heading(page, "h1") == title, f"{run}: HTML has another title"
    check_why(drd, run, screen)

    stop = STOP.findall(visible(markdown))
    # The text and the page offer a replay only if this machine has the programs.
    assert STOP.findall(text) in (stop, []), f"{run}: the text has another stop"
    assert STOP.findall(visible(page)) == STOP.findall(text), f"{run}: HTML has another stop"

    for row in re.findall(r"^(?:CAUSE|DEADLOCK|STUCK|FAILED) +(.*)", text, re.MULTILINE):
        is_title = f"   [{screen['class']}, " in row  # The page states a broken rule once.
        assert words(row) in words(visible(markdown)), f"{run}: Markdown lacks {row}"
        assert is_title or words(row) in words(visible(page)), f"{run}: HTML lacks {row}"
    return True, bool(stop)


def main():
    results = [check(sys.argv[1], run) for run in sys.argv[2:]]
    print(sum(title for title, _ in results), "titles,", sum(stop for _, stop in results), "stops")


if __name__ == "__main__":
    main()

"""A report answers a reader who has neither DRD nor the run, and it agrees with the terminal."""

import json
import re
import subprocess

from page import Page
from panes import drd

LAPTOP = (1280, 720)
SIDES = ("[data-run=A]", "[data-run=B]")


def shown_messages(run, step):
    """The messages of a step in `drd show`: each is its first words, and then its lines."""
    blocks = re.findall(
        r"^  (in|out) +(\w+ (?:from|to) \w+).*\n((?: {11}.*\n)*)", drd("show", f"{run}@{step}").stdout, re.M
    )
    return [(way + title, [line.strip() for line in lines.splitlines()]) for way, title, lines in blocks]


def check_messages(page, run):
    parts = page.each(".answer .message", "[e.textContent, [...e.querySelectorAll('code')].map((c) => c.textContent)]")
    shown = shown_messages(run, page.moment())
    page.check(shown and len(parts) == len(shown), "has", parts, "for", shown)
    for (text, lines), (title, wanted) in zip(parts, shown):
        # The terminal has only the first command of entries that the step sends.
        has_lines = all(any(line.removesuffix(", ...") in own for own in lines) for line in wanted)
        page.check(text.startswith(title) and has_lines, "has", text, "for", title, wanted)


def messages_have_their_fields(browser):
    page = Page(browser, "cluster")
    check_messages(page, "failed.drd")
    page.check("lastLogIndex 1, lastLogTerm 1" in page.text(".answer .message"), "lacks the candidate's log")
    page.check(page.shows(".answer .message"), "hides the request")
    page.search("gets AppendEntries 2")
    check_messages(page, "failed.drd")
    page.check(re.search(r'index 2 \(term \d+\): "[bc]"', page.text(".answer .message")), "lacks the entry")

    page = Page(browser, "T01")
    [vote] = page.each(".row.here", "e.dataset.serial")
    browser.press("[")
    browser.click(f'.handle[data-serial="{vote}"]')
    page.check(page.each(".row.here", "e.dataset.serial") == [vote], "does not move to the receiver of an arrow")
    page.check(page.text(".message.here").startswith("inRequestVote from n2"), "does not mark the arrow's message")
    check_messages(page, "T01.drd")


def commands_outlast_a_recording(browser):
    """report.sh has recorded another pass since it wrote the page."""
    page = Page(browser, "passed")
    page.search("leads term 2")
    page.check("@passed" not in page.text("main"), "names @passed")
    [command] = [text for text in page.texts(".answer code") if text.startswith("drd show")]
    said = subprocess.run(command + " --json", shell=True, capture_output=True, text=True)
    time = f"{json.loads(said.stdout)['time_ns'] / 1e9:.6f} s"
    page.check(time in page.text(".answer > p"), command, "shows an event at", time)


def serials(page):
    return [int(page.each(f"{side} .row.here", "e.dataset.serial")[0]) for side in SIDES]


def two_runs_open_as_diff_does(browser):
    page = Page(browser, "pair")
    diverged = json.load(open("pair.json"))["b"]["diverged"]
    page.check(f"first differ at index {diverged['index']} in B" in page.text(".parted"), "begins otherwise than diff")
    for side, entries in zip(SIDES, (diverged["other_run"], diverged["entries"])):
        page.check(page.text(f"{side} .row.here .name") == entries[-1]["step"], "opens", side, "at another step")
    page.check("first difference" not in page.text(".rows"), "marks a step of runs that differ by chance")

    for name in ("pair", "two"):
        page = Page(browser, name)
        browser.js("document.querySelector('.rows').focus()")
        browser.press("Home")
        before = serials(page)
        for key in ["Right"] * 15 + ["t"] + ["Right"] * 15:
            browser.press(key)
            now = serials(page)
            page.check(now[0] >= before[0] and now[1] >= before[1], "steps from", before, "back to", now)
            before = now


def leader_lasts_until_its_read(browser):
    page = Page(browser, "T21")
    for _ in range(3):
        browser.click(".zoom button")
    [read] = page.each(".now", "e.getBBox().x")
    bars = page.each(".leads", "[e.textContent, e.querySelector('rect').getBBox()]")
    ends = [box["x"] + box["width"] for text, box in bars if text.startswith("n1 leads")]
    page.check(ends and max(ends) >= read - 1, "ends the lane of n1 at", ends, "before its read at", read)


def commands_work(browser):
    page = Page(browser, "T07")
    page.search("gets RequestVote")
    verbs = set(re.findall(r"drd (\w+) T07", page.text("main")))
    page.check(verbs == {"blame", "show"}, "offers", verbs)
    verbs = set(re.findall(r"drd (\w+) failed", Page(browser, "cluster").text(".command")))
    page.check(verbs >= {"replay", "why", "whatif", "verify"}, "offers only", verbs)


def history_keeps_the_moment(browser):
    page = Page(browser, "T01")
    start = page.moment()
    browser.click(".answer .message a")
    sender = page.moment()
    page.check(sender != start, "does not follow the link to the sender")
    browser.do("POST", "/back", {})
    page.check(page.wait(lambda: page.moment() == start), "does not go back")
    browser.do("POST", "/forward", {})
    page.check(page.wait(lambda: page.moment() == sender), "does not go forward")

    browser.click("nav a[href='#chain']")
    page.check(page.shows("#chain-title"), "does not scroll to the chain")
    browser.do("POST", "/refresh", {})
    page.check(browser.ready() == "true" and page.moment() == sender, "loses the moment at a reload")


def tags_and_nodes_are_found(browser):
    page = Page(browser, "T07")
    for tag in ("violation", "cause"):
        page.search(tag)
        page.check(tag in page.texts(".row.here .tag"), "does not find the", tag)
    browser.click(".tools option:nth-child(3)")
    nodes = {name.partition("@")[0] for name in page.texts(".row .name")}
    page.check(nodes - {"drd"} == {"s1"}, "shows the rows of", nodes)
    browser.click(".tools option:first-child")
    page.check("s0@" in page.text(".row .name"), "does not show all nodes again")


def check_cells(page, side):
    """Different entries look different, because no cell cuts its text."""
    cells = page.each(f"{side} .log .entry", "[e.textContent, e.scrollHeight <= e.clientHeight + 1]")
    page.check(cells and all(is_whole for _, is_whole in cells), "cuts", [text for text, whole in cells if not whole])


def laptop_is_enough(browser):
    size = browser.js("return [innerWidth, innerHeight]")
    browser.size(*LAPTOP)
    for name in ("T19", "T25"):
        page = Page(browser, name)
        page.screenshot("-laptop")
        for _ in page.texts(".chain .number"):
            check_cells(page, "")
            page.check(page.shows(".log .divergent"), "hides the violated index at", page.moment())
            browser.press("]")
    page = Page(browser, "T19")
    page.check("3 members n1 n3 n4" in page.texts(".log .entry"), "lacks the members:", page.texts(".log .entry"))

    page = Page(browser, "pair")
    page.screenshot("-laptop")
    page.check(page.shows("[data-run=B] .log .divergent"), "hides the violated index")
    for side in SIDES:
        check_cells(page, side)
        [height] = page.each(f"{side} .rows", "e.clientHeight")
        page.check(height >= 280 and page.shows(f"{side} .rows"), "has only", height, "px for the rows of", side)
    browser.size(*size)


def banners_follow_the_outcome(browser):
    page = Page(browser, "passed")
    page.check(page.text(".subject.good .status") == "Passed", "says", page.text(".subject"))
    page.check(
        re.search("compared: leaders, votes, logs.*not checked: ", page.text(".checked"), re.S), "lacks the checks"
    )
    page.check(page.shows(".checked"), "hides the checks")
    page = Page(browser, "T13")
    page.check(page.text(".subject.warn .status") == "Warning", "says", page.text(".subject"))

    page = Page(browser, "possible")
    page.check(page.text(".subject.warn .status") == "Warning", "says", page.text(".subject"))
    page.check(page.texts(".row.here .tag") == ["possible cause"], "has the tags", page.texts(".row.here .tag"))

    page = Page(browser, "stall")
    facts = json.loads(drd("explain", "--json", "stall.drd").stdout)["diagnostic"]["facts"]
    missing = [fact for fact in facts if fact["kind"] != "state" and fact["text"] not in page.text(".evidence")]
    page.check(facts and not missing, "lacks", missing)


TESTS = (
    messages_have_their_fields,
    commands_outlast_a_recording,
    two_runs_open_as_diff_does,
    leader_lasts_until_its_read,
    commands_work,
    history_keeps_the_moment,
    tags_and_nodes_are_found,
    laptop_is_enough,
    banners_follow_the_outcome,
)

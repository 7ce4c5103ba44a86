"""report.py DRIVER CHROMIUM [AXE]: the pages of drd report in a browser. It runs in the directory of report.sh."""

import os
import sys

import alone
import panes
from page import Page, check, failures
from webdriver import Browser

SCREEN = (1440, 900)


def every_trace(browser):
    for number in range(1, 26):
        page = Page(browser, f"T{number:02}")
        for selector in (".subject", ".row.here", ".states", ".timeline"):
            page.check(page.shows(selector), "needs scrolling for", selector)
        page.check("cause" in page.texts(".row.here .tag"), "does not open at the cause")
        page.check(page.texts(".arrow") and page.texts(".leads"), "draws no message, or no leader")
        if "Violated" in page.text(".status"):
            drawn = sorted(page.texts(".row .number"), key=int)
            page.check(drawn == page.texts(".chain .number"), "draws only the steps", drawn, "of the chain")


def without_raft(browser):
    page = Page(browser, "plain")
    marks, rows = sorted(page.texts(".timeline .mark text")), page.texts(".moments .number")
    page.check(len(rows) >= 3 and marks == rows, "marks", marks, "and lists", rows)
    page.check(len(page.texts(".graph .link")) == 1, "does not draw the connection")
    page.check(page.texts(".states td") == ["running", "stopped"], "has the states", page.texts(".states td"))
    page.check(not page.texts(".log table, #chain"), "has an empty part about Raft")
    page.check("<script>hostile" in page.text(".row.output"), "lacks the printed line")
    page.check(browser.js("return window.hostile === undefined"), "ran a printed line")


def threads_have_lanes(browser):
    for width, columns in ((420, 1), (SCREEN[0], 2)):
        browser.size(width, SCREEN[1])
        page = Page(browser, "race")
        page.check(
            len(set(page.each(".act", "e.getBoundingClientRect().left"))) == columns, "has other lanes at", width
        )
        page.check(browser.js("return document.documentElement.scrollWidth") <= width, "does not fit", width)
    page.check(page.shows(".act"), "needs scrolling for the threads")
    page.check(
        "<img src=x" in page.text("#threads") and "</code><script>" in page.text("#threads"), "lacks source or values"
    )
    page.check(browser.js("return window.hostile === undefined && !document.images.length"), "made markup of a value")


def timeline_zooms(browser):
    page = Page(browser, "T21")

    def seconds():
        times = page.each(".scale", "parseFloat(e.textContent)")
        return times[-1] - times[0]

    page.check('get x → "A"' in page.text(".impossible text"), "does not mark the stale read")
    browser.click(".timeline .missed rect")
    page.check("commits 5" in page.text(".row.here"), "does not move to the write")
    moment, before = page.moment(), seconds()
    for _ in range(3):
        browser.click(".zoom button")
    page.check(seconds() < before / 4 and page.texts(".missed"), "does not zoom to the write")
    [right] = page.each(".missed rect", "e.getBBox().x + e.getBBox().width")  # Its left end is outside the window.
    browser.drag(".timeline svg", 50)
    [dragged] = page.each(".missed rect", "e.getBBox().x + e.getBBox().width")
    page.check(abs(dragged - (right + 50)) <= 2, "does not follow a drag")
    page.check(page.moment() == moment, "takes a drag for a click")
    browser.click(".zoom button:last-child")
    page.check(page.each(".scale", "parseFloat(e.textContent)")[0] == 0, "does not show the whole run")


def chain_leads_to_the_panes(browser):
    page = Page(browser, "T07")
    logs = set()
    for number in page.texts(".chain .number"):
        browser.click(f".chain li:nth-child({number}) a")
        page.check(number in page.texts(".row.here .number") and page.shows(".row.here"), "does not show step", number)
        page.check(number in page.texts(".mark.here text"), "does not mark step", number, "on the timeline")
        logs.add(page.text(".log"))
    page.check(len(logs) > 3, "has logs that do not follow")


def keys_work(browser):
    page = Page(browser, "T05")
    start = page.moment()
    browser.press("Left")
    page.check(page.moment() != start, "ignores the left arrow")
    browser.press("Right")
    page.check(page.moment() == start, "ignores the right arrow")
    browser.press("Shift", "Right")
    page.check(page.texts(".arrow.chosen"), "does not move to a message")
    browser.press("d")
    page.check(page.texts(".row.here .tag"), "does not move to the violation")
    browser.press("[")
    page.check(page.texts(".row.here .number"), "does not move to a numbered row")
    browser.press("?")
    page.check(page.shows("#help"), "shows no help")
    browser.press("Escape")
    browser.press("/")
    page.check(browser.js("return document.activeElement.type") == "search", "does not focus the search")
    browser.press("Escape")
    for key, position in (("Home", 0), ("Down", 1), ("End", -1)):
        browser.press(key)
        page.check(page.moment() == page.texts(".row .name")[position], "ignores", key)


def search_and_filters_work(browser):
    page = Page(browser, "T07")
    page.search("leads term 5")
    page.check("leads term 5" in page.text(".row.here"), "does not find the leader")
    page.search("nothing like this")
    page.check(page.text("#said") == "Nothing found" and "leads term 5" in page.text(".row.here"), "finds too much")
    browser.click("[name='only key rows']")
    elections, heartbeats = len(page.texts(".row.elections")), len(page.texts(".row.heartbeats"))
    browser.click("[name=elections]")
    page.check(len(page.texts(".row.elections")) < elections, "does not hide elections")
    browser.click("[name=heartbeats]")
    page.check(len(page.texts(".row.heartbeats")) > heartbeats, "does not show heartbeats")

    last = page.texts(".row .name")[-1]
    browser.js("document.querySelector('.rows').scrollTop = 1e9")
    page.check(page.wait(lambda: page.texts(".row .name")[-1] != last), "does not add rows while scrolling")
    browser.click("button.copy")
    page.check(page.wait(lambda: page.text("#said").startswith("Copied: drd ")), "does not copy a command")


def links_work(browser):
    """Earlier pages linked to each event of a step, and to sections that are now panes."""
    check(Page(browser, "T01", "#n3@180").moment() == "n3@177", "an event does not lead to its step")
    for section in ("#space", "#logs", "#timeline", "#leaders", "#conflict", "#clients"):
        page = Page(browser, "T21", section)
        page.check(page.shows(".states") and page.shows(".row.here"), "hides the panes at", section)
    page = Page(browser, "T05", "#n1@223000")
    page.check(
        page.moment().startswith("n1@") and "no row for n1@223000" in page.text(".answer"), "hides a missing event"
    )
    for odd in ("#%", "#@", "#n9@1", "#%3Cimg%20src=x%20onerror=hostile=1%3E@1"):
        page = Page(browser, "T01", odd)
    browser.js("location.hash = '#n1@194'")
    page.check(page.wait(lambda: page.moment() == "n1@194"), "ignores a new address")


def links_name_one_row(browser):
    """The lines of one write share an event, and the nodes of a process share its events."""
    page = Page(browser, "violation")
    vote = page.moment()
    page.search("the committed commands")
    page = Page(browser, "violation", browser.js("return location.hash"))
    page.check("the committed commands" in page.text(".row.here"), "links to another line")
    for long_name in ("raft.test%231", "raft.test#1/2"):
        page = Page(browser, "violation", "#" + vote.replace("n2", long_name))
        page.check(vote in page.text("#said"), "does not know", long_name)


def two_runs(browser):
    page = Page(browser, "two")
    page.screenshot()
    page.check("by chance" in page.text("#differences"), "does not say how the runs differ")
    for side in ("[data-run=A]", "[data-run=B]"):
        page.check("compared entry" in page.texts(f"{side} .row.here .tag"), "does not open at the difference")
        for selector in (".subject", ".row.here", ".states"):
            page.check(page.shows(f"{side} {selector}"), "needs scrolling for", side, selector)
    page.search("leads term 2")
    page.check("leads term 2" in page.text("[data-run=B] .row.here"), "does not move B to the same step")
    browser.press("t")
    browser.press("Right")
    link, moment = browser.js("return location.hash"), page.moment()
    page.check(link.startswith("#B:") and Page(browser, "two", link).moment() == moment, "does not link into B")


def looks(browser):
    for is_dark in (True, False):
        browser.dark(is_dark)
        page = Page(browser, "T07")
        [shade] = page.each("body", "Number(getComputedStyle(e).backgroundColor.match(/\\d+/)[0])")
        page.check(shade < 80 if is_dark else shade > 200, "ignores the color scheme")
        page.screenshot("-dark" if is_dark else "")
    for width in (390, 800, 1100, SCREEN[0]):
        browser.size(width, SCREEN[1])
        page = Page(browser, "T07")
        page.check(browser.js("return document.documentElement.scrollWidth") <= width, "does not fit", width)
        page.screenshot(f"-{width}")
    browser.pdf("shots/print.pdf")
    page.check(os.path.getsize("shots/print.pdf") > 20000, "prints nothing")


def without_scripts(browser):
    browser.scripts(False)
    browser.open("file://" + os.path.abspath("pages/T07.html"))
    text = browser.do("GET", f"/element/{browser.element('main')}/text")
    wanted = (
        "Safety violated at index 2",
        "candidate of term 14",
        "a leader advances",
        "drd blame",
        "need JavaScript",
        "x=A",
    )
    for words in wanted:
        check(words in text, "without JavaScript, the page lacks:", words)
    browser.screenshot("shots/without-scripts.png")
    browser.scripts(True)


def hostile(browser):
    for name in ("hostile", "hostile-two"):
        page = Page(browser, name)
        for _ in range(6):
            browser.press("d")
            browser.press("Left")
        page.search("script")
        page.check(browser.js("return typeof hostile") == "undefined", "ran what a node printed")
        page.check(len(page.texts("script, img, iframe, b, object, embed, link")) == 2, "has elements of a node")
        handlers = "[...e.attributes].some((a) => a.name.startsWith('on') || /^javascript:/i.test(a.value))"
        page.check(not any(page.each("*", handlers)), "has attributes of a node")
        steering = r"/[\u0000-\u0008\u000e-\u001f\u200e\u200f\u202a-\u202e\u2066-\u2069]/.test(e.textContent)"
        page.check(page.each("html", steering) == [False], "has control characters")
        page.check("\\u202e" in page.text(".heads"), "hides an override of direction")
        page.check_console()
        page.screenshot()


def accessible(browser, axe, names):
    with open(axe) as source:
        library = source.read()
    run = """axe.run(document, {resultTypes: ['violations']}).then((result) => arguments[0](result.violations.map(
        (v) => [v.impact, v.id, v.nodes.slice(0, 3).map((n) => n.html.slice(0, 120))])))"""
    for name in names:
        for is_dark in (True, False):
            browser.dark(is_dark)
            page = Page(browser, name)
            if name == "T07":
                browser.press("?")
            browser.js(library)
            found = [violation for violation in browser.js_later(run) if violation[0] in ("serious", "critical")]
            page.check(not found, "is not accessible:", found)


def main():
    tests = [every_trace, without_raft, timeline_zooms, chain_leads_to_the_panes, keys_work, search_and_filters_work]
    tests += [links_work, two_runs, looks, without_scripts, hostile]
    audited = ["T07", "T21", "two"]
    if os.uname().machine == "x86_64":
        tests += [threads_have_lanes, links_name_one_row, *panes.TESTS, *alone.TESTS]
        audited.append("violation")

    browser = Browser(sys.argv[1], sys.argv[2], "shots/driver.log")
    try:
        browser.size(*SCREEN)
        browser.dark(False)
        for test in tests:
            test(browser)
        if len(sys.argv) > 3:
            accessible(browser, sys.argv[3], audited)
    finally:
        browser.close()
    return 1 if failures else 0


sys.exit(main())

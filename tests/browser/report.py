"""What drd report writes, as a reader's browser shows it.
   report.py DRIVER CHROMIUM PAGES SHOTS [AXE]"""
import os
import sys
import time

from webdriver import Browser

failures = []

def check(good, *words):
    if not good:
        failures.append(" ".join(str(w) for w in words))
        print("FAILED:", *words, flush=True)

def url(pages, name, at=""):
    return "file://" + os.path.join(pages, name) + at

def cursor(b):
    return b.js("return document.querySelector('#bar .now a').textContent")

def in_view(b):
    return b.js("return document.querySelector('#tools > .label').textContent")

def opened(b, page, name):
    """Open it; nothing on the console, nothing asked for but the page itself."""
    b.open(page)
    state = b.ready()
    check(state == "true", name, "is not ready:", state)
    console = b.console()
    check(not console, name, "says on the console:", console)
    asked = [u for u in b.requests() if u.split("#")[0] != page.split("#")[0] and not u.startswith(("about:", "blob:"))]
    check(not asked, name, "asks for:", asked)

def lands(b, name):
    """On the divergence: its row is in view, marked by a sign and not only by colour; the cursor stands on an event of the violation."""
    row = b.js("""const box = document.querySelector('.grid'), row = document.querySelector('.grid tr.divergent');
        if (!row) return null;
        const r = row.getBoundingClientRect(), g = box.getBoundingClientRect();
        return [row.cells[0].textContent, r.top >= g.top && r.bottom <= g.bottom + 1,
                getComputedStyle(row.cells[1]).backgroundImage]""")
    check(row and row[0].startswith("✗") and row[1], name, "does not show the divergent index:", row)
    here = b.js("return document.querySelectorAll('.ring').length")
    check(here >= 1, name, "draws no cursor")
    inside = b.js("""const ring = document.querySelector('.ring').getBoundingClientRect(), rows = document.querySelector('.rows').getBoundingClientRect();
        return ring.top >= rows.top && ring.bottom <= rows.bottom""")
    check(inside, name, "has its cursor out of view")

def the_chain_is_one_picture(b, name):
    """At first the diagram has the steps and what joins them, and all of it can be read."""
    steps = b.js("return new Set([...document.querySelectorAll('.step a.event:first-child')].map((a) => a.textContent)).size")
    drawn = b.js("return document.querySelectorAll('.rows svg .steptext').length")
    check(drawn == steps, name, "has", steps, "steps and draws", drawn)
    check(not words_apart(b), name, "has words upon words:", words_apart(b))
    check(not covered_markers(b), name, "has badges on markers:", covered_markers(b))
    check(not cut_labels(b), name, "has cut labels:", cut_labels(b))

def resize(b, width, height):
    """Returns after the page has handled the new size."""
    b.size(width, height)
    b.js_later("""const [width, done] = arguments;
        (function look() { requestAnimationFrame(innerWidth === width ? () => requestAnimationFrame(done) : look); })()""", width)

def every_trace(b, pages):
    for name in sorted(os.listdir(pages)):
        if not (name.startswith("T") and len(name) == 8):
            continue
        opened(b, url(pages, name), name)
        took = b.processor_time()
        check(0 < took < 5, name, "took", round(took, 1), "s of processor time to open")
        verdict = b.js("return document.querySelector('h1').textContent")
        check(len(verdict) > 10, name, "has no verdict")
        steps = b.js("return document.querySelectorAll('.chain .step').length")
        summary = b.js("return document.querySelector('#words .card li').textContent")  # VERDICT
        if "no property" not in summary:
            check(3 <= steps <= 12, name, "tells", steps, "steps")
            if "stale read" not in summary:
                lands(b, name)
        check(b.js("return document.querySelectorAll('.rows svg .lane').length") >= 3, name, "draws no lanes")
        check(b.js("return document.querySelectorAll('.rows svg .arrow').length") >= 1, name, "draws no messages")
        check(" t0" not in b.js("return [...document.querySelectorAll('.head')].map((h) => h.textContent).join()"), name, "shows an unknown term as 0")
        check("@-" not in cursor(b), name, "names a negative event")
        check("Showing" in b.js("return document.querySelector('.shown').textContent"), name,
              "does not say how much it shows")
        the_chain_is_one_picture(b, name)
        resize(b, 390, 1000)
        the_chain_is_one_picture(b, name + " at 390")
        b.size(1400, 1000)

def without_raft(b, pages):
    """A failed test has a timeline and connections, and no empty part about Raft."""
    opened(b, url(pages, "plain.html"), "plain.html")
    marks = b.js("return [...document.querySelectorAll('.chart:not(.compact) .mark text')].map((e) => e.textContent)")
    rows = b.js("return [...document.querySelectorAll('.moments .number')].map((e) => e.textContent)")
    check(len(rows) >= 3 and marks == rows, "the chart marks", marks, "and the list has", rows)
    check(b.js("return document.querySelectorAll('.graph .link').length") == 1, "the connection is not drawn")
    check(b.js("return document.querySelector('#space, #logs, #chain') === null"), "an empty section")
    check(b.js("return !document.querySelector('button.copy').hidden"), "the command cannot be copied")
    check(b.js("return window.hostile === undefined"), "a log line ran as a script")

def threads_have_lanes(b, pages):
    """Side by side in a wide window, and one below the other in a narrow one. Source and values are text."""
    if not os.path.exists(os.path.join(pages, "race.html")):
        return
    opened(b, url(pages, "race.html"), "race.html")
    for width, columns in ((1280, 2), (420, 1)):
        resize(b, width, 800)
        lefts = b.js("return [...document.querySelectorAll('.act')].map((e) => e.getBoundingClientRect().left)")
        check(len(set(lefts)) == columns, "at", width, "the steps begin at", lefts)
        check(b.js("return document.documentElement.scrollWidth") <= width, "the threads do not fit", width)
    text = b.js("return document.getElementById('threads').textContent")
    check("<img src=x" in text and "</code><script>" in text, "source or values are missing:", text)
    check(b.js("return window.hostile === undefined && !document.images.length"), "source or a value became markup")
    b.size(1400, 1000)


def all_events(b):
    b.js("document.getElementById('space').scrollIntoView()")  # else it may be under the bar
    b.click("#tools input[data-story=false]")

def words_apart(b):
    """Pairs of words in the diagram that stand upon each other."""
    return b.js("""const boxes = [...document.querySelectorAll('.rows svg .words')].map((e) => [e.textContent, e.getBoundingClientRect()]);
        return boxes.flatMap(([s, p], i) => boxes.slice(i + 1).filter(([, q]) =>
            p.left < q.right - 1 && q.left < p.right - 1 && p.top < q.bottom - 4 && q.top < p.bottom - 4).map(([t]) => s + " | " + t))""")

def covered_markers(b):
    """Markers in the diagram that touch the badge of a term or of a step."""
    return b.js("""const boxes = (selector) => [...document.querySelectorAll(selector)].map((e) => [e, e.getBoundingClientRect()]);
        const badges = boxes('.rows svg .pill, .rows svg .stepdot');
        return boxes('.rows svg .dot').filter(([, p]) => badges.some(([, q]) =>
            p.left < q.right && q.left < p.right && p.top < q.bottom && q.top < p.bottom)).map(([e]) => e.parentNode.textContent)""")

def cut_labels(b):
    """Labels that end in an ellipsis, or reach beyond their picture."""
    return b.js("""return [...document.querySelectorAll('.rows svg .words, .chart text')].filter((e) => {
            const p = e.getBoundingClientRect(), svg = e.closest('svg').getBoundingClientRect();
            return p.width && (e.textContent.endsWith('…') || p.left < svg.left - 1 || p.right > svg.right + 1);
        }).map((e) => e.textContent)""")

def evidence_is_on_the_first_screen(b, pages):
    for name, selector in (("T07.html", ".grid tr.divergent"), ("plain.html", ".chart .mark.failure"),
                           ("T21.html", ".chart .conflict:nth-last-of-type(1)")):
        for width in (1280, 420):
            if (name, width) == ("T21.html", 420):
                selector = ".verdict .outcome"  # The diagnostic names both operations, and fills a phone's screen.
            b.size(width, 800)
            opened(b, url(pages, name), name)
            seen = b.js("""return [...document.querySelectorAll(arguments[0])].map((e) => e.getBoundingClientRect())
                .filter((p) => p.width && p.right <= innerWidth && p.bottom <= innerHeight - 80).length""", selector)
            check(seen == 1, name, "at", width, "shows", seen, "of", selector, "on the first screen")
            check(not cut_labels(b), name, "at", width, "has cut labels:", cut_labels(b))
    b.size(1400, 1000)

def all_events_can_be_shown(b, pages):
    opened(b, url(pages, "T07.html"), "T07")
    few = in_view(b)
    all_events(b)
    check(in_view(b) != few, "all events are as few as the chain:", few)
    opened(b, url(pages, "T07.html", "#s0@78"), "T07#s0@78")
    check(b.js("return document.querySelector('#tools input[data-story=false]').checked"), "an event outside the chain is not shown")

def the_axis_zooms(b, pages):
    """Buttons, dragging and clicks, in the chart of client operations."""
    chart = "#conflict .chart:not(.compact)"

    def bars():
        return b.js("return [...document.querySelectorAll(arguments[0])].map((e) => Math.round(e.getBoundingClientRect().left))",
                    chart + " .operation:not([display])")

    def scale():
        return b.js("return [...document.querySelectorAll(arguments[0])].map((e) => parseFloat(e.textContent))", chart + " .scale text")

    opened(b, url(pages, "T21.html"), "T21")
    first, times = bars(), scale()
    b.click(chart + " .conflict")
    check('put x = "B"' in b.js("return document.querySelector('#conflict .detail').textContent"), "a click does not describe a bar")
    for _ in range(3):
        b.click("#conflict [data-action=in]")
    check(len(bars()) == 1 and bars()[0] in first, "zooming in does not stay at the chosen bar:", first, bars())
    check(scale()[-1] - scale()[0] < (times[-1] - times[0]) / 4, "the scale does not zoom:", scale())
    before = bars()[0]
    b.drag(chart, -50)
    check(abs(bars()[0] - (before - 50)) <= 2, "dragging by -50 moves a bar from", before, "to", bars())
    b.click("#conflict [data-action=all]")
    check(scale()[0] == 0 and len(bars()) >= 3, "the whole run is not shown:", scale(), bars())
    b.click("#conflict [data-action=reset]")
    check(bars() == first, "Reset does not return to the conflict")
    b.click("#conflict .contradiction a")
    check(cursor(b) == "n2@463", "the conflict's link leads to", cursor(b))
    check(not b.console(), "the axis says something on the console")


def steps_lead_everywhere(b, pages):
    opened(b, url(pages, "T07.html"), "T07")
    count = b.js("return document.querySelectorAll('.step').length")
    for i in range(count):
        name = b.js("const a = document.querySelectorAll('.step > div > a.event')[arguments[0]]; a.click(); return a.textContent", i)
        check(cursor(b) == name, "step", i + 1, "leads to", cursor(b), "and not to", name)
        check(b.js("return decodeURIComponent(location.hash)") == "#" + name, "step", i + 1, "is not in the address")
        check(b.js("return document.querySelector('.step.here').dataset.step") == str(i), "step", i + 1, "is not marked")
        check(name in b.js("return document.querySelector('.panel h3').textContent"), "step", i + 1, "is not in the panel")
    grid = b.js("return document.querySelector('.grid').textContent")
    b.js("document.querySelectorAll('.step > div > a.event')[0].click()")
    check(grid != b.js("return document.querySelector('.grid').textContent"), "the logs do not follow the cursor")

def keys_work(b, pages):
    opened(b, url(pages, "T05.html"), "T05")
    start = cursor(b)
    b.press("Left")
    before = cursor(b)
    check(before != start, "the left arrow does not move")
    b.press("Right")
    check(cursor(b) == start, "the right arrow does not go back")
    b.press("Shift", "Left")
    check("sent" in b.js("return document.querySelector('.panel').textContent") or "received" in b.js("return document.querySelector('.panel').textContent"),
          "shift and an arrow do not lead to a message, but to", cursor(b))
    marks = []
    for _ in range(3):
        b.press("d")
        marks.append(cursor(b))
    check(len(set(marks)) > 1, "d does not lead from divergence to divergence:", marks)
    b.press("[")
    check(b.js("return document.querySelectorAll('.step.here').length") == 1, "[ does not lead to a step")
    b.press("/")
    check(b.js("return document.activeElement.type") == "search", "/ does not lead to the search")
    b.press("Escape")
    b.press("?")
    check(b.js("return document.getElementById('help').open"), "? shows no help")
    b.press("Escape")
    check(not b.js("return document.getElementById('help').open"), "the help does not go away")
    b.js("document.querySelector('.rows').focus()")
    b.press("Home")
    first = cursor(b)
    b.press("Down")
    check(cursor(b) != first, "the arrow down does not move in the diagram")
    b.press("End")
    check(cursor(b) != first, "End does not move")

def search_and_filter_work(b, pages):
    opened(b, url(pages, "T05.html"), "T05")
    all_events(b)
    b.type("#tools input[type=search]", "leader of term 2\ue007")
    check("leader of term 2" in b.js("return document.querySelector('#bar .now').textContent"),
          "the search finds no leader, but", cursor(b))
    name = cursor(b)
    b.js("document.querySelector('#tools input[type=search]').value = ''")
    b.type("#tools input[type=search]", "nothing like this\ue007")
    check(in_view(b) == "Nothing found" and cursor(b) == name, "a search in vain says:", in_view(b))
    b.js("document.querySelector('#tools input[type=search]').value = ''")
    b.type("#tools input[type=search]", "n1@222\ue007")
    check(cursor(b) == "n1@222", "an event's name leads to", cursor(b))
    all_of_it = in_view(b)
    b.click("#tools input[data-group=Elections]")
    check(in_view(b) != all_of_it, "the filter changes nothing:", all_of_it)
    votes = b.js("return [...document.querySelectorAll('.rows svg .arrow.elections')].length")
    check(votes == 0, "votes are drawn that are filtered out")
    b.click("#tools input[data-group=Heartbeats]")
    check(b.js("return document.querySelector('#tools input[data-group=Heartbeats]').checked"), "heartbeats cannot be shown")

def links_work(b, pages):
    opened(b, url(pages, "T01.html", "#n3@180"), "T01#n3@180")
    step = b.js("return document.querySelector('.last-steps .present').textContent")
    check(step.startswith("n3@177 gets RequestVote for term 2 from n2"), "the step at n3@180 is", step)
    opened(b, url(pages, "T05.html", "#n1@222"), "T05#n1@222")
    check(cursor(b) == "n1@222", "a link to n1@222 lands on", cursor(b))
    opened(b, url(pages, "T05.html", "#n1@223000"), "T05#n1@223000")
    check(cursor(b).startswith("n1@"), "a link to an event that is not there lands on", cursor(b))
    for odd in ("#%", "#@", "#n9@1", "#%3Cimg%20src=x%20onerror=hostile=1%3E@1"):
        opened(b, url(pages, "T05.html", odd), "T05" + odd)
    b.js("location.hash = '#n2@150'")
    end = time.monotonic() + 120
    while cursor(b) != "n2@150" and time.monotonic() < end:
        pass
    check(cursor(b) == "n2@150", "a changed address lands on", cursor(b))

def pointer_works(b, pages):
    opened(b, url(pages, "T07.html"), "T07")
    all_events(b)
    b.js("document.getElementById('space').scrollIntoView()")
    top = b.js("return document.querySelector('.rows').scrollTop")
    b.click(".overview")
    check(b.js("return document.querySelector('.rows').scrollTop") != top,
          "a click in the overview does not move the window")
    before = cursor(b)
    b.click(".rows")
    b.js("""const s = document.querySelector('.spacer'), box = document.querySelector('.rows').getBoundingClientRect();
        for (let y = box.top + 20; y < box.bottom - 20; y += 20)
            s.dispatchEvent(new MouseEvent('click', {bubbles: true, clientX: box.left + box.width / 2, clientY: y}));""")
    check(cursor(b) != before, "clicks in the diagram do not move the cursor")
    b.js("scrollTo(0, 0)")
    # The answer stays for two seconds only, so the page itself notes it.
    b.js("""const button = document.querySelector('button.copy');
        window.answer = new Promise((done) => new MutationObserver(() => done(button.textContent)).observe(button, {childList: true}))""")
    b.click("button.copy")
    check(b.js_later("window.answer.then(arguments[0])") == "Copied", "the copy button does not copy")

def two_runs(b, pages, shots):
    opened(b, url(pages, "two.html"), "two")
    check(b.js("return document.querySelectorAll('.view').length") == 2, "there are not two diagrams")
    check(b.js("return document.querySelectorAll('.rows svg .apart').length") > 0, "what only one run has is not marked")
    check("by chance" in b.js("return document.querySelector('.parted').textContent"), "it is not said how the runs differ")
    b.js("document.querySelector('.step a.event').click()")
    first = cursor(b)
    check(first.startswith("A:"), "the first step is not of A, but", first)
    b.press("t")
    check(cursor(b).startswith("B:"), "t does not lead to B")
    heads = b.js("return [...document.querySelectorAll('.grid thead th')].map((th) => th.textContent).join(' ')")
    check("A:n1" in heads and "B:n1" in heads, "the logs of both do not stand side by side:", heads)
    b.js("document.getElementById('space').scrollIntoView()")
    b.screenshot(os.path.join(shots, "two.png"))

def looks(b, pages, shots):
    for dark in (False, True):
        b.dark(dark)
        opened(b, url(pages, "T07.html"), "T07")
        shade = b.js("return getComputedStyle(document.body).backgroundColor.match(/\\d+/g).map(Number)[0]")
        check(shade < 80 if dark else shade > 200, "the page is not", "dark" if dark else "light")
        word = "dark" if dark else "light"
        b.screenshot(os.path.join(shots, f"top-{word}.png"))
        b.js("document.getElementById('logs').scrollIntoView()")
        b.screenshot(os.path.join(shots, f"logs-{word}.png"))
        b.js("document.getElementById('space').scrollIntoView()")
        b.screenshot(os.path.join(shots, f"diagram-{word}.png"))
    b.dark(False)
    for width in (1400, 800, 390):
        b.size(width, 900)
        opened(b, url(pages, "T07.html"), f"T07 at {width}")
        wide = b.js("return document.documentElement.scrollWidth")
        check(wide <= width, "the page is", wide, "wide in a window of", width)
        b.js("document.getElementById('space').scrollIntoView()")
        b.screenshot(os.path.join(shots, f"width-{width}.png"))
    b.size(1400, 1000)
    b.pdf(os.path.join(shots, "print.pdf"))
    check(os.path.getsize(os.path.join(shots, "print.pdf")) > 20000, "the print is empty")

def without_scripts(b, pages, shots):
    b.scripts(False)
    b.open(url(pages, "T07.html"))
    text = b.do("GET", f"/element/{b.element('main')}/text")
    for words in ("State Machine Safety violated at index 2", "s0@5598", "becomes candidate of term 14",
                  "a leader advances commitIndex",
                  "drd replay", "need JavaScript", "x=A"):
        check(words in text, "without JavaScript there is no:", words)
    b.screenshot(os.path.join(shots, "without-scripts.png"))
    b.scripts(True)

def hostile(b, pages, shots):
    for name in ("hostile.html", "hostile-two.html"):
        opened(b, url(pages, name), name)
        for _ in range(12):
            b.press("d")
            b.press("Left")
        b.type("#tools input[type=search]", "script\ue007\ue007\ue007")
        check(b.js("return typeof hostile") == "undefined", name, "ran what a node said")
        check(b.js("return document.scripts.length") == 2, name, "has scripts of a node")
        found = b.js("""return [...document.querySelectorAll('*')].filter((e) => ['IMG', 'IFRAME', 'B', 'OBJECT', 'EMBED', 'LINK'].includes(e.tagName) ||
            [...e.attributes].some((a) => a.name.startsWith('on') ||
                                   /^javascript:/i.test(a.value))).map((e) => e.outerHTML.slice(0, 100))""")
        check(not found, name, "has markup of a node:", found)
        odd = b.js("return (document.documentElement.textContent.match(/[\\u0000-\\u0008\\u000e-\\u001f\\u200e\\u200f\\u202a-\\u202e\\u2066-\\u2069]/g) || []).length")
        check(odd == 0, name, "has", odd, "characters that steer the eye")
        check("\\u202e" in b.js("return document.querySelector('.heads').textContent"), name,
              "hides that there was an override of direction")
        check(not b.console(), name, "says something on the console")
        b.screenshot(os.path.join(shots, name.replace("html", "png")))

def accessible(b, pages, axe):
    with open(axe) as source:
        library = source.read()
    for name, before in (("T07.html", ""), ("T21.html", ""), ("two.html", ""),
                         ("T07.html", "document.getElementById('help').showModal()")):
        for dark in (False, True):
            b.dark(dark)
            opened(b, url(pages, name), name)
            b.js(before)
            b.js(library)
            found = b.js_later("const done = arguments[0]; axe.run(document, {resultTypes: ['violations']}).then((r) => done(r.violations.map("
                               "(v) => [v.impact, v.id, v.help, v.nodes.slice(0, 3).map((n) => n.html.slice(0, 120))])))")
            bad = [v for v in found if v[0] in ("serious", "critical")]
            check(not bad, name, "dark" if dark else "light", "is not accessible:", bad)
    b.dark(False)

def main():
    driver, chromium, pages, shots = sys.argv[1:5]
    b = Browser(driver, chromium, os.path.join(shots, "driver.log"))
    try:
        b.size(1400, 1000)
        b.dark(False)
        for test in (every_trace, without_raft, threads_have_lanes,
                     evidence_is_on_the_first_screen, all_events_can_be_shown, the_axis_zooms,
                     steps_lead_everywhere, keys_work, search_and_filter_work, links_work, pointer_works):
            test(b, pages)
        for test in (two_runs, looks, without_scripts, hostile):
            test(b, pages, shots)
        if len(sys.argv) > 5:
            accessible(b, pages, sys.argv[5])
    finally:
        b.close()
    return 1 if failures else 0

sys.exit(main())

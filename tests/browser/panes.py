"""Clicks through a violation, a stall, a crash and a lost write. The panes must agree with each other, and with the terminal."""

import json
import random
import re
import subprocess

from page import Page

SAMPLES = 4  # clicks of each kind
TERMINAL_FIELDS = {"term": "term", "log end": "last_index", "commit": "commit"}


def drd(*words):
    return subprocess.run(["drd", *words], capture_output=True, text=True, errors="replace")


class Failure(Page):
    def __init__(self, browser, name):
        super().__init__(browser, name)
        self.random = random.Random(1)
        lines = drd("log", f"{name}.drd", "--kind", "step").stdout.splitlines()
        self.sentences = dict(re.match(r"(\S+) +\S+ s  (.*?)(?:  <-- T\d+)?$", line).groups() for line in lines)

    def check_agreement(self):
        moment = self.moment()
        self.check(self.shows(".row.here"), "hides the row", moment)
        self.check(self.text(".states caption code") == moment, "has the states of another row than", moment)
        head = re.match(r"(\S+) at ([\d.]+) s", self.text(".answer > p"))
        self.check(head and head[1] == moment, "answers about another row than", moment)

        # The line on the timeline is at that time, by the timeline's own scale.
        scale = self.each(".timeline .scale", "[parseFloat(e.textContent), e.previousSibling.getBBox().x]")
        (first, left), (last, right) = scale[0], scale[-1]
        expected = left + (float(head[2]) - first) / (last - first) * (right - left)
        self.check(abs(self.each(".now", "e.getBBox().x")[0] - expected) < 2, "has its timeline elsewhere than", moment)
        if self.text(".row.here:is(.elections, .entries, .heartbeats)"):
            self.check_step(moment)

    def check_step(self, step):
        self.check(self.text(".row.here .text") == self.sentences[step], "has other words than drd log for", step)
        known = json.loads(drd("show", "--json", f"{self.name}.drd@{step}").stdout)["step"]
        column = self.texts(".states thead th").index(step.partition("@")[0])
        cell = f"e.cells[{column}]"
        rows = self.each(".states tbody tr", f"[e.cells[0].textContent, {cell}.title, {cell}.matches('.changed')]")
        for field, value, is_marked in rows:
            if field in TERMINAL_FIELDS:
                before, after = (known[when][TERMINAL_FIELDS[field]] or "–" for when in ("before", "after"))
                self.check((value, is_marked) == (str(after), before != after), step, field, value, is_marked, known)

    def sample(self, selector, expression):
        found = self.each(selector, expression)
        self.check(found, "has no", selector)
        return self.random.sample(found, min(len(found), SAMPLES))

    def check_first_screen(self, words):
        self.screenshot()
        self.check(re.search(words, self.text(".subject")), "has the subject", self.text(".subject"))
        for selector in (".subject", ".timeline", ".diagram", ".states", ".answer"):
            self.check(self.shows(selector), "needs scrolling for", selector)
        self.check_agreement()

    def click_rows(self, selector):
        for serial in self.sample(selector, "e.dataset.serial"):
            self.browser.js("document.querySelector(arguments[0]).click()", f'.row[data-serial="{serial}"]')
            self.check(self.each(".row.here", "e.dataset.serial") == [serial], "does not move to row", serial)
            self.check_agreement()

    def click_why(self):
        for number, step in self.sample(".why li", "[[...e.parentNode.children].indexOf(e) + 1, e.dataset.at]"):
            row = f".why li:nth-child({number})"
            self.browser.click(f"{row} > code")
            self.check(self.text(f"{row}.here"), "does not mark row", number, "of Why")
            self.check(self.moment() == step or step not in self.sentences, "goes to", self.moment(), "for", step)
            self.check_agreement()

    def click_bar(self, kind, words):
        self.browser.click(f".timeline {kind} rect")
        self.check(re.search(words, self.text(".row.here")), kind, "leads to", self.text(".row.here"))
        self.check_agreement()

    def run_commands(self):
        commands = self.texts(".answer .command code")
        self.check(commands, "offers no command")
        for command in commands:
            done = subprocess.run(command, shell=True, capture_output=True)
            self.check(done.returncode in (0, 1) and done.stdout, command, "fails:", done.stderr)


def violation(browser):
    page = Failure(browser, "violation")
    page.check_first_screen("n2 voted for n0(.|\n)*State Machine Safety")
    page.check(page.shows(".evidence .marked .values"), "hides the source and its values")
    page.check(page.shows(".log .divergent"), "hides the index of the violation")
    page.check("votes for n0" in page.text(".row.here") and "cause" in page.text(".row.here .tag"), "opens elsewhere")
    page.check(len(page.texts(".arrow.chosen")) == 2, "lacks the request or the reply of the vote")
    page.run_commands()
    vote = page.moment()

    browser.click(".why li:first-child .value[data-history]")
    page.check("n2" in page.text(".answer h3") and "votedFor" in page.text(".answer h3"), "has another history")
    page.check("raft.go:144" in page.text(".answer li.here"), "does not mark the vote among the writers")
    page.screenshot("-history")
    browser.click(".answer li:first-child a")
    page.check(page.moment() != vote and page.text(".answer li.here:first-child"), "does not move to a writer")
    browser.click(".fields .value[data-history]")
    page.check("raft.go:" in page.text(".answer li"), "has no writers for a node's own field")
    browser.click(".why .value:not([data-history])")
    page.check(page.text(".answer .command code").startswith("drd why"), "has no command for a local variable")
    page.run_commands()

    page.click_why()
    page.search("deletes its log")
    page.check(re.search(r"1 x \(was \d+ b\)", page.text(".log .changed")), "does not mark the overwritten entry")
    browser.js("document.querySelector('[name=\"only key rows\"]:checked')?.click()")
    page.click_rows(".row:is(.elections, .entries)")
    page.click_rows(".row.output")
    page.check(not page.texts(".impossible, .stall"), "marks what this run lacks")
    page.check_console()


def stall(browser):
    page = Failure(browser, "stall")
    page.check_first_screen("No leader")
    page.check(page.text(".timeline .stall text") == "no leader", "does not draw the stall")
    page.check("n1" in page.texts(".fields thead th"), "lacks the nodes' fields")
    page.check(not page.texts("td.leader, td.stopped"), "opens with a leader, or with a node that is down")
    page.click_rows(".row:is(.elections, .entries)")
    page.search("is killed")
    page.check(page.text("td.stopped.changed").startswith("stopped (was leader"), "does not mark the kill")
    page.click_bar(".operation", 'sends success for "x"')
    page.search("gets RequestVote")
    page.check("drd whatif" in page.text(".answer"), "does not offer to lose a message")
    page.run_commands()
    page.check_console()


def crash(browser):
    page = Failure(browser, "crash")
    page.check_first_screen("index out of range")
    page.check(page.shows(".evidence .source"), "hides the source")
    page.check(not page.texts("td.stopped"), "opens after the crash")
    page.check(not page.texts(".divergent"), "marks logs that differ lawfully")
    page.click_why()
    page.click_rows(".row:is(.elections, .entries)")
    page.click_rows(".row.output")
    page.search("exits with status 2")
    page.check(len(page.texts("td.stopped.changed")) == 3, "does not stop the nodes with their process")
    page.check_console()


def lost_write(browser):
    page = Failure(browser, "lost")
    page.check_first_screen("durable")
    key = re.search(r'"(k\d+)"', page.text(".subject"))[1]
    page.check(len(page.texts(".timeline .impossible")) == 1, "does not mark exactly one operation")
    page.check(f"gets {key}" in page.text(".row.here"), "does not open at the read")
    page.click_bar(".missed", f"writes .* to {key}")
    page.check(len(page.texts(".arrow.chosen")) == 2, "lacks the request or the reply of the write")
    page.click_bar(".action", "DRD action restart")
    page.click_bar(".impossible", f"gets {key}.*impossible")
    page.check(not page.texts("td.stopped"), "shows a node as down that only waits")
    page.check("drd_workload" not in page.text(".own"), "shows the fields of DRD's own client")
    page.click_why()

    browser.click(".zoom button:last-child")
    query = "SELECT count(*) AS n FROM operation"
    operations = int(re.findall(r"\d+", drd("sql", "lost.drd", query).stdout)[0])
    bars = len(page.texts(".timeline .operation"))
    page.check(bars == operations, "has", bars, "bars for", operations, "operations")
    browser.press("O")
    page.check(page.text(".timeline .operation.here title") == page.text(".row.here .text"), "O leads to no operation")
    page.check_console()


TESTS = (violation, stall, crash, lost_write)

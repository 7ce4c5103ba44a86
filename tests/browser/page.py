"""A report in the browser, as the tests read it."""

import os
import time

failures = []


def check(good, *words):
    if not good:
        failures.append(" ".join(str(word) for word in words))
        print("FAILED:", *words, flush=True)


class Page:
    def __init__(self, browser, name, at=""):
        """Opens pages/NAME.html. It must log nothing, and request nothing."""
        self.browser, self.name = browser, name
        address = "file://" + os.path.abspath(f"pages/{name}.html")
        browser.open(address + at)
        self.check(browser.ready() == "true", "is not ready")
        self.check_console()
        asked = [url for url in browser.requests() if not url.startswith((address, "about:", "blob:"))]
        self.check(not asked, "requests", asked)

    def check(self, good, *words):
        check(good, f"{self.name}:", *words)

    def check_console(self):
        console = self.browser.console()
        self.check(not console, "logs", console)

    def each(self, selector, expression):
        """The value of a JavaScript expression for each element `e`."""
        return self.browser.js(
            f"return [...document.querySelectorAll(arguments[0])].map((e) => {expression})", selector
        )

    def texts(self, selector):
        return self.each(selector, "e.textContent")

    def text(self, selector):
        return " ".join(self.texts(selector))

    def moment(self):
        return self.text(".row.here .name")

    def shows(self, selector):
        """Whether the reader sees the top and the bottom of the first such element, without scrolling."""
        script = """const e = document.querySelector(arguments[0]), box = e?.getBoundingClientRect();
            return e !== null && [box.top + 3, box.bottom - 3].every((y) =>
                document.elementsFromPoint(box.left + Math.min(box.width / 2, 20), y).some((top) => e.contains(top)))"""
        return self.browser.js(script, selector)

    def search(self, text):
        self.browser.js("document.querySelector('[type=search]').value = ''")
        self.browser.type("[type=search]", text + "\ue007\ue00c")

    def wait(self, condition):
        deadline = time.monotonic() + 120
        while not condition() and time.monotonic() < deadline:
            pass
        return condition()

    def screenshot(self, suffix=""):
        self.browser.screenshot(f"shots/{self.name}{suffix}.png")

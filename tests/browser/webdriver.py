"""As much of WebDriver (https://www.w3.org/TR/webdriver2/) as the tests need, with nothing but Python's own library."""
import base64
import json
import os
import re
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

ELEMENT = "element-6066-11e4-a52e-4f735466cecf"
KEYS = {"Left": "\ue012", "Right": "\ue014", "Up": "\ue013", "Down": "\ue015", "Home": "\ue011", "End": "\ue010",
        "Shift": "\ue008",
        "Enter": "\ue007", "Escape": "\ue00c", "Tab": "\ue004"}


class Browser:
    def __init__(self, driver, chromium, log):
        self.log = open(log, "w")
        # Chromium puts a Unix socket into TMPDIR, so that path must be short.
        self.temporary = tempfile.TemporaryDirectory(prefix="drd-browser.", dir="/tmp", ignore_cleanup_errors=True)
        self.process = subprocess.Popen([driver, "--port=0"], stdout=subprocess.PIPE, stderr=self.log, text=True,
                                        env=os.environ | {"TMPDIR": self.temporary.name})
        self.port = None
        for line in self.process.stdout:
            found = re.search(r"successfully on port (\d+)", line)
            if found:
                self.port = int(found.group(1))
                break
        if not self.port:
            raise RuntimeError("chromedriver did not say its port")
        options = {"binary": chromium, "args": ["--headless=new", "--no-sandbox", "--disable-dev-shm-usage", "--disable-gpu",
                                                "--hide-scrollbars",
                                                "--force-color-profile=srgb", "--window-size=1400,1000"]}
        wanted = {"browserName": "chrome", "goog:chromeOptions": options,
                  "goog:loggingPrefs": {"browser": "ALL", "performance": "ALL"},
                  "unhandledPromptBehavior": "ignore", "timeouts": {"script": 110000}}
        self.session = self.call("POST", "/session", {"capabilities": {"alwaysMatch": wanted}})["sessionId"]

    def call(self, method, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", data=data, method=method)
        try:
            with urllib.request.urlopen(request, timeout=120) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as error:
            raise RuntimeError(json.load(error)["value"]["message"]) from None

    def do(self, method, path, body=None):
        return self.call(method, f"/session/{self.session}{path}", body)

    def js(self, script, *arguments):
        return self.do("POST", "/execute/sync", {"script": script, "args": list(arguments)})

    def js_later(self, script, *arguments):
        return self.do("POST", "/execute/async", {"script": script, "args": list(arguments)})

    def cdp(self, command, **parameters):
        return self.do("POST", "/goog/cdp/execute", {"cmd": command, "params": parameters})

    def size(self, width, height):
        self.cdp("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def dark(self, on):
        self.cdp("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme",
                                                          "value": "dark" if on else "light"}])

    def scripts(self, on):
        self.cdp("Emulation.setScriptExecutionDisabled", value=not on)

    def open(self, url):
        self.do("POST", "/url", {"url": "about:blank"})
        self.logs("browser"), self.logs("performance")
        self.cdp("Performance.disable")
        self.cdp("Performance.enable", timeDomain="threadTicks")
        self.do("POST", "/url", {"url": url})

    def processor_time(self):
        """The seconds that the page's thread has computed since `open`. The machine's load does not change them."""
        return next(m["value"] for m in self.cdp("Performance.getMetrics")["metrics"] if m["name"] == "ThreadTime")

    def ready(self, seconds=120):
        """The state of the page's script, as soon as there is one."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            state = self.js("return document.body && document.body.dataset.ready")
            if state:
                return state
        return None

    def element(self, selector):
        return self.do("POST", "/element", {"using": "css selector", "value": selector})[ELEMENT]

    def click(self, selector):
        self.do("POST", f"/element/{self.element(selector)}/click", {})

    def type(self, selector, text):
        self.do("POST", f"/element/{self.element(selector)}/value", {"text": text})

    def press(self, *keys):
        """Keys held down in their order, then let go."""
        values = [KEYS.get(k, k) for k in keys]
        steps = [{"type": "keyDown", "value": v} for v in values] + [{"type": "keyUp", "value": v} for v in reversed(values)]
        self.do("POST", "/actions", {"actions": [{"type": "key", "id": "keys", "actions": steps}]})

    def drag(self, selector, right):
        """From the element's center, by this many pixels to the right."""
        steps = [{"type": "pointerMove", "origin": {ELEMENT: self.element(selector)}, "x": 0, "y": 0},
                 {"type": "pointerDown", "button": 0}, {"type": "pointerMove", "origin": "pointer", "x": right, "y": 0},
                 {"type": "pointerUp", "button": 0}]
        self.do("POST", "/actions", {"actions": [{"type": "pointer", "id": "mouse", "actions": steps}]})

    def logs(self, kind):
        return self.do("POST", "/se/log", {"type": kind})

    def console(self):
        return [entry["message"] for entry in self.logs("browser")]

    def requests(self):
        """The addresses of all requests since the last look."""
        messages = [json.loads(entry["message"])["message"] for entry in self.logs("performance")]
        return [m["params"]["request"]["url"] for m in messages if m["method"] == "Network.requestWillBeSent"]

    def screenshot(self, path):
        with open(path, "wb") as out:
            out.write(base64.b64decode(self.do("GET", "/screenshot")))

    def pdf(self, path):
        with open(path, "wb") as out:
            out.write(base64.b64decode(self.cdp("Page.printToPDF", printBackground=True)["data"]))

    def close(self):
        try:
            self.do("DELETE", "")
        except (RuntimeError, OSError):
            pass
        self.process.terminate()
        self.process.wait()
        self.log.close()

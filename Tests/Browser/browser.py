"""Headless Chromium, driven by its DevTools protocol over one WebSocket."""

import json
import subprocess
import urllib.request
from html.parser import HTMLParser
from pathlib import Path

from websockets.sync.client import connect

from nodes import wait_for


class Page(HTMLParser):
    """The words of a page, how often it has each element, and its links."""

    def __init__(self, html):
        super().__init__()
        self.words, self.elements, self.links = [], {}, []
        self.feed(html)
        self.text = " ".join(" ".join(self.words).split())

    def handle_starttag(self, tag, attrs):
        self.elements[tag] = self.elements.get(tag, 0) + 1
        self.links += [value for name, value in attrs if name == "href"]

    def handle_data(self, data):
        self.words.append(data)


# What is for browsers without scripts is no part of what a person sees.
SOURCE = "document.querySelectorAll('noscript').forEach((part) => part.remove()); document.documentElement.outerHTML"


class Browser:
    """One tab, and what its scripts have complained about."""

    def __init__(self, folder):
        ports = Path(folder) / "profile" / "DevToolsActivePort"
        options = ["--headless", "--no-sandbox", "--disable-gpu", "--remote-debugging-port=0", f"--user-data-dir={ports.parent}"]
        self.errors = []
        self.last_id = 0
        self.process = subprocess.Popen(["chromium", *options, "about:blank"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            lines = wait_for(lambda: ports.exists() and ports.read_text().splitlines(), "Chromium is up")
            with urllib.request.urlopen(f"http://127.0.0.1:{lines[0]}/json", timeout=30) as response:
                tab = next(tab for tab in json.load(response) if tab["type"] == "page")
            self.socket = connect(tab["webSocketDebuggerUrl"], max_size=None)
            self.ask("Runtime.enable")
        except BaseException:
            self.close()
            raise

    def ask(self, method, **parameters):
        self.last_id += 1
        self.socket.send(json.dumps({"id": self.last_id, "method": method, "params": parameters}))
        while True:
            message = json.loads(self.socket.recv(timeout=30))
            if message.get("method") == "Runtime.exceptionThrown":
                self.errors.append(message["params"]["exceptionDetails"].get("exception", {}).get("description"))
            if message.get("id") == self.last_id:
                assert "error" not in message, message
                return message["result"]

    def evaluate(self, expression):
        return self.ask("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)["result"].get("value")

    def look(self, url, *wanted):
        """Opens a page and waits until it says what is wanted."""
        # A new fragment alone would keep the page that is there.
        self.ask("Page.navigate", url="about:blank")
        self.ask("Page.navigate", url=url)
        page = self.see(*wanted)
        print(f"browser: {url.split('#')[-1]} says {', '.join(wanted)}", flush=True)
        return page

    def see(self, *wanted):
        """Waits until the open page says what is wanted."""
        page = Page("")

        def found():
            nonlocal page
            answer = self.ask("Runtime.evaluate", expression=SOURCE, returnByValue=True)
            page = Page(answer["result"].get("value", ""))
            return all(words in page.text for words in wanted)

        try:
            wait_for(found, f"the page says {wanted}")
        except AssertionError as error:
            raise AssertionError(f"{error}; it says: {page.text[:1000]}; errors: {self.errors}") from None
        assert not self.errors, self.errors
        return page

    def close(self):
        self.process.terminate()
        self.process.wait(30)

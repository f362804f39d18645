"""Headless Chromium with several tabs, in which tests run JavaScript."""

import json
import subprocess
import urllib.request
from pathlib import Path

from websockets.sync.client import connect

from nodes import wait_for

# This name resolves to the loopback address, but its pages aren't secure contexts. No other name resolves.
INSECURE_HOST = "insecure.test"
OPTIONS = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-background-networking",
    "--no-proxy-server",
    "--remote-debugging-port=0",
    # WebRTC has to work on a machine that has only a loopback interface, and without multicast DNS.
    # Without the media permission, Chromium would use only the interface of the default route.
    "--use-fake-ui-for-media-stream",
    "--allow-loopback-in-peer-connection",
    "--disable-features=WebRtcHideLocalIpsWithMdns",
]


class Tab:
    """One tab, and the uncaught exceptions of its scripts."""

    def __init__(self, address):
        self.socket = connect(address, max_size=None)
        self.errors = []
        self.last_id = 0
        self.request("Runtime.enable")

    def request(self, method, **parameters):
        self.last_id += 1
        self.socket.send(json.dumps({"id": self.last_id, "method": method, "params": parameters}))
        while True:
            message = json.loads(self.socket.recv(timeout=90))
            if message.get("method") == "Runtime.exceptionThrown":
                self.errors.append(message["params"]["exceptionDetails"].get("exception", {}).get("description"))
            if message.get("id") == self.last_id:
                assert "error" not in message, message
                return message["result"]

    def open(self, url):
        self.request("Page.navigate", url=url)
        wait_for(lambda: self.run("return location.href === url && document.readyState === 'complete'", url=url), url, 60, 0.02)
        return self

    def run(self, body, **arguments):
        """Runs the body of an asynchronous function with the named arguments, and returns its result."""
        expression = f"(async ({{{', '.join(arguments)}}}) => {{ {body} }})({json.dumps(arguments)})"
        response = self.request("Runtime.evaluate", expression=expression, awaitPromise=True, returnByValue=True)
        assert "exceptionDetails" not in response, response["result"].get("description", response)
        assert not self.errors, self.errors
        return response["result"].get("value")

    def text(self, selector="body"):
        return self.run("return document.querySelector(selector).textContent", selector=selector)

    def expect(self, selector, wanted):
        """Waits until the text of an element contains `wanted`, and returns that text."""
        try:
            return wait_for(lambda: wanted in (text := self.text(selector)) and text, f"{selector} shows {wanted!r}", 60, 0.05)
        except AssertionError as error:
            raise AssertionError(f"{error}; the page shows: {' '.join(self.text().split())}") from None

    def submit(self, form, **values):
        """Fills in a form and submits it."""
        body = """
            const element = document.querySelector(form);
            for (const [name, value] of Object.entries(values)) element.elements[name].value = value;
            element.requestSubmit();"""
        self.run(body, form=form, values=values)


class Chromium:
    """The browser, for the duration of a `with` statement."""

    def __init__(self, directory, reachable="127.0.0.1"):
        """It can contact only loopback and the address `reachable`."""
        self.rules = f"--host-resolver-rules=MAP {INSECURE_HOST} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE {reachable}"
        self.profile = Path(directory) / "profile"
        self.tabs = []

    def __enter__(self):
        command = ["chromium", *OPTIONS, self.rules, f"--user-data-dir={self.profile}", "about:blank"]
        self.process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        return self

    def __exit__(self, *_):
        for tab in self.tabs:
            tab.socket.close()
        self.process.terminate()
        self.process.wait(30)

    def new_tab(self):
        ports = self.profile / "DevToolsActivePort"
        port = wait_for(lambda: ports.exists() and ports.read_text().splitlines(), "Chromium has started", 120, 0.05)[0]
        with urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{port}/json/new", method="PUT"), timeout=60) as response:
            self.tabs.append(Tab(json.load(response)["webSocketDebuggerUrl"]))
        return self.tabs[-1]

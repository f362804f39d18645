"""Checks the dashboard against a mock cluster, in states that a real one reaches only by chance."""

import json
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from browser import Browser

FILES = Path(__file__).parents[2] / "Sources/RPC/Monitoring/Dashboard/Page"
MARKUP = "<img src=x onerror=document.title=1>"
# The head of the nodes' JSON-RPC, which is ahead of all snapshots.
HEAD = 40
START = int(time.time())
Object = dict[str, Any]


def block_hash(number: int, branch: str = "a") -> str:
    return f"0x{branch}{number:063x}"


def header(number: int, branch: str = "a") -> Object:
    """Branch b leaves branch a after block 10, and each block of c is a sibling of a's."""
    parent = block_hash(number - 1, "b" if branch == "b" and number > 11 else "a")
    fields = dict.fromkeys(["miner", "difficulty", "gasUsed", "gasLimit", "mixHash"], "0x0")
    fields |= {"number": hex(number), "hash": block_hash(number, branch), "timestamp": hex(START - HEAD + number)}
    return {**fields, "parentHash": parent, "transactions": []}


def sample(age: float, received: int) -> Object:
    return {"timeMs": 1000 * (time.time() - age), "transactions": 0, "received": received, "sent": 0}


def result(method: str, parameters: list[str]) -> object:
    if method == "eth_getBlockByNumber":
        return header(HEAD if parameters[0] == "finalized" else int(parameters[0], 16))
    if method == "eth_getHeaderByHash":
        return header(int(parameters[0][3:], 16), parameters[0][2])
    return {
        "eth_chainId": hex(2**53 + 1),
        "starling_status": {"number": hex(HEAD), "hash": block_hash(HEAD), "pending": "0x63", "queued": "0x0", "uptime": 1},
        "starling_history": [sample(age, 10_000 * (20 - age)) for age in (20, 10, 0)],
    }.get(method)


@contextmanager
def serve(snapshot: Object) -> Iterator[str]:
    """Serves the dashboard with a snapshot that the caller may change, and yields its URL."""

    class Handler(SimpleHTTPRequestHandler):
        def respond(self, text: str, kind: str = "application/json") -> None:
            self.send_response(200)
            self.send_header("Content-Type", kind)
            self.end_headers()
            self.wfile.write(text.encode())

        def do_GET(self) -> None:
            if self.path == "/":
                self.respond((FILES / "index.html").read_text().replace('serves="node"', 'serves="cluster"'), "text/html")
            elif self.path == "/cluster":
                self.respond(json.dumps(snapshot))
            elif self.path == "/samples/node5":
                # From before a restart.
                self.respond(json.dumps([sample(200, 0), sample(190, 900_000)]))
            else:
                super().do_GET()

        def do_POST(self) -> None:
            calls = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            self.respond(json.dumps([{"id": call["id"], "result": result(call["method"], call["params"])} for call in calls]))

        def translate_path(self, path: str) -> str:
            return str(FILES / Path(path).name)

        def log_message(self, *_: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/"
        finally:
            server.shutdown()


def node(number: int, height: int = 30, branch: str = "a") -> Object:
    lists: Object = {"peers": [] if number == 1 else [0], "cutPeers": [], "impairedPeers": [], "faults": []}
    head = {"height": height, "hash": block_hash(height, branch), "pending": 7, "queued": 0}
    return {"name": f"node{number}", "state": "up", "others": 0, "isTimed": True, **head, **lists}


def propagation(*indices: int) -> list[Object]:
    arrivals = [{"node": index, "delayMs": 10 * index, "from": 0 if index else None} for index in indices]
    return [{"number": 30, "hash": block_hash(30), "arrivals": arrivals}]


def contested(branch: str, first: int, last: int) -> list[Object]:
    return [{"number": number, "hashes": [block_hash(number), block_hash(number, branch)]} for number in range(first, last + 1)]


def tree(number: int, branch: str, nodes: list[int], *branches: Object) -> Object:
    return {"number": number, "hash": block_hash(number, branch), "nodes": [f"node{one}" for one in nodes], "branches": branches}


def check_forks(browser: Browser, snapshot: Object) -> None:
    fork = tree(10, "a", [], tree(25, "a", [], tree(30, "a", [1, 2]), tree(26, "c", [3])), tree(30, "b", [4]))
    snapshot.update(nodes=[node(1), node(2), node(3, 26, "c"), node(4, 30, "b")], forkTree=fork, forks=contested("b", 11, 30))
    page = browser.see("Chain forked after block 10", "node3 and node4 are on another branch", "Forks 2 unresolved")
    browser.see("Block 10 0xa00000…000a common ancestor 15 blocks", "001e node1 node2 1 block", "20 blocks Block 30 0xb00000…001e node4")
    assert f"#/block/{block_hash(30, 'b')}?at=node4" in page.links, "a branch's block is read from a node that has it"
    browser.ask("Emulation.setDeviceMetricsOverride", width=390, height=800, deviceScaleFactor=1, mobile=False)
    assert browser.evaluate("[...document.querySelectorAll('.tip')].every((tip) => tip.getBoundingClientRect().right <= 390)")
    browser.ask("Emulation.clearDeviceMetricsOverride")

    snapshot.update(nodes=[node(number) for number in range(1, 5)], forkTree=None)
    browser.see("4 nodes agree", "Forks 1 latest at 11, depth 20")
    assert browser.evaluate("document.querySelector('.fork').hidden")
    snapshot.update(forks=contested("c", 20, 21))
    browser.see("Forks 2 latest at 21, depth 1")


def check_fault_marks(browser: Browser, snapshot: Object) -> None:
    now = time.time()
    snapshot.update(faultHistory=[{"text": "bygone", "start": 1, "end": 2}, {"text": MARKUP, "start": now - 6, "end": now}])
    page = browser.see(f"1 {MARKUP} lasted 6 s")
    assert "img" not in page.elements and "bygone" not in page.text
    seconds = 60 if "60 s ago" in browser.evaluate("document.querySelector('.charts .axis.x').firstChild.textContent") else 120
    widths = browser.evaluate("[...document.querySelectorAll('.marks div')].map((mark) => Math.round(parseFloat(mark.style.width)))")
    assert widths == [600 / seconds] * 2, widths

    now = time.time()
    close = [{"text": f"close{age}", "start": now - age, "end": now - age + 0.1} for age in (25, 24.5, 24, 12, 0.6, 0.3)]
    earlier = snapshot["faultHistory"]
    snapshot.update(faultHistory=close)
    browser.see("6 close0.3")
    assert browser.evaluate("[...document.querySelector('.marks').querySelectorAll('b')].map((label) => label.textContent)") == ["1–3", "4", "5–6"]
    snapshot.update(faultHistory=earlier)


def check_all(browser: Browser) -> None:
    snapshot: Object = {"nodes": [node(1, 31), node(2), node(3), node(4)], "blocks": propagation(0, 1, 2, 3)}
    snapshot.update(consensus="QBFT", blockTime=1, forks=[], faults=[], faultHistory=[])
    with serve(snapshot) as url:
        # All panels show the snapshot's moment, although the node has advanced.
        browser.look(url, "agree on block 30", "Finalized 30", "Pool 7", "Block 30 propagation", "Gas used Size 30")
        browser.see("Median 20 ms 95th percentile 30 ms", "Missed slots 0")
        check_fault_marks(browser, snapshot)
        snapshot.update(blocks=propagation(0, 1))
        browser.see("Median – 95th percentile –", "Reached 2 of 4 nodes")
        check_forks(browser, snapshot)

        removed = {**node(2), "state": "removed", "height": None, "isTimed": False}
        snapshot.update(nodes=[{**node(1), "peers": [1, 4]}, removed, node(3), node(4), node(5)], blocks=propagation(0, 2, 4))
        browser.see("4 nodes agree", "node5 up – 30 1 40 ms", "Median 40 ms 95th percentile –")
        assert "node2" not in browser.evaluate("document.body.innerText")
        browser.look(f"{url}#/node/node5", "Chain ID 9007199254740993", "lasted 6 s")
        browser.see("Download 10 kB/s 10 s average", "4 min ago")
        browser.ask("Page.navigate", url="about:blank")

#!/usr/bin/env python3
"""A block-producing node under an address-space limit, with 20 abusive JSON-RPC clients.

    ./Tools/interop abuse [--seconds N] [--memory MIB]

The median and the 99th percentile of eth_blockNumber's latency must stay within ten times their idle values, every block must be
on time, and the node must become idle when the clients leave.
"""

import argparse
import collections
import contextlib
import dataclasses
import itertools
import json
import multiprocessing
import os
import re
import socket
import tempfile
import threading
import time
from multiprocessing.connection import Connection

from nodes import Network, Node, wait_for

PERIOD_SECONDS: int = 2
MAX_BLOCK_DELAY_SECONDS: float = 0.5
MAX_SLOWDOWN: int = 10
CONTRACT: str = "0x" + "c0de" * 10
# memory[100000] = 1, then a loop of 9,000 iterations: a trace with memory would have 13 GB.
MEMORY_LOOP: str = "0x6001620186a052" + "612328" + "5b600190038060" + "0a5700"
# Emits 4,000 logs of 256 bytes.
LOG_LOOP: str = "0x610fa0" + "5b6101006000a0" + "600190038060" + "035700"
# The start of a JSON-RPC error for a request that the node can't decode.
MALFORMED: tuple[str, ...] = ("-32700", "-32600", "-32601", "-32602", "HTTP")


@dataclasses.dataclass
class Abuser:
    """Sends one request again and again."""

    name: str
    request: bytes
    reads_slowly: bool = False
    disconnects: bool = False


def call(method: str, *parameters: object) -> dict[str, object]:
    return {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}


def post(body: object, connection: str = "close") -> bytes:
    text = json.dumps(body, ensure_ascii=False).encode()
    head = f"POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nConnection: {connection}\r\n"
    return f"{head}Content-Length: {len(text)}\r\n\r\n".encode() + text


def run_code(code: str) -> dict[str, object]:
    return call("eth_call", {"to": CONTRACT}, "latest", {CONTRACT: {"code": code}})


def trace_code(code: str, tracer: str) -> dict[str, object]:
    options = {"tracer": tracer, "stateOverrides": {CONTRACT: {"code": code}}}
    return call("debug_traceCall", {"to": CONTRACT}, "latest", options)


def precompile(number: int, data: str) -> dict[str, object]:
    return call("eth_call", {"to": f"0x{number:040x}", "input": "0x" + data}, "latest")


def deploy(node: Node, code: str) -> dict[str, str]:
    """Returns the receipt of a contract creation."""
    sent = node.call("eth_sendTransaction", {"from": node.call("eth_accounts")[0], "data": code, "gas": hex(12_000_000)})
    receipt = wait_for(lambda: node.receipt(sent), "a receipt", 60)
    assert receipt["status"] == "0x1", f"{code} fails"
    return receipt


def abusers(node: Node) -> list[Abuser]:
    """Encodes all requests in advance, so that the clients need almost no CPU time."""
    hungry, noisy = deploy(node, MEMORY_LOOP), deploy(node, LOG_LOOP)
    memory_trace = post(call("debug_traceTransaction", hungry["transactionHash"], {"enableMemory": True}))
    accounts = {f"0x{4096 + index:040x}": {"balance": "0x1"} for index in range(70_000)}
    overrides = post(call("eth_call", {"to": CONTRACT}, "latest", accounts))
    slots = {CONTRACT: {"state": {f"0x{index:064x}": f"0x{1:064x}" for index in range(35_000)}}}
    endless = post(run_code("0x5b60001980800950600056"))
    # The contracts for beacon roots and block hashes, which each simulated block calls with 30 million gas.
    system = ["0x000f3df6d732807ef1319fb7b8bb8522d0beac02", "0x0000f90827f1c53a10cb7a02339b175320002935"]
    blocks = [{"stateOverrides": {address: {"code": "0x5b600056"} for address in system}}] + [{}] * 255
    logs = call("eth_getLogs", {"fromBlock": "0x0", "toBlock": "latest"})
    wide = {"fromBlock": "0x0", "address": list(accounts)[:1000], "topics": [[f"0x{index:064x}" for index in range(1000)]] * 4}
    receipts = post([call("eth_getBlockReceipts", noisy["blockNumber"])] * 1000)
    return [
        Abuser("transaction trace with memory", memory_trace),
        Abuser("block trace with memory", post(call("debug_traceBlockByNumber", hungry["blockNumber"], {"enableMemory": True}))),
        Abuser("call trace with 1 MB inputs", post(trace_code("0x5b6000600062100000600061dead5afa50600056", "callTracer"))),
        Abuser("70,000 account overrides", overrides),
        Abuser("35,000 slot overrides", post(call("eth_estimateGas", {"to": CONTRACT}, "latest", slots))),
        Abuser("endless call", endless),
        Abuser("endless hashing", post(run_code("0x5b6210000060002050600056"))),
        Abuser("endless system calls", post(call("eth_simulateV1", {"blockStateCalls": blocks}))),
        Abuser("blake2f", post(precompile(9, f"{15_000_000:08x}" + "00" * 209))),
        Abuser("modexp", post(precompile(5, f"{256:064x}{448:064x}{256:064x}" + "f1" * 960))),
        Abuser("batch of reads", post([call("eth_getBlockByNumber", "latest", True)] * 1000)),
        Abuser("batch of receipts", receipts),
        Abuser("all logs", post(logs)),
        Abuser("wide log filters", post([call("eth_getLogs", wide)] * 12)),
        Abuser("method name of combining marks", post(call("a" + "\u0301" * 500_000 + "\u0316" * 500_000))),
        Abuser("slow reader of logs", post(logs), reads_slowly=True),
        Abuser("slow reader of receipts", receipts, reads_slowly=True),
        Abuser("disconnects from traces", memory_trace, disconnects=True),
        Abuser("disconnects from overrides", overrides, disconnects=True),
        Abuser("disconnects from calls", endless, disconnects=True),
    ]


def attempt(abuser: Abuser, number: int, port: int, stop: threading.Event) -> str:
    """Sends the request once, and returns the outcome. Each client has its own loopback address, so that it counts as one."""
    with socket.create_connection(("127.0.0.1", port), 60, (f"127.0.0.{2 + number}", 0)) as connection:
        connection.sendall(abuser.request)
        if abuser.disconnects:
            stop.wait(0.2)
            return "disconnected"
        start = connection.recv(512)
        while abuser.reads_slowly and not stop.wait(0.1) and connection.recv(1024):
            pass
        buffer = bytearray(1 << 20)
        while not stop.is_set() and (count := connection.recv_into(buffer)):
            start += buffer[: min(count, max(0, 512 - len(start)))]
    if not start.startswith(b"HTTP/1.1 200"):
        return start[:12].decode() or "connection closed"
    error = re.search(rb'"id":\w+,"error":\{"code":(-?\d+),"message":"([^"]{0,40})', start)
    return b" ".join(error.groups()).decode(errors="replace") if error else "result"


def abuse(clients: list[Abuser], port: int, pipe: Connection) -> None:
    """Runs in a low-priority process, until the pipe asks for the outcomes."""
    os.nice(19)
    stop = threading.Event()
    outcomes: list[list[str]] = [[] for _ in clients]

    def repeat(number: int) -> None:
        while not stop.wait(0.01):
            try:
                outcomes[number].append(attempt(clients[number], number, port, stop))
            except OSError as error:
                outcomes[number].append(type(error).__name__)

    for number in range(len(clients)):
        threading.Thread(target=repeat, args=(number,), daemon=True).start()
    with contextlib.suppress(EOFError):
        pipe.recv()
        stop.set()
        pipe.send([list(seen) for seen in outcomes])


def probe(node: Node, seconds: float) -> tuple[list[float], dict[int, float]]:
    """Calls eth_blockNumber every 10 ms. Returns the sorted latencies, and the Unix time at which each height first appeared."""
    request = post(call("eth_blockNumber"), "keep-alive")
    latencies: list[float] = []
    heights: dict[int, float] = {}
    with socket.create_connection((node.address, node.http), 30) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        end = time.monotonic() + seconds
        while (start := time.monotonic()) < end:
            connection.sendall(request)
            response = b""
            while not response.endswith(b"}"):
                piece = connection.recv(4096)
                assert piece, "the node has closed the well-behaved client's connection"
                response += piece
            latencies.append(time.monotonic() - start)
            answer = json.loads(response.partition(b"\r\n\r\n")[2])
            assert "result" in answer, f"eth_blockNumber fails: {answer}"
            heights.setdefault(int(answer["result"], 16), time.time())
            time.sleep(0.01)
    return sorted(latencies), heights


def check_latency(idle: list[float], busy: list[float]) -> list[str]:
    """Prints the figures, and returns the failures. So do the other checks."""
    failures = []
    for name, share in (("median", 0.5), ("99th percentile", 0.99)):
        before, during = idle[int(share * len(idle))], busy[int(share * len(busy))]
        print(f"eth_blockNumber, {name}: {before * 1e3:.2f} ms idle, {during * 1e3:.2f} ms under abuse ({during / before:.1f}x)")
        if during > MAX_SLOWDOWN * before:
            failures.append(f"the {name} is more than {MAX_SLOWDOWN} times its idle value")
    print(f"eth_blockNumber, slowest of {len(busy)} calls: {busy[-1] * 1e3:.1f} ms")
    return failures


def check_blocks(node: Node, heights: dict[int, float], seconds: int) -> list[str]:
    times = {number: int(node.block(hex(number))["timestamp"], 16) for number in range(min(heights), max(heights) + 1)}
    gaps = {after - before for before, after in itertools.pairwise(times.values())}
    delay = max((seen - times[number] for number, seen in heights.items() if number > min(heights)), default=0.0)
    print(f"{len(times) - 1} blocks, {sorted(gaps)} s apart, each visible at most {delay * 1e3:.0f} ms after its timestamp")
    is_on_time = gaps == {PERIOD_SECONDS} and delay <= MAX_BLOCK_DELAY_SECONDS and len(times) >= seconds // PERIOD_SECONDS
    return [] if is_on_time else ["blocks are late"]


def check_outcomes(clients: list[Abuser], outcomes: list[list[str]]) -> list[str]:
    """A request that the node can't decode would put no load on it."""
    failures = []
    for client, seen in zip(clients, outcomes, strict=True):
        counts = collections.Counter(seen).most_common(3)
        print(f"  {client.name:32} {'; '.join(f'{count} x {text}' for text, count in counts) or 'still waiting'}")
        if "combining" not in client.name and any(text.startswith(MALFORMED) for text in seen):
            failures.append(f"the request of '{client.name}' is malformed")
    return failures


def check_recovery(node: Node) -> list[str]:
    time.sleep(2)
    before = node.cpu()
    time.sleep(1)
    share = node.cpu() - before
    print(f"2 s after the clients have left, the node uses {share:.0%} of a core")
    return [] if share < 0.2 else ["the node still works for clients that have left"]


def run(node: Node, seconds: int) -> list[str]:
    clients = abusers(node)
    idle, _ = probe(node, min(seconds, 10))
    ours, theirs = multiprocessing.Pipe()
    process = multiprocessing.Process(target=abuse, args=(clients, node.http, theirs), daemon=True)
    cpu = node.cpu()
    process.start()
    try:
        busy, heights = probe(node, seconds)
        ours.send(None)
        outcomes = ours.recv()
    finally:
        process.kill()
        process.join()
    print(f"{len(clients)} clients for {seconds} s; the node used {(node.cpu() - cpu) / seconds:.0%} of a core")
    failures = check_outcomes(clients, outcomes) + check_latency(idle, busy) + check_recovery(node)
    return failures + check_blocks(node, heights, seconds)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["abuse"])
    parser.add_argument("--seconds", type=int, default=60, help="duration of the abuse")
    parser.add_argument("--memory", type=int, default=3072, metavar="MIB", help="limit of the node's address space")
    parser.add_argument("--starling", help=argparse.SUPPRESS)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory, Network(directory) as network:
        node = network.new_node("node")
        command = ["prlimit", f"--as={options.memory << 20}", options.starling, "node", "--datadir", node.folder]
        node.launch([*command, "--addr", "127.0.0.1", "--port", str(node.port), "--http.port", str(node.http)])
        failures = run(node, options.seconds)
        with open(f"/proc/{node.process.pid}/status") as status:
            peak = int(re.search(r"VmPeak:\s+(\d+)", status.read()).group(1)) // 1024
        print(f"peak memory: {node.memory():.0f} MiB resident, {peak} of {options.memory} MiB of address space")
        assert not failures, "; ".join(failures)
    print("abuse: passed")


if __name__ == "__main__":
    main()

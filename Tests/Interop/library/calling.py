"""The cost of calls by JSON-RPC: reads, submitted transactions and searches for logs."""

import json
import random
import socket
import time
from contextlib import ExitStack
from typing import BinaryIO

from chains import LOGGERS, TOPICS
from coding import keccak
from figures import Turn
from nodes import Node

FILTERS = {
    "address": [{"address": "0x" + address.hex()} for address in LOGGERS],
    "topic": [{"topics": ["0x" + topic.hex()]} for topic in TOPICS],
}


def receive(node: Node, file: BinaryIO) -> bytes:
    """Returns the body of the next HTTP response."""
    status, size = file.readline(), None
    assert b" 200 " in status, f"{node.name}: {status}"
    while line := file.readline().strip().lower():
        size = int(line[15:]) if line.startswith(b"content-length:") else size
    if size is not None:
        return file.read(size)
    chunks = []
    while chunk := file.read(int(file.readline(), 16) + 2)[:-2]:
        chunks.append(chunk)
    return b"".join(chunks)


def post(node: Node, bodies: list[object], connections: int = 1) -> tuple[list[object], float, float]:
    """Sends the requests with one in flight on each connection. Returns the responses, the elapsed time and the node's CPU time.

    It speaks HTTP itself: Python's client takes as long for a call as a node does.
    """
    head = b"POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"
    requests = [head % len(text) + text for text in (json.dumps(body).encode() for body in bodies)]
    texts = []
    with ExitStack() as stack:
        address = (node.address, node.http)
        sockets = [stack.enter_context(socket.create_connection(address, timeout=120)) for _ in range(connections)]
        files = [stack.enter_context(connection.makefile("rb")) for connection in sockets]
        for connection in sockets:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        began, before = time.monotonic(), node.cpu()
        for index in range(len(requests) + connections):
            if index >= connections:
                texts.append(receive(node, files[index % connections]))
            if index < len(requests):
                sockets[index % connections].sendall(requests[index])
        seconds, cpu = time.monotonic() - began, node.cpu() - before
    return [json.loads(text) for text in texts], seconds, cpu


def call(method: str, *parameters: object, number: int = 0) -> dict[str, object]:
    return {"jsonrpc": "2.0", "id": number, "method": method, "params": parameters}


def read(node: Node, bodies: list[object], connections: int = 1) -> Turn:
    """The CPU time per request, which is a call or a batch. Each call must have a result other than null."""
    responses, _, cpu = post(node, bodies, connections)
    answers = []
    for body, response in zip(bodies, responses, strict=True):
        results = sorted(response, key=lambda one: one["id"]) if isinstance(response, list) else [response]
        assert all(one.get("result") is not None for one in results), f"{node.name}: {response}"
        assert len(results) == (len(body) if isinstance(body, list) else 1), f"{node.name}: {response}"
        answers.append(json.dumps(results, sort_keys=True).encode())
    return Turn(cpu / len(bodies), answers)


def submit(node: Node, transactions: list[bytes], batch: int) -> tuple[float, float]:
    """Sends them in batches, or singly if `batch` is 1. Returns the time by the clock and the CPU time for each."""
    calls = [call("eth_sendRawTransaction", "0x" + raw.hex(), number=number) for number, raw in enumerate(transactions)]
    responses, seconds, cpu = post(node, calls if batch == 1 else [calls[at : at + batch] for at in range(0, len(calls), batch)])
    responses = responses if batch == 1 else [one for response in responses for one in response]
    assert len(responses) == len(calls), f"{node.name}: {responses[-1]}"
    for response in responses:
        assert response.get("result") == "0x" + keccak(transactions[response["id"]]).hex(), f"{node.name}: {response}"
    return seconds / len(calls), cpu / len(calls)


def pending(node: Node) -> int:
    return int(node.call("txpool_status")["pending"], 16)


def search(node: Node, kind: str, blocks: int, seed: int) -> Turn:
    """The CPU time of eth_getLogs over the newest blocks. It tries ten filters, or as many as take half a second."""
    height, total, answers = node.height, 0.0, []
    span = {"fromBlock": hex(height - blocks + 1), "toBlock": hex(height)}
    for wanted in random.Random(seed).sample(FILTERS[kind], 10):
        (response,), _, cpu = post(node, [call("eth_getLogs", span | wanted)])
        assert "result" in response, f"{node.name}: {response}"
        answers.append(json.dumps(response["result"], sort_keys=True).encode())
        total += cpu
        if total > 0.5:
            break
    assert any(answer != b"[]" for answer in answers), f"{node.name} finds no logs"
    return Turn(total / len(answers), answers)

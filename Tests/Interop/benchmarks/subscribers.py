#!/usr/bin/env python3
"""Many subscribers of one node, while transactions come: whether blocks are on time, and what the node needs.

    ./Tools/interop subscribers [--count N] [--rate N] [--seconds N]

Half of them want the hashes of pending transactions, a quarter new heads, and a quarter logs.
"""

import argparse
import asyncio
import itertools
import json
import tempfile
import time

from eth_account import Account
from web3 import Web3

from nodes import Node

SUBJECTS = ["newHeads", "logs", "newPendingTransactions", "newPendingTransactions"]
HELLO = (
    b"GET / HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
    b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n"
)


class Subscriber(asyncio.Protocol):
    """Counts notifications and does nothing else: the node shall be what limits them."""

    def __init__(self, subject):
        self.subject, self.count, self.is_closed, self.has_begun = subject, 0, False, False

    def connection_made(self, transport):
        self.transport = transport
        transport.write(HELLO)

    def data_received(self, data):
        if not self.has_begun:
            self.has_begun = True
            call = {"jsonrpc": "2.0", "id": 1, "method": "eth_subscribe", "params": [self.subject]}
            text = json.dumps(call).encode()
            # A masked text frame; the mask is zero.
            self.transport.write(bytes([0x81, 0x80 | len(text)]) + bytes(4) + text)
        self.count += data.count(b'"eth_subscription"')

    def connection_lost(self, _error):
        self.is_closed = True


def signed(count):
    """Transfers between the accounts of the devnet, by turns."""
    accounts = [Account.from_key(Web3.keccak(text=f"starling devnet test account {index}")) for index in range(10)]
    for number in range(count):
        fields = {"chainId": 13370, "nonce": number // 10, "gas": 21_000, "gasPrice": 10**11, "value": 1}
        sender, recipient = accounts[number % 10], accounts[(number + 1) % 10]
        yield sender.sign_transaction(fields | {"to": recipient.address}).raw_transaction.to_0x_hex()


async def run(node, options):
    loop = asyncio.get_running_loop()
    subscribers = []
    for subject in itertools.islice(itertools.cycle(SUBJECTS), options.count):
        made = await loop.create_connection(lambda subject=subject: Subscriber(subject), "127.0.0.1", node.http)
        subscribers.append(made[1])
    transactions = list(signed(options.rate * options.seconds))
    first, cpu, start, sent = node.height, node.cpu(), time.monotonic(), 0
    while sent < len(transactions):
        due = int((time.monotonic() - start) * options.rate)
        part = [("eth_sendRawTransaction", transaction) for transaction in transactions[sent : min(due, sent + 200)]]
        await asyncio.to_thread(node.calls, part)
        sent += len(part)
        await asyncio.sleep(0.05)
    seconds, cpu = time.monotonic() - start, node.cpu() - cpu
    await asyncio.sleep(5)
    blocks = [node.block(hex(number)) for number in range(first, node.height + 1)]
    times = [int(block["timestamp"], 16) for block in blocks]
    gaps = {after - before for before, after in itertools.pairwise(times)}
    included = sum(len(block["transactions"]) for block in blocks)
    notifications = sum(subscriber.count for subscriber in subscribers)
    print(f"{sent} transactions in {seconds:.0f} s, {included} in {len(blocks)} blocks, seconds between these: {gaps}")
    print(f"{notifications} notifications to {options.count} subscribers")
    print(f"the node: {cpu / seconds:.0%} of a core, {node.memory():.0f} MiB at most")
    assert included == sent and not any(subscriber.is_closed for subscriber in subscribers)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["subscribers"])
    parser.add_argument("--count", type=int, default=1_000)
    parser.add_argument("--rate", type=int, default=500, help="transactions a second")
    parser.add_argument("--seconds", type=int, default=20)
    parser.add_argument("--starling", help=argparse.SUPPRESS)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        node = Node("node", folder)
        node.launch(
            [options.starling, "node", "--datadir", node.folder, "--port", str(node.port), "--http.port", str(node.http)]
        )
        try:
            asyncio.run(run(node, options))
        finally:
            node.stop()
    print("subscribers: passed")


if __name__ == "__main__":
    main()

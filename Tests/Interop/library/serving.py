"""The CPU time of a node's process for its responses to peers."""

import operator
import random
from collections.abc import Callable
from dataclasses import dataclass

from chains import TRANSFERS
from coding import Item, content, encode, split
from devp2p import GET_ACCOUNTS, GET_HEADERS, GET_RECEIPTS, Peer
from figures import Turn
from nodes import Node

RANGE_BYTES = 512 << 10


@dataclass(frozen=True)
class Question:
    """A kind of request."""

    code: int
    # The fields after the request id.
    fields: Callable[[random.Random], list[Item]]
    # Whether the items of a response are all that was asked for.
    is_whole: Callable[[list[bytes]], bool]
    # Whether two programs have given the same response.
    agree: Callable[[bytes, bytes], bool] = operator.eq
    # The numbers of requests at a time that peers have.
    flights: tuple[int, ...] = (1, 8)


def hashes(node: Node, count: int) -> list[bytes]:
    """Those of the newest blocks."""
    height = node.height
    blocks = node.calls([("eth_getBlockByNumber", hex(number), False) for number in range(height - count + 1, height + 1)])
    return [bytes.fromhex(block["hash"][2:]) for block in blocks]


def recent_header(node: Node) -> Question:
    """By its hash, as after an announcement."""
    recent = hashes(node, 16)
    return Question(GET_HEADERS, lambda dice: [[dice.choice(recent), 1, 0, 0]], lambda items: len(items) == 1)


def headers(node: Node, count: int) -> Question:
    """From anywhere in the chain."""
    starts = range(1, node.height - count)
    return Question(GET_HEADERS, lambda dice: [[dice.choice(starts), count, 0, 0]], lambda items: len(items) == count)


def blocks(node: Node, code: int, full: int) -> Question:
    """The bodies or receipts of 64 blocks in a row, among the `full` newest."""
    known = hashes(node, full)

    def fields(dice: random.Random) -> list[Item]:
        start = dice.randrange(full - 63)
        return [known[start : start + 64]]

    def is_whole(items: list[bytes]) -> bool:
        return len(items) == 64 and len(split(items[-1] if code == GET_RECEIPTS else split(items[-1])[0])) == TRANSFERS

    return Question(code, fields, is_whole)


def same_accounts(ours: bytes, theirs: bytes) -> bool:
    """Programs count the bytes of a range differently, so one may have more accounts."""
    shorter, longer = sorted((content(ours), content(theirs)), key=len)
    return longer.startswith(shorter)


def account_range(node: Node, accounts: int) -> Question:
    """From a random hash that leaves enough accounts to fill the response."""
    root = bytes.fromhex(node.block()["stateRoot"][2:])
    origins = max(1, 2**256 * (accounts - RANGE_BYTES // 40) // accounts)
    return Question(
        GET_ACCOUNTS,
        lambda dice: [root, dice.randrange(origins).to_bytes(32, "big"), b"\xff" * 32, RANGE_BYTES],
        lambda items: sum(map(len, items)) > 0.95 * RANGE_BYTES,
        same_accounts,
        (1, 2),
    )


def serve(node: Node, peers: list[Peer], question: Question, count: int, in_flight: int, seed: str) -> Turn:
    """Sends `count` requests, through the peers in turn. The same seed gives the same requests."""
    dice = random.Random(seed)
    senders = [peers[index % len(peers)] for index in range(count)]
    requests = [encode([index + 1, *question.fields(dice)]) for index in range(count)]
    responses, before = {}, node.cpu()
    for step in range(count + in_flight):
        if step >= in_flight:
            number, response = senders[step - in_flight].response(question.code)
            responses[number] = response
        if step < count:
            senders[step].send(question.code, requests[step])
    seconds = node.cpu() - before
    answers = [responses[index + 1] for index in range(count)]
    assert question.is_whole(split(min(answers, key=len))), f"{node.name} has left out a part of a response"
    return Turn(seconds / count, answers)

"""The socket of a consensus program: subclass `Consensus`, and pass the class to `serve`.

Copy this file beside your own. docs/specs/consensus-plugin.md describes the events and requests.
"""

import json
import os
import pathlib
import random
import socketserver
import sys
import traceback
from collections.abc import Iterable
from typing import Any, TypedDict


class Vote(TypedDict):
    account: str
    weight: int  # 0 removes the validator.


class Block(TypedDict):
    hash: str
    parent: str
    number: int
    timestamp: int  # Seconds.
    author: str  # What the header says. Only a seal or a message proves it.
    content: Any  # The author's JSON: check its type.
    vote: Vote | None
    gas_limit: int


class Statement(TypedDict):
    """What a validator has signed. The node has checked all types but that of `data`."""

    author: str
    kind: str
    round: int
    block: Block | None
    seal: str | None  # For this block in this round.
    data: Any
    to: str | None  # None if it is for all validators.
    signed: str  # For `quotes`.


class Message(Statement):
    body: bool  # Whether the whole block came with it.
    quotes: list[Statement]


class Consensus:
    """One life of one node. Keep all state in the instance, and use no other clock than `now`, no other randomness than `random`."""

    sealing = "quorum"  # "author" for chains with the consensus program-solo.
    fault_divisor = 3  # 5 for a protocol that needs 5f+1 validators.

    now: int  # Unix time in milliseconds.
    account: str | None  # None if this node is no validator. With program-dynamic, also check that it is in `validators`.
    epoch_length: int | None  # The blocks per epoch, with program-dynamic.
    failed_index: int | None  # In `on_failed`, the transaction that `build` couldn't include.
    validators: list[str]  # Ascending.
    weights: dict[str, int]
    quorum: int  # By default two thirds of all weights, rounded up.
    faulty: int  # The greatest faulty weight that the fault bound allows.
    skipped: list[str]  # In `on_built`, the transactions that `skip` has left out.
    period: int  # The minimum time between the timestamps of blocks, in seconds.
    random: random.Random
    head: Block
    safe: Block | None
    final: Block | None
    syncing: bool

    # Events. The node doesn't send those that you don't override.

    def on_started(self, record: Any, blocks: list[Block]) -> None:
        """The first event, with what was saved last."""

    def on_timer(self, name: str) -> None:
        """A timer has run out."""

    def on_head(self) -> None:
        """`head` or `syncing` has changed."""

    def on_transactions(self) -> None:
        """The pool has new transactions."""

    def on_pool(self, transactions: list[dict[str, Any]]) -> None:
        """The result of `pool`."""

    def on_validators(self) -> None:
        """`validators`, `weights` and `quorum` have changed."""

    def on_message(self, message: Message) -> None:
        """A validator, maybe this one, has sent a message."""

    def on_built(self, block: Block) -> None:
        """`build` has made this block."""

    def on_judged(self, block: Block) -> None:
        """`judge` has found this block valid."""

    def on_ancestors(self, blocks: list[Block]) -> None:
        """The answer to `ancestors`, newest first."""

    def on_done(self, request: str, block: str | None) -> None:
        """`commit`, `fetch`, `set_head`, `choose_head`, `declare_safe` or `declare_final` has succeeded."""

    def on_failed(self, request: str, block: str | None, error: str) -> None:
        """A request has failed."""

    # Requests. The node carries them out in order, after the event's method has returned. Blocks are given by their hashes.

    def timer(self, name: str, after: int | None) -> None:
        """Sets a timer in milliseconds from `now`; None cancels it."""
        self._ask("timer", name=name, after=after)

    def pool(self) -> None:
        """Lists the pool's candidates for the next block."""
        self._ask("pool")

    def build(
        self,
        parent: str,
        timestamp: int,
        content: Any = None,
        empty: bool = True,
        *,
        transactions: list[str] | None = None,
        skip: bool | None = None,
        vote: Vote | None = None,
        time: int | None = None,
        size: int | None = None,
    ) -> None:
        """Builds a block without storing it: with `transactions` in that order (with `skip`, those that fit), or the pool's best."""
        options = {"transactions": transactions, "skip": skip, "vote": vote, "time": time, "bytes": size}
        if not self._is_node_current:  # Earlier nodes apply only their own limits.
            del options["time"], options["bytes"]
        self._ask("build", parent=parent, timestamp=timestamp, content=content, empty=empty, **options)

    def fetch(self, block: str, author: str | None = None) -> None:
        """Downloads a committed block and its missing ancestors from peers. `author` is the validator whose message has named it."""
        self._ask("fetch", block=block, **{"from": author})

    def cancel_fetch(self, block: str) -> None:
        """Makes the pending fetch of a block fail."""
        self._ask("cancel_fetch", block=block)

    def judge(self, block: str) -> None:
        """Checks whether a block lacks nothing but seals."""
        self._ask("judge", block=block)

    def send(
        self,
        kind: str,
        block: str | None = None,
        *,
        round: int = 0,
        body: bool = False,
        seal: bool = False,
        data: Any = None,
        quotes: Iterable[str] = (),
        to: str | None = None,
    ) -> None:
        """Signs a message and sends it to all validators, or `to` one: a proposal with `body`, a vote with `seal`."""
        self._ask("send", kind=kind, block=block, round=round, body=body, seal=seal, data=data, quotes=list(quotes), to=to)

    def commit(self, block: str, seals: Iterable[str] = (), round: int = 0) -> None:
        """Stores a block with seals of one round, and sends it to all nodes. Without seals, this node seals it."""
        self._ask("commit", block=block, seals=list(seals), round=round)

    def set_head(self, block: str) -> None:
        """Makes a stored block the head, and holds it against longer branches."""
        self._ask("set_head", block=block)

    def choose_head(self, votes: dict[str, int] | None = None) -> None:
        """Ends that hold: the branch with the most weight by `votes` wins, or else the longest."""
        self._ask("choose_head", votes=votes)

    def declare_safe(self, block: str) -> None:
        """Declares a block of the head's chain safe."""
        self._ask("declare_safe", block=block)

    def declare_final(self, block: str) -> None:
        """Declares a block of the head's chain final: the node never leaves it."""
        self._ask("declare_final", block=block)

    def ancestors(self, block: str, count: int) -> None:
        """Asks for a stored block and those before it, `count` in all."""
        self._ask("ancestors", block=block, count=count)

    def save(self, record: Any, blocks: Iterable[str] = ()) -> None:
        """Replaces what `on_started` gets. Later requests wait until it is on the disk."""
        self._ask("save", record=record, blocks=list(blocks))

    def report(self, text: str) -> None:
        """Tells the node's operator why there is no block."""
        self._ask("report", text=text)

    def has_quorum(self, accounts: Iterable[str]) -> bool:
        """Whether these validators have the weight of a quorum."""
        return sum(self.weights.get(account, 0) for account in set(accounts)) >= self.quorum

    def __init_subclass__(cls) -> None:
        for name in vars(cls):
            if name.startswith("on_") and not hasattr(Consensus, name):
                raise TypeError(f"there is no event for {cls.__name__}.{name}")

    def _ask(self, request: str, **members: Any) -> None:
        # Encoded at once: a record may change before the method returns.
        given = {name: value for name, value in members.items() if value is not None}
        self._requests.append(_encode({"request": request, **given}))

    def _start(self, event: dict[str, Any]) -> None:
        if event["sealing"] != self.sealing:
            name = "program" if self.sealing == "quorum" else "program-solo"
            raise ValueError(f"{type(self).__name__} is for chains with the consensus {name}")
        self.account, self.period, self.epoch_length = event["account"], event["period"], event.get("epoch")
        self._is_node_current: bool = "faulty" in event
        if self.fault_divisor != 3 or self._is_node_current:  # Earlier nodes know only a third.
            self._ask("fault_bound", divisor=self.fault_divisor)
        self.random = random.Random(event["seed"])
        unused = [name for name in _ARGUMENTS if getattr(type(self), "on_" + name) is getattr(Consensus, "on_" + name)]
        self._ask("mute", events=[name for name in unused if name not in ("head", "validators")])

    def _answer(self, event: dict[str, Any]) -> str:
        self._requests: list[str] = []
        name, self.now = event["event"], event["now"]
        if name == "started":
            self._start(event)
        if name == "failed":
            self.failed_index = event.get("index")
        if name == "built":
            self.skipped = event.get("skipped", [])
        if "validators" in event:
            self.weights = {validator["account"]: validator["weight"] for validator in event["validators"]}
            self.validators, self.quorum = list(self.weights), event["quorum"]
            self.faulty = event.get("faulty", (sum(self.weights.values()) - 1) // 3)
        if "head" in event:
            self.head, self.safe, self.final, self.syncing = (event[key] for key in ("head", "safe", "final", "syncing"))
        if name in _ARGUMENTS:
            getattr(self, "on_" + name)(*(event[key] for key in _ARGUMENTS[name]))
        return "[" + ",".join(self._requests) + "]"


_ARGUMENTS = {
    "started": ("record", "blocks"),
    "timer": ("name",),
    "head": (),
    "transactions": (),
    "pool": ("transactions",),
    "validators": (),
    "message": ("message",),
    "built": ("block",),
    "judged": ("block",),
    "ancestors": ("blocks",),
    "done": ("request", "block"),
    "failed": ("request", "block", "error"),
}
_encode = json.JSONEncoder(separators=(",", ":"), allow_nan=False).encode


def serve(consensus: type[Consensus]) -> None:
    """Listens on the socket that the command line names, and gives each connection an instance of its own."""

    class Connection(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            life = consensus()
            for line in self.rfile:
                event = json.loads(line)
                if event["event"] == "error":
                    print("a node has ended the connection:", event["text"], file=sys.stderr, flush=True)
                    return
                try:
                    answer = life._answer(event)
                except Exception:  # noqa: BLE001 (the node reports it, and begins a new life)
                    answer = _encode([{"request": "crash", "text": traceback.format_exc()}])
                self.request.sendall(answer.encode() + b"\n")

    class Server(socketserver.ThreadingUnixStreamServer):
        daemon_threads = True
        request_queue_size = 128

        def handle_error(self, request: Any, client_address: Any) -> None:
            if not isinstance(sys.exc_info()[1], OSError):  # Otherwise the node has ended.
                super().handle_error(request, client_address)

    if len(sys.argv) != 2:
        sys.exit(f"usage: {sys.argv[0]} SOCKET")
    path = sys.argv[1]
    if pathlib.Path(path).is_socket():
        os.unlink(path)
    os.umask(0o177)
    with Server(path, Connection) as server:
        print(f"{consensus.__name__} listens at {path}", flush=True)
        try:
            server.serve_forever()
        except KeyboardInterrupt:
            pass

"""Block import on a state far above the cache: blocks of random changes, and blocks that spend 200 million gas on one operation."""

import itertools
import json
import random
import time
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

import importing
import precompile_calls
from beacon import Beacon
from chains import SENDERS, START, signed
from coding import keccak
from contenders import Contender, cached, keep
from importing import amsterdam_genesis, beacon_of, build
from large_state import in_trie_order
from nodes import Node, settle
from precompile_calls import repeated
from traffic import assemble

GAS_LIMIT, TRANSACTION_GAS = 200_000_000, 16_600_000
TRANSACTIONS = 1_000
CACHE = ("--cache", "32")
# Their code is as large as the cache.
LARGE_CONTRACTS = 512
# Such a block stays below the gas target, so the base fee doesn't rise.
SLOTS_PER_BLOCK = 4_400
FILL, WARM_UP, RANDOM = "filling the state", "warm-up", "random changes"
STORE, LOGGER, CALLER = (bytes([byte]) * 20 for byte in (0xA1, 0xA2, 0xA3))
FIRST_CONTRACT, FIRST_CALLER = 1 << 100, 1 << 101
PRECOMPILE_CALLERS = {(FIRST_CALLER + index).to_bytes(20, "big"): one for index, one in enumerate(precompile_calls.callers())}

CODES = {
    # With two words as input, it increments those slots. With one, it reads the slots from that one on; with three, it sets them.
    # A longer input is a list of 4-byte slot numbers to fill.
    STORE: assemble(
        0x5F, 0x35, 0x36, 0x60, 32, 0x14, "read", 0x57, 0x36, 0x60, 96, 0x14, "set", 0x57,
        0x60, 96, 0x36, 0x11, "fill", 0x57,
        0x80, 0x54, 0x60, 1, 0x01, 0x90, 0x55,
        0x60, 32, 0x35, 0x80, 0x54, 0x60, 1, 0x01, 0x90, 0x55, 0x00,
        *repeated("read", 0x80, 0x54, 0x50, 0x60, 1, 0x01),
        *repeated("set", 0x80, 0x80, 0x55, 0x60, 1, 0x01),
        "fill:", 0x5F, "next:", 0x80, 0x35, 0x60, 224, 0x1C, 0x80, 0x19, 0x90, 0x55, 0x60, 4, 0x01, 0x80, 0x36, 0x11, "next", 0x57,
    ),
    # Each log has two topics and one word of data.
    LOGGER: assemble(*repeated("log", 0x5A, 0x5A, 0x60, 32, 0x5F, 0xA2)),
    # Calls the large contracts in turn.
    CALLER: assemble(
        0x5F,
        *repeated(
            "call",
            0x5F, 0x5F, 0x5F, 0x5F, 0x84, 0x61, *(LARGE_CONTRACTS - 1).to_bytes(2, "big"), 0x16,
            0x6C, *FIRST_CONTRACT.to_bytes(13, "big"), 0x01, 0x5A, 0xFA, 0x50, 0x60, 1, 0x01,
        ),
    ),
    **{address: caller.code for address, caller in PRECOMPILE_CALLERS.items()},
}  # fmt: skip


def words(*numbers: int) -> bytes:
    return b"".join(number.to_bytes(32, "big") for number in numbers)


@dataclass(frozen=True)
class HeavyChain:
    """One contract has `slots` slots. `blocks` of random changes follow the warm-up, and then `turns` blocks of each other kind."""

    slots: int
    # Both programs write and prune at their steady rate only after their 128 newest states.
    warm_up: int
    blocks: int
    turns: int

    @property
    def amsterdam_time(self) -> int:
        """The state is filled under Shanghai's rules, where new slots cost less gas."""
        return START + 12 * (len(range(0, self.slots, SLOTS_PER_BLOCK)) + 1)

    def genesis(self) -> dict:
        codes = {address.hex(): code.hex() for address, code in CODES.items()}
        # Each jumps once, so that its code must be analysed.
        noise = random.Random(1)
        codes |= {f"{FIRST_CONTRACT + index:040x}": "6003565b00" + noise.randbytes(65_531).hex() for index in range(LARGE_CONTRACTS)}
        return amsterdam_genesis(self.amsterdam_time, codes) | {"gasLimit": hex(GAS_LIMIT)}

    def calls(self) -> Iterator[tuple[str, list[tuple[bytes, int, bytes]]]]:
        """The kind of each block, and the recipient, gas and input of its transactions."""
        source, slots = random.Random(1), in_trie_order(range(self.slots), 32)
        draw = source.randrange
        for start in range(0, self.slots, SLOTS_PER_BLOCK):
            data = b"".join(slot.to_bytes(4, "big") for slot in slots[start : start + SLOTS_PER_BLOCK])
            yield FILL, [(STORE, GAS_LIMIT // 2, data)]
        for number in range(self.warm_up + self.blocks):
            calls = [(STORE, 90_000, words(draw(self.slots), draw(self.slots))) for _ in range(TRANSACTIONS)]
            yield (RANDOM if number >= self.warm_up else WARM_UP), calls
        kinds = {
            "large code": lambda: (CALLER, b""),
            "cold reads": lambda: (STORE, words(draw(self.slots - 8_000))),
            "new slots": lambda: (STORE, words(1 << 200 | draw(1 << 100), 0, 0)),
            "logs": lambda: (LOGGER, b""),
        }
        kinds |= {one.name: lambda to=to, one=one: (to, one.data(source)) for to, one in PRECOMPILE_CALLERS.items()}
        for kind, call in kinds.items():
            for _ in range(self.turns):
                yield kind, [(to, TRANSACTION_GAS, data) for to, data in (call() for _ in range(GAS_LIMIT // TRANSACTION_GAS))]

    def payloads(self, builder: Contender) -> Path:
        """Returns a file with one line for each block: its kind, and the version and parameters of `engine_newPayload`."""

        def make(path: Path) -> None:
            nonces: Counter[int] = Counter()
            with builder.node(None, "--http.api", "eth,net,testing", genesis=self.genesis()) as node, open(path, "w") as file:
                beacon = self.beacon(node)
                for kind, calls in self.calls():
                    raw = []
                    for index, (to, gas, data) in enumerate(calls):
                        raw.append(signed(index % SENDERS, nonces[index % SENDERS], to, 0, gas, data))
                        nonces[index % SENDERS] += 1
                    print(json.dumps([kind, *build(node, beacon, raw)]), file=file)

        sources = b"".join(Path(file).read_bytes() for file in (__file__, importing.__file__, precompile_calls.__file__))
        version = keccak(sources + repr(self).encode()).hex()[:8]
        return cached(builder.cache / f"heavy-payloads-{version}.jsonl", make)

    def beacon(self, node: Node) -> Beacon:
        return beacon_of(node, amsterdam_genesis(self.amsterdam_time, {}))

    def import_blocks(self, node: Node, blocks: Iterable[list]) -> tuple[float, float]:
        """Makes each block the head. Returns the mean elapsed time of both calls, and the mean CPU time with all background work."""
        beacon, seconds, before = self.beacon(node), [], node.cpu()
        for _, version, parameters in blocks:
            began = time.monotonic()
            statuses = beacon.tell(beacon.engines[0], version, parameters)
            seconds.append(time.monotonic() - began)
            assert all(status["status"] == "VALID" for status in statuses), f"{node.name}: {statuses}"
        settle(node, seconds=0.1)
        return sum(seconds) / len(seconds), (node.cpu() - before) / len(seconds)

    def database(self, contender: Contender, payloads: Path) -> Path:
        """The folder that this very build has made of the blocks that fill the state."""

        def make(folder: Path) -> None:
            with contender.node(genesis=self.genesis()) as node, open(payloads) as file:
                self.import_blocks(node, itertools.takewhile(lambda block: block[0] == FILL, map(json.loads, file)))
                settle(node)
                keep(node, folder)

        return cached(contender.cache / f"{payloads.stem}-{contender.build}", make)

"""The cost of block import and reorgs through the Engine API, for blocks of ERC-20 transfers."""

import json
import time
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import vyper

from beacon import VERSIONS, ZERO, Beacon, Engine
from calling import pending, submit
from chains import SENDERS, START, genesis, sender, signed
from coding import encode, keccak
from contenders import Contender, cached
from nodes import EXAMPLES, Node, settle, wait_for

TOKEN = keccak(encode([sender(0)[1], 0]))[12:]
SYSTEM_CONTRACTS = [
    "00000961ef480eb55e80d19ad83579a64c007002",
    "0000bbddc7ce488642fb579f8b00f3a590007251",
    "0000bff46984e3725691fa540a8c7589300d8282",
    "000064d678505ad48f8ccb093bc65613800e8282",
]

# The version and the parameters of `engine_newPayload`.
Payload = tuple[int, list]


def amsterdam_genesis(moment: int, codes: dict[str, str]) -> dict:
    """The generated chains' genesis with these contracts, and with all forks after Shanghai at one time."""
    base, forks = json.loads(genesis()), ["cancun", "prague", "osaka", "amsterdam"]
    blobs = {"target": 6, "max": 9, "baseFeeUpdateFraction": 5007716}
    config = {f"{fork}Time": moment for fork in forks} | {"blobSchedule": dict.fromkeys(forks, blobs)}
    config["depositContractAddress"] = "0x" + "dd" * 20
    codes = dict.fromkeys(SYSTEM_CONTRACTS, "00") | codes
    alloc = {address: {"balance": "0x0", "nonce": "0x1", "code": "0x" + code} for address, code in codes.items()}
    return base | {"config": base["config"] | config, "alloc": base["alloc"] | alloc}


def beacon_of(node: Node, chain_genesis: dict | None = None) -> Beacon:
    """A consensus client that is connected already, and finalizes nothing."""
    head, config = node.block(), (chain_genesis or json.loads(genesis()))["config"]
    beacon = Beacon({"config": config} | head, head["hash"], Engine(node.engine, node.secret))
    beacon.safe = beacon.finalized = ZERO
    beacon.engines[0].connection.connect()
    return beacon


def build(node: Node, beacon: Beacon, transactions: list[bytes]) -> Payload:
    """Adds a block in which the last transaction succeeds, on `beacon.head`."""
    beacon.time += 12
    attributes = beacon.attributes(beacon.time)
    built = node.call("testing_buildBlockV1", beacon.head, attributes, ["0x" + one.hex() for one in transactions], "0x")
    version, parameters = VERSIONS[beacon.fork(beacon.time)][1], [built["executionPayload"]]
    if version > 2:
        parameters += [[], attributes["parentBeaconBlockRoot"], built["executionRequests"]]
    assert all(status["status"] == "VALID" for status in beacon.tell(beacon.engines[0], version, parameters))
    beacon.head = parameters[0]["blockHash"]
    assert len(parameters[0]["transactions"]) == len(transactions), f"{node.name} has left out transactions"
    assert node.receipt("0x" + keccak(transactions[-1]).hex())["status"] == "0x1", "a transaction has failed"
    return version, parameters


@dataclass(frozen=True)
class TokenChain:
    """A block that deploys a token and funds all senders, followed by full blocks. A transfer to a new holder takes 51,000 gas."""

    blocks: int
    transfers: int
    # The recipients repeat after this many blocks, so the state grows only until then. With 0, they never do.
    period: int = 0
    is_amsterdam: bool = False
    # After each run of this many blocks, a branch of the same length with other recipients replaces it. With 0, none does.
    reorg_depth: int = 0

    @property
    def transfer_gas(self) -> int:
        return 200_000 if self.is_amsterdam else 60_000

    def genesis(self) -> dict:
        """The blocks stay below the gas target, so the base fee doesn't rise."""
        base = amsterdam_genesis(START + 1, {}) if self.is_amsterdam else json.loads(genesis())
        return base | {"gasLimit": hex(max(200_000_000, 2 * self.transfer_gas * self.transfers))}

    def transfer(self, nonces: Counter[int], index: int, holder: bytes, amount: int) -> bytes:
        nonces[index] += 1
        data = keccak(b"transfer(address,uint256)")[:4] + bytes(12) + holder + amount.to_bytes(32, "big")
        return signed(index, nonces[index] - 1, TOKEN, 0, self.transfer_gas, data)

    def build(self, node: Node) -> Iterator[list[Payload]]:
        """Yields the payloads before each fork choice."""
        beacon, nonces = beacon_of(node, self.genesis()), Counter({0: 1})

        def block(number: int, branch: int, nonces: Counter[int]) -> Payload:
            position = number % (self.period or self.blocks)
            holders = (keccak(encode([position, index, branch]))[12:] for index in range(self.transfers))
            return build(node, beacon, [self.transfer(nonces, index % SENDERS, one, 10**9) for index, one in enumerate(holders)])

        source = "# pragma evm-version shanghai\n" + (EXAMPLES / "contracts/Token.vy").read_text()
        code = bytes.fromhex(vyper.compile_code(source)["bytecode"][2:]) + (10**30).to_bytes(32, "big")
        funding = [self.transfer(nonces, 0, sender(index)[1], 10**24) for index in range(1, SENDERS)]
        yield [build(node, beacon, [signed(0, 0, b"", 0, 10**7, code), *funding])]
        run = self.reorg_depth or 1
        for start in range(0, self.blocks, run):
            fork, nonces_at_fork = beacon.head, nonces.copy()
            yield from ([block(number, 0, nonces)] for number in range(start, start + run))
            if self.reorg_depth:
                # The node builds only on its head.
                beacon.head = fork
                beacon.engines[0].call(f"engine_forkchoiceUpdatedV{VERSIONS[beacon.fork(beacon.time)][0]}", beacon.state(), None)
                yield [block(number, 1, nonces_at_fork) for number in range(start, start + run)]

    def payloads(self, builder: Contender) -> Path:
        """Returns a file with one line for each result of `build`."""

        def make(path: Path) -> None:
            with builder.node(None, "--http.api", "eth,net,admin,testing", genesis=self.genesis()) as node, open(path, "w") as file:
                for branch in self.build(node):
                    print(json.dumps(branch), file=file)

        version = keccak(Path(__file__).read_bytes() + genesis().encode() + repr(self).encode()).hex()[:8]
        return cached(builder.cache / f"token-payloads-{version}.jsonl", make)

    def import_branches(self, node: Node, branches: list[list[Payload]], is_pooled: bool = False) -> tuple[float, float]:
        """Sends each branch's payloads, and makes its last one the head. Returns the elapsed time and the CPU time per branch.

        The elapsed time covers the calls. The CPU time also covers the work after them, such as indexing and compaction.
        With `is_pooled`, the node first receives the last block's transactions, which isn't measured.
        """
        beacon, seconds, cpu = beacon_of(node, self.genesis()), 0.0, 0.0
        for *earlier, (version, parameters) in branches:
            if is_pooled:
                fill_pool(node, [bytes.fromhex(text[2:]) for text in parameters[0]["transactions"]])
            began, before = time.monotonic(), node.cpu()
            statuses = [beacon.engines[0].call(f"engine_newPayloadV{one[0]}", *one[1]) for one in earlier]
            statuses += beacon.tell(beacon.engines[0], version, parameters)
            seconds += time.monotonic() - began
            assert all(status["status"] == "VALID" for status in statuses), f"{node.name}: {statuses}"
            settle(node, seconds=0.02)
            cpu += node.cpu() - before
        assert node.block()["hash"] == branches[-1][-1][1][0]["blockHash"], f"{node.name} has another head"
        return seconds / len(branches), cpu / len(branches)


def fill_pool(node: Node, transactions: list[bytes]) -> None:
    submit(node, transactions, 100)
    wait_for(lambda: pending(node) == len(transactions), f"{node.name} has the block's transactions in its pool", 30, 0.01)

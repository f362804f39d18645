"""A consensus client for nodes outside a proof-of-stake cluster. It passes them the blocks and the fork choice of one cluster node."""

import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Self

from beacon import VERSIONS, ZERO, Engine, fork_at
from clusters import call
from coding import decode, encode
from nodes import Node

# The fields of a payload that have the same name in a JSON-RPC block, and those that don't.
SAME = "parentHash stateRoot receiptsRoot logsBloom gasLimit gasUsed timestamp extraData baseFeePerGas withdrawals blobGasUsed excessBlobGas"
RENAMED = {"feeRecipient": "miner", "prevRandao": "mixHash", "blockNumber": "number", "blockHash": "hash"}


class Followers:
    """Runs in a thread during a `with` statement. The chain must be at Prague or later, and have no execution requests."""

    def __init__(self, url: str, config: dict) -> None:
        self.url = url
        self.config = config
        # For each node, the hashes of the blocks that it needn't be sent.
        self.known: dict[Engine, set[str]] = {}
        self.stopped = threading.Event()

    def __enter__(self) -> Self:
        self.work = ThreadPoolExecutor(1).submit(self.run)
        return self

    def __exit__(self, *_: object) -> None:
        self.stopped.set()
        self.work.result()

    def check(self) -> None:
        """Raises the thread's error, such as a rejected payload."""
        if self.work.done():
            self.work.result()

    def add(self, node: Node, after: str = "earliest") -> None:
        """The node gets the payloads after this block, and must sync the others from its peers."""
        known = {call(self.url, "eth_getBlockByNumber", after, False)["hash"]}
        self.known = self.known | {Engine(node.engine, node.secret): known}

    def run(self) -> None:
        while not self.stopped.wait(0.3):
            for engine, known in self.known.items():
                self.update(engine, known)

    def update(self, engine: Engine, known: set[str]) -> None:
        # In this order, each is an ancestor of the next. Until finality begins, the tags give an error.
        final, safe, head = (call(self.url, "eth_getBlockByNumber", tag, False) for tag in ("finalized", "safe", "latest"))
        missing, cursor = [], head["hash"]
        while cursor not in known:
            missing.append(call(self.url, "eth_getBlockByHash", cursor, True))
            cursor = missing[-1]["parentHash"]
        for block in reversed(missing):
            status = engine.call(f"engine_newPayloadV{self.versions(block)[1]}", *self.parameters(block))
            assert status["status"] != "INVALID", (block["number"], status)
            known.add(block["hash"])
        if missing:
            hashes = [block["hash"] if isinstance(block, dict) else ZERO for block in (head, safe, final)]
            state = dict(zip(("headBlockHash", "safeBlockHash", "finalizedBlockHash"), hashes))
            status = engine.call(f"engine_forkchoiceUpdatedV{self.versions(head)[0]}", state, None)["payloadStatus"]
            assert status["status"] != "INVALID", (head["number"], status)

    def versions(self, block: dict) -> tuple[int, int, int]:
        return VERSIONS[fork_at(self.config, int(block["timestamp"], 16))]

    def parameters(self, block: dict) -> list:
        """Those of `engine_newPayload`."""
        payload = {name: block[name] for name in SAME.split()} | {name: block[source] for name, source in RENAMED.items()}
        transactions = decode(bytes.fromhex(call(self.url, "debug_getRawBlock", block["hash"])[2:]))[1]
        payload["transactions"] = ["0x" + (encode(one) if isinstance(one, list) else one).hex() for one in transactions]
        if "slotNumber" in block:
            payload |= {"slotNumber": block["slotNumber"], "blockAccessList": call(self.url, "debug_getRawBlockAccessList", block["hash"])}
        blobs = [blob for transaction in block["transactions"] for blob in transaction.get("blobVersionedHashes", [])]
        return [payload, blobs, block["parentBeaconBlockRoot"], []]

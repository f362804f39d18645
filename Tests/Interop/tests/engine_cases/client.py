"""A consensus client for one node, with the assertions that the cases share."""

import time
from collections.abc import Callable, Iterable

from beacon import Engine, EngineError
from nodes import Node, wait_for

from .model.blocks import ZERO, Block, to_json
from .model.genesis import Schedule
from .model.transactions import SIGNED, Transaction

INVALID_PARAMS = -32602
UNKNOWN_PAYLOAD = -38001
INVALID_FORKCHOICE = -38002
INVALID_ATTRIBUTES = -38003
TOO_LARGE = -38004
UNSUPPORTED_FORK = -38005


def equal(actual: object, expected: object) -> None:
    actual, expected = to_json(actual), to_json(expected)
    if isinstance(actual, dict) and isinstance(expected, dict):
        same = {key for key in actual.keys() & expected.keys() if actual[key] == expected[key]}
        actual, expected = ({key: one[key] for key in one.keys() - same} for one in (actual, expected))
    assert actual == expected, f"expected {expected!s:.300}, got {actual!s:.300}"


def expect_status(response: dict, statuses: str, latest_valid: Block | None = None) -> None:
    """Checks a PayloadStatusV1, including its null fields. `statuses` lists the allowed ones, separated by spaces."""
    assert response["status"] in statuses.split(), f"expected {statuses}, got {response}"
    equal(response["latestValidHash"], latest_valid and latest_valid.hash)
    assert response["validationError"] is None or response["status"].startswith("INVALID"), response


def expect_error(code: int, function: Callable, *arguments: object, **options: object) -> None:
    try:
        result = function(*arguments, **options)
    except EngineError as error:
        assert error.code == code, f"expected error {code}, got {error}"
    else:
        raise AssertionError(f"expected error {code}, got {result!s:.300}")


def poll(condition: Callable, what: str):
    return wait_for(condition, what, seconds=20, pause=0.01)


def hash_of(block: Block | bytes) -> bytes:
    return block.hash if isinstance(block, Block) else block


class Client:
    def __init__(self, node: Node, schedule: Schedule, build_seconds: float) -> None:
        self.node, self.schedule, self.build_seconds = node, schedule, build_seconds
        self.engine = Engine(node.engine, node.secret)
        # The latest block that `set_head` has made canonical.
        self.head = self.genesis = Block.genesis(schedule)
        self.expect_tag("latest", self.genesis)

    def call(self, method: str, *parameters: object):
        """Calls the Engine API."""
        return self.engine.call(f"engine_{method}", *to_json(parameters))

    def eth(self, method: str, *parameters: object):
        """Calls the public JSON-RPC port. Raises RuntimeError for an error response."""
        return self.node.call(f"eth_{method}", *to_json(parameters))

    def new_payload(self, block: Block, hashes: list[bytes] | None = None, **changes: object) -> dict:
        """Sends a block with the method of its fork. `changes` replace payload fields without updating the hash."""
        parameters = [block.payload | changes]
        if block.version >= 3:
            parameters += [block.versioned_hashes if hashes is None else hashes, block["parentBeaconBlockRoot"]]
        return self.call(f"newPayloadV{block.version}", *parameters)

    def forkchoice(
        self,
        head: Block | bytes,
        attributes: dict | None = None,
        safe: Block | bytes = ZERO,
        finalized: Block | bytes = ZERO,
        version: int | None = None,
    ) -> dict:
        """Returns the payload status, with the payload ID as a further field."""
        state = {"headBlockHash": head, "safeBlockHash": safe, "finalizedBlockHash": finalized}
        version = version or self.schedule.version((attributes or self.head)["timestamp"])
        response = self.call(f"forkchoiceUpdatedV{version}", {k: hash_of(v) for k, v in state.items()}, attributes)
        status = response["payloadStatus"] | {"payloadId": response["payloadId"]}
        assert (status["payloadId"] is not None) == (status["status"] == "VALID" and bool(attributes)), response
        return status

    def insert(self, blocks: Iterable[Block]) -> None:
        for block in blocks:
            expect_status(self.new_payload(block), "VALID", block)

    def set_head(self, block: Block, **tags: Block) -> None:
        expect_status(self.forkchoice(block, version=block.version, **tags), "VALID", block)
        self.expect_tag("latest", block)
        self.head = block

    def extend(self, blocks: list[Block]) -> Block:
        """Inserts blocks and makes the last one the head."""
        self.insert(blocks)
        self.set_head(blocks[-1])
        return self.head

    def send(self, transactions: Iterable[Transaction]) -> None:
        for transaction in transactions:
            equal(self.eth("sendRawTransaction", transaction.pooled), transaction.hash)

    def build(self, parent: Block | None = None, attributes: dict | None = None) -> Block:
        """Has the node build a payload, and checks the whole response against the model."""
        parent = parent or self.head
        attributes = attributes or parent.attributes()
        time.sleep(self.build_seconds)
        status = self.forkchoice(parent, attributes)
        expect_status(status, "VALID", parent)
        time.sleep(self.build_seconds)
        version = self.schedule.version(attributes["timestamp"])
        response = self.call(f"getPayloadV{version}", status["payloadId"])
        payload = response["executionPayload"] if version >= 2 else response
        block = parent.child([SIGNED[bytes.fromhex(one[2:])] for one in payload["transactions"]], attributes)
        # The builder is free to choose these two.
        block = block.changed(gasLimit=int(payload["gasLimit"], 16), extraData=bytes.fromhex(payload["extraData"][2:]))
        equal({name: value for name, value in payload.items() if value is not None}, block.payload)
        if version >= 2:
            equal(response["blockValue"], block.value)
        if version >= 3:
            blobs = [blob for one in block.transactions for blob in one.blobs]
            for name, field in {"commitments": "commitment", "proofs": "proof", "blobs": "data"}.items():
                equal(response["blobsBundle"][name], [getattr(blob, field) for blob in blobs])
        return block

    def produce(self, attributes: dict | None = None) -> Block:
        """Has the node build the next block, and makes it the head."""
        return self.extend([self.build(attributes=attributes)])

    def sync_to(self, block: Block) -> dict:
        """Announces a head until the node has validated its chain. Returns the status of newPayload."""

        def verdict() -> dict | None:
            status = self.new_payload(block)
            try:
                chosen = self.forkchoice(block, version=block.version)
            except EngineError as error:
                # A transient error of go-ethereum.
                if "beacon syncer reorging" not in str(error):
                    raise
                return None
            return status if status["status"] == chosen["status"] != "SYNCING" else None

        return poll(verdict, f"{self.node.name} validates block {block.number}")

    def expect_tag(self, tag: str | int, block: Block) -> None:
        equal(self.eth("getBlockByNumber", tag, False)["hash"], block.hash)

    def expect_balances(self, block: Block, addresses: Iterable[bytes], tag: str | int = "latest") -> None:
        addresses = list(addresses)
        balances = self.node.calls([("eth_getBalance", *to_json([address, tag])) for address in addresses])
        equal(balances, [block.state[address].balance for address in addresses])

    def receipt_block(self, transaction: Transaction) -> str | None:
        """Returns the hash of the canonical block that includes a transaction."""
        receipt = self.node.receipt(to_json(transaction.hash))
        return receipt and receipt["blockHash"]

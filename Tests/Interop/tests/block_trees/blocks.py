"""The blocks of a tree, and the JSON-RPC queries that describe each."""

from dataclasses import dataclass, field
from random import Random

from coding import Item, decode, encode, keccak

from .programs import CHILDREN, PROBE, SLOTS, STORE, STORES, Wallet

# The index of a header's field, and its name in a payload.
FIELDS = {"stateRoot": 3, "receiptsRoot": 5}
DIFFICULTY, TIME, EXTRA_DATA = 7, 11, 12
RECEIPT_FIELDS = ["transactionHash", "status", "root", "cumulativeGasUsed", "gasUsed", "contractAddress", "logsBloom"]
LOG_FIELDS = ["address", "topics", "data", "logIndex", "blockHash"]


def data(value: bytes) -> str:
    return "0x" + value.hex()


@dataclass(eq=False)
class Block:
    name: str
    parent: "Block | None"
    header: list[Item]
    body: list[Item]
    wallet: Wallet
    # For the Engine API: the version and the parameters of engine_newPayload.
    payload: tuple[int, list] = (0, [])
    # For Clique: the index of the signer.
    signer: int | None = None
    # The reference's answers to `queries`.
    facts: dict[str, object] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.hash = keccak(encode(self.header))
        self.number = self.parent.number + 1 if self.parent else 0
        self.time, difficulty = (int.from_bytes(self.header[index], "big") for index in (TIME, DIFFICULTY))
        self.total_difficulty = difficulty + (self.parent.total_difficulty if self.parent else 0)

    def __repr__(self) -> str:
        return self.name

    def ancestors(self) -> list["Block"]:
        """The branch up to this block, without the genesis block."""
        blocks, block = [], self
        while block.parent:
            blocks.append(block)
            block = block.parent
        return blocks[::-1]

    def corrupted(self, random: Random) -> tuple[list[Item], dict[str, str]]:
        """A header that only execution shows to be invalid, and the change as a field of a payload."""
        name, value = random.choice(list(FIELDS)), random.randbytes(32)
        header = list(self.header)
        header[FIELDS[name]] = value
        return header, {name: data(value)}

    def queries(self) -> dict[str, tuple]:
        at, slots = {"blockHash": data(self.hash)}, [f"0x{slot:064x}" for slot in SLOTS]
        account = (STORES + CHILDREN)[self.hash[0] % (len(STORES) + len(CHILDREN))]
        return {
            "receipts": ("eth_getBlockReceipts", data(self.hash)),
            "call": ("eth_call", {"to": data(PROBE), "gas": hex(10_000_000)}, at),
            "proof": ("eth_getProof", data(account), slots, at),
            "large proof": ("eth_getProof", data(STORE), slots[:2], at),
            "trace": ("debug_traceBlockByHash", data(self.hash), {"tracer": "callTracer"}),
        }


def decoded(raw: str) -> tuple[list[Item], list[Item]]:
    """The header and the body of a block from debug_getRawBlock."""
    header, *body = decode(bytes.fromhex(raw[2:]))
    return header, body


def fact(query: str, answer: object) -> object:
    """The part of an answer on which all clients agree."""

    def frame(call: dict) -> list:
        return [call["type"], call.get("to"), call["gasUsed"], call.get("output", "0x"), [frame(one) for one in call.get("calls", [])]]

    match query:
        case "receipts":
            logs = [[log[name] for name in LOG_FIELDS] for receipt in answer for log in receipt["logs"]]
            return [[receipt.get(name) for name in RECEIPT_FIELDS] for receipt in answer], logs
        case "trace":
            return [frame(one["result"]) for one in answer]
        case "proof" | "large proof":
            return answer["accountProof"], answer["balance"], [(one["value"], one["proof"]) for one in answer["storageProof"]]
    return answer

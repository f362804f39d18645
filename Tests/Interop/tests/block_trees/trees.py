"""Generates a random tree of blocks. Each branch is built on a fresh node, which imports only that branch, in order."""

import contextlib
import json
import os
import shutil
import socket
import subprocess
from collections.abc import Iterator
from functools import cache
from random import Random

from beacon import VERSIONS, ZERO, Engine, amsterdam_attributes
from chains import CHAIN_ID, NO_OMMERS, START, sender
from coding import Item, decode, encode, keccak
from merkle import list_root
from nodes import Network, Node, wait_for

from .blocks import EXTRA_DATA, Block, data, decoded, fact
from .peers import BranchPeer
from .programs import STORES, Wallet, allocation

BLOCK_FORKS = ["homestead", "eip150", "eip155", "eip158", "byzantium", "constantinople", "petersburg", "istanbul", "berlin", "london"]
TIME_FORKS = ["shanghai", "cancun", "prague", "osaka", "amsterdam"]
GAS_LIMIT, SLOT = 100_000_000, 12
# Enough slots for the state to exceed the smallest `--cache`, so that it is prefetched.
LARGE_BALLAST = 70_000
SIGNERS = sorted(range(10, 13), key=lambda index: sender(index)[1])
API = "admin,eth,net,debug,testing"


@cache
def system_contracts(starling: str) -> dict:
    command = [starling, "genesis", "new", "--consensus", "pos", "--schedule-fork", "amsterdam=100s"]
    accounts = json.loads(subprocess.run(command, capture_output=True, check=True).stdout)["alloc"]
    return {address: account for address, account in accounts.items() if account.get("code")}


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def poll(condition, what: str):
    return wait_for(condition, what, seconds=60, pause=0.002)


class Tree:
    """The blocks of one seed. Subclasses implement a consensus."""

    has_engine = False

    def __init__(self, network: Network, random: Random) -> None:
        self.network, self.random = network, random
        # Beyond 128 blocks tries are pruned, and beyond 256 hashes leave BLOCKHASH's window.
        self.height = random.choice([25, 40, 40, 100, 100, 300])
        self.ballast = LARGE_BALLAST if random.random() < 0.1 else 300
        self.config = {"chainId": CHAIN_ID, "depositContractAddress": "0x" + "dd" * 20}
        self.config["blobSchedule"] = {fork: {"target": 6, "max": 9, "baseFeeUpdateFraction": 5_007_716} for fork in TIME_FORKS[1:3]}
        header = {"timestamp": hex(START), "gasLimit": hex(GAS_LIMIT)} | self.configure()
        accounts = system_contracts(network.starling) | allocation(self.ballast)
        self.genesis_file = network.write("genesis.json", {"config": self.config, "alloc": accounts} | header)
        self.blocks: list[Block] = []
        self.tips: list[Block] = []

    def configure(self) -> dict:
        """Adds the forks to `config`, and returns the genesis header's fields."""
        raise NotImplementedError

    def child(self, node: Node, parent: Block, name: str) -> Block:
        """Has a node whose head is `parent` build a block."""
        raise NotImplementedError

    def extend(self, node: Node, blocks: list[Block]) -> None:
        """Makes the blocks the head, one after the other."""
        raise NotImplementedError

    def schedule(self, count: int) -> list[int]:
        """The heights of some consecutive forks. The first ones are active at genesis, and the last ones may never be."""
        active = self.random.randint(0, count)
        return [0] * active + sorted(self.random.randint(1, self.height + self.height // 4) for _ in range(count - active))

    def start(self, name: str, *options: str, is_geth: bool = False) -> Node:
        network, name = self.network, f"{name}-{len(self.network.nodes)}"
        if is_geth:
            node = network.start_geth(name, self.genesis_file, "--http.api", API, network_id=CHAIN_ID)
            poll(lambda: is_listening(node.engine), "the Engine API starts")
            return node
        return network.start_starling(name, self.genesis_file, "--nodiscover", "--http.api", API, *options, engine=self.has_engine)

    @contextlib.contextmanager
    def fresh(self, tip: Block | None, is_geth: bool) -> Iterator[Node]:
        """A node that has imported one branch."""
        node = self.start("reference", is_geth=is_geth)
        if tip:
            self.extend(node, tip.ancestors())
        yield node
        self.discard(node)

    def discard(self, node: Node) -> None:
        node.kill()
        shutil.rmtree(node.folder)
        os.remove(node.log)

    def grow(self) -> None:
        """Adds branches near the best tip. Most overtake it, and some are short."""
        best: Block | None = None
        while not best or best.number < self.height:
            reach = self.height // self.random.choice([3, 4, 8])
            depth = min(best.number, self.random.choice([1, 1, 2, 3, 6, reach, self.height // 2])) if best else 0
            length = self.random.randint(1, depth) if best and self.random.random() < 0.3 else depth + self.random.randint(1, reach)
            self.tips.append(self.branch([self.genesis, *best.ancestors()][-1 - depth] if best else None, length))
            best = max(self.tips, key=lambda tip: (tip.total_difficulty, tip.number))

    def branch(self, block: Block | None, length: int) -> Block:
        with self.fresh(block, is_geth=bool(self.network.geth)) as reference, self.builder(reference, block) as builder:
            if not block:
                block = self.genesis = Block("0", None, *decoded(reference.call("debug_getRawBlock", "0x0")), Wallet(self.ballast))
            for _ in range(length):
                block = self.child(builder, block, f"{block.number + 1}{chr(ord('a') + len(self.tips))}")
                if builder is not reference:
                    self.extend(reference, [block])
                queries = block.queries()
                block.facts = {name: fact(name, answer) for name, answer in zip(queries, reference.calls(list(queries.values())))}
                self.blocks.append(block)
        return block

    def builder(self, reference: Node, _: Block | None) -> contextlib.AbstractContextManager[Node]:
        return contextlib.nullcontext(reference)

    def build(self, node: Node, parent: Block, attributes: dict) -> tuple[dict, Wallet]:
        wallet, time = parent.wallet.copy(), int(attributes["timestamp"], 16)
        may_delegate = self.config.get("pragueTime", time + 1) <= time
        transactions = [wallet.transaction(self.random, may_delegate) for _ in range(self.random.choice([0, 1, 1, 2, 3, 6]))]
        return node.call("testing_buildBlockV1", data(parent.hash), attributes, [data(one) for one in transactions], "0x"), wallet


class EngineTree(Tree):
    """A proof-of-stake chain, from Paris to Amsterdam."""

    has_engine = True

    def configure(self) -> dict:
        self.config |= {f"{fork}Block": 0 for fork in BLOCK_FORKS} | {"terminalTotalDifficulty": 0}
        self.config |= {f"{fork}Time": height and START + SLOT * height for fork, height in zip(TIME_FORKS, self.schedule(5))}
        return {"difficulty": "0x0", "baseFeePerGas": hex(10**9)}

    def versions(self, time: int) -> tuple[int, int, int]:
        return [versions for fork, versions in VERSIONS.items() if self.config.get(fork, 0) <= time][-1]

    def choose(self, engine: Engine, block: Block) -> dict:
        state = {"headBlockHash": data(block.hash), "safeBlockHash": ZERO, "finalizedBlockHash": ZERO}
        return engine.call(f"engine_forkchoiceUpdatedV{self.versions(block.time)[0]}", state, None)["payloadStatus"]

    def tell(self, engine: Engine, block: Block, payload: tuple[int, list]) -> None:
        version, parameters = payload
        status = engine.call(f"engine_newPayloadV{version}", *parameters)
        assert status["status"] == "VALID", f"a fresh node answers {status} to {block}"

    def extend(self, node: Node, blocks: list[Block]) -> None:
        engine = Engine(node.engine, node.secret)
        for block in blocks:
            self.tell(engine, block, block.payload)
            assert self.choose(engine, block)["status"] == "VALID"

    def child(self, node: Node, parent: Block, name: str) -> Block:
        random = self.random
        time = parent.time + random.randint(SLOT - 2, SLOT + 2)
        version, new, _ = self.versions(time)
        attributes = {"timestamp": hex(time), "prevRandao": data(random.randbytes(32)), "suggestedFeeRecipient": "0x" + "fe" * 20}
        if version >= 2:
            recipients = random.sample(STORES, random.choice([0, 0, 2]))
            attributes["withdrawals"] = [{"index": "0x1", "validatorIndex": "0x1", "address": data(one), "amount": "0x7"} for one in recipients]
        if version >= 3:
            attributes["parentBeaconBlockRoot"] = data(random.randbytes(32))
        if version >= 4:
            attributes |= amsterdam_attributes(parent.number + 1, GAS_LIMIT)
        built, wallet = self.build(node, parent, attributes)
        parameters = [built["executionPayload"], [], attributes.get("parentBeaconBlockRoot"), built.get("executionRequests")]
        payload = new, parameters[: 1 if new < 3 else 3 if new == 3 else 4]
        engine = Engine(node.engine, node.secret)
        self.tell(engine, name, payload)
        # go-ethereum responds before it has stored the block.
        poll(lambda: node.call("eth_getBlockByHash", parameters[0]["blockHash"], False), f"a fresh node stores {name}")
        block = Block(name, parent, *decoded(node.call("debug_getRawBlock", parameters[0]["blockHash"])), wallet, payload)
        assert self.choose(engine, block)["status"] == "VALID"
        return block

    def invalid_twin(self, block: Block, random: Random) -> Block:
        header, change = block.corrupted(random)
        version, (payload, *rest) = block.payload
        payload = payload | change | {"blockHash": data(keccak(encode(header)))}
        return Block(f"invalid {block}", block.parent, header, block.body, block.wallet, (version, [payload, *rest]))


def sealed(header: list[Item], signer: int) -> list[Item]:
    def with_extra(extra: bytes) -> list[Item]:
        return [*header[:EXTRA_DATA], extra, *header[EXTRA_DATA + 1 :]]

    return with_extra(bytes(32) + sender(signer)[0].sign_recoverable(keccak(encode(with_extra(bytes(32)))), hasher=None))


class CliqueTree(Tree):
    """A chain of three signers, from Frontier to London."""

    def configure(self) -> dict:
        self.config = {"chainId": CHAIN_ID, "clique": {"period": 1, "epoch": 30_000}}
        heights = self.schedule(len(BLOCK_FORKS))
        # go-ethereum has no Constantinople without its correction.
        heights[BLOCK_FORKS.index("constantinople")] = heights[BLOCK_FORKS.index("petersburg")]
        self.config |= {f"{fork}Block": height for fork, height in zip(BLOCK_FORKS, heights)}
        if self.network.geth:
            self.config["terminalTotalDifficulty"] = 2**63 - 1
        return {"difficulty": "0x1", "extraData": data(bytes(32) + b"".join(sender(one)[1] for one in SIGNERS) + bytes(65))}

    def builder(self, reference: Node, block: Block | None) -> contextlib.AbstractContextManager[Node]:
        """go-ethereum no longer builds Clique blocks."""
        return self.fresh(block, is_geth=False) if self.network.geth else contextlib.nullcontext(reference)

    def extend(self, node: Node, blocks: list[Block]) -> None:
        if not blocks:
            return
        if node.command[0] == self.network.geth:
            path = os.path.join(node.folder, "blocks.rlp")
            with open(path, "wb") as file:
                file.writelines(encode([block.header, *block.body]) for block in blocks)
            node.call("admin_importChain", path)
            assert node.block()["hash"] == data(blocks[-1].hash), f"go-ethereum doesn't accept {blocks[-1]}"
            return
        with BranchPeer(node.enode, blocks[-1]) as peer:
            peer.push(blocks[-1])
            poll(lambda: node.block()["hash"] == data(blocks[-1].hash), f"a fresh node imports {blocks[-1]}")

    def child(self, node: Node, parent: Block, name: str) -> Block:
        number, time = parent.number + 1, parent.time + self.random.randint(1, 3 * SLOT)
        signer = self.random.choice([one for one in SIGNERS if one != parent.signer])
        attributes = {"timestamp": hex(time), "prevRandao": ZERO, "suggestedFeeRecipient": data(sender(signer)[1])}
        built, wallet = self.build(node, parent, attributes)
        payload = built["executionPayload"]
        state, receipts, bloom = (bytes.fromhex(payload[key][2:]) for key in ("stateRoot", "receiptsRoot", "logsBloom"))
        gas_limit, gas_used, base_fee = (int(payload.get(key) or "0", 16) for key in ("gasLimit", "gasUsed", "baseFeePerGas"))
        transactions = [bytes.fromhex(one[2:]) for one in payload["transactions"]]
        difficulty = 2 if SIGNERS[number % len(SIGNERS)] == signer else 1
        fields = [parent.hash, NO_OMMERS, bytes(20), state, list_root(transactions), receipts, bloom, difficulty, number]
        fields += [gas_limit, gas_used, time, b"", bytes(32), bytes(8)] + [base_fee] * (number >= self.config["londonBlock"])
        header = sealed(decode(encode(fields)), signer)
        block = Block(name, parent, header, [[decode(one) for one in transactions], []], wallet, signer=signer)
        self.extend(node, [block])
        return block

    def invalid_twin(self, block: Block, random: Random) -> Block:
        header = sealed(block.corrupted(random)[0], block.signer)
        return Block(f"invalid {block}", block.parent, header, block.body, block.wallet, signer=block.signer)

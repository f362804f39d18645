#!/usr/bin/env python3
"""Contracts on starling and on go-ethereum.

    ./Tools/interop contracts --geth PATH     starling makes a chain, and go-ethereum syncs it
    ./Tools/interop forks --geth PATH         both make blocks of all forks up to Osaka by turns, and check those of the other
    ./Tools/interop turns --geth PATH         the same with 500 blocks, another one of the two making each; none takes a second

Each compares the state root of every block. Then all blocks, receipts, logs and traces are compared. It needs the package
vyper, which is installed into .build.
"""

import argparse
import _thread
import functools
import itertools
import os
import random
import sys
import tempfile
import threading
import time
import traceback
import warnings

import traffic
from beacon import Beacon, Engine
from eth_account import Account
from eth_account.typed_transactions import base as transactions
from web3.utils import get_create_address

from follow import difference
from geth import RICH, SIGNER, genesis
from nodes import EXAMPLES, Network, wait_for

HERE = os.path.dirname(os.path.abspath(__file__))
CONTRACTS = str(EXAMPLES / "contracts")
sys.path.insert(0, CONTRACTS)


class Contracts(Network):
    def __init__(self, options, folder):
        super().__init__(folder, options.starling, options.geth)
        self.random = random.Random(options.seed)
        self.rounds = options.rounds
        self.genesis = None

    def deploy(self, name, *arguments, fork="london"):
        from use_token import compile_contract

        warnings.simplefilter("ignore")  # SELFDESTRUCT is deprecated, and must be right all the same.
        compiled = compile_contract(os.path.join(CONTRACTS if name == "Token.vy" else HERE, name), fork)
        sent = self.client.eth.contract(**compiled).constructor(*arguments).transact()
        address = self.client.eth.wait_for_transaction_receipt(sent)["contractAddress"]
        return self.client.eth.contract(address, abi=compiled["abi"])

    def traffic(self, token, machine):
        """Sends transactions of all kinds; some of them fail."""
        owners = [account.address for account in RICH]
        pick = self.random
        calls = [
            lambda: token.transfer(pick.choice(owners), pick.choice([0, 5, 10**9])),
            lambda: machine.look(),
            lambda: machine.fill(pick.randrange(100), pick.randrange(9), pick.randrange(3)),
            lambda: machine.hash(pick.randbytes(pick.randrange(200)), 27, pick.getrandbits(256), pick.getrandbits(255)),
            lambda: machine.copy(),
            lambda: machine.endCopies(Account.create().address),
            lambda: machine.fail(),
            lambda: machine.tryToFail(),
            lambda: machine.burn(),
        ]
        sent = []
        for make in [pick.choice(calls) for _ in range(self.rounds)] + calls:
            call = make()
            value = pick.choice([0, 10**15]) if call.fn_name == "look" else 0
            # A limit spares the estimate, which fails where the transaction would.
            # On a busy machine the executor must not take ten seconds for it.
            gas = 60_000 if call.fn_name == "burn" else 700_000
            sent.append((call.fn_name, call.transact({"gas": gas, "value": value})))
            if pick.random() < 0.3:
                self.client.eth.wait_for_transaction_receipt(sent[-1][1])
        results = {name: [0, 0] for name, _ in sent}
        for name, one in sent:
            receipt = self.client.eth.wait_for_transaction_receipt(one)
            results[name][receipt["status"]] += 1
        counts = ", ".join(f"{name} {good} of {good + bad}" for name, (bad, good) in sorted(results.items()))
        self.ok(f"{len(sent)} transactions in {receipt['blockNumber']} blocks; {counts}")
        useless = {name for name, (_, good) in results.items() if not good}
        # Somebody may have tried to send more than there is.
        assert useless - {"transfer"} == {"burn", "fail"}, useless

    def run(self):
        from use_token import connect

        genesis_path = self.write("genesis.json", genesis(0, SIGNER, terminalTotalDifficulty=2**63 - 1))
        key = self.write("signer.key", SIGNER.key.hex().removeprefix("0x"))
        signer = self.start_starling("signer", genesis_path, "--mine", "--miner.key", key)
        self.client = connect(f"http://127.0.0.1:{signer.http}", RICH[0])
        token = self.deploy("Token.vy", 10**6).functions
        machine = self.deploy("Machine.vy").functions
        self.traffic(token, machine)

        head = signer.block()
        chain = int(signer.call("net_version"))
        geth = self.start_geth(
            "geth", genesis_path, "--synctarget", head["hash"], network_id=chain, bootnodes=signer.enode
        )
        wait_for(lambda: geth.block()["hash"] == head["hash"], "go-ethereum has executed all blocks", 60)
        self.ok(f"go-ethereum {self.geth_version()} has the same state after block {int(head['number'], 16)}")
        self.compare(geth, signer, head)
        self.estimates(geth, signer, token, machine)

    def compare(self, geth, signer, head):
        """Compares all that both have of the chain."""
        numbers = [hex(number) for number in range(int(head["number"], 16) + 1)]
        for calls in (
            [("eth_getBlockByNumber", number, True) for number in numbers],
            [("eth_getBlockReceipts", number) for number in numbers],
            [("eth_getLogs", {"fromBlock": "0x0", "toBlock": head["number"]})],
        ):
            theirs = geth.calls(calls)
            found = difference(theirs, signer.calls(calls))
            assert found is None, f"{calls[0][0]}: {found}"
            self.ok(f"the same {calls[0][0]}: {sum(len(part) for part in theirs if isinstance(part, list)) or len(theirs)}")
        self.compare_traces(geth, signer, numbers[1:])

    TRACERS = [
        {},
        {"tracer": "callTracer", "tracerConfig": {"withLog": True}},
        {"tracer": "prestateTracer"},
        {"tracer": "prestateTracer", "tracerConfig": {"diffMode": True}},
        {"tracer": "4byteTracer"},
        {"tracer": "flatCallTracer", "tracerConfig": {"convertParityErrors": True}},
    ]

    def compare_traces(self, geth, node, numbers):
        """Compares what go-ethereum's tracers say, of all transactions of some blocks."""
        for options in self.TRACERS:
            chosen = numbers if options else self.random.sample(numbers, min(8, len(numbers)))
            count = 0
            for number in chosen:
                traces = [one.call("debug_traceBlockByNumber", number, options) for one in (geth, node)]
                found = difference(*traces)
                assert found is None, f"block {int(number, 16)}, {options or 'struct log'}: {found}"
                count += len(traces[0])
            self.ok(f"the same {options.get('tracer', 'struct log')}: {count}")

    def estimates(self, geth, signer, token, machine):
        """Results and errors of calls. The estimates may differ by what is allowed."""
        owner = RICH[0].address
        for call in (token.balanceOf(owner), token.transfer(owner, 10**9), machine.fail(), machine.tryToFail()):
            data = {"from": owner, "to": call.address, "data": call._encode_transaction_data()}
            answers = []
            for node in (geth, signer):
                try:
                    answers.append(node.call("eth_call", data, "latest"))
                except RuntimeError as error:
                    answers.append(str(error).removeprefix(node.name))
            assert answers[0] == answers[1], answers
            if answers[0].startswith("0x"):
                gas = [int(node.call("eth_estimateGas", data), 16) for node in (geth, signer)]
                assert abs(gas[0] - gas[1]) <= gas[0] / 32, gas
        self.ok("calls return the same, and fail with the same errors")


class Producer(threading.Thread):
    """Has blocks made while another thread sends transactions and waits for their receipts."""

    def __init__(self, beacon):
        super().__init__(daemon=True)
        self.beacon = beacon
        self.is_stopping = False

    def run(self):
        try:
            while not self.is_stopping:
                self.beacon.add_block(wait=0.2)
        except Exception:
            traceback.print_exc()
            _thread.interrupt_main()

    def __enter__(self):
        self.start()

    def __exit__(self, *_):
        self.is_stopping = True
        self.join(60)


class Forks(Contracts):
    """A chain that a consensus client drives through the forks. Both nodes must find each block valid."""

    FORKS = ["shanghai", "cancun", "prague", "osaka", "bpo1"]
    WITHDRAWALS = "0x00000961Ef480Eb55e80D19ad83579A64c007002"
    CONSOLIDATIONS = "0x0000BBdDc7CE488642fb579F8B00f3a590007251"

    def run(self):
        # It would be read for each blob, which takes longer than all else.
        transactions.load_trusted_setup = functools.cache(transactions.load_trusted_setup)
        content = self.content()
        genesis_path = self.write("genesis.json", content)
        geth = self.start_geth("geth", genesis_path, network_id=content["config"]["chainId"], is_archive=True)
        node = self.start_starling("starling", genesis_path, "--nodiscover", engine=True)
        engines = {one: Engine(one.engine, one.secret) for one in (geth, node)}
        self.beacon = Beacon(content, geth.block("0x0")["hash"], engines[geth], [engines[node]], executing=2)
        for fork in self.FORKS:
            self.beacon.time = content["config"][fork + "Time"] - 12
            for builder in (geth, node):
                self.beacon.engines.sort(key=lambda engine: engine is not engines[builder])
                with Producer(self.beacon):
                    self.use(fork, builder)
        head = geth.block()
        assert node.block()["hash"] == head["hash"]
        self.compare(geth, node, head)

    def content(self):
        """The genesis. Blobs get expensive soon, by parameters that no other chain has."""
        content = traffic.genesis(self.geth, 8_000, fork_blocks=1_000)
        config = content["config"]
        del config["amsterdamTime"], config["bpo2Time"]
        config["blobSchedule"] = {
            fork: {"target": 1, "max": 6 + index, "baseFeeUpdateFraction": 100_000 * (index + 2)}
            for index, fork in enumerate(self.FORKS[1:])
        }
        # The first contract of this account is the one whose events are deposits.
        config["depositContractAddress"] = get_create_address(RICH[2].address, 0)
        return content

    def use(self, fork, builder):
        from use_token import connect

        self.client = connect(f"http://127.0.0.1:{builder.http}", RICH[0])
        print(f"{fork}, blocks of {builder.name}", flush=True)
        self.traffic(self.deploy("Token.vy", 10**6).functions, self.deploy("Machine.vy").functions)
        if fork != "shanghai":
            self.use_blocks(fork, builder)

    def use_blocks(self, fork, builder):
        """What there is from Cancun on: transient storage, blobs, delegated accounts, requests to the beacon chain."""
        from use_token import connect

        eth = self.client.eth
        if eth.get_transaction_count(RICH[2].address) == 0:
            self.client = connect(f"http://127.0.0.1:{builder.http}", RICH[2])
            self.blocks = self.deploy("Blocks.vy", fork="cancun")
        blocks = eth.contract(self.blocks.address, abi=self.blocks.abi).functions
        head = eth.get_block("latest")
        sent = [blocks.look(head["timestamp"], head["number"] - 1).transact({"gas": 300_000})]
        sent.append(blocks.look(1, 0).transact({"gas": 300_000}))
        sent.append(blocks.deposit(b"\x01" * 48, b"\x02" * 32, b"\x03" * 96).transact({"gas": 100_000}))
        if fork != "cancun":
            for contract, size in ((self.WITHDRAWALS, 56), (self.CONSOLIDATIONS, 96)):
                request = {"to": contract, "data": self.random.randbytes(size), "value": 10**9, "gas": 300_000}
                sent.append(eth.send_transaction(request))
            sent.append(self.delegate(eth))
            eth.wait_for_transaction_receipt(sent[-1])
            # The account runs the code of the contract now, and can send transactions all the same.
            sent.append(self.send(eth, RICH[1], to=RICH[1].address, value=5))
        if fork in ("osaka", "bpo1") and builder.name == "geth":
            fields = {"type": 3, "to": self.blocks.address, "data": blocks.look(1, 0)._encode_transaction_data()}
            # An account has either these or others in go-ethereum's pool.
            for _ in range(2):
                sent.append(self.send(eth, RICH[2], [bytes(131_072)] * 3, maxFeePerBlobGas=10**12, **fields))
        receipts = [eth.wait_for_transaction_receipt(one) for one in sent]
        assert all(receipt["status"] == 1 for receipt in receipts), receipts
        self.ok(f"{len(receipts)} transactions that only later forks have, up to block {receipts[-1]['blockNumber']}")

    def delegate(self, eth):
        nonce = eth.get_transaction_count(RICH[1].address, "pending")
        choice = {"chainId": traffic.CHAIN_ID, "address": self.blocks.address, "nonce": nonce}
        return self.send(eth, RICH[0], type=4, to=RICH[0].address, authorizationList=[RICH[1].sign_authorization(choice)])

    def send(self, eth, account, blobs=None, **fields):
        nonce = eth.get_transaction_count(account.address, "pending")
        fields = {"chainId": traffic.CHAIN_ID, "nonce": nonce, "gas": 400_000, "value": 0, **fields}
        fields |= {"maxFeePerGas": 100 * traffic.GWEI, "maxPriorityFeePerGas": traffic.GWEI}
        signed = account.sign_transaction(fields, blobs=blobs)
        return eth.send_raw_transaction(signed.raw_transaction)


class Turns(Forks):
    """As on a public network: a consensus client has each payload built by one node, and executed by both."""

    def __init__(self, options, folder):
        super().__init__(options, folder)
        self.blocks_wanted = options.blocks
        self.slowest = {}

    def run(self):
        content = self.content()
        for fork in self.FORKS[:-1]:
            content["config"][fork + "Time"] = 0
        del content["config"]["bpo1Time"]
        genesis_path = self.write("genesis.json", content)
        geth = self.start_geth("geth", genesis_path, network_id=content["config"]["chainId"], is_archive=True)
        node = self.start_starling("starling", genesis_path, "--nodiscover", engine=True)
        geth.call("admin_addPeer", node.enode)  # So that both have all transactions.
        engines = [Engine(one.engine, one.secret) for one in (geth, node)]
        self.names = dict(zip(engines, ("go-ethereum", "starling")))
        self.beacon = Beacon(content, geth.block("0x0")["hash"], *engines[:1], engines[1:], executing=2)
        self.beacon.build = self.timed(self.beacon.build)
        self.use_until_done(geth, node)
        head = geth.block()
        assert node.block()["hash"] == head["hash"]
        for name, seconds in self.slowest.items():
            self.ok(f"{name} has built each of its blocks within {seconds:.2f} s")
            assert seconds < 1, name
        self.compare(geth, node, head)

    def timed(self, build):
        """Has the next node build, and measures how long it keeps the consensus client waiting."""

        def run(moment, parent=None, wait=0.0):
            self.beacon.engines.reverse()
            start = time.monotonic()
            built = build(moment, parent, wait)
            name = self.names[self.beacon.engines[0]]
            self.slowest[name] = max(self.slowest.get(name, 0), time.monotonic() - start)
            return built

        return run

    def use_until_done(self, geth, node):
        from use_token import connect

        self.client = connect(f"http://127.0.0.1:{node.http}", RICH[0])
        with Producer(self.beacon):
            contracts = self.deploy("Token.vy", 10**6, fork="cancun"), self.deploy("Machine.vy", fork="cancun")
            builders = itertools.cycle((geth, node))
            while self.beacon.slot < self.blocks_wanted:
                self.client = connect(f"http://127.0.0.1:{next(builders).http}", RICH[0])
                self.traffic(*(self.client.eth.contract(one.address, abi=one.abi).functions for one in contracts))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", choices=["contracts", "forks", "turns"])
    parser.add_argument("--geth", required=True, help="go-ethereum's program, 1.14 or newer")
    parser.add_argument("--rounds", type=int, default=60, help="number of random transactions")
    parser.add_argument("--blocks", type=int, default=500, help="how many, for `turns`")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--starling", help=argparse.SUPPRESS)
    options = parser.parse_args()
    kind = {"contracts": Contracts, "forks": Forks, "turns": Turns}[options.command]
    with tempfile.TemporaryDirectory() as folder, kind(options, folder) as network:
        network.run()
    print(f"{options.command}: passed")


if __name__ == "__main__":
    main()

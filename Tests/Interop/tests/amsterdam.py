#!/usr/bin/env python3
"""Calls, traces, block building and byte limits under Amsterdam's rules, and the Engine API's log.

amsterdam.py PROGRAM
"""

import sys
import time

from eth_account import Account

from beacon import ZERO, Beacon, Engine
from clusters import temporary_network
from engine import GENESIS, RICH
from nodes import wait_for

LOOP, MIXED, LOGS, OTHER = ("0x" + byte * 20 for byte in ("11", "22", "33", "44"))
CODES = {
    # Counts down from its input, at 26 gas for each round.
    LOOP: "5f355b600190038060025700",
    # Spends about 100,000 gas on memory, and as much on a new slot.
    MIXED: "62029000515060015f3555",
    # Emits as many empty logs as its input says.
    LOGS: "5f355b5f5fa0600190038060025700",
    OTHER: "",
    # The contracts that each block calls.
    "0x00000961ef480eb55e80d19ad83579a64c007002": "00",
    "0x0000bbddc7ce488642fb579f8b00f3a590007251": "00",
    "0x0000bff46984e3725691fa540a8c7589300d8282": "00",
    "0x000064d678505ad48f8ccb093bc65613800e8282": "00",
}


class Chain:
    def __init__(self, network, name, gas_limit):
        forks = ["cancun", "prague", "osaka", "amsterdam"]
        blobs = {fork: {"target": 6, "max": 9, "baseFeeUpdateFraction": 5007716} for fork in forks}
        config = {f"{fork}Time": 0 for fork in forks} | {"blobSchedule": blobs, "depositContractAddress": "0x" + "dd" * 20}
        alloc = {address[2:]: {"balance": "0x1", "code": "0x" + code} for address, code in CODES.items()}
        genesis = GENESIS | {"config": GENESIS["config"] | config, "alloc": GENESIS["alloc"] | alloc, "gasLimit": hex(gas_limit)}
        options = ["--nodiscover", "--http.api", "eth,debug,trace,testing", "--rpc.evmtimeout", "60s"]
        self.node = network.start_starling(name, network.write(name + ".json", genesis), *options, engine=True)
        self.engine = Engine(self.node.engine, self.node.secret)
        self.beacon = Beacon(genesis, self.node.block()["hash"], self.engine)
        self.beacon.safe = self.beacon.finalized = ZERO
        self.nonce = 0

    def send(self, to, gas, number=None, **fields):
        data = b"" if number is None else number.to_bytes(32, "big")
        common = {"chainId": GENESIS["config"]["chainId"], "nonce": self.nonce, "gasPrice": 10**10, "data": data}
        self.nonce += 1
        signed = Account.sign_transaction(common | {"to": to, "gas": gas} | fields, RICH.key)
        return self.node.call("eth_sendRawTransaction", "0x" + signed.raw_transaction.hex())

    def mine_all(self):
        """Returns the largest payload. On a loaded machine, the builder's time limit can spread the transactions over several."""
        payloads = []
        while int(self.node.call("eth_getTransactionCount", RICH.address, "latest"), 16) < self.nonce:
            assert len(payloads) < 20, "the transactions aren't mined"
            payloads.append(self.beacon.add_block(wait=2))
        return max(payloads, key=lambda payload: int(payload["gasUsed"], 16))


def fails(node, *call):
    try:
        node.call(*call)
    except RuntimeError:
        return True
    return False


def calls(chain):
    node, long = chain.node, {"to": LOOP, "data": f"0x{25_000_000 // 26:064x}"}
    assert node.call("eth_call", long, "latest") == "0x"
    assert "error" not in node.call("debug_traceCall", long, "latest", {"tracer": "callTracer"})
    assert fails(node, "eth_estimateGas", long), "no transaction may execute that much"
    assert node.call("eth_createAccessList", long | {"from": RICH.address}, "latest")["error"] == "out of gas"
    payment = {"from": RICH.address, "to": OTHER, "value": "0x1"}
    estimates = [node.call("eth_estimateGas", payment | change) for change in ({}, {"value": "0x0"}, {"to": RICH.address})]
    assert [int(gas, 16) for gas in estimates] == [21_000, 15_000, 12_000], estimates
    simulated = node.call("eth_simulateV1", {"blockStateCalls": [{"calls": [payment]}], "traceTransfers": True}, "latest")
    assert len(simulated[0]["calls"][0]["logs"]) == 1


def traces(chain):
    """Neither the payment nor the creation can pay for its new account."""
    hashes = [chain.send("0x" + "55" * 20, 21_000, value=1), chain.send(None, 60_000)]
    chain.mine_all()
    for transaction, kind in zip(hashes, ["CALL", "CREATE"], strict=True):
        frame = chain.node.call("debug_traceTransaction", transaction, {"tracer": "callTracer"})
        assert frame and (frame["type"], frame["error"]) == (kind, "out of gas"), frame
        assert ["error" in trace for trace in chain.node.call("trace_transaction", transaction)] == [True]
        assert chain.node.call("debug_traceTransaction", transaction)["failed"]


def large_responses(chain):
    chain.send(LOGS, 16_000_000, 25_000)
    number = chain.mine_all()["blockNumber"]
    assert len(chain.node.call("eth_getLogs", {"fromBlock": number, "toBlock": number, "address": LOGS})) == 25_000
    chain.send(LOGS, 100_000, 1)
    chain.mine_all()
    assert fails(chain.node, "eth_getLogs", {"fromBlock": number, "address": LOGS}), "a range can be narrowed"
    for _ in range(20):
        chain.send(OTHER, 7_800_000, data=bytes(120_000))
    bodies = chain.engine.call("engine_getPayloadBodiesByHashV2", [chain.mine_all()["blockHash"]] * 32)
    assert len(bodies) == 32 and sum(len(text) // 2 for body in bodies for text in body["transactions"]) > 64 << 20


def refusals(chain):
    version, (payload, *rest) = chain.beacon.build(chain.beacon.time + 12)
    assert chain.engine.call(f"engine_newPayloadV{version}", payload | {"extraData": "0x12"}, *rest)["status"] == "INVALID"
    wait_for(lambda: f"{payload['blockHash']}: invalid: blockhash mismatch" in chain.node.text(), "the refusal is logged", 30)
    # The error message has the hash that goes with the undecodable list.
    payload["blockAccessList"] = "0xc1"
    payload["blockHash"] = chain.engine.call(f"engine_newPayloadV{version}", payload, *rest)["validationError"].split()[-1]
    status = chain.engine.call(f"engine_newPayloadV{version}", payload, *rest)
    assert status["status"] == "INVALID" and status["latestValidHash"] is None and "access list" in status["validationError"], status


def abandoned_finality(chain):
    fork = chain.beacon.head
    side = chain.beacon.add_block()["blockHash"]
    chain.beacon.finalized = chain.beacon.add_block(parent=fork)["blockHash"]
    chain.beacon.add_block()
    chain.beacon.finalized = chain.node.block("0x1")["hash"]
    chain.beacon.add_block(parent=side)
    assert chain.node.block("finalized")["number"] == "0x1"
    wait_for(lambda: "which it had finalized" in chain.node.text(), "the warning", 30)


def building(chain):
    """Execution gas and state gas each have the whole limit."""
    calls = [{"to": MIXED, "gas": hex(220_000), "data": f"0x{slot:064x}"} for slot in range(1, 31)]
    simulated = chain.node.call("eth_simulateV1", {"blockStateCalls": [{"calls": calls}]}, "latest")[0]
    assert [call["status"] for call in simulated["calls"]] == ["0x1"] * 30
    for slot in range(1, 61):
        chain.send(MIXED, 220_000, slot)
    payload = chain.mine_all()
    assert int(payload["gasUsed"], 16) > 0.9 * int(payload["gasLimit"], 16), payload["gasUsed"]
    attributes = chain.beacon.attributes(int(time.time())) | {"targetGasLimit": "0x100000"}
    built = chain.node.call("testing_buildBlockV1", chain.beacon.head, attributes, [], "0x")["executionPayload"]
    assert int(built["gasLimit"], 16) < int(chain.node.block()["gasLimit"], 16)


def main():
    with temporary_network(sys.argv[1]) as network:
        large, small = Chain(network, "large", 200_000_000), Chain(network, "small", 4_000_000)
        for check in (calls, traces, large_responses, refusals, abandoned_finality, building):
            check(small if check is building else large)
            network.ok(check.__name__.replace("_", " "))


if __name__ == "__main__":
    main()

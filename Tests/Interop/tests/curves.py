#!/usr/bin/env python3
"""Differential test of starling's pairing and KZG code against py_ecc and ckzg.

    python curves.py PATH-OF-STARLING [--seed N]

Precompiles are called with eth_call. Blob and cell proofs are submitted in blob transactions, and the erasure code is read
back with engine_getBlobsV4. The environment variable TEST_STARLING_LONG selects the larger set of inputs.
"""

import argparse
import json
import os
import sys
import tempfile
from collections import Counter
from multiprocessing import Process
from random import Random
from urllib.request import Request, urlopen

import rlp
from eth_account import Account

from beacon import Engine
from curve_cases import CurveCases
from curve_groups import word
from kzg_cases import KZGCases
from kzg_reference import KZG, Verdict, versioned_hash
from nodes import Network

IS_LONG = bool(os.environ.get("TEST_STARLING_LONG"))
BATCH_SIZE = 25
CHAIN_ID = 20_264
BLOCK_FORKS = ["homestead", "eip150", "eip155", "eip158", "byzantium", "constantinople", "petersburg", "istanbul", "berlin", "london"]
# The node's error messages for rejected inputs. Any other error, such as running out of gas, fails the test.
PRECOMPILE_FAILURE = "precompiled contract failed"
SIDECAR_FAILURES = {
    "invalid blob sidecar: a blob ": Verdict.WRONG_COMMITMENT,
    "invalid blob sidecar: a proof ": Verdict.WRONG_PROOF,
}


def to_hex(data):
    return "0x" + data.hex()


def genesis(sidecar_version, accounts):
    """A proof-of-stake chain at Prague (version 0) or Osaka (version 1). No block is built, so transactions stay in the pool."""
    blob_forks = ["cancun", "prague", "osaka"][: 2 + sidecar_version]
    config = {"chainId": CHAIN_ID, "terminalTotalDifficulty": 0, "depositContractAddress": "0x" + "00" * 20}
    config |= {f"{fork}Block": 0 for fork in BLOCK_FORKS} | {f"{fork}Time": 0 for fork in ["shanghai", *blob_forks]}
    config["blobSchedule"] = {fork: {"target": 6, "max": 9, "baseFeeUpdateFraction": 5_007_716} for fork in blob_forks}
    alloc = {account.address: {"balance": hex(10**24)} for account in accounts}
    return {"config": config, "gasLimit": hex(30_000_000), "difficulty": "0x0", "alloc": alloc}


def blob_transaction(account, sidecar):
    """The network encoding. eth-account signs only the payload here, because it would compute valid proofs by itself."""
    fields = {"type": 3, "chainId": CHAIN_ID, "nonce": 0, "to": account.address, "gas": 21_000}
    fields |= dict.fromkeys(["maxFeePerGas", "maxPriorityFeePerGas", "maxFeePerBlobGas"], 10**10)
    fields["blobVersionedHashes"] = [to_hex(versioned_hash(commitment)) for commitment in sidecar.commitments]
    payload = rlp.decode(bytes(account.sign_transaction(fields).raw_transaction)[1:])
    version = [sidecar.version] if sidecar.version else []
    return b"\x03" + rlp.encode([payload, *version, sidecar.blobs, sidecar.commitments, sidecar.proofs])


def call_precompile(node, address, inputs):
    """Yields the output for each input, or None where the precompile rejects it."""
    for start in range(0, len(inputs), BATCH_SIZE):
        batch = [
            {"jsonrpc": "2.0", "id": index, "method": "eth_call", "params": [{"to": f"0x{address:040x}", "input": to_hex(data)}]}
            for index, data in enumerate(inputs[start : start + BATCH_SIZE])
        ]
        request = Request(f"http://{node.address}:{node.http}", json.dumps(batch).encode(), {"Content-Type": "application/json"})
        with urlopen(request, timeout=300) as body:
            responses = sorted(json.load(body), key=lambda response: response["id"])
        for response in responses:
            if "error" in response:
                assert response["error"]["message"] == PRECOMPILE_FAILURE, response
                yield None
            else:
                yield bytes.fromhex(response["result"][2:])


def submit(node, transaction):
    try:
        node.call("eth_sendRawTransaction", to_hex(transaction))
    except RuntimeError as error:
        for message, verdict in SIDECAR_FAILURES.items():
            if message in str(error):
                return verdict
        raise
    return Verdict.VALID


class Comparison(Network):
    def __init__(self, folder, starling):
        super().__init__(folder, starling)
        self.mismatches = 0

    def mismatch(self, subject, **values):
        self.mismatches += 1
        print(f"MISMATCH {subject}")
        for name, value in values.items():
            print(f"    {name:9}{to_hex(value) if isinstance(value, bytes) else value or 'rejected'}", flush=True)

    def report(self, text):
        if not self.mismatches:
            self.ok(text)

    def precompile(self, node, precompile, cases):
        rejected = sum(case.expected is None for case in cases)
        assert 0 < rejected < len(cases), f"{precompile.name} needs both valid and invalid inputs"
        outputs = call_precompile(node, precompile.address, [case.input for case in cases])
        for (label, data, expected), actual in zip(cases, outputs, strict=True):
            if actual != expected:
                self.mismatch(f"{precompile.name}: {label}", input=data, expected=expected, actual=actual)
        self.report(f"{precompile.name}: {len(cases)} inputs, {rejected} of them invalid")

    def sidecars(self, kzg, version, cases):
        # One sender per transaction, so that the pool's per-account limits never apply.
        accounts = [Account.from_key(word(index + 1)) for index in range(len(cases))]
        path = self.write(f"genesis-{version}.json", genesis(version, accounts))
        node = self.start_starling(f"sidecars-{version}", path, "--nodiscover", engine=True)
        verdicts, pooled = Counter(), {}
        for account, (label, sidecar) in zip(accounts, cases):
            expected, actual = kzg.verdict(sidecar), submit(node, blob_transaction(account, sidecar))
            verdicts[expected] += 1
            if actual != expected:
                self.mismatch(f"sidecar version {version}: {label}", expected=expected.value, actual=actual.value)
            elif actual is Verdict.VALID:
                pooled |= dict(zip(sidecar.commitments, sidecar.blobs))
        assert len(verdicts) == len(Verdict), "the sidecars must cover every verdict"
        self.report(f"sidecar version {version}: " + ", ".join(f"{count} {verdict.value}" for verdict, count in verdicts.items()))
        if version == 1:
            self.erasure_code(kzg, Engine(node.engine, node.secret), pooled)
        node.stop()

    def erasure_code(self, kzg, engine, blobs):
        for commitment, blob in blobs.items():
            [response] = engine.call("engine_getBlobsV4", [to_hex(versioned_hash(commitment))], "0x" + "ff" * 16)
            for index, (expected, actual) in enumerate(zip(kzg.cells(blob), response["blob_cells"], strict=True)):
                if actual != to_hex(expected):
                    self.mismatch(f"cell {index} of the blob {to_hex(commitment)}", expected=expected, actual=actual)
                    break
        self.report(f"erasure code: all cells of {len(blobs)} blobs")

    def start_dev(self):
        node = self.new_node("dev")
        return node.launch([self.starling, "dev", "--port", str(node.http)])

    def curves(self, random):
        node = self.start_dev()
        for precompile, cases in CurveCases(random, IS_LONG).all():
            self.precompile(node, precompile, cases)

    def kzg(self, random):
        kzg = KZG()
        cases = KZGCases(kzg, random, IS_LONG)
        self.precompile(self.start_dev(), kzg.point_evaluation, list(cases.point_evaluations()))
        for version in (0, 1):
            self.sidecars(kzg, version, list(cases.sidecars(version)))


def compare(part, starling, seed):
    with tempfile.TemporaryDirectory() as folder, Comparison(folder, starling) as comparison:
        part(comparison, Random(seed))
    if comparison.mismatches:
        sys.exit(f"{part.__name__}: {comparison.mismatches} mismatches with --seed {seed}")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("starling")
    parser.add_argument("--seed", type=int, default=1)
    arguments = parser.parse_args()
    # The two parts take about equally long, and each keeps one core busy.
    parts = [Process(target=compare, args=(part, arguments.starling, arguments.seed)) for part in (Comparison.curves, Comparison.kzg)]
    for part in parts:
        part.start()
    for part in parts:
        part.join()
    return 1 if any(part.exitcode for part in parts) else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Random transactions on several EVMs: the result, the gas, the logs and the state must be the same.

    ./Tools/interop machines [--cases N] [--seed N] [--evm PATH] [--conformance PATH]

Ethereum's executable specification (PyPI's ethereum-execution) says what is right. revm (PyPI's pyrevm) runs the same in this process,
as far as it can: half of the cases have Osaka's rules, which it lacks. go-ethereum's `evm` and this project's runner get all cases, as
files in the format of ethereum/tests. What differs stays in --folder.
"""

import argparse
import collections
import functools
import gc
import importlib
import json
import multiprocessing
import os
import random
import re
import signal
import subprocess
import sys
import time
import types

import ethereum.crypto.hash
import pyrevm
import sha3
from coincurve import PrivateKey
from ethereum.crypto.hash import keccak256
from ethereum.exceptions import EthereumException
from ethereum_rlp import rlp
from ethereum_types import numeric
from ethereum_types.bytes import Bytes0, Bytes20, Bytes32
from ethereum_types.numeric import U8, U64, U256, Uint

from random_code import JUMPDEST, Inputs, caller, contract, initial_code

KEY = PrivateKey(b"\1" * 32)
AUTHORITY = PrivateKey(b"\2" * 32)
CONTRACTS = [0xC0DE00 + i for i in range(5)]
CALLER, COINBASE, NOBODY = 0xCA11E2, 0xC01BA5E, 0xE0
# What slow precompiled contracts have cost and given, by input. It is the same at each fork.
KNOWN = {contract: {} for contract in range(6, 18)}
BLOCK_HASHES = [keccak256(str(number).encode()) for number in range(744, 1000)]


class Keccak:
    """In place of pycryptodome's hash, which takes ten times as long to set up as to compute."""

    def __init__(self, digest_bits: int) -> None:
        self.hash = {256: sha3.keccak_256, 512: sha3.keccak_512}[digest_bits]

    def update(self, data: bytes) -> object:
        return self.hash(data)


def quicken_libraries() -> None:
    """Shorter ways to the same values in the libraries below the specification. Its rules stay as they are."""
    ethereum.crypto.hash.keccak = types.SimpleNamespace(new=Keccak)
    # Each `number == 0` asks whether 0 fits this protocol, which Python finds out anew.
    numeric.SupportsInt = (int, numeric.SupportsInt)
    numeric.Unsigned.__index__ = numeric.Unsigned.__int__
    gc.set_threshold(100_000)


quicken_libraries()


def address_of(key):
    return int.from_bytes(keccak256(key.public_key.format(compressed=False)[1:])[12:], "big")


SENDER, DELEGATED = address_of(KEY), address_of(AUTHORITY)


def address(number):
    return Bytes20(number.to_bytes(20, "big"))


@functools.lru_cache(10_000)
def jump_destinations(code):
    """As the specification finds them, which does it anew for each call."""
    found, place = set(), 0
    while place < len(code):
        if code[place] == JUMPDEST:
            found.add(Uint(place))
        place += code[place] - 0x5E if 0x60 <= code[place] <= 0x7F else 1
    return found


class Rules:
    """The specification of one fork."""

    def __init__(self, name, base_fee):
        self.name, self.base_fee = name, base_fee
        for part in ("fork", "fork_types", "state", "transactions", "vm", "vm.exceptions", "vm.gas", "vm.interpreter"):
            setattr(self, part.split(".")[-1], importlib.import_module(f"ethereum.forks.{name}.{part}"))
        self.interpreter.get_valid_jump_destinations = jump_destinations
        # Pure functions, which get the same few numbers again and again.
        stack = importlib.import_module(f"ethereum.forks.{name}.vm.instructions.stack")
        for module, function in ((self.gas, "calculate_memory_gas_cost"), (self.gas, "ceil32"), (stack, "Uint")):
            setattr(module, function, functools.lru_cache(10_000, typed=True)(getattr(module, function)))
        contracts = self.interpreter.PRE_COMPILED_CONTRACTS
        for slow, known in KNOWN.items():
            if address(slow) in contracts:
                contracts[address(slow)] = self.remember(contracts[address(slow)], known)

    def remember(self, contract_at, known):
        """A precompiled contract that computes each input once: in Python, a pairing takes a second."""
        failure = self.exceptions.ExceptionalHalt

        def run(evm):
            data = bytes(evm.message.data)
            if data not in known:
                before = evm.gas_left
                try:
                    contract_at(evm)
                except failure:
                    if before > Uint(1_000_000):  # Else it may be just the gas.
                        known[data] = None
                    raise
                known[data] = before - evm.gas_left, evm.output
            elif known[data] is None:
                raise failure
            else:
                self.gas.charge_gas(evm, known[data][0])
                evm.output = known[data][1]

        return run

    def learn(self, inputs):
        """Computes what takes long, before the processes part."""
        for slow, known in inputs.all:
            contract_at = self.interpreter.PRE_COMPILED_CONTRACTS.get(address(slow))
            for data in known if slow in KNOWN and contract_at else []:
                frame = types.SimpleNamespace(message=types.SimpleNamespace(data=data), gas_left=Uint(10**8), output=b"")
                try:
                    contract_at(frame)
                except self.exceptions.ExceptionalHalt:
                    pass


# revm's interface in Python has no later rules than Cancun's, and no base fee.
RULES = [Rules("cancun", 0), Rules("osaka", 7)]


class Case:
    """Accounts, a block and a transaction."""

    def __init__(self, seed, number, inputs):
        self.name = f"seed{seed}case{number}"
        self.random = rng = random.Random(f"{seed} {number}")
        self.rules = RULES[number % 2]
        accounts = [*CONTRACTS * 3, SENDER, COINBASE, NOBODY, DELEGATED, rng.randrange(1, 18)]
        self.accounts = {SENDER: (0, 10**20, b"", {})}
        for account in CONTRACTS:
            storage = {slot: rng.randrange(1, 2**64) for slot in range(6) if rng.random() < 0.4}
            self.accounts[account] = (1, rng.choice([0, 10**6]), contract(rng, accounts, inputs), storage)
        if self.rules.name == "osaka" and rng.random() < 0.5:
            code = b"\xef\x01\x00" + rng.choice(CONTRACTS).to_bytes(20, "big")
            self.accounts[DELEGATED] = (rng.randrange(3), 10**6, code, {})
        self.gas = rng.choice([60_000, 100_000, 200_000, 200_000, 500_000, 1_000_000])
        self.value = rng.choice([0, 0, 1, 1000])
        self.data = rng.randbytes(rng.choice([0, 4, 36, 68, 200]))
        self.to = rng.choice([*CONTRACTS * 2, DELEGATED])
        self.accounts[CALLER] = (1, 0, caller(self.to, self.gas), {})
        kind = rng.randrange(12)
        if kind < 8:
            self.to, self.gas = CALLER, self.gas * 64 // 63 + 200_000
        elif kind == 8:
            self.to, self.data = None, initial_code(rng, accounts, inputs)
        elif kind == 9:
            self.to, self.data = inputs.some(rng)
        self.gas += 21_000 + 45 * len(self.data) + (60_000 if self.to is None else 0)
        self.price = self.rules.base_fee + rng.choice([0, 1, 3])
        self.kind = rng.choice([0, 1, 2, 2, 3, 4]) if self.to is not None else rng.randrange(3)
        if self.kind == 4 and self.rules.name == "cancun":
            self.kind = 2
        self.access = []
        if self.kind and rng.random() < 0.5:
            self.access = [(rng.choice(accounts), [rng.randrange(6) for _ in range(rng.randrange(3))]) for _ in range(3)]
            self.gas += 20_000
        self.blobs = [b"\1" + rng.randbytes(31) for _ in range(rng.randrange(1, 4))] if self.kind == 3 else []
        self.gas += 60_000 if self.kind == 4 else 0
        self.transaction = self.sign()
        self.sender_nonce = 0

    def authorization(self):
        rng = self.random
        nonce = self.accounts.get(DELEGATED, (0,))[0] + (rng.random() < 0.1)
        chain, target = rng.choice([0, 1, 1, 2]), rng.choice([*CONTRACTS, 0, 4])
        digest = keccak256(b"\x05" + rlp.encode([Uint(chain), address(target), Uint(nonce)]))
        signature = AUTHORITY.sign_recoverable(digest, hasher=None)
        r, s = U256.from_be_bytes(signature[:32]), U256.from_be_bytes(signature[32:64])
        return self.rules.fork_types.Authorization(U256(chain), address(target), U64(nonce), U8(signature[64]), r, s)

    def sign(self):
        to = Bytes0() if self.to is None else address(self.to)
        common = {"nonce": U256(0), "gas": Uint(self.gas), "to": to, "value": U256(self.value), "data": self.data}
        none = {"r": U256(0), "s": U256(0)}
        t = self.rules.transactions
        fees = {"max_priority_fee_per_gas": Uint(self.price - self.rules.base_fee), "max_fee_per_gas": Uint(self.price)}
        access = tuple(t.Access(address(who), tuple(Bytes32(n.to_bytes(32, "big")) for n in slots)) for who, slots in self.access)
        if self.kind == 0:
            unsigned = t.LegacyTransaction(**common, **none, gas_price=Uint(self.price), v=U256(27))
            digest = t.signing_hash_155(unsigned, U64(1))
        else:
            common |= none | {"chain_id": U64(1), "access_list": access, "y_parity": U256(0)}
        if self.kind == 1:
            unsigned = t.AccessListTransaction(**common, gas_price=Uint(self.price))
            digest = t.signing_hash_2930(unsigned)
        elif self.kind == 2:
            unsigned = t.FeeMarketTransaction(**common, **fees)
            digest = t.signing_hash_1559(unsigned)
        elif self.kind == 3:
            blobs = {"max_fee_per_blob_gas": U256(5), "blob_versioned_hashes": tuple(Bytes32(b) for b in self.blobs)}
            unsigned = t.BlobTransaction(**common, **fees, **blobs)
            digest = t.signing_hash_4844(unsigned)
        elif self.kind == 4:
            common["nonce"] = U64(0)
            self.authorizations = tuple(self.authorization() for _ in range(self.random.randrange(1, 3)))
            unsigned = t.SetCodeTransaction(**common, **fees, authorizations=self.authorizations)
            digest = t.signing_hash_7702(unsigned)
        signature = KEY.sign_recoverable(digest, hasher=None)
        fields = {name: getattr(unsigned, name) for name in unsigned.__dataclass_fields__}
        fields |= {"r": U256.from_be_bytes(signature[:32]), "s": U256.from_be_bytes(signature[32:64])}
        fields["v" if self.kind == 0 else "y_parity"] = U256(signature[64] + (37 if self.kind == 0 else 0))
        return type(unsigned)(**fields)

    def specified(self):
        """The outcome by the specification: the state, the gas and the logs."""
        rules, state = self.rules, self.rules.state
        world = state.State()
        for who, (nonce, balance, code, storage) in self.accounts.items():
            state.set_account(world, address(who), rules.fork_types.Account(Uint(nonce), U256(balance), code))
            for slot, value in storage.items():
                state.set_storage(world, address(who), Bytes32(slot.to_bytes(32, "big")), U256(value))
        block = rules.vm.BlockEnvironment(
            chain_id=U64(1), state=world, block_gas_limit=Uint(30_000_000), coinbase=address(COINBASE), number=Uint(1000),
            block_hashes=BLOCK_HASHES, base_fee_per_gas=Uint(self.rules.base_fee),
            time=U256(10_000), prev_randao=Bytes32(b"\3" * 32), excess_blob_gas=U64(0), parent_beacon_block_root=Bytes32(bytes(32)),
        )  # fmt: skip
        output = rules.vm.BlockOutput()
        rules.fork.process_transaction(block, output, self.transaction, Uint(0))
        return world, int(output.block_gas_used), output.block_logs

    def revm(self):
        """The same by revm, which neither takes nor gives any fee here: so the gas is taken before."""
        block = pyrevm.BlockEnv(
            number=1000, timestamp=10_000, basefee=self.rules.base_fee, gas_limit=30_000_000, coinbase=text(COINBASE), prevrandao=b"\3" * 32,
            excess_blob_gas=0,
        )  # fmt: skip
        evm = pyrevm.EVM(spec_id="CANCUN", gas_limit=30_000_000, env=pyrevm.Env(cfg=pyrevm.CfgEnv(chain_id=1), block=block))
        for who, (nonce, balance, code, storage) in self.accounts.items():
            if who == SENDER:
                balance -= self.gas * self.price + len(self.blobs) * 131_072
            evm.insert_account_info(text(who), pyrevm.AccountInfo(nonce=nonce, balance=balance, code=code))
            for slot, value in storage.items():
                # This loads the account; to be cold again it is rolled back.
                checkpoint = evm.snapshot()
                evm.insert_account_storage(text(who), slot, value)
                evm.revert(checkpoint)
        # The environment of a transaction is that of the last call.
        access = [(text(who), slots) for who, slots in self.access]
        transaction = pyrevm.TxEnv(
            caller=text(SENDER), gas_limit=self.gas, gas_price=self.price, to=text(self.to), value=self.value, data=self.data,
            access_list=access, blob_hashes=self.blobs, max_fee_per_blob_gas=5 if self.blobs else None,
        )  # fmt: skip
        evm.set_tx_env(transaction)
        try:
            evm.message_call(text(SENDER), text(self.to), self.data, self.value, self.gas, self.price)
        except RuntimeError:
            pass  # The transaction has failed; the result says how.
        return evm

    def suits_revm(self) -> bool:
        """Whether it is a call by Cancun's rules."""
        return self.rules.name == "cancun" and self.to is not None

    def differs_from_revm(self, world, gas, logs):
        """What revm has otherwise; None if nothing."""
        if not self.suits_revm():
            return None
        evm = self.revm()
        result = evm.result
        if result.gas_used != gas:
            return f"gas {gas}, revm {result.gas_used}"
        own = [(log.address.hex(), [t.hex() for t in log.topics], log.data.hex()) for log in logs]
        others = [(log.address[2:].lower(), [bytes(t).hex() for t in log.data[0]], log.data[1].hex()) for log in result.logs]
        if own != others:
            return f"logs {own}, revm {others}"
        for who, account in world._main_trie._data.items():
            name, who = "0x" + who.hex(), int.from_bytes(who, "big")
            balance = evm.get_balance(name)
            if who == SENDER:
                balance += (self.gas - gas) * self.price
            if who == COINBASE:
                balance += gas * (self.price - self.rules.base_fee)
            info = evm.basic(name)
            nonce = info.nonce + (who == SENDER and info.nonce == 0)
            if (balance, nonce) != (int(account.balance), int(account.nonce)):
                return f"{name}: balance {account.balance}, nonce {account.nonce}, revm {balance}, {nonce}"
            if (evm.get_code(name) or b"").rstrip(b"\0") != account.code.rstrip(b"\0"):
                return f"{name}: code"
            trie = world._storage_tries.get(address(who))
            slots = {int.from_bytes(slot, "big"): int(value) for slot, value in trie._data.items()} if trie else {}
            for slot in {*slots, *self.accounts.get(who, (0, 0, 0, {}))[3]}:
                if evm.storage(name, slot) != slots.get(slot, 0):
                    return f"{name}: slot {slot} is {slots.get(slot, 0)}, revm {evm.storage(name, slot)}"
        return None

    def json(self, world, logs):
        """This as a state test."""
        fields = {"nonce": "0x00", "to": text(self.to) if self.to is not None else "", "sender": text(SENDER)}
        fields |= {"data": ["0x" + self.data.hex()], "gasLimit": [hex(self.gas)], "value": [hex(self.value)]}
        fields["secretKey"] = "0x" + KEY.secret.hex()
        if self.kind < 2:
            fields["gasPrice"] = hex(self.price)
        else:
            fields |= {"maxFeePerGas": hex(self.price), "maxPriorityFeePerGas": hex(self.price - self.rules.base_fee)}
        if self.kind:
            named = [{"address": text(who), "storageKeys": [f"0x{slot:064x}" for slot in slots]} for who, slots in self.access]
            fields["accessLists"] = [named]
        if self.kind == 3:
            fields |= {"maxFeePerBlobGas": "0x5", "blobVersionedHashes": ["0x" + blob.hex() for blob in self.blobs]}
        if self.kind == 4:
            fields["authorizationList"] = [
                {"chainId": hex(a.chain_id), "address": "0x" + a.address.hex(), "nonce": hex(a.nonce), "v": hex(a.y_parity),
                 "r": hex(a.r), "s": hex(a.s)} for a in self.authorizations
            ]  # fmt: skip
        encoded = self.rules.transactions.encode_transaction(self.transaction)
        encoded = encoded if isinstance(encoded, bytes) else rlp.encode(encoded)
        post = {"hash": "0x" + self.rules.state.state_root(world).hex(), "logs": "0x" + keccak256(rlp.encode(logs)).hex()}
        post |= {"indexes": {"data": 0, "gas": 0, "value": 0}, "txbytes": "0x" + encoded.hex()}
        return {
            "env": {
                "currentCoinbase": text(COINBASE), "currentDifficulty": "0x0", "currentRandom": "0x" + "03" * 32,
                "currentGasLimit": hex(30_000_000), "currentNumber": hex(1000), "currentTimestamp": hex(10_000),
                "currentBaseFee": hex(self.rules.base_fee), "currentExcessBlobGas": "0x0",
            },
            "pre": {
                text(who): {"nonce": hex(nonce), "balance": hex(balance), "code": "0x" + code.hex(),
                            "storage": {f"0x{slot:02x}": f"0x{value:064x}" for slot, value in storage.items()}}
                for who, (nonce, balance, code, storage) in self.accounts.items()
            },
            "transaction": fields,
            "post": {self.rules.name.capitalize(): [post]},
        }  # fmt: skip


def text(number):
    return f"0x{number:040x}"


@functools.cache
def inputs_of(seed):
    return Inputs(random.Random(f"inputs {seed}"))


def write(job):
    """Writes a file of cases. Returns how many, their gas, how many revm has run, and what it has otherwise."""
    seed, first, count, path = job
    inputs = inputs_of(seed)
    cases, total, on_revm, different = {}, 0, 0, []
    for number in range(first, first + count):
        case = Case(seed, number, inputs)
        try:
            world, gas, logs = case.specified()
        except EthereumException as error:
            different.append((case.name, f"refused: {error!r}"))
            continue
        except OverflowError:
            # Its MODEXP before Osaka adds 96 to a length that may have 256 bits.
            print(f"{case.name} isn't counted: the specification's own code overflows", flush=True)
            continue
        total += gas
        on_revm += case.suits_revm()
        if difference := case.differs_from_revm(world, gas, logs):
            different.append((case.name, difference))
        cases[case.name] = case.json(world, logs)
    with open(path, "w") as file:
        file.write(json.dumps(cases))
    return len(cases), total, on_revm, different


def failures_of_geth(evm: str, path: str) -> tuple[int, list[tuple[str, str]]]:
    """How many cases have run, and what differs."""
    run = subprocess.run([evm, "statetest", path], capture_output=True, text=True, check=True)
    tests = json.loads(run.stdout)
    return len(tests), [(test["name"], test.get("error", "failed")) for test in tests if not test["pass"]]


def failures_of_starling(conformance: str, folder: str) -> tuple[int, list[tuple[str, str]]]:
    """How many cases have run, and what differs."""
    run = subprocess.run([conformance, "--tests", folder], capture_output=True, text=True, check=False)
    total = re.search(r"^all: \d+/([1-9]\d*)$", run.stdout, re.MULTILINE)
    if not total:
        return 0, [("all", f"the runner ended with {run.returncode}: {run.stderr[-600:]}")]
    failures = re.findall(r"^\S*?(seed\d+case\d+)\[.*?\] \S+: (.*)$", run.stdout, re.MULTILINE)
    if run.returncode and not failures:
        failures = [("all", f"the runner ended with {run.returncode}: {run.stdout[-600:]}")]
    return int(total[1]), failures


def built_runner() -> str:
    """Builds this project's runner, and returns its path."""
    root = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..")
    if subprocess.run([f"{root}/Tools/conformance", "evm", "--help"], stdout=subprocess.DEVNULL, check=False).returncode:
        sys.exit("machines: the runner can't be built; mend the errors above, or name one by --conformance")
    return f"{root}/.build-conformance/release/conformance"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["machines"])
    parser.add_argument("--cases", type=int, default=2_000)
    parser.add_argument("--first", type=int, default=0, help="the number of the first case")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--evm", help="go-ethereum's program `evm`")
    parser.add_argument("--conformance", help="this project's runner; by default ./Tools/conformance evm builds it")
    parser.add_argument("--processes", type=int, default=os.cpu_count())
    parser.add_argument("--folder", default="/tmp/starling-machines")
    parser.add_argument("--starling", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.cases < 1 or options.processes < 1:
        parser.error("--cases and --processes must be at least 1")
    conformance = options.conformance or built_runner()
    compared = collections.Counter()
    os.makedirs(options.folder, exist_ok=True)
    size, start, found, gas, done = 500, time.time(), {}, 0, 0
    end = options.first + options.cases
    jobs = [
        (options.seed, first, min(size, end - first), f"{options.folder}/{options.seed}-{first}/cases.json")
        for first in range(options.first, end, size)
    ]
    for job in jobs:
        os.makedirs(os.path.dirname(job[3]), exist_ok=True)
    print("computing the slow precompiled contracts once (half a minute)", flush=True)
    for rules in RULES:
        rules.learn(inputs_of(options.seed))
    with multiprocessing.Pool(options.processes, signal.signal, (signal.SIGINT, signal.SIG_IGN)) as pool:
        for job, (count, used, on_revm, different) in zip(jobs, pool.imap(write, jobs)):
            path = job[3]
            results = {"revm": (on_revm, different)}
            if options.evm:
                results["go-ethereum"] = failures_of_geth(options.evm, path)
            results["starling"] = failures_of_starling(conformance, os.path.dirname(path))
            for program, (run, failures) in results.items():
                compared[program] += run
                found.setdefault(program, []).extend(failures)
                for name, why in failures:
                    print(f"{program}: {name}: {why}", flush=True)
            if not any(failures for _, failures in results.values()):
                os.unlink(path)
                os.rmdir(os.path.dirname(path))
            done, gas = done + count, gas + used
            print(f"{done} cases, {gas / 1e9:.2f} billion gas, {time.time() - start:.0f} s", flush=True)
    print(", ".join(f"{program}: {len(failures)} of {compared[program]} differ" for program, failures in found.items()))
    sys.exit(any(found.values()))


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)

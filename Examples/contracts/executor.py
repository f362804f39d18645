#!/usr/bin/env python3
"""Executes the transactions of a node in place of its own EVM: an example of `--executor`.

    python3 -m venv /tmp/evm && /tmp/evm/bin/pip install ethereum-execution
    /tmp/evm/bin/python executor.py /tmp/evm.sock
    starling cluster -- --executor /tmp/evm.sock

The EVM is Ethereum's executable specification (ethereum/execution-specs): slow, but right. The node sends one transaction
at a time. While it is executed, accounts and slots are read from the node; then the node is told what has changed.
docs/specs/plugin-frames.md describes the frames.
"""

import importlib
import os
import select
import signal
import socketserver
import struct
import sys
import threading

from ethereum.exceptions import EthereumException
from ethereum.trace import TransactionEnd, set_evm_trace
from ethereum_rlp import rlp
from ethereum_types.bytes import Bytes20, Bytes32
from ethereum_types.numeric import U64, U256, Uint

EXECUTE, CALL = 0x01, 0x02
EXECUTED, REFUSED, FAILED = 0x81, 0x82, 0x8F
ACCOUNT, SLOT, CODE, BLOCK_HASH = 0x91, 0x92, 0x93, 0x94
REVERTED, RETURNED, HALTED = 0, 1, 2
PATIENCE = 10  # The seconds after which the node gives a transaction up.


class Fork:
    """The modules of the specification for one fork."""

    def __init__(self, name):
        machine = ("vm", "vm.exceptions", "vm.gas", "vm.interpreter")
        for part in ("fork", "fork_types", "state", "transactions", "trie", *machine):
            module = importlib.import_module(f"ethereum.forks.{name}.{part}")
            setattr(self, part.split(".")[-1], module)
        self.fork.MAX_BLOB_GAS_PER_BLOCK = U64.MAX_VALUE  # The node checks it.


FORKS = {name: Fork(name) for name in ("berlin", "london", "paris", "shanghai", "cancun", "prague", "osaka")}


class Lazy(dict):
    """A table of which the node has the rest. An entry is read when it is first needed."""

    def __init__(self, read, known=()):
        super().__init__(known)
        self.read = read

    def get(self, key, default=None):
        if not dict.__contains__(self, key):
            self[key] = self.read(key)
        return self[key]


class Values(Lazy):
    """Accounts by address, or the slots of one. What was removed must not be read again."""

    def __init__(self, read, absent, known=()):
        super().__init__(read, known)
        self.absent = absent

    def __contains__(self, key):
        return True

    def __delitem__(self, key):
        self[key] = self.absent

    def __copy__(self):
        return Values(self.read, self.absent, self)


class Snapshots(list):
    """The specification copies the table of storages into a plain dict, which knows nothing of the node."""

    def __init__(self, read):
        super().__init__()
        self.read = read

    def append(self, tables):
        accounts, storages = tables
        super().append((accounts, Lazy(self.read, storages)))


class BlockHashes:
    """The hashes of the blocks before this one, the last of which has the index -1."""

    def __init__(self, node, number):
        self.node, self.number = node, number

    def __getitem__(self, index):
        return self.node.ask(BLOCK_HASH, struct.pack(">Q", self.number + int(index)))


class Node(socketserver.StreamRequestHandler):
    """A connection of a node. Each has a process of its own, so that nodes don't wait for each other."""

    codes = {}

    def handle(self):
        threading.Thread(target=self.watch, daemon=True).start()
        while frame := self.receive():
            signal.alarm(PATIENCE + 1)  # This ends the process.
            try:
                kind, content = {EXECUTE: self.execute, CALL: self.call}[frame[0]](*rlp.decode(frame[1:]))
            except EthereumException as error:
                kind, content = REFUSED, f"{type(error).__name__} {error}".encode()
            except (ArithmeticError, LookupError, RecursionError, TypeError, ValueError) as error:
                kind, content = FAILED, repr(error).encode()
            signal.alarm(0)
            self.send(kind, content)

    def watch(self):
        """Ends this process when the node hangs up, because nobody waits for the transaction any more."""
        hung_up = getattr(select, "POLLRDHUP", select.POLLHUP)
        connection = select.poll()
        connection.register(self.connection, hung_up)
        connection.poll()
        os._exit(0)

    def receive(self):
        head = self.rfile.read(4)
        return self.rfile.read(struct.unpack(">I", head)[0]) if len(head) == 4 else None

    def send(self, kind, content):
        self.wfile.write(struct.pack(">IB", len(content) + 1, kind) + content)

    def ask(self, kind, content):
        self.send(kind, content)
        return self.receive()[1:]

    def read_account(self, address):
        if address not in self.accounts:
            fields = rlp.decode(self.ask(ACCOUNT, address))
            self.accounts[address] = self.account(address, *fields) if fields else None
        return self.accounts[address]

    def account(self, address, nonce, balance, code_hash):
        if code_hash not in self.codes:
            if len(self.codes) == 1000:
                self.codes.clear()
            self.codes[code_hash] = self.ask(CODE, address)
        return self.rules.fork_types.Account(Uint(number(nonce)), U256(number(balance)), self.codes[code_hash])

    def read_storage(self, address):
        def read(slot):
            if (address, slot) not in self.slots:
                self.slots[address, slot] = U256.from_be_bytes(self.ask(SLOT, address + slot))
            return self.slots[address, slot]

        return self.rules.trie.Trie(True, U256(0), Values(read, U256(0)))

    def environment(self, block):
        """The block as the specification has it, with the node's state."""
        chain_id, fork, height, time, gas_limit, base_fee, author, difficulty, randomness, *more = block
        blob_fee, size_limit = (*more, b"", b"")[:2]
        # Proof of stake has no difficulty.
        rules = self.rules = FORKS["paris" if fork == b"london" and not difficulty else fork.decode()]
        # What the node has said in this transaction, and how that has ended.
        self.accounts, self.slots, self.ends = {}, {}, []
        set_evm_trace(lambda _, event: self.ends.append(event) if isinstance(event, TransactionEnd) else None)
        accounts = rules.trie.Trie(True, None, Values(self.read_account, None))
        state = rules.state.State(accounts, Lazy(self.read_storage), Snapshots(self.read_storage))
        fields = {
            "chain_id": U64(number(chain_id)),
            "state": state,
            "block_gas_limit": Uint(number(gas_limit)),
            "block_hashes": BlockHashes(self, number(height)),
            "coinbase": rules.fork_types.Address(author),
            "number": Uint(number(height)),
            "base_fee_per_gas": Uint(number(base_fee)),
            "time": U256(number(time)),
            "difficulty": Uint(number(difficulty)),
            "prev_randao": Bytes32(randomness),
            "excess_blob_gas": U64(0),  # Only for the fee, which the node says: a chain may have its own parameters.
            "parent_beacon_block_root": Bytes32(bytes(32)),  # Only for a call that the node asks for.
        }
        rules.gas.taylor_exponential = lambda *_: Uint(number(blob_fee))
        rules.interpreter.MAX_CODE_SIZE = number(size_limit) or 24_576
        known = rules.vm.BlockEnvironment.__dataclass_fields__  # Each fork has only some of the fields.
        return rules.vm.BlockEnvironment(**{name: fields[name] for name in known})

    def call(self, contract, data, block):
        """A call that each block makes by itself, from Cancun on."""
        environment = self.environment(block)
        self.rules.fork.process_unchecked_system_transaction(environment, Bytes20(contract), data)
        status, returned = self.ending()
        return EXECUTED, rlp.encode([Uint(status), Uint(0), returned, [], self.changes(environment.state)])

    def execute(self, encoded, sender, gas_used, block):
        environment, rules = self.environment(block), self.rules
        output = rules.vm.BlockOutput(block_gas_used=Uint(number(gas_used)))
        # The node has checked the signature; in a call it isn't the sender's.
        rules.fork.recover_sender = lambda *_: rules.fork_types.Address(sender)
        is_typed = encoded[0] < 0xC0
        transaction = encoded if is_typed else rlp.decode_to(rules.transactions.LegacyTransaction, encoded)
        rules.fork.process_transaction(
            environment, output, rules.transactions.decode_transaction(transaction), Uint(0)
        )
        status, returned = self.ending()
        gas = output.block_gas_used - Uint(number(gas_used))
        logs = [[log.address, log.topics, log.data] for log in output.block_logs]
        return EXECUTED, rlp.encode([Uint(status), gas, returned, logs, self.changes(environment.state)])

    def ending(self):
        """How the transaction has ended, and what it has returned."""
        if not self.ends:
            return HALTED, b"the address of the new contract is taken"
        end = self.ends[-1]
        if end.error is None:
            return RETURNED, end.output
        if isinstance(end.error, self.rules.exceptions.Revert):
            return REVERTED, end.output
        return HALTED, type(end.error).__name__.encode()

    def changes(self, state):
        """The accounts that differ from what the node has said; only the address of one that is gone."""
        changes = []
        for address, account in state._main_trie._data.items():
            before = self.accounts[address]
            if account is None:
                changes += [[address]] if before else []
                continue
            storage = dict.get(state._storage_tries, address)
            slots = storage._data.items() if storage else []
            slots = [[slot, value] for slot, value in slots if value != self.slots[address, slot]]
            if account != before or slots:
                code = [] if before and account.code == before.code else [account.code]
                changes.append([address, account.nonce, account.balance, slots, *code])
        return changes


def number(digits):
    return int.from_bytes(digits, "big")


class Server(socketserver.ForkingMixIn, socketserver.UnixStreamServer):
    max_children = 256


def main(path):
    if os.path.exists(path):
        os.unlink(path)
    os.umask(0o177)
    with Server(path, Node) as server:
        print(f"executes transactions at {path}", flush=True)
        signal.signal(signal.SIGINT, lambda *_: sys.exit())
        signal.signal(signal.SIGTERM, lambda *_: sys.exit())
        try:
            server.serve_forever()
        finally:
            for connection in server.active_children or ():
                os.kill(connection, signal.SIGKILL)


if __name__ == "__main__":
    main(sys.argv[1]) if len(sys.argv) == 2 else sys.exit(__doc__)

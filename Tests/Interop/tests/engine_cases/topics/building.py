"""Payloads built from the transaction pool. `Client.build` compares each with the model, field by field."""

import contextlib
import time
from dataclasses import replace

from chains import CHAIN_ID

from ..client import equal, expect_status
from ..fixtures import BOTH_FORKS, Nodes, case
from ..model.blocks import unique_hash
from ..model.genesis import SCHEDULES, SLOT, Schedule
from ..model.transactions import RECORDER, TYPES

MAX_INITCODE_SIZE = 49_152


@case(fork=("cancun",), kind=("blob",))
@case(fork=SCHEDULES, kind=("legacy", "dynamic-fee"))
def fee_recipient_and_prev_randao(nodes: Nodes, fork: str, kind: str) -> None:
    client, recipient = nodes.builder(fork), unique_hash()[:20]
    for count in (2 if kind == "blob" else 20, 1, 0):
        transactions = [client.head.transaction(skip=skip, type=TYPES[kind]) for skip in range(count)]
        client.send(transactions)
        block = client.produce(client.head.attributes(suggestedFeeRecipient=recipient))
        assert block.transactions == transactions, f"{len(block.transactions)} of {count} transactions are included"
        client.expect_balances(block, [recipient])
        equal(client.eth("getStorageAt", RECORDER, block.number, "latest"), block["prevRandao"] if count else bytes(32))


@case(fork=("cancun",), kind=("blob",))
@case(fork=BOTH_FORKS, kind=("legacy", "dynamic-fee"))
def transaction_of_another_chain(nodes: Nodes, fork: str, kind: str) -> None:
    client = nodes.builder(fork)
    with contextlib.suppress(RuntimeError):
        client.send([client.head.transaction(type=TYPES[kind], chain_id=CHAIN_ID + 1)])
    assert not client.produce().transactions


@case()
def initcode_limit_starts_with_shanghai(nodes: Nodes) -> None:
    """EIP-3860, for the pool, the builder and newPayload."""
    # Starling's pool applies the rules of the wall-clock time, so the fork must still be ahead.
    fork_time = int(time.time()) + 3600
    client = nodes.fresh(Schedule((fork_time,), start=fork_time - 2 * SLOT))
    creation = client.head.transaction(to=b"", data=bytes(MAX_INITCODE_SIZE + 1), gas=500_000)
    pending = replace(creation, account=1)
    client.send([creation])
    assert client.produce().transactions == [creation]
    # The pool may accept this one before the fork, but no block after it may include it.
    with contextlib.suppress(RuntimeError):
        client.send([pending])
    assert not client.produce().transactions
    rejected = replace(creation, account=2)
    with contextlib.suppress(RuntimeError):
        client.send([rejected])
        raise AssertionError("the pool has accepted oversized initcode")
    equal(client.eth("getTransactionByHash", rejected.hash), None)
    expect_status(client.new_payload(client.head.child([rejected])), "INVALID", client.head)
    client.extend([client.head.child([replace(rejected, data=bytes(MAX_INITCODE_SIZE))])])

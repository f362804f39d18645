"""Blob transactions in the pool, in built payloads and on the wire (EIP-4844)."""

import itertools
from concurrent.futures import ThreadPoolExecutor

from coding import content, encode, split
from devp2p import ANNOUNCEMENT, ETH, Peer
from scripted_peers import integer

from ..client import TOO_LARGE, Client, equal, expect_error, poll
from ..fixtures import Nodes, case
from ..model.blocks import blob_base_fee, to_json, unique_hash
from ..model.genesis import MAX_BLOBS, SCHEDULES, Schedule
from ..model.transactions import BLOB, GWEI, Transaction

GET_POOLED_TRANSACTIONS = ETH + 9
# The blob counts of each account's transactions, and the blob counts of the payloads that must result.
PACKINGS = {
    "one-account": ([[5, 5, 1, 1, 1]], [5, 6, 2]),
    "one-account-with-a-pair": ([[5, 5, 2, 1, 1]], [5, 5, 4]),
    "two-accounts": ([[5, 5, 5], [1, 1, 1]], [6, 6, 6]),
}
BLOB_IDS = itertools.cycle(range(1, 20))


def blob_transactions(client: Client, account: int, counts: list[int], **fields: object) -> list[Transaction]:
    """Returns consecutive transactions. Accounts with lower numbers pay higher tips, which fixes the order."""
    fields = {"type": BLOB, "max_tip": (10 - account) * GWEI} | fields
    return [
        client.head.transaction(account, skip, blob_ids=tuple(itertools.islice(BLOB_IDS, count)), **fields)
        for skip, count in enumerate(counts)
    ]


def expect_payloads(client: Client, counts: list[int]) -> None:
    equal([len(client.produce().versioned_hashes) for _ in counts], counts)


@case(fork_block=(0, 1))
def blob_fee_excludes_a_transaction_until_it_falls(nodes: Nodes, fork_block: int) -> None:
    client = nodes.fresh(Schedule.at_blocks(0, fork_block))
    client.produce()
    client.send(blob_transactions(client, 0, [1, 2], max_blob_fee=1))
    expect_payloads(client, [3])
    # Full blocks raise the blob base fee. After the next one it is 2.
    while blob_base_fee(client.head.child()["excessBlobGas"] + client.head["blobGasUsed"] // 2) < 2:
        client.extend([client.head.child(blob_transactions(client, 1, [MAX_BLOBS]))])
    client.send(blob_transactions(client, 0, [MAX_BLOBS, MAX_BLOBS], max_blob_fee=1))
    expect_payloads(client, [MAX_BLOBS, 0, MAX_BLOBS])


@case(packing=PACKINGS)
def packing(nodes: Nodes, packing: str) -> None:
    client, (accounts, expected) = nodes.builder("cancun"), PACKINGS[packing]
    for account, counts in enumerate(accounts):
        client.send(blob_transactions(client, account, counts))
    expect_payloads(client, expected)


@case()
def transactions_from_another_node(nodes: Nodes) -> None:
    builder, other = nodes.fresh(SCHEDULES["cancun"]), nodes.fresh(SCHEDULES["cancun"])
    other.extend([builder.produce()])
    other.node.call("admin_addPeer", builder.node.enode)
    poll(lambda: builder.node.peer_count() and other.node.peer_count(), "the nodes connect")
    remote = blob_transactions(builder, 1, [1, 1])
    builder.send(blob_transactions(builder, 0, [5, 5]))
    other.send(remote)
    poll(lambda: all(builder.eth("getTransactionByHash", one.hash) for one in remote), "the transactions propagate")
    expect_payloads(builder, [6, 6])


@case()
def replacement(nodes: Nodes) -> None:
    client = nodes.builder("cancun")
    for factor in (1, 2, 4, 8):
        fees = {"max_tip": factor * GWEI, "max_fee": 10 * factor * GWEI, "max_blob_fee": 100 * factor}
        transactions = blob_transactions(client, 0, [1], **fees)
        client.send(transactions)
    assert client.produce().transactions == transactions


@case()
def concurrent_senders(nodes: Nodes) -> None:
    client = nodes.builder("cancun")
    with ThreadPoolExecutor(6) as pool:
        list(pool.map(client.send, [blob_transactions(client, account, [1, 1]) for account in range(6)]))
    expect_payloads(client, [6, 6])


@case(count=(1, 5))
def announced_and_served_to_a_peer(nodes: Nodes, count: int) -> None:
    client = nodes.builder("cancun")
    client.produce()
    transactions, announced = blob_transactions(client, 0, [1] * count), {}
    with Peer(client.node.enode) as peer:
        client.send(transactions)
        while len(announced) < count:
            types, sizes, hashes = split(peer.expect(ANNOUNCEMENT))
            announced |= dict(zip(to_json(map(content, split(hashes))), zip(content(types), map(integer, split(sizes)))))
        peer.send(GET_POOLED_TRANSACTIONS, encode([1, [one.hash for one in transactions]]))
        served = split(peer.response(GET_POOLED_TRANSACTIONS)[1])
    equal(announced, {to_json(one.hash): (BLOB, len(one.pooled)) for one in transactions})
    equal(map(content, served), [one.pooled for one in transactions])
    expect_payloads(client, [count])


@case()
def get_blobs(nodes: Nodes) -> None:
    client = nodes.builder("cancun")
    [transaction] = blob_transactions(client, 0, [2])
    client.send([transaction])
    request = [transaction.blobs[1], None, transaction.blobs[0]]
    hashes = [blob.versioned_hash if blob else b"\1" + unique_hash()[1:] for blob in request]
    equal(client.call("getBlobsV1", hashes), [blob and {"blob": blob.data, "proof": blob.proof} for blob in request])
    equal(client.call("getBlobsV1", hashes[1:2] * 128), [None] * 128)
    expect_error(TOO_LARGE, client.call, "getBlobsV1", hashes[1:2] * 10_000)
    expect_payloads(client, [2])

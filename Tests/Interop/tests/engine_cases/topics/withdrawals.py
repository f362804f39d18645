"""Withdrawals (EIP-4895), around the Shanghai fork and across reorgs."""

from scripted_peers import BlockServer

from ..client import Client, equal, expect_status
from ..fixtures import Nodes, case
from ..model.blocks import Block, Withdrawal, to_json
from ..model.genesis import SLOT, Schedule

# The number of withdrawals in a block, the number of recipients, and the amounts in gwei, which repeat.
SHAPES = {
    "one-account": (64, 1, [1]),
    "two-accounts": (64, 2, [1, 2, 3]),
    "many-accounts": (1024, 1024, [5]),
    "zero-amounts": (64, 2, [0, 1]),
    "largest-amount": (2, 1, [2**64 - 1]),
    "none": (0, 1, []),
}
# The block that activates Shanghai, the common ancestor, the length of both branches, and the side chain's block time.
REORGS = {
    "one-block": (1, 15, 1, SLOT),
    "after-the-fork": (1, 8, 8, SLOT),
    "across-the-fork": (8, 6, 10, SLOT),
    "fork-earlier-on-side-chain": (8, 6, 10, 2 * SLOT),
    "fork-later-on-side-chain": (8, 6, 10, 3 * SLOT // 4),
}


def withdrawals(first_address: int, count: int = 16, accounts: int = 16, amounts: tuple = (1, 2, 3)) -> list[Withdrawal]:
    addresses = [(first_address + index % accounts).to_bytes(20, "big") for index in range(count)]
    return [Withdrawal(index, index + 7, address, amounts[index % len(amounts)]) for index, address in enumerate(addresses)]


def withdrawing_branch(parent: Block, length: int, paid: list[Withdrawal], seconds: int = SLOT, busy: bool = True) -> list[Block]:
    """Returns descendants with these withdrawals from Shanghai on, and with a transaction each if `busy`."""
    chain = [parent]
    for _ in range(length):
        attributes = chain[-1].attributes(seconds)
        if "withdrawals" in attributes:
            attributes["withdrawals"] = paid
        chain.append(chain[-1].child([chain[-1].transaction()] if busy else [], attributes))
    return chain[1:]


def check_block(client: Client, block: Block, paid: list[Withdrawal]) -> None:
    served = client.eth("getBlockByNumber", block.number, False)
    equal(served.get("withdrawalsRoot"), block.fields.get("withdrawalsRoot"))
    equal(served.get("withdrawals"), to_json(block.withdrawals))
    client.expect_balances(block, {one.address for one in paid[-32:]}, block.number)


@case(fork_block=range(4))
def activation(nodes: Nodes, fork_block: int) -> None:
    client, paid = nodes.fresh(Schedule.at_blocks(fork_block)), withdrawals(0x1000)
    chain = [client.head]
    for number in range(1, fork_block + 3):
        client.send([client.head.transaction()])
        block = client.build(attributes=client.head.attributes(**({"withdrawals": paid} if number >= fork_block else {})))
        client.insert([block])
        client.expect_balances(block.parent, [one.address for one in paid])
        client.set_head(block)
        chain.append(block)
    for block in chain:
        check_block(client, block, paid)


@case(shape=SHAPES)
def amounts_and_recipients(nodes: Nodes, shape: str) -> None:
    client = nodes.builder("shanghai")
    paid = withdrawals(0x10000 * (1 + list(SHAPES).index(shape)), *SHAPES[shape])
    for _ in range(2):
        check_block(client, client.produce(client.head.attributes(withdrawals=paid)), paid)


@case(reorg=REORGS, source=("newPayload", "peer"))
def reorg(nodes: Nodes, reorg: str, source: str) -> None:
    fork_block, ancestor, length, seconds = REORGS[reorg]
    client = nodes.shared(Schedule.at_blocks(fork_block), "withdrawals")
    paid, side_paid = withdrawals(0x1000), withdrawals(2**160 - 16)
    addresses = [one.address for one in paid + side_paid]
    chain = withdrawing_branch(client.genesis, ancestor + length, paid)
    side = withdrawing_branch(chain[ancestor - 1], length, side_paid, seconds)
    client.extend(chain)
    if source == "peer":
        with BlockServer(client.node.enode, side[-1]):
            expect_status(client.sync_to(side[-1]), "VALID", side[-1])
    else:
        client.extend(side)
    client.expect_balances(side[-1], addresses)
    client.set_head(chain[-1])
    client.expect_balances(chain[-1], addresses)

"""The error codes for a method version or a structure that doesn't fit the fork."""

import itertools

from ..client import (
    INVALID_ATTRIBUTES,
    INVALID_PARAMS,
    UNSUPPORTED_FORK,
    Client,
    equal,
    expect_error,
    expect_status,
)
from ..fixtures import Nodes, case
from ..model.blocks import ZERO, Block, unique_hash
from ..model.genesis import FORKS, SLOT, Schedule

# Each fork lasts for one slot. The head stays at block 1, and the timestamp of its child selects the fork.
ALL_FORKS = ("paris", *FORKS)
SCHEDULE = Schedule.at_blocks(3, 4, 5, 6, 7)
# The fields that each version adds.
ATTRIBUTES = {2: {"withdrawals": []}, 3: {"parentBeaconBlockRoot": ZERO}, 4: {"slotNumber": 1, "targetGasLimit": 30_000_000}}
PAYLOAD = {2: {"withdrawals": []}, 3: {"blobGasUsed": 0, "excessBlobGas": 0}, 5: {"slotNumber": 1, "blockAccessList": b"\xc0"}}

# The method's version, the structure's version, the fork, and the error code.
FORKCHOICE_ERRORS = [
    (2, 2, "paris", INVALID_ATTRIBUTES),
    (2, 1, "shanghai", INVALID_ATTRIBUTES),
    (2, 3, "shanghai", INVALID_ATTRIBUTES),
    (2, 3, "cancun", INVALID_ATTRIBUTES),
    (2, 2, "cancun", UNSUPPORTED_FORK),
    (3, 2, "shanghai", INVALID_ATTRIBUTES),
    (3, 3, "shanghai", UNSUPPORTED_FORK),
    (3, 3, "amsterdam", UNSUPPORTED_FORK),
    (4, 3, "amsterdam", INVALID_ATTRIBUTES),
    (4, 4, "osaka", UNSUPPORTED_FORK),
]
NEW_PAYLOAD_ERRORS = [
    (2, 2, "paris", INVALID_PARAMS),
    (2, 1, "shanghai", INVALID_PARAMS),
    (2, 3, "shanghai", INVALID_PARAMS),
    (2, 2, "cancun", UNSUPPORTED_FORK),
    (3, 3, "shanghai", UNSUPPORTED_FORK),
    (3, 5, "cancun", INVALID_PARAMS),
    (3, 3, "prague", UNSUPPORTED_FORK),
    (4, 4, "cancun", UNSUPPORTED_FORK),
    (4, 5, "osaka", INVALID_PARAMS),
    (4, 4, "amsterdam", UNSUPPORTED_FORK),
    (5, 5, "osaka", UNSUPPORTED_FORK),
    (5, 4, "amsterdam", INVALID_PARAMS),
]
CANCUN_FIELDS = ("blobGasUsed", "excessBlobGas", "hashes", "root")


def node(nodes: Nodes) -> Client:
    client = nodes.shared(SCHEDULE)
    if client.head is client.genesis:
        client.extend([client.head.child()])
    return client


def seconds(fork: str) -> int:
    return SLOT * (1 + ALL_FORKS.index(fork))


def structure(paris: dict, additions: dict[int, dict], version: int, timestamp: int) -> dict:
    fields = {name: value for since, added in additions.items() if since <= version for name, value in added.items()}
    return paris | fields | {"timestamp": timestamp}


def child(client: Client, fork: str) -> Block:
    return client.head.child([], client.head.attributes(seconds(fork)))


@case(row=FORKCHOICE_ERRORS)
def forkchoice_updated(nodes: Nodes, row: tuple) -> None:
    (method, shape, fork, code), client = row, node(nodes)
    attributes = structure(client.head.attributes(), ATTRIBUTES, shape, client.head["timestamp"] + seconds(fork))
    expect_error(code, client.forkchoice, client.head, attributes, version=method)


@case(version=range(1, 5))
def forkchoice_without_attributes_fits_any_fork(nodes: Nodes, version: int) -> None:
    client = node(nodes)
    expect_status(client.forkchoice(client.head, version=version), "VALID", client.head)


@case(length=(15, 17))
def custody_columns_of_wrong_length(nodes: Nodes, length: int) -> None:
    client = node(nodes)
    state = {"headBlockHash": client.head.hash, "safeBlockHash": ZERO, "finalizedBlockHash": ZERO}
    expect_error(INVALID_PARAMS, client.call, "forkchoiceUpdatedV4", state, None, bytes(length))
    for columns in (None, b"\xff" * 16):
        expect_status(client.call("forkchoiceUpdatedV4", state, None, columns)["payloadStatus"], "VALID", client.head)


@case(row=NEW_PAYLOAD_ERRORS)
def new_payload(nodes: Nodes, row: tuple) -> None:
    (method, shape, fork, code), client = row, node(nodes)
    payload = structure(client.head.child().payload, PAYLOAD, shape, client.head["timestamp"] + seconds(fork))
    others = [[], ZERO, []][: {2: 0, 3: 2}.get(method, 3)]
    expect_error(code, client.call, f"newPayloadV{method}", payload, *others)


@case(fork=("shanghai", "cancun"))
def new_payload_v3_with_null_fields(nodes: Nodes, fork: str) -> None:
    """Any combination of null fields is an invalid parameter. This check precedes that of the fork."""
    client = node(nodes)
    payload = child(client, fork).payload
    for count in range(1, len(CANCUN_FIELDS) + 1):
        for nulls in itertools.combinations(CANCUN_FIELDS, count):
            fields = dict(zip(CANCUN_FIELDS, (0, 0, [], unique_hash()))) | dict.fromkeys(nulls)
            hashes, root = fields.pop("hashes"), fields.pop("root")
            expect_error(INVALID_PARAMS, client.call, "newPayloadV3", payload | fields, hashes, root)


@case(row=[(3, "shanghai"), (2, "cancun"), (4, "cancun"), (5, "cancun"), (6, "cancun")])
def get_payload(nodes: Nodes, row: tuple) -> None:
    (method, fork), client = row, node(nodes)
    payload_id = client.forkchoice(client.head, client.head.attributes(seconds(fork)))["payloadId"]
    expect_error(UNSUPPORTED_FORK, client.call, f"getPayloadV{method}", payload_id)


@case(forkchoice_version=(1, 2))
def v2_methods_serve_paris(nodes: Nodes, forkchoice_version: int) -> None:
    client = node(nodes)
    attributes = client.head.attributes(withdrawals=None)
    payload_id = client.forkchoice(client.head, attributes, version=forkchoice_version)["payloadId"]
    payload = client.call("getPayloadV2", payload_id)["executionPayload"]
    equal(payload.get("withdrawals"), None)
    equal(client.call("newPayloadV2", payload)["status"], "VALID")


@case()
def payloads_of_three_forks_on_one_parent(nodes: Nodes) -> None:
    client = node(nodes)
    client.insert([client.build(attributes=client.head.attributes(seconds(fork))) for fork in ALL_FORKS[:3]])

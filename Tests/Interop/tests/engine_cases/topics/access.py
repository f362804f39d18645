"""JWT authentication and the exchange of capabilities."""

import time

from beacon import token

from ..fixtures import Nodes, case
from ..model.genesis import SCHEDULES


def http_status(nodes: Nodes, drift: int = 0, secret_bytes: int = 32) -> int:
    engine = nodes.shared("paris").engine
    secret = (engine.secret + b"\1")[:secret_bytes]
    body = {"jsonrpc": "2.0", "id": 1, "method": "eth_chainId", "params": []}
    return engine.post(body, f"Bearer {token(secret, {'iat': int(time.time()) + drift})}")[0]


# The limit is 60 seconds. The margins allow for a request that is delayed on a busy machine.
@case(drift=(-62, -55, 0, 59, 65))
def clock_drift(nodes: Nodes, drift: int) -> None:
    assert http_status(nodes, drift=drift) == (200 if abs(drift) < 60 else 401)


@case(length=(30, 33))
def secret_of_wrong_length(nodes: Nodes, length: int) -> None:
    assert http_status(nodes, secret_bytes=length) == 401


@case(fork=SCHEDULES)
def capabilities_include_inactive_forks(nodes: Nodes, fork: str) -> None:
    methods = ("newPayload", "forkchoiceUpdated", "getPayload")
    required = [f"engine_{method}V{version}" for method in methods for version in (1, 2, 3)]
    offered = nodes.shared(fork).call("exchangeCapabilities", required)
    assert set(required) <= set(offered) and "engine_exchangeCapabilities" not in offered, offered

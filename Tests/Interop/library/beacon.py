"""The part of a beacon node that an execution client sees: a client of the Engine API that decides on blocks."""

import base64
import hashlib
import hmac
import http.client
import json
import time

# For each fork, by its key in the genesis file: the versions of forkchoiceUpdated, newPayload and getPayload.
VERSIONS = {
    "paris": (1, 1, 1),
    "shanghaiTime": (2, 2, 2),
    "cancunTime": (3, 3, 3),
    "pragueTime": (3, 4, 4),
    "osakaTime": (3, 4, 5),
    "amsterdamTime": (4, 5, 6),
}
ZERO = "0x" + "00" * 32


def fork_at(config: dict, moment: int) -> str:
    """The key of VERSIONS that applies at this time."""
    return [fork for fork in VERSIONS if fork == "paris" or config.get(fork, moment + 1) <= moment][-1]


def amsterdam_attributes(slot: int, gas_limit: int) -> dict[str, str]:
    """The fields that PayloadAttributesV4 adds. Both are required."""
    return {"slotNumber": hex(slot), "targetGasLimit": hex(gas_limit)}


class EngineError(Exception):
    """An error response."""

    def __init__(self, error):
        super().__init__(f"{error['code']}: {error['message']}")
        self.code = error["code"]


def encode(part):
    data = part if isinstance(part, bytes) else json.dumps(part).encode()
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def token(secret, claims, algorithm="HS256", digest=hashlib.sha256):
    """A JSON Web Token (RFC 7519)."""
    text = f"{encode({'alg': algorithm, 'typ': 'JWT'})}.{encode(claims)}"
    return f"{text}.{encode(hmac.new(secret, text.encode(), digest).digest())}"


class Engine:
    """Calls the Engine API of a node."""

    def __init__(self, port, secret_file, address="127.0.0.1"):
        with open(secret_file) as file:
            self.secret = bytes.fromhex(file.read().strip().removeprefix("0x"))
        self.port = port
        self.connection = http.client.HTTPConnection(address, port, timeout=60)

    def post(self, body, authorization):
        """The status and the body of the answer; `authorization` is left out if it is None."""
        headers = {"Content-Type": "application/json"}
        if authorization is not None:
            headers["Authorization"] = authorization
        try:
            self.connection.request("POST", "/", json.dumps(body), headers)
            response = self.connection.getresponse()
        except ConnectionError:  # It was idle for too long.
            self.connection.close()
            self.connection.request("POST", "/", json.dumps(body), headers)
            response = self.connection.getresponse()
        return response.status, response.read()

    def call(self, method, *parameters):
        body = {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}
        status, text = self.post(body, f"Bearer {token(self.secret, {'iat': int(time.time())})}")
        assert status == 200, f"{method}: HTTP status {status}, {text}"
        answer = json.loads(text)
        if "error" in answer:
            raise EngineError(answer["error"])
        return answer["result"]


class Beacon:
    """Decides on the blocks of a chain. One node builds them, and all nodes hear of them. The first `executing` nodes must find
    them valid."""

    def __init__(self, genesis, genesis_hash, builder, others=(), executing=1):
        self.config = genesis["config"]
        self.engines = [builder, *others]
        self.executing = executing
        self.time = int(genesis["timestamp"], 16)
        self.gas_limit = int(genesis["gasLimit"], 16)
        self.head = self.safe = self.finalized = genesis_hash
        self.slot = 0
        self.withdrawals = 0

    def fork(self, moment):
        return fork_at(self.config, moment)

    def state(self, head=None):
        return {
            "headBlockHash": head or self.head,
            "safeBlockHash": self.safe,
            "finalizedBlockHash": self.finalized,
        }

    def attributes(self, moment):
        """What the next block must have, by the fork of its time."""
        self.slot += 1
        versions = VERSIONS[self.fork(moment)]
        attributes = {
            "timestamp": hex(moment),
            "prevRandao": "0x" + hashlib.sha256(b"randao %d" % self.slot).hexdigest(),
            "suggestedFeeRecipient": "0x" + "fe" * 20,
        }
        if versions[0] >= 2:
            attributes["withdrawals"] = []
            if self.slot % 16 == 0:
                one = {"index": hex(self.withdrawals), "validatorIndex": "0x7", "amount": "0x3b9aca00"}
                attributes["withdrawals"] = [{**one, "address": "0x" + "77" * 20}]
                self.withdrawals += 1
        if versions[0] >= 3:
            attributes["parentBeaconBlockRoot"] = "0x" + hashlib.sha256(b"root %d" % self.slot).hexdigest()
        if versions[0] >= 4:
            attributes |= amsterdam_attributes(self.slot, self.gas_limit)
        return attributes

    def build(self, moment, parent=None, wait=0.0):
        """Has the first node build a block on the head, and returns the parameters of newPayload with its version."""
        attributes = self.attributes(moment)
        choice, new, get = VERSIONS[self.fork(moment)]
        answer = self.engines[0].call(f"engine_forkchoiceUpdatedV{choice}", self.state(parent), attributes)
        assert answer["payloadStatus"]["status"] == "VALID" and answer["payloadId"], answer
        # geth adds transactions after it has answered.
        time.sleep(wait)
        built = self.engines[0].call(f"engine_getPayloadV{get}", answer["payloadId"])
        payload = built if get == 1 else built["executionPayload"]
        parameters = [payload]
        if new >= 3:
            commitments = [bytes.fromhex(one[2:]) for one in built["blobsBundle"]["commitments"]]
            hashes = ["0x01" + hashlib.sha256(commitment).hexdigest()[2:] for commitment in commitments]
            parameters += [hashes, attributes["parentBeaconBlockRoot"]]
        if new >= 4:
            parameters.append(built["executionRequests"])
        return new, parameters

    def tell(self, engine, new, parameters):
        """Tells a node of a block and makes it the head. Returns both answers."""
        payload = parameters[0]
        status = engine.call(f"engine_newPayloadV{new}", *parameters)
        choice = VERSIONS[self.fork(int(payload["timestamp"], 16))][0]
        answer = engine.call(f"engine_forkchoiceUpdatedV{choice}", self.state(payload["blockHash"]), None)
        return status, answer["payloadStatus"]

    def add_block(self, seconds=12, wait=0.0, parent=None):
        """One more block, on the head or on another parent, as the new head of all nodes; its payload."""
        self.time += seconds
        new, parameters = self.build(self.time, parent, wait)
        for index, engine in enumerate(self.engines):
            statuses = self.tell(engine, new, parameters)
            assert index >= self.executing or all(status["status"] == "VALID" for status in statuses), statuses
        self.head = parameters[0]["blockHash"]
        return parameters[0]

    def add_blocks(self, count):
        """Many blocks, of which only the first node hears. It learns of each new head when the next block is built."""
        for _ in range(count):
            self.time += 12
            new, parameters = self.build(self.time)
            status = self.engines[0].call(f"engine_newPayloadV{new}", *parameters)
            assert status["status"] == "VALID", status
            self.head = parameters[0]["blockHash"]

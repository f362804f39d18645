#!/usr/bin/env python3
"""aioquic dials a node and is dialed by it, as in go-ethereum's draft of devp2p over QUIC (pull request 35535).

quic.py PATH-OF-STARLING
"""

import base64
import hashlib
import hmac
import itertools
import socket
import sys
import tempfile
import time
from pathlib import Path

import coincurve
import cramjam
from aioquic import tls
from aioquic.buffer import Buffer
from aioquic.quic.configuration import QuicConfiguration
from aioquic.quic.connection import QuicConnection
from aioquic.quic.packet import QuicFrameType, QuicPacketType, pull_quic_header
from aioquic.quic.packet_builder import QuicPacketBuilder

from coding import content, encode, keccak, split
from nodes import Network, Node, free_port, wait_for
from quic_streams import TIMEOUT, Stream, bound_socket, certificate_hash, configuration

GENESIS = str(Path(__file__).resolve().parents[3] / "Genesis" / "devnet" / "genesis.json")
LABEL = b"ENR key binding v1"
HELLO, DISCONNECT, PING, PONG, STATUS = 0, 1, 2, 3, 16
# A node rotates its certificate every nine days, and announces the next one a day ahead.
ROTATION_HOURS = 9 * 24


def keep_exporter_secrets() -> None:
    """aioquic has no exporter. Its secret is derived from the same transcript as the traffic secrets (RFC 8446, section 7.1)."""
    derive = tls.KeySchedule.derive_secret

    def derive_and_keep(schedule: tls.KeySchedule, label: bytes) -> bytes:
        if label == b"s ap traffic":
            schedule.exporter_secret = derive(schedule, b"exp master")
        return derive(schedule, label)

    tls.KeySchedule.derive_secret = derive_and_keep


def exported_key(connection: QuicConnection) -> bytes:
    """RFC 8446, section 7.5, without a context."""
    schedule = connection.tls.key_schedule
    empty = hashlib.new(schedule.algorithm.name).digest()
    secret = tls.hkdf_expand_label(schedule.algorithm, schedule.exporter_secret, LABEL, empty, len(empty))
    return tls.hkdf_expand_label(schedule.algorithm, secret, b"exporter", empty, 32)


def record_entries(node: Node) -> dict[bytes, bytes]:
    text = node.call("admin_nodeInfo")["enr"].removeprefix("enr:")
    items = [content(item) for item in split(base64.urlsafe_b64decode(text + "=" * (-len(text) % 4)))]
    return dict(zip(items[2::2], items[3::2], strict=True))


def quic_port(node: Node) -> int:
    return int.from_bytes(record_entries(node)[b"quic"], "big")


def key_with_rotation_in(hours: int) -> str:
    """A node key whose next certificate rotation is so many whole hours away. The key sets the phase (`CertificateSchedule`)."""
    hour = 3600 * 10**9
    for number in itertools.count(1):
        key = number.to_bytes(32, "big")
        phase = hmac.digest(hmac.digest(key, b"QUIC", "sha256"), b"phase", "sha256")[:7]
        if -(time.time_ns() + int.from_bytes(phase, "big")) // hour % ROTATION_HOURS == hours:
            return key.hex()


def signed_record(key: coincurve.PrivateKey, entries: dict[bytes, bytes | int]) -> str:
    entries = {b"id": b"v4", b"secp256k1": key.public_key.format(), **entries}
    items = [1, *(part for pair in sorted(entries.items()) for part in pair)]
    signature = key.sign_recoverable(keccak(encode(items)), hasher=None)[:64]
    return "enr:" + base64.urlsafe_b64encode(encode([signature, *items])).decode().rstrip("=")


class Peer:
    """A devp2p session over a stream. It claims to have the node's chain."""

    def __init__(self, stream: Stream, key: coincurve.PrivateKey, node: Node) -> None:
        self.stream, self.is_compressed = stream, False
        entries, binding = record_entries(node), exported_key(stream.connection)
        assert stream.peer_certificate_hash == entries[b"qh"][:32], "the certificate isn't the first in the node's record"
        own_proof, is_dialer = LABEL + key.sign_recoverable(binding, hasher=None), stream.connection.configuration.is_client
        if is_dialer:
            stream.write(own_proof)
        proof = stream.read(len(own_proof))
        signer = coincurve.PublicKey.from_signature_and_message(proof[len(LABEL) :], binding, hasher=None)
        assert proof.startswith(LABEL) and signer.format() == entries[b"secp256k1"], "the proof isn't the node's"
        if not is_dialer:
            stream.write(own_proof)
        self.send(HELLO, encode([5, b"aioquic", [[b"eth", 69]], 0, key.public_key.format(False)[1:]]))
        assert content(split(self.expect(HELLO))[4]) == signer.format(False)[1:], "Hello has another key than the proof"
        self.is_compressed = True
        self.send(STATUS, self.expect(STATUS))

    def send(self, code: int, payload: bytes) -> None:
        data = bytes(cramjam.snappy.compress_raw(payload)) if self.is_compressed else payload
        self.stream.write(code.to_bytes(2, "big") + len(data).to_bytes(3, "big") + data)

    def expect(self, wanted: int) -> bytes:
        """The next message with this code. Pings are answered, and other messages are dropped."""
        while True:
            header = self.stream.read(5)
            code, data = int.from_bytes(header[:2], "big"), self.stream.read(int.from_bytes(header[2:], "big"))
            if code == wanted:
                return bytes(cramjam.snappy.decompress_raw(data)) if self.is_compressed else data
            assert code != DISCONNECT, f"the node has disconnected: {data.hex()}"
            assert code != HELLO, "the node has sent a second Hello"
            if code == PING:
                self.send(PONG, b"\xc0")

    def ping(self) -> None:
        self.send(PING, b"\xc0")
        self.expect(PONG)


def check_only_peer(node: Node, is_inbound: bool) -> None:
    peers = wait_for(lambda: node.call("admin_peers"), "the node lists its peer", TIMEOUT, 0.05)
    found = [(peer["name"], peer["network"]["transport"], peer["network"]["inbound"]) for peer in peers]
    assert found == [("aioquic", "quic", is_inbound)], peers


def dial_node(network: Network, node: Node) -> None:
    stream = Stream.dial(quic_port(node))
    peer = Peer(stream, coincurve.PrivateKey(), node)
    peer.ping()
    check_only_peer(node, is_inbound=True)
    network.ok("aioquic dials the node: certificate hash, proofs, Hello and ping")

    for host, changes_id in [("127.0.0.2", True), ("127.0.0.2", False), ("127.0.0.3", False)]:
        stream.move(host, changes_id)
        peer.ping()
        peer.ping()
        check_only_peer(node, is_inbound=True)
    network.ok("the peer survives a migration and two NAT rebindings without a new Hello")

    stream.close()
    # Well below the idle timeout and the ping interval.
    wait_for(lambda: node.peer_count() == 0, "the node notices CONNECTION_CLOSE", 10, 0.05)


def write_new_id(builder: QuicPacketBuilder, number: int, retire_before: int) -> None:
    frame = builder.start_frame(QuicFrameType.NEW_CONNECTION_ID, capacity=28)
    # An ID of 8 bytes, and its reset token.
    frame.push_bytes(bytes([number, retire_before, 8]) + bytes([number]) * 24)


def repeat_retired_id(node: Node) -> None:
    """Announces a connection ID twice after its retirement. That fails an assertion in libngtcp2 before 1.4."""
    stream = Stream.dial(quic_port(node))
    pending = [(20, 10), (9, 0), (9, 0)]

    def write_frames(builder: QuicPacketBuilder, *_arguments: object, **_options: object) -> None:
        while pending:
            write_new_id(builder, *pending.pop(0))

    stream.connection._write_ping_frame = write_frames
    stream.connection.send_ping(0)
    stream.run_until(lambda: not pending)
    stream.close()


def retire_first_id(node: Node) -> None:
    """A listener retires its first connection ID during the handshake. libngtcp2 before 1.22 asserts that none does."""
    udp, settings = bound_socket(), configuration(is_client=False)
    record = listener_record(coincurve.PrivateKey(), udp, settings)
    node.call("admin_addPeer", record)
    data, address = udp.recvfrom(65536)
    original = pull_quic_header(Buffer(data=data), settings.connection_id_length).destination_cid
    connection = QuicConnection(configuration=settings, original_destination_connection_id=original)

    def write_packet(builder: QuicPacketBuilder, *_arguments: object) -> None:
        builder.start_packet(QuicPacketType.ONE_RTT, connection._cryptos[tls.Epoch.ONE_RTT])
        write_new_id(builder, 1, 1)

    connection._write_application = write_packet
    connection.receive_datagram(data, address, time.monotonic())
    # In one datagram, so that the node reads all of it before it responds.
    udp.sendto(b"".join(data for data, _ in connection.datagrams_to_send(time.monotonic())), address)
    udp.recv(65536)
    node.call("admin_removePeer", record)
    udp.close()


def survive_unexpected_frames(network: Network, node: Node) -> None:
    bystander = Peer(Stream.dial(quic_port(node)), coincurve.PrivateKey(), node)
    for send, what in [(repeat_retired_id, "a repeated retired"), (retire_first_id, "an early retirement of a")]:
        send(node)
        bystander.ping()
        Stream.dial(quic_port(node)).close()
        check_only_peer(node, is_inbound=True)
        network.ok(f"after {what} connection ID, the node keeps its other QUIC peer and accepts connections")
    bystander.stream.close()
    wait_for(lambda: node.peer_count() == 0, "the peer has left", TIMEOUT, 0.05)


def listener_record(key: coincurve.PrivateKey, udp: socket.socket, settings: QuicConfiguration) -> str:
    """Nothing listens on its TCP port, so a fallback can't pass a test."""
    entries = {b"ip": socket.inet_aton("127.0.0.1"), b"tcp": free_port(), b"quic": udp.getsockname()[1]}
    return signed_record(key, {**entries, b"qh": certificate_hash(settings.certificate)})


def accept_node(network: Network, node: Node) -> None:
    udp, settings, key = bound_socket(), configuration(is_client=False), coincurve.PrivateKey()
    node.call("admin_addPeer", listener_record(key, udp, settings))
    peer = Peer(Stream.accept(udp, settings), key, node)
    peer.ping()
    check_only_peer(node, is_inbound=False)
    network.ok("the node dials aioquic: certificates of both ends, proofs, Hello and ping")

    node.process.terminate()
    peer.expect(DISCONNECT)
    peer.stream.close()
    network.ok("a stopping node delivers its Disconnect message")


def main(program: str) -> None:
    keep_exporter_secrets()
    with tempfile.TemporaryDirectory() as folder, Network(folder, program) as network:
        for hours, hash_count in [(100, 1), (12, 2)]:
            options = ["--nodiscover", "--quic.port", "0", "--http.api", "admin,eth,net", "--nodekeyhex", key_with_rotation_in(hours)]
            node = network.start_starling(f"node-{hours}", GENESIS, *options)
            announced = wait_for(lambda node=node: record_entries(node).get(b"qh"), "the node record has QUIC entries", TIMEOUT, 0.05)
            assert len(announced) == 32 * hash_count, f"qh has {len(announced)} bytes {hours} hours before a rotation"
            network.ok(f"{hours} hours before a certificate rotation, qh has {len(announced)} bytes")
            dial_node(network, node)
            survive_unexpected_frames(network, node)
            accept_node(network, node)


if __name__ == "__main__":
    main(sys.argv[1])

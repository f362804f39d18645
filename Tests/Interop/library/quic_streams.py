"""QUIC connections with aioquic."""

import datetime
import hashlib
import select
import socket
import ssl
import time
from collections.abc import Callable

from aioquic.buffer import Buffer
from aioquic.quic.configuration import QuicConfiguration
from aioquic.quic.connection import QuicConnection
from aioquic.quic.events import (
    ConnectionTerminated,
    HandshakeCompleted,
    StreamDataReceived,
)
from aioquic.quic.packet import pull_quic_header
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

TIMEOUT = 30


def certificate_hash(certificate: x509.Certificate) -> bytes:
    return hashlib.sha256(certificate.public_bytes(serialization.Encoding.DER)).digest()


def configuration(is_client: bool) -> QuicConfiguration:
    """With a new self-signed certificate. The peer's is checked by its hash."""
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.datetime.now(datetime.UTC)
    name, day = x509.Name.from_rfc4514_string("CN=aioquic"), datetime.timedelta(days=1)
    certificate = x509.CertificateBuilder(name, name, key.public_key(), 1, now - day, now + day).sign(key, hashes.SHA256())
    return QuicConfiguration(
        is_client=is_client, alpn_protocols=["devp2p"], verify_mode=ssl.CERT_NONE, certificate=certificate, private_key=key
    )


def bound_socket(host: str = "127.0.0.1") -> socket.socket:
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind((host, 0))
    udp.settimeout(TIMEOUT)
    return udp


class Stream:
    """Stream 0 of a QUIC connection, with blocking calls."""

    def __init__(self, connection: QuicConnection, udp: socket.socket) -> None:
        self.connection, self.socket = connection, udp
        self.is_established = False
        self.received = bytearray()

    @classmethod
    def dial(cls, port: int) -> "Stream":
        stream = cls(QuicConnection(configuration=configuration(is_client=True)), bound_socket())
        stream.connection.connect(("127.0.0.1", port), time.monotonic())
        stream.run_until(lambda: stream.is_established)
        return stream

    @classmethod
    def accept(cls, udp: socket.socket, settings: QuicConfiguration) -> "Stream":
        """Like go-ethereum, it asks for the dialer's certificate. aioquic offers that only through private names."""
        data, address = udp.recvfrom(65536)
        original = pull_quic_header(Buffer(data=data), settings.connection_id_length).destination_cid
        connection = QuicConnection(configuration=settings, original_destination_connection_id=original)
        initialize = connection._initialize

        def initialize_and_ask(peer_id: bytes) -> None:
            initialize(peer_id)
            connection.tls._request_client_certificate = True

        connection._initialize = initialize_and_ask
        connection.receive_datagram(data, address, time.monotonic())
        stream = cls(connection, udp)
        stream.run_until(lambda: stream.is_established)
        return stream

    @property
    def peer_certificate_hash(self) -> bytes:
        return certificate_hash(self.connection.tls._peer_certificate)

    def flush(self) -> None:
        for data, address in self.connection.datagrams_to_send(time.monotonic()):
            self.socket.sendto(data, address)

    def run_until(self, condition: Callable[[], object]) -> None:
        end = time.monotonic() + TIMEOUT
        while True:
            self.flush()
            while event := self.connection.next_event():
                assert not isinstance(event, ConnectionTerminated), f"the connection has ended: {event}"
                self.is_established |= isinstance(event, HandshakeCompleted)
                if isinstance(event, StreamDataReceived):
                    self.received += event.data
            if condition():
                return
            assert time.monotonic() < end, f"no response within {TIMEOUT} s"
            timer = min(self.connection.get_timer() or end, end)
            readable = select.poll()
            readable.register(self.socket, select.POLLIN)
            if readable.poll(1000 * max(0, timer - time.monotonic())):
                self.connection.receive_datagram(*self.socket.recvfrom(65536), time.monotonic())
            else:
                self.connection.handle_timer(time.monotonic())

    def write(self, data: bytes) -> None:
        self.connection.send_stream_data(0, data)
        self.flush()

    def read(self, count: int) -> bytes:
        self.run_until(lambda: len(self.received) >= count)
        data = bytes(self.received[:count])
        del self.received[:count]
        return data

    def move(self, host: str, changes_id: bool) -> None:
        """Continues from a new address. A migration also changes the connection ID; a NAT rebinding doesn't."""
        former, self.socket = self.socket, bound_socket(host)
        former.close()
        if changes_id:
            self.connection.change_connection_id()

    def close(self) -> None:
        self.connection.close()
        self.flush()
        self.socket.close()

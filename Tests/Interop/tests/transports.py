#!/usr/bin/env python3
"""QUIC and WebSocket on real nodes.

    Tools/interop transports [--only PART,…]

ports     a node without transport options opens no port for them
mixed     a ring with --transport mixed uses QUIC exactly where both nodes have it
replay    a recording with QUIC and WebSocket peers replays
guards    the allowlist and --max-upload apply to WebSocket and WebTransport
crowd     500 browser-style connections on each new port, slow readers and garbage leave blocks on time and memory bounded
"""

import argparse
import contextlib
import json
import os
import random
import re
import resource
import socket
import ssl
import subprocess
import tempfile
import time
import urllib.request
from datetime import datetime
from pathlib import Path

from aioquic.quic.configuration import QuicConfiguration
from aioquic.quic.connection import QuicConnection

from coding import encode
from devp2p import GET_HEADERS, Peer
from nodes import Network, Node, free_port, wait_for
from quic_streams import Stream, bound_socket

UPGRADE = (
    b"GET /rlpx HTTP/1.1\r\nHost: node\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
    b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
)


class WebSocket:
    """The client's end of a byte stream over WebSocket, with a socket's methods."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=30)
        self.socket.sendall(UPGRADE)
        self.reader, self.remaining = self.socket.makefile("rb"), 0
        assert b" 101 " in self.reader.readline()
        while self.reader.readline().strip():
            pass

    def sendall(self, data: bytes) -> None:
        """With a mask of zeros."""
        size = bytes([0x80 | len(data)]) if len(data) < 126 else b"\xfe" + len(data).to_bytes(2, "big")
        self.socket.sendall(b"\x82" + size + bytes(4) + data)

    def recv(self, count: int) -> bytes:
        if not self.remaining:
            header = self.reader.read(2)
            if header[:1] != b"\x82":
                return b""
            self.remaining = header[1] if header[1] < 126 else int.from_bytes(self.reader.read(2 if header[1] == 126 else 8), "big")
        data = self.reader.read(min(count, self.remaining))
        self.remaining -= len(data)
        return data

    def close(self) -> None:
        self.reader.close()
        self.socket.close()


class WebTransport:
    """A page's stream of a WebTransport session, with a socket's methods."""

    def __init__(self, port: int) -> None:
        settings = QuicConfiguration(alpn_protocols=["h3"], verify_mode=ssl.CERT_NONE, max_datagram_frame_size=1200)
        self.stream = Stream(QuicConnection(configuration=settings), bound_socket())
        self.stream.connection.connect(("127.0.0.1", port), time.monotonic())
        self.stream.run_until(lambda: self.stream.is_established)
        # The node skips the request's headers. Its settings are on another stream, and the response ends with the status.
        self.stream.write(b"\x01\x02\x00\x00")
        self.stream.run_until(lambda: b"\x00\x00\xd9" in self.stream.received and len(self.stream.received) > 20)
        self.stream.received.clear()
        self.sendall(b"\x40\x41\x00")

    def sendall(self, data: bytes) -> None:
        self.stream.connection.send_stream_data(4, data)
        self.stream.flush()

    def recv(self, count: int) -> bytes:
        return self.stream.read(count)

    def close(self) -> None:
        self.stream.close()


def start(network: Network, name: str, *options: str) -> Node:
    node = network.new_node(name)
    command = [network.starling, "node", "--datadir", node.folder, "--addr", "127.0.0.1", "--port", str(node.port), "--nodiscover"]
    return node.launch([*command, "--http.port", str(node.http), *options])


def join(network: Network, node: Node) -> Node:
    other = start(network, "other", "--quic.port", "0", "--staticnodes", node.call("admin_nodeInfo")["enr"])
    height = node.height
    wait_for(lambda: other.height > height, "a node joins and follows the chain", 30)
    assert transports(other) == ["quic"]
    return other


def transports(node: Node) -> list[str]:
    return sorted(peer["network"]["transport"] for peer in node.call("admin_peers"))


def ports(network: Network) -> None:
    def bound(node: Node) -> set[tuple[str, int]]:
        sockets = {os.readlink(path) for path in Path(f"/proc/{node.process.pid}/fd").iterdir() if path.exists()}
        tables = ((kind, Path(f"/proc/net/{kind}{version}")) for kind in ("tcp", "udp") for version in ("", "6"))
        rows = [(kind, line.split()) for kind, table in tables if table.exists() for line in table.read_text().splitlines()[1:]]
        # 0A is a listening TCP socket, and 07 an unconnected UDP socket.
        return {(kind, int(row[1][-4:], 16)) for kind, row in rows if f"socket:[{row[9]}]" in sockets and row[3] in ("0A", "07")}

    plain, port = start(network, "plain"), free_port()
    assert bound(plain) == {("tcp", plain.port), ("tcp", plain.http)}, bound(plain)
    assert "ngtcp2" not in Path(f"/proc/{plain.process.pid}/maps").read_text()
    full = start(network, "full", "--quic.port", str(port), "--browser.port", str(port))
    assert bound(full) == {("tcp", full.port), ("tcp", full.http), ("tcp", port), ("udp", port)}, bound(full)
    network.ok("only the transport options open their ports and load libngtcp2")


def mixed(network: Network) -> None:
    manifest = Path(network.folder, "cluster.json")
    command = [network.starling, "cluster", "--nodes", "3", "--topology", "ring", "--transport", "mixed", "--metrics"]
    command += ["--json-file", manifest]
    network.programs.append(subprocess.Popen(command, stdout=subprocess.DEVNULL))
    nodes = []
    for entry in json.loads(wait_for(lambda: manifest.exists() and manifest.read_text(), "the cluster is up"))["nodes"]:
        nodes.append(Node(entry["name"], network.folder))
        nodes[-1].http = int(entry["rpc"].rsplit(":", 1)[1])
    expected = [["quic", "tcp"], ["tcp", "tcp"], ["quic", "tcp"]]
    wait_for(lambda: [transports(node) for node in nodes] == expected, f"the transports are {expected}", 30)
    with urllib.request.urlopen(f"http://127.0.0.1:{nodes[0].http}/metrics", timeout=30) as response:
        metrics = response.read()
    assert b'starling_transport_peers{transport="quic"} 1' in metrics and b"\nquic_connections 1" in metrics
    network.ok("a mixed ring uses QUIC exactly where both nodes have it")


def replay(network: Network) -> None:
    port, recording = free_port(), f"{network.folder}/run"
    node = start(network, "node", "--quic.port", str(port), "--browser.port", str(port), "--record", recording, "--record-keys")
    (peer,) = join(network, node).call("admin_peers")
    assert peer["network"]["remoteAddress"] == f"127.0.0.1:{port}" and peer["enode"].endswith(f":{node.port}"), peer
    with Peer(node.enode, stream=WebSocket(port)), Peer(node.enode, stream=WebTransport(port)):
        assert transports(node) == ["quic", "websocket", "webtransport"]
    node.stop()
    done = subprocess.run([network.starling, "replay", recording], capture_output=True, text=True, check=False)
    assert done.returncode == 0 and done.stderr.count("connected (inbound)") == 3, done.stdout + done.stderr
    network.ok("a recording with peers over QUIC, WebSocket and WebTransport replays")


def guards(network: Network) -> None:
    port, allowlist = free_port(), network.write("allowlist.txt", "# Nobody is allowed.\n")
    closed = start(network, "closed", "--quic.port", str(port), "--browser.port", str(port), "--allowlist", allowlist)
    for count, kind in enumerate((WebSocket, WebTransport), 1):
        with contextlib.suppress(AssertionError, ConnectionError, EOFError), Peer(closed.enode, stream=kind(port)):
            raise RuntimeError(f"a tab without permission was admitted over {kind.__name__}")
        wait_for(lambda count=count: sum("allowlist" in entry["reason"] for entry in closed.call("starling_peerRefusals")) == count, "a refusal", 10)
    port, rate = free_port(), 20_000
    slow = start(network, "slow", "--quic.port", str(port), "--browser.port", str(port), "--max-upload", f"{rate}B/s")
    for kind in (WebSocket, WebTransport):
        with Peer(slow.enode, stream=kind(port)) as tab:
            began = time.monotonic()
            while tab.received_bytes < 2 * rate:
                tab.send(GET_HEADERS, encode([1, [0, 1024, 0, 0]]))
                tab.expect(GET_HEADERS + 1)
            # A lower bound only. The first second's worth may be sent at once.
            assert time.monotonic() - began > 0.7, kind.__name__
    network.ok("the allowlist and --max-upload apply to WebSocket and WebTransport")


def crowd(network: Network) -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    port, dice = free_port(), random.Random(49)
    node = start(network, "node", "--quic.port", str(port), "--browser.port", str(port))
    wait_for(lambda: node.height >= 5, "the chain grows")
    first, memory, enode = node.height, node.memory(), node.enode
    with contextlib.ExitStack() as stack:
        # All slots go to peers that request headers and never read.
        readers = [stack.enter_context(Peer(enode, stream=kind(port))) for kind in (WebSocket, WebTransport) for _ in range(50)]
        assert len(transports(node)) == 100
        for reader in readers:
            for number in range(1000):
                reader.send(GET_HEADERS, encode([number, [0, 1024, 0, 0]]))
        refused = 0
        for number in range(450):
            for kind in (WebSocket, WebTransport):
                try:
                    stream = stack.enter_context(contextlib.closing(kind(port)))
                    # Nothing, the start of a handshake that never ends, or garbage.
                    stream.sendall([b"", b"\x07\xff" + bytes(1000), dice.randbytes(3000)][number % 3])
                except (AssertionError, OSError):
                    refused += 1
            with contextlib.suppress(OSError):
                raw = stack.enter_context(socket.create_connection(("127.0.0.1", port)))
                raw.sendall([UPGRADE[:40], dice.randbytes(5000), UPGRADE + b"\x82\xff" + bytes([255]) * 12][number % 3])
            with bound_socket() as udp:
                for _ in range(100):
                    udp.sendto(dice.choice([b"", b"\xc0\0\0\0\1\x08"]) + dice.randbytes(dice.choice([1, 40, 1200])), ("127.0.0.1", port))
        join(network, node)
        last, growth = node.height, node.memory() - memory
    # Each block is due one period after its parent, and the log says when the node had it.
    logged = {int(number): datetime.fromisoformat(at) for at, number in re.findall(r"(\S+) info +sealed (\d+) ", node.text())}
    due = {number: int(node.block(hex(number - 1))["timestamp"], 16) + 2 for number in range(first + 1, last + 1)}
    delay = max(logged[number].timestamp() - second for number, second in due.items())
    assert delay < 0.5, f"a block was {delay:.1f} s late"
    assert growth < 200, f"{growth:.0f} MiB"
    network.ok(f"{len(due)} blocks at most {1000 * delay:.0f} ms late, {growth:.0f} MiB more at the peak, {refused} connections refused")


PARTS = {part.__name__: part for part in (ports, mixed, replay, guards, crowd)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["transports"])
    parser.add_argument("--starling", required=True, type=os.path.abspath)
    parser.add_argument("--only", default=",".join(PARTS))
    given = parser.parse_args()
    for name in given.only.split(","):
        if name not in PARTS:
            parser.error(f"--only: there is no part '{name}'; use {', '.join(PARTS)}")
        with tempfile.TemporaryDirectory() as folder, Network(folder, given.starling) as network:
            PARTS[name](network)


if __name__ == "__main__":
    main()

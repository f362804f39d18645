"""Name servers that run in threads, and need nothing but Python."""

import re
import socket
import struct
import threading


class NameServer:
    """Serves the TXT records of zone files."""

    def __init__(self) -> None:
        self.texts: dict[str, list[str]] = {}
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 0))
        self.port = self.socket.getsockname()[1]
        threading.Thread(target=self.serve, daemon=True).start()

    def add(self, zone: str, domain: str) -> None:
        """Serves the output of `starling dns sign`."""
        for name, strings in re.findall(r'^(\S+)\s.*?TXT\s+(".*")', zone, re.MULTILINE):
            absolute = domain if name == "@" else name[:-1] if name.endswith(".") else f"{name}.{domain}"
            self.texts[absolute.lower()] = re.findall('"([^"]*)"', strings)

    def serve(self) -> None:
        while True:
            query, sender = self.socket.recvfrom(512)
            self.socket.sendto(self.response(query), sender)

    def response(self, query: bytes) -> bytes:
        """RFC 1035, section 4.1."""
        labels = []
        offset = 12
        while length := query[offset]:
            labels.append(query[offset + 1 : offset + 1 + length].decode().lower())
            offset += 1 + length
        question = query[12 : offset + 5]
        strings = self.texts.get(".".join(labels))
        if strings is None:
            return query[:2] + struct.pack("!5H", 0x8583, 1, 0, 0, 0) + question
        data = b"".join(bytes([len(string)]) + string.encode() for string in strings)
        answer = struct.pack("!3HIH", 0xC00C, 16, 1, 60, len(data)) + data
        return query[:2] + struct.pack("!5H", 0x8580, 1, 1, 0, 0) + question + answer


class TruncatingNameServer:
    """Truncates every response over UDP. Over TCP, it accepts queries and never responds."""

    def __init__(self, address: str) -> None:
        self.address = address
        # The first labels of the queries whose clients have closed their TCP connections.
        self.abandoned: set[str] = set()
        self.udp = socket.socket(type=socket.SOCK_DGRAM)
        self.udp.bind((address, 53))
        self.tcp = socket.create_server((address, 53))
        for serve in (self.truncate, self.accept):
            threading.Thread(target=serve, daemon=True).start()

    def truncate(self) -> None:
        while True:
            query, sender = self.udp.recvfrom(512)
            self.udp.sendto(query[:2] + struct.pack("!H", 0x8780) + query[4:], sender)

    def accept(self) -> None:
        while True:
            threading.Thread(target=self.hold, args=(self.tcp.accept()[0],), daemon=True).start()

    def hold(self, connection: socket.socket) -> None:
        with connection, connection.makefile("rb") as stream:
            # A length precedes the header.
            question = stream.read()[14:]
        if question:
            self.abandoned.add(question[1 : 1 + question[0]].decode())

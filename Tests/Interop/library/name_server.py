"""A name server for the TXT records of zone files, in a thread. Needs nothing but Python."""

import re
import socket
import struct
import threading


class NameServer:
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

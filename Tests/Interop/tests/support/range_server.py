"""An HTTP mirror with range requests, and a tracker at /announce, for bittorrent.py.

range_server.py DIRECTORY PORT [CERTIFICATE KEY]
"""

import re
import socket
import ssl
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, unquote, urlsplit

PEERS: set[bytes] = set()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        if url.path == "/announce":
            return self.announce(parse_qs(url.query))
        path = Path(sys.argv[1], unquote(url.path).lstrip("/"))
        if not path.is_file():
            return self.respond(404, b"")
        first, last = map(int, re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers["Range"]).groups())
        return self.respond(206, path.read_bytes()[first : last + 1], f"bytes {first}-{last}/{path.stat().st_size}")

    def announce(self, query: dict) -> None:
        peer = socket.inet_aton(self.client_address[0]) + int(query["port"][0]).to_bytes(2, "big")
        others = b"".join(PEERS - {peer})
        (PEERS.discard if query.get("event") == ["stopped"] else PEERS.add)(peer)
        self.respond(200, b"d8:intervali1800e5:peers%d:%se" % (len(others), others))

    def respond(self, status: int, body: bytes, content_range: str | None = None) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        if content_range:
            self.send_header("Content-Range", content_range)
        self.end_headers()
        self.wfile.write(body)


class Server(ThreadingHTTPServer):
    def server_bind(self) -> None:
        """Skips the reverse lookup of the host's name, because a namespace has no DNS."""
        self.socket.bind(self.server_address)


with Server(("", int(sys.argv[2])), Handler) as server:
    if sys.argv[3:]:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*sys.argv[3:])
        server.socket = tls.wrap_socket(server.socket, server_side=True)
    print("ready", flush=True)
    server.serve_forever()

#!/usr/bin/env python3
"""Runs commands against a development chain behind a TLS proxy.

https_rpc.py PROGRAM
"""

import contextlib
import os
import ssl
import subprocess
import sys
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.request import Request, urlopen

from nodes import Network

TOKEN = "a.b.c"


class Proxy(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    target = ""
    # With `drops`, the first transaction on a reused connection gets no response.
    drops = False
    is_reused = False

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["Authorization"] != f"Bearer {TOKEN}":
            return self.respond(401, b"missing token\n")
        with urlopen(Request(self.target, body, {"Content-Type": self.headers["Content-Type"]})) as response:
            answer = response.read()
        if Proxy.drops and self.is_reused and b"eth_sendRawTransaction" in body:
            Proxy.drops = False
            self.close_connection = True
            return None
        self.is_reused = True
        return self.respond(200, answer)

    def respond(self, status: int, body: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


def start_proxy(certificate: Path) -> ThreadingHTTPServer:
    key = certificate.with_suffix(".key")
    command = "openssl req -x509 -newkey ed25519 -nodes -days 1 -subj /CN=proxy -addext subjectAltName=IP:127.0.0.1"
    subprocess.run([*command.split(), "-keyout", key, "-out", certificate], capture_output=True, check=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    server = ThreadingHTTPServer(("127.0.0.1", 0), Proxy)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def run(network: Network) -> None:
    node = network.new_node("dev")
    node.launch([network.starling, "dev", "--port", str(node.http)])
    Proxy.target = f"http://127.0.0.1:{node.http}"
    certificate = Path(network.folder, "proxy.pem")
    token = ["--token-file", network.write("token", TOKEN)]
    with contextlib.closing(start_proxy(certificate).socket) as listener:

        def load(*options: str, **variables: str) -> tuple[bool, str]:
            url = f"https://127.0.0.1:{listener.getsockname()[1]}"
            command = [network.starling, "load", "--rpc", url, "--tps", "10", "--duration", "1s", *options]
            environment = os.environ | {"no_proxy": "*", "CURL_CA_BUNDLE": ""} | variables
            done = subprocess.run(command, capture_output=True, text=True, check=False, env=environment)
            return done.returncode == 0, done.stdout + done.stderr

        passes, output = load(*token)
        assert not passes and "CURL_CA_BUNDLE" in output, output
        passes, output = load(CURL_CA_BUNDLE=str(certificate))
        assert not passes and "missing token" in output, output
        passes, output = load(*token, CURL_CA_BUNDLE=str(certificate))
        assert passes and node.height > 0, output
        Proxy.drops = True
        output = load(*token, CURL_CA_BUNDLE=str(certificate))[1]
        # The command must learn of the loss. A request that libcurl repeated would be answered.
        assert not Proxy.drops and "unanswered" in output, output
    network.ok("https carries transactions, and an untrusted certificate, a missing token and a lost response are reported")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder, Network(folder, sys.argv[1]) as running:
        run(running)

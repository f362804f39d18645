"""A UDP tracker (BEP 15) for one torrent on port 6969, for bittorrent.py. It prints each announce.

TCP and UDP ports 7000 to 7199 and the DNS port are open too, but never respond.
"""

import os
import socket
import struct

PROTOCOL_ID = 0x41727101980
EVENTS = ["periodic", "completed", "started", "stopped"]


def bind(port: int) -> socket.socket:
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind(("", port))
    return udp


def serve(tracker: socket.socket) -> None:
    connection_id = int.from_bytes(os.urandom(8), "big")
    peers: set[bytes] = set()
    while True:
        packet, sender = tracker.recvfrom(2048)
        connection, action, transaction = struct.unpack_from(">QII", packet)
        if (connection, action) == (PROTOCOL_ID, 0):
            tracker.sendto(struct.pack(">IIQ", 0, transaction, connection_id), sender)
        elif (connection, action) == (connection_id, 1):
            info_hash, left, event, port = struct.unpack_from(">20s28xQ8xI12xH", packet, 16)
            peer = socket.inet_aton(sender[0]) + port.to_bytes(2, "big")
            (peers.discard if EVENTS[event] == "stopped" else peers.add)(peer)
            print(sender[0], EVENTS[event], info_hash.hex(), left, flush=True)
            tracker.sendto(struct.pack(">5I", 1, transaction, 1800, 0, len(peers)) + b"".join(peers - {peer}), sender)


if __name__ == "__main__":
    silent = [bind(53), *map(bind, range(7000, 7200)), *(socket.create_server(("", port)) for port in range(7000, 7200))]
    with bind(6969) as live:
        print("ready", flush=True)
        serve(live)

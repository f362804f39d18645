"""Runs libtorrent for bittorrent.py. Start it only in a network namespace."""

import argparse
import hashlib
import os
import time

import libtorrent
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

DHT_SETTINGS = {
    "listen_interfaces": "0.0.0.0:6881",
    "dht_bootstrap_nodes": "",
    "enable_lsd": False,
    "enable_upnp": False,
    "enable_natpmp": False,
}


def address(text: str) -> tuple[str, int]:
    host, port = text.split(":")
    return host, int(port)


def wait(session: libtorrent.session, kind: type, matches=lambda _: True):
    while True:
        session.wait_for_alert(1000)
        for alert in session.pop_alerts():
            if isinstance(alert, kind) and matches(alert):
                return alert


def torrent(options: argparse.Namespace) -> None:
    session = libtorrent.session({"upload_rate_limit": options.rate})
    if options.source.startswith("magnet:"):
        parameters = libtorrent.parse_magnet_uri(options.source)
    else:
        parameters = libtorrent.add_torrent_params()
        parameters.ti = libtorrent.torrent_info(options.source)
    parameters.save_path, parameters.peers = options.directory, options.peer
    if options.unchecked:
        parameters.flags |= libtorrent.torrent_flags.seed_mode
    handle = session.add_torrent(parameters)
    while not handle.status().is_seeding:
        time.sleep(0.1)
    handle.flush_cache()
    print("complete", flush=True)
    time.sleep(3600)


def has_nodes(session: libtorrent.session) -> bool:
    session.post_dht_stats()
    return any(bucket["num_nodes"] for bucket in wait(session, libtorrent.dht_stats_alert).routing_table)


def dht(options: argparse.Namespace) -> None:
    categories = libtorrent.alert.category_t
    mask = categories.dht_notification | categories.dht_operation_notification | categories.stats_notification
    # All nodes of the test are in 11.0.0.0/8, which libtorrent ignores by default, and the clients ask in quick succession.
    limits = {"dht_restrict_routing_ips": False, "dht_restrict_search_ips": False, "dht_block_ratelimit": 1000}
    limits["dht_ignore_dark_internet"] = False
    session = libtorrent.session(DHT_SETTINGS | limits | {"alert_mask": mask, "dht_read_only": bool(options.do)})
    print("ready", flush=True)
    while not options.do or not has_nodes(session):
        for node in options.nodes:
            session.add_dht_node(node)
        time.sleep(0.5 if options.do else 2)
    print(perform(session, *options.do))


def perform(session: libtorrent.session, verb: str, argument: str, salt: str | None = None) -> str:
    if verb == "peers":
        session.dht_get_peers(libtorrent.sha1_hash(bytes.fromhex(argument)))
        return "{}:{}".format(*wait(session, libtorrent.dht_get_peers_reply_alert).peers()[0])
    if verb == "get" and salt is None:
        session.dht_get_immutable_item(libtorrent.sha1_hash(bytes.fromhex(argument)))
        return wait(session, libtorrent.dht_immutable_item_alert).item["value"].decode()
    if verb == "get":
        session.dht_get_mutable_item(bytes.fromhex(argument), salt.encode())
        return wait(session, libtorrent.dht_mutable_item_alert).item["value"].decode()
    if salt is None:
        key = str(session.dht_put_immutable_item(argument))
    else:
        seed = os.urandom(32)
        public = Ed25519PrivateKey.from_private_bytes(seed).public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)
        # libtorrent takes the expanded form of the private key (RFC 8032, section 5.1.5).
        expanded = bytearray(hashlib.sha512(seed).digest())
        expanded[0], expanded[31] = expanded[0] & 248, expanded[31] & 63 | 64
        session.dht_put_mutable_item(bytes(expanded), public, argument.encode(), salt.encode())
        key = public.hex()
    assert wait(session, libtorrent.dht_put_alert).num_success > 0
    return key


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(required=True)
    command = commands.add_parser("torrent", help="download what is missing, print 'complete', and seed")
    command.add_argument("source")
    command.add_argument("directory")
    command.add_argument("--peer", type=address, action="append", default=[])
    command.add_argument("--rate", type=int, default=0)
    command.add_argument("--unchecked", action="store_true", help="hash each piece only when it is requested")
    command.set_defaults(run=torrent)
    command = commands.add_parser("dht", help="serve the DHT, or perform one operation and print its result")
    command.add_argument("nodes", type=address, nargs="+")
    command.add_argument("--do", nargs="+", help="get KEY [SALT], put TEXT [SALT], or peers KEY")
    command.set_defaults(run=dht)
    options = parser.parse_args()
    options.run(options)


if __name__ == "__main__":
    main()

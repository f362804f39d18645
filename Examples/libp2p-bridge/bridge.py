#!/usr/bin/env python3
"""Bridges a topic of a Starling node to the libp2p gossipsub topic of the same name."""

import argparse
import struct
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import trio
from libp2p import new_host
from libp2p.abc import IHost, ISubscriptionAPI
from libp2p.exceptions import BaseLibp2pError
from libp2p.peer.peerinfo import info_from_p2p_addr
from libp2p.pubsub.gossipsub import PROTOCOL_ID, PROTOCOL_ID_V11, GossipSub
from libp2p.pubsub.pubsub import Pubsub
from libp2p.tools.anyio_service import background_trio_service
from multiaddr import Multiaddr

from forwarder import RATE, Forwarder, Side

# The frame types of docs/specs/plugin-frames.md.
ATTACH, SUBSCRIBE, PUBLISH, JUDGE = 0x01, 0x07, 0x09, 0x0A
REFUSED, LOST, TOPIC_MESSAGE = 0x82, 0x86, 0x87
ACCEPT = b"\x01"


class BridgeError(Exception):
    """A failure that ends the bridge. The text is for the user."""


def log(text: str) -> None:
    print(text, flush=True)


class Node:
    """The plugin socket of a Starling node."""

    def __init__(self, stream: trio.SocketStream) -> None:
        self.stream = stream
        self.writing = trio.Lock()

    async def write(self, kind: int, body: bytes) -> None:
        async with self.writing:
            await self.stream.send_all(struct.pack(">IB", len(body) + 1, kind) + body)

    async def read(self) -> tuple[int, bytes]:
        frame = await self.read_exactly(int.from_bytes(await self.read_exactly(4), "big"))
        if frame[0] == REFUSED:
            raise BridgeError(f"the node refused the bridge: {frame[1:].decode()}")
        return frame[0], frame[1:]

    async def read_exactly(self, count: int) -> bytes:
        data = bytearray()
        while len(data) < count:
            if not (part := await self.stream.receive_some(count - len(data))):
                raise BridgeError("the node closed the plugin socket")
            data += part
        return bytes(data)


@asynccontextmanager
async def gossipsub(listen: Multiaddr) -> AsyncIterator[tuple[IHost, Pubsub]]:
    """Runs a libp2p host with a new identity. It connects only to the peers that you name."""
    host = new_host()
    # The router's default spam filter would silently drop all but ten messages per second.
    router = GossipSub(
        [PROTOCOL_ID_V11, PROTOCOL_ID],
        degree=6,
        degree_low=4,
        degree_high=12,
        heartbeat_interval=1,
        max_messages_per_topic_per_second=10 * RATE,
    )
    pubsub = Pubsub(host, router)
    async with host.run([listen]), background_trio_service(pubsub), background_trio_service(router):
        await pubsub.wait_until_ready()
        yield host, pubsub


async def stay_connected(host: IHost, address: Multiaddr) -> None:
    peer = info_from_p2p_addr(address)
    while True:
        if peer.peer_id not in host.get_connected_peers():
            try:
                await host.connect(peer)
                log(f"connected to {address}")
            except (BaseLibp2pError, OSError) as error:
                log(f"can't connect to {address}, retrying in 5 s: {error}")
        await trio.sleep(5)


async def read_starling(node: Node, forwarder: Forwarder) -> None:
    while True:
        kind, body = await node.read()
        if kind == TOPIC_MESSAGE:
            await node.write(JUDGE, body[:16] + ACCEPT)
            forwarder.received(body[25 + body[24] :], Side.STARLING, trio.current_time())
        elif kind == LOST:
            log(f"dropped: the bridge has missed {int.from_bytes(body, 'big')} messages")


async def read_libp2p(subscription: ISubscriptionAPI, forwarder: Forwarder) -> None:
    while True:
        forwarder.received((await subscription.get()).data, Side.LIBP2P, trio.current_time())


async def publish(node: Node, pubsub: Pubsub, topic: str, forwarder: Forwarder) -> None:
    name = topic.encode()
    while True:
        now = trio.current_time()
        if (message := forwarder.next_for(Side.STARLING, now)) is not None:
            await node.write(PUBLISH, bytes([len(name)]) + name + message)
        # Gossipsub discards a message that no peer subscribes to, so messages stay queued until one does.
        if pubsub.peer_topics.get(topic) and (message := forwarder.next_for(Side.LIBP2P, now)) is not None:
            await pubsub.publish(topic, message)
        await trio.sleep(1 / RATE)


async def bridge(options: argparse.Namespace) -> None:
    try:
        node = Node(await trio.open_unix_socket(options.socket))
    except OSError:
        raise BridgeError(f"no node listens on {options.socket}; start one with --capability bridge/1/1@{options.socket}") from None
    await node.write(ATTACH, b"\x01bridge/1")
    await node.read()
    await node.write(SUBSCRIBE, options.topic.encode())
    forwarder = Forwarder(report=lambda reason: log(f"dropped: {reason}"))
    async with gossipsub(options.listen) as (host, pubsub), trio.open_nursery() as tasks:
        tasks.start_soon(read_libp2p, await pubsub.subscribe(options.topic), forwarder)
        tasks.start_soon(read_starling, node, forwarder)
        tasks.start_soon(publish, node, pubsub, options.topic, forwarder)
        for address in options.peer:
            tasks.start_soon(stay_connected, host, address)
        log(f"listening on {host.get_addrs()[0]}")


def peer_address(text: str) -> Multiaddr:
    address = Multiaddr(text)
    info_from_p2p_addr(address)
    return address


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("socket", help="the node's plugin socket for the capability bridge/1")
    parser.add_argument("topic", help="the topic's name on both networks, 1 to 64 bytes")
    parser.add_argument("--listen", type=Multiaddr, default="/ip4/127.0.0.1/tcp/0", help="libp2p address (default: %(default)s)")
    parser.add_argument("--peer", type=peer_address, action="append", default=[], help="libp2p peer, ending in /p2p/ID; repeatable")
    options = parser.parse_args()
    if not 1 <= len(options.topic.encode()) <= 64:
        parser.error("the topic's name must have 1 to 64 bytes")
    try:
        trio.run(bridge, options)
    except* KeyboardInterrupt:
        pass
    except* (BridgeError, trio.BrokenResourceError) as group:
        error: BaseException = group
        while isinstance(error, BaseExceptionGroup):
            error = error.exceptions[0]
        print(f"bridge: {error}", file=sys.stderr)
        sys.exit(1)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Sends 1,000 messages each way through Examples/libp2p-bridge, between a Starling node and a py-libp2p host."""

import argparse
import os
import sys
import tempfile
from collections import Counter
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[3] / "Examples/libp2p-bridge"))

import trio
from multiaddr import Multiaddr

import bridge
from nodes import EXAMPLES, Network, wait_for
from programs import Program

COUNT = 1_000
TOPIC = "news"
GENESIS = str(EXAMPLES.parent / "Genesis/devnet/genesis.json")


async def exchange(socket, address):
    """Returns the messages that a plugin of the far Starling node and a libp2p host receive from each other."""
    at_starling, at_libp2p, probes = Counter(), Counter(), set()
    node = bridge.Node(await trio.open_unix_socket(socket))
    await node.write(bridge.ATTACH, b"\x01far/1")
    await node.write(bridge.SUBSCRIBE, TOPIC.encode())

    async def publish(label):
        await node.write(bridge.PUBLISH, bytes([len(TOPIC)]) + f"{TOPIC}from Starling {label}".encode())
        await pubsub.publish(TOPIC, f"from libp2p {label}".encode())

    def record(counts, message):
        if b"probe" in message:
            probes.add(message.split()[1].decode())
        else:
            counts[message] += 1

    async def read_starling():
        while True:
            kind, body = await node.read()
            if kind == bridge.TOPIC_MESSAGE:
                record(at_starling, body[25 + body[24] :])
                await node.write(bridge.JUDGE, body[:16] + bridge.ACCEPT)

    async def read_libp2p(subscription, own):
        while True:
            message = await subscription.get()
            if message.from_id != own:
                record(at_libp2p, message.data)

    async with bridge.gossipsub(Multiaddr("/ip4/127.0.0.1/tcp/0")) as (host, pubsub), trio.open_nursery() as tasks:
        tasks.start_soon(read_starling)
        tasks.start_soon(read_libp2p, await pubsub.subscribe(TOPIC), host.get_id().to_bytes())
        tasks.start_soon(bridge.stay_connected, host, Multiaddr(address))
        # Both meshes have formed once a probe has crossed in each direction.
        with trio.fail_after(60):
            while probes != {"libp2p", "Starling"}:
                await publish(f"probe {trio.current_time()}")
                await trio.sleep(0.2)
        for index in range(COUNT):
            await publish(index)
            await trio.sleep(1 / bridge.RATE)
        with trio.move_on_after(60):
            while min(len(at_starling), len(at_libp2p)) < COUNT:
                await trio.sleep(0.1)
        # Time for duplicates and echoes to arrive.
        await trio.sleep(3)
        tasks.cancel_scope.cancel()
    return at_starling, at_libp2p


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("command", choices=["gossipsub"])
    parser.add_argument("--starling", metavar="PATH", required=True)
    with tempfile.TemporaryDirectory() as directory, Network(directory, parser.parse_args().starling) as network:
        sockets = {name: os.path.join(directory, f"{name}.sock") for name in ("bridge", "far")}
        near = network.start_starling("near", GENESIS, "--nodiscover", "--capability", f"bridge/1/1@{sockets['bridge']}")
        network.start_starling("far", GENESIS, "--nodiscover", "--capability", f"far/1/1@{sockets['far']}", "--staticnodes", near.enode)
        wait_for(near.peer_count, "the nodes are connected")
        with Program(sys.executable, EXAMPLES / "libp2p-bridge/bridge.py", sockets["bridge"], TOPIC) as program:
            received = trio.run(exchange, sockets["far"], program.wait_for("listening on "))
            for counts, source in zip(received, ("libp2p", "Starling"), strict=True):
                expected = Counter(f"from {source} {index}".encode() for index in range(COUNT))
                assert counts == expected, f"from {source}: {(expected - counts).total()} lost, {(counts - expected).total()} extra"
        network.ok(f"{COUNT} messages crossed the bridge in each direction, each exactly once")


if __name__ == "__main__":
    main()

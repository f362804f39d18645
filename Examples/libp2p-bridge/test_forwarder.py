"""Seeded simulations of the bridge's forwarding. They need no node and no libp2p."""

import heapq
import random
import unittest

from forwarder import (
    MAX_MESSAGE_BYTES,
    MAX_QUEUED,
    MEMORY_SECONDS,
    RATE,
    Forwarder,
    Side,
)


class ForwarderTests(unittest.TestCase):
    def test_each_message_crosses_once_despite_echoes_and_repeats(self):
        for seed in range(10):
            generator = random.Random(seed)
            bridge = Forwarder(report=self.fail)
            sent = {side: [f"{side} {index}".encode() for index in range(1_000)] for side in Side}
            crossed = {side: [] for side in Side}
            # Each network delivers each message up to three times.
            arrivals = [
                (generator.uniform(0, 20), message, side.name)
                for side in Side
                for message in sent[side]
                for _ in range(generator.randint(1, 3))
            ]
            heapq.heapify(arrivals)
            for tick in range(60 * RATE):
                now = tick / RATE
                while arrivals and arrivals[0][0] <= now:
                    _, message, side = heapq.heappop(arrivals)
                    bridge.received(message, Side[side], now)
                for side in Side:
                    if message := bridge.next_for(side, now):
                        crossed[side].append(message)
                        heapq.heappush(arrivals, (now + generator.uniform(0, 5), message, side.name))
            self.assertCountEqual(crossed[Side.LIBP2P], sent[Side.STARLING])
            self.assertCountEqual(crossed[Side.STARLING], sent[Side.LIBP2P])

    def test_the_echo_of_a_long_queued_message_does_not_cross(self):
        bridge = Forwarder(report=self.fail)
        bridge.received(b"old", Side.STARLING, 0)
        bridge.received(bridge.next_for(Side.LIBP2P, 2 * MEMORY_SECONDS), Side.LIBP2P, 2 * MEMORY_SECONDS + 1)
        self.assertIsNone(bridge.next_for(Side.STARLING, 2 * MEMORY_SECONDS + 1))

    def test_memory_is_bounded_and_drops_are_reported(self):
        reports = []
        bridge = Forwarder(report=reports.append)
        bridge.received(bytes(MAX_MESSAGE_BYTES + 1), Side.LIBP2P, 0)
        for index in range(MAX_QUEUED + 1):
            bridge.received(str(index).encode(), Side.STARLING, 0)
        self.assertEqual((len(reports), len(bridge.queues[Side.LIBP2P])), (2, MAX_QUEUED))
        bridge.received(b"later", Side.LIBP2P, MEMORY_SECONDS + 1)
        self.assertEqual(len(bridge.seen), 1)


if __name__ == "__main__":
    unittest.main()

"""Finds nodes and samples them, until every step has passed or nothing is left to try."""

import asyncio
import random
import time
from dataclasses import dataclass, field

import report
import verdict
from commands import Starling
from network import Network, node_key
from observations import PEER_STEPS, Observations, Peer, Sample

MAX_DIALS: int = 16
# go-ethereum refuses a second connection from a public address within 30 s.
REDIAL_SECONDS: int = 35
# The number of dials of a peer that broke off its sample, or had only empty blocks. A full peer has no such limit.
MAX_ATTEMPTS: int = 3
LINGER_SECONDS: int = 60
PROGRESS_SECONDS: int = 15
# A crawl reports only when it ends. Most nodes in the DHT are on other networks, so each crawl is longer than the last.
CRAWL_SECONDS: tuple[int, ...] = (10, 20, 40, 80, 160, 200)
# The number of crawls that may end by themselves, for lack of further nodes or of any response.
MAX_EXHAUSTED_CRAWLS: int = 3
DNS_ATTEMPTS: int = 3


@dataclass(order=True)
class Dial:
    """A planned sample. The least one of those that are due is next."""

    attempt: int
    # Whether the node's record shows that it has yet to reach the latest forks.
    is_behind: bool
    lot: float = field(default_factory=random.random)
    due: float = 0
    key: str = ""


class Survey:
    def __init__(self, starling: Starling, network: Network, dns_server: str | None) -> None:
        self.starling = starling
        self.network = network
        self.dns_server = dns_server
        self.seen = Observations(network, bootnodes=frozenset(map(node_key, network.bootnodes)))
        self.planned: list[Dial] = []
        self.lists_read = asyncio.Event()

    async def run(self) -> None:
        async with asyncio.TaskGroup() as group:
            sources = [group.create_task(self.read_lists()), *(group.create_task(self.discover(one)) for one in self.seen.responders)]
            dials: list[asyncio.Task[None]] = []
            progress = report.Progress(PROGRESS_SECONDS)
            passed_at = None
            while True:
                now = time.monotonic()
                dials = [task for task in dials if not task.done()]
                self.seen.is_search_over = all(task.done() for task in sources)
                results = verdict.results(self.seen)
                progress.update(self.seen, results)
                # Further samples can't repair DNS or discovery.
                if all(result.has_passed or (self.seen.is_search_over and result.step not in PEER_STEPS) for result in results):
                    passed_at = passed_at or now
                    self.planned = [dial for dial in self.planned if dial.attempt == 1]
                    if now > passed_at + LINGER_SECONDS or not (self.planned or dials):
                        break
                elif not (self.planned or dials) and self.seen.is_search_over:
                    break
                for dial in sorted(dial for dial in self.planned if dial.due <= now)[: MAX_DIALS - len(dials)]:
                    self.planned.remove(dial)
                    dials.append(group.create_task(self.sample(dial)))
                await asyncio.sleep(0.25)
            for task in sources + dials:
                task.cancel()

    def add(self, key: str, address: str, is_behind: bool = False) -> None:
        if key not in self.seen.peers:
            self.seen.peers[key] = Peer(address)
            self.planned.append(Dial(1, is_behind, key=key))

    async def read_lists(self) -> None:
        for url in self.network.lists:
            for _ in range(DNS_ATTEMPTS):
                output = await self.starling.read_list(url, self.dns_server)
                records = output.text.split()
                for record in records:
                    self.seen.listed.add(node_key(record))
                    self.add(node_key(record), record)
                if records:
                    break
                self.seen.dns_error = output.last_error
        self.lists_read.set()

    async def discover(self, version: str) -> None:
        responders = self.seen.responders[version]
        forks = list(self.network.forks)
        exhausted = 0
        for seconds in CRAWL_SECONDS:
            output = await self.starling.crawl(version, self.network.bootnodes, seconds)
            nodes = output.json()
            if nodes is None:
                self.seen.errors.append(f"{version} crawl: {output.last_error}")
                return
            for node in nodes:
                key = node_key(node["enode"])
                fork = node.get("forkId", "").partition("/")[0] or responders.get(key)
                responders[key] = fork
                if fork in forks and ":0?" not in node["enode"]:
                    # The last fork may be in the future.
                    self.add(key, node["enode"], is_behind=fork not in forks[-2:])
            exhausted += output.code == 0 or not nodes
            if exhausted == MAX_EXHAUSTED_CRAWLS:
                break
        if not responders:
            await self.try_udp(version)

    async def try_udp(self, version: str) -> None:
        """Tells blocked UDP from bootnodes that are gone."""
        await self.lists_read.wait()
        start = [self.seen.peers[key].address for key in sorted(self.seen.listed)[:MAX_DIALS]]
        if start and (await self.starling.crawl(version, start, CRAWL_SECONDS[0])).json():
            self.seen.is_udp_open = True

    async def sample(self, dial: Dial) -> None:
        peer = self.seen.peers[dial.key]
        output = await self.starling.sample(peer.address, self.network.genesis)
        fields = output.json()
        if fields is None:
            # 64 is the exit code for an invalid argument: a record without an address.
            if output.code != 64:
                self.seen.errors.append(f"rlpx ping {peer.address} --sample: {output.last_error}")
            return
        sample = Sample.parse(fields)
        peer.samples.append(sample)
        outcomes = {finding.outcome for step, finding in sample.findings.items() if step != "connection"}
        if "full" in outcomes or (outcomes & {"unanswered", "emptyBlocks"} and dial.attempt < MAX_ATTEMPTS):
            self.planned.append(Dial(dial.attempt + 1, dial.is_behind, due=time.monotonic() + REDIAL_SECONDS, key=dial.key))
        elif sample.is_recent and dial.attempt < MAX_ATTEMPTS and (dial.key, sample) not in self.seen.confirmed():
            # The chain may have grown since the other peers were sampled.
            others = (key for key, other in self.seen.peers.items() if key != dial.key and any(one.is_recent for one in other.samples))
            if witness := next(others, None):
                self.planned.append(Dial(dial.attempt + 1, False, due=time.monotonic() + REDIAL_SECONDS, key=witness))

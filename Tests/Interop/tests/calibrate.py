"""One scenario in the simulator, and on real nodes in network namespaces. Fails if a figure differs by more than 10 %.

    ./Tools/interop calibrate [--nodes 50] [--seconds 60]

Both have the same upload, bootnodes, signers and transactions, and the real links have the delays of the seed 1. Nodes find their
peers by discovery, so no two runs have the same topology; the simulated figures are therefore the means of several seeds. Bytes
are the payloads of TCP and UDP.

The simulator notes a message when a node has it whole. A real node records that time for blocks. It reports a transaction later, when
it next polls the pool; the median of that delay is printed, and subtracted.

All real nodes share this machine's cores, and simulated ones share nothing. With the default load and delays, a message waits far
longer for the network than for a core, if the machine does nothing else. It needs /dev/net/tun and iproute2.
"""

import argparse
import json
import os
import selectors
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from pathlib import Path
from typing import Any

from eth_account import Account
from eth_keys import keys

from nodes import Network, Node, wait_for
from wires import Carried, Wires, address, inside

TOLERANCE = 0.10
CHAIN_ID, ACCOUNTS = 4242, 50
# The simulator's report expects a message at the nodes that have been up for so many seconds.
SETTLED = 20
# Messages of the last seconds aren't judged.
WINDOW = 3
BYTES = "bytes a node and second"

Scenario = dict[str, Any]
Figures = dict[str, float]
# By hash and node, in seconds since 1970.
Arrivals = dict[str, dict[int, float]]


def make_scenario(given: argparse.Namespace) -> Scenario:
    start_within = given.nodes // 5 + 1
    begin = start_within + SETTLED
    end = begin + given.seconds
    return {
        "nodes": given.nodes,
        "seconds": end + WINDOW,
        "start_within": start_within,
        "max_peers": given.max_peers,
        "discovery": "v4",
        # The real nodes have private addresses, to which other dial and subnet limits apply.
        "addresses": "private",
        "network": {"delay_ms": given.delay, "jitter_ms": 0, "upload": 6_250_000, "download": 1_000_000_000, "measured": True},
        "blocks": {"signers": min(10, given.nodes // 2), "period": 2},
        "transactions": {"per_second": given.tps, "data_bytes": 64, "accounts": ACCOUNTS, "from": begin, "until": end},
        "limits": {"reach_seconds": WINDOW},
    }


def mix(value: int) -> int:
    """SplitMix64's finalizer."""
    value = (value + 0x9E3779B97F4A7C15) % 2**64
    value = (value ^ value >> 30) * 0xBF58476D1CE4E5B9 % 2**64
    value = (value ^ value >> 27) * 0x94D049BB133111EB % 2**64
    return value ^ value >> 31


def delay(scenario: Scenario, one: int, other: int) -> float:
    """The seconds between two nodes, as `VirtualNetwork.distance` draws them with the seed 1."""
    least, most = (milliseconds * 10**6 for milliseconds in scenario["network"]["delay_ms"])
    return (least + mix(1 ^ mix(min(one, other) << 32 | max(one, other))) % (most - least + 1)) / 1e9


def simulate(network: Network, scenario: Scenario, seed: int) -> Figures:
    file, result = network.write("calibration.json5", scenario), Path(network.folder, f"report-{seed}.json")
    command = [network.starling, "simulate", file, "--seed", str(seed), "--json-file", str(result), "--quiet"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if not result.exists():
        sys.exit(f"calibrate: the simulation has failed:\n{done.stdout}{done.stderr}")
    report, load = json.loads(result.read_text()), scenario["transactions"]
    samples = [sample for sample in report["samples"] if load["from"] < sample["second"] <= load["until"]]
    figures = {f"{kind}, {rank}, ms": 1000 * report[kind][rank] for kind in ("blocks", "transactions") for rank in ("p50", "p95")}
    return figures | {BYTES: statistics.mean(sample["bytesPerNode"] for sample in samples)}


class Watch:
    """Records when nodes report new transactions. It uses their Unix sockets, which bypass the emulated links."""

    def __init__(self, nodes: list[Node]) -> None:
        self.transactions: Arrivals = defaultdict(dict)
        self.selector, self.sockets = selectors.DefaultSelector(), [socket.socket(socket.AF_UNIX) for _ in nodes]
        self.unread, self.results = [b""] * len(nodes), {}
        # A subscription to the pool keeps a node busier than this load does, so larger networks have it at each third node.
        self.pools = range(0, len(nodes), 1 if len(nodes) < 25 else 3)
        for index, (node, line) in enumerate(zip(nodes, self.sockets, strict=True)):
            wait_for(lambda node=node, line=line: line.connect_ex(f"{node.folder}/starling.ipc") == 0, f"{node.name} answers", 30)
            self.selector.register(line, selectors.EVENT_READ, index)
        for index in self.pools:
            self.call(index, "eth_subscribe", "newPendingTransactions")

    def send(self, node: int, method: str, *parameters: object) -> None:
        self.sockets[node].sendall(
            json.dumps({"jsonrpc": "2.0", "id": method, "method": method, "params": parameters}).encode() + b"\n"
        )

    def call(self, node: int, method: str, *parameters: object) -> Any:
        self.send(node, method, *parameters)
        wait_for(lambda: self.read(0.1) or (node, method) in self.results, f"the result of {method}", 30, 0)
        return self.results.pop((node, method))

    def read(self, seconds: float) -> None:
        ready = self.selector.select(seconds)
        now = time.time()
        for key, _ in ready:
            node = key.data
            data = self.sockets[node].recv(1 << 20)
            assert data, f"node{node + 1} has ended"
            *lines, self.unread[node] = (self.unread[node] + data).split(b"\n")
            for message in map(json.loads, lines):
                assert "error" not in message, f"node{node + 1}: {message}"
                if "result" in message:
                    self.results[node, message["id"]] = message["result"]
                else:
                    self.transactions[message["params"]["result"]].setdefault(node, now)

    def until(self, moment: float) -> None:
        while (left := moment - time.time()) > 0:
            self.read(left)


def sign_load(scenario: Scenario, accounts: list[keys.PrivateKey]) -> list[tuple[int, str, str]]:
    """The node, hash and bytes of each transaction, as the simulator's `Users` send them."""
    load, signers, signed = scenario["transactions"], scenario["blocks"]["signers"], []
    gateways = max(1, min(10, (scenario["nodes"] - signers) // 5))
    for turn in range(int((load["until"] - load["from"]) * load["per_second"])):
        nonce, account = divmod(turn, ACCOUNTS)
        fields = {"chainId": CHAIN_ID, "nonce": nonce, "maxPriorityFeePerGas": 10**9, "maxFeePerGas": 10**12, "value": 1}
        fields |= {"gas": 21_000 + 16 * load["data_bytes"], "data": b"\x01" * load["data_bytes"]}
        one = Account.sign_transaction(fields | {"to": accounts[account - 1].public_key.to_checksum_address()}, accounts[account])
        signed.append((signers + account % gateways, one.hash.to_0x_hex(), one.raw_transaction.to_0x_hex()))
    return signed


def start_nodes(network: Network, scenario: Scenario, accounts: list[keys.PrivateKey]) -> float:
    """Starts them one after the other. Returns the time of the scenario's second 0."""
    identities = [keys.PrivateKey(os.urandom(32)) for _ in range(scenario["nodes"])]
    signers, genesis = identities[: scenario["blocks"]["signers"]], f"{network.folder}/genesis.json"
    command = [network.starling, "genesis", "new", "--output", genesis, "--chain-id", str(CHAIN_ID), "--fork", "london"]
    command += [
        "--block-time",
        str(scenario["blocks"]["period"]),
        "--validators",
        ",".join(key.public_key.to_address() for key in signers),
    ]
    subprocess.run(
        command + [f"--alloc={key.public_key.to_address()}={10**24}" for key in accounts], check=True, capture_output=True
    )
    bootnodes = [f"enode://{key.public_key.to_bytes().hex()}@{address(index)}:30303" for index, key in enumerate(identities[:4])]
    # Blocks are made at whole seconds, and the simulator begins at one: so transactions have the same lead on blocks.
    zero = int(time.time()) + 1
    for index, key in enumerate(identities):
        time.sleep(max(0, zero + scenario["start_within"] * index / scenario["nodes"] - time.time()))
        node = network.new_node(f"node{index + 1}")
        # Nodes run at the lowest priority, so that the link emulator delivers packets on time.
        command = ["nice", "-n", "19", *inside(index), network.starling, "node", "--genesis", genesis, "--datadir", node.folder]
        command += ["--addr", address(index), "--nodekeyhex", key.to_bytes().hex(), "--maxpeers", str(scenario["max_peers"])]
        command += ["--discovery", scenario["discovery"], "--bootnodes", ",".join(bootnodes[:index] + bootnodes[index + 1 :])]
        command += ["--mine", "--miner.height-dir", f"{node.folder}-signing"] * (key in signers)
        with open(node.log, "ab") as log:
            node.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    return zero


def spread(kind: str, sent: dict[str, float], arrived: Arrivals, nodes: range) -> Figures:
    """Returns the percentiles of the time until these nodes had the messages."""
    delays = [max(0, moment - start) for name, start in sent.items() for node, moment in arrived[name].items() if node in nodes]
    assert len(delays) >= 0.99 * len(nodes) * len(sent) > 0, (
        f"{len(sent)} {kind} have reached {len(nodes)} nodes only {len(delays)} times. "
        "On an overloaded machine, discovery requests time out and the last nodes find no peers: try fewer --nodes."
    )
    ranks = statistics.quantiles(delays, n=20)
    return {f"{kind}, p50, ms": 1000 * ranks[9], f"{kind}, p95, ms": 1000 * ranks[18]}


def block_arrivals(watch: Watch, nodes: range) -> tuple[dict[str, float], Arrivals]:
    """Returns when each block was sealed, and when it arrived at each node that has it in its canonical chain.

    Nodes record these times themselves. A subscription to new heads would add work to every node just while a block spreads.
    """
    sealed: dict[str, float] = {}
    arrived: Arrivals = defaultdict(dict)
    for node in nodes:
        for block in watch.call(node, "starling_blockArrivals", "0x400"):
            name, moment = block["hash"], block["arrivalMs"] / 1000
            if (watch.call(node, "eth_getBlockByNumber", block["number"], False) or {}).get("hash") != name:
                continue
            arrived[name][node] = moment
            if block["sealedHere"]:
                sealed[name] = moment
    return sealed, arrived


def transaction_figures(watch: Watch, sent: dict[str, float], gateways: dict[str, int], blocks: Arrivals) -> Figures:
    lags = [watch.transactions[name][node] - sent[name] for name, node in gateways.items() if node in watch.transactions[name]]
    lag, late = statistics.median(lags), statistics.quantiles(lags, n=20)[18]
    print(f"A node reported a transaction {1000 * lag:.1f} ms after it had it (p95: {1000 * late:.1f} ms).")
    arrived: Arrivals = {name: {node: moment - lag for node, moment in watch.transactions[name].items()} for name in sent}
    # A block brings the transactions that a node doesn't have yet.
    for name, moments in blocks.items():
        for transaction in (watch.call(0, "eth_getBlockByHash", name, False) or {}).get("transactions", []):
            arrived[transaction] = moments | arrived[transaction]
    return spread("transactions", sent, arrived, watch.pools)


def describe(carried: Carried, cores: float, nodes: int, seconds: float) -> None:
    print(f"The real nodes used {cores:.2f} cores of {len(os.sched_getaffinity(0))}.", end=" ")
    late = carried.seconds_late / carried.packets
    print(f"The wires carried {carried.packets / seconds:,.0f} packets a second, {1000 * late:.2f} ms late.")
    tcp, udp, whole = (count / nodes / seconds for count in (carried.tcp_payload, carried.udp_payload, carried.bytes))
    print(f"A node sent {tcp:,.0f} bytes a second by TCP and {udp:,.0f} by UDP; with their headers and IP's, {whole:,.0f}.")


def run(network: Network, scenario: Scenario, wires: Wires) -> Figures:
    accounts = [keys.PrivateKey(os.urandom(32)) for _ in range(ACCOUNTS)]
    load, count, transactions = scenario["transactions"], scenario["nodes"], sign_load(scenario, accounts)
    zero = start_nodes(network, scenario, accounts)
    watch, begin, end, sent = Watch(network.nodes), zero + load["from"], zero + load["until"], {}
    watch.until(begin)
    before, cpu = wires.carried(), sum(node.cpu() for node in network.nodes)
    for turn, (node, name, raw) in enumerate(transactions):
        watch.until(begin + turn / load["per_second"])
        sent[name] = time.time()
        watch.send(node, "eth_sendRawTransaction", raw)
    watch.until(end)
    carried, cpu = wires.carried().since(before), sum(node.cpu() for node in network.nodes) - cpu
    watch.until(end + WINDOW)
    describe(carried, cpu / (end - begin), count, end - begin)
    sealed, blocks = block_arrivals(watch, range(count))
    return (
        spread("blocks", {name: moment for name, moment in sealed.items() if begin <= moment <= end}, blocks, range(count))
        | transaction_figures(watch, sent, {name: node for node, name, _ in transactions}, blocks)
        | {BYTES: (carried.tcp_payload + carried.udp_payload) / count / (end - begin)}
    )


def compare(real: Figures, simulated: list[Figures]) -> list[str]:
    """Prints the table. Returns the names of the figures that differ too much."""
    print(f"{'':26}{'real':>9}{'simulated':>11}{'differs by':>12}   least and most of {len(simulated)} seeds")
    wrong = []
    for name, value in real.items():
        values = [each[name] for each in simulated]
        mean = statistics.mean(values)
        difference = mean / value - 1
        print(f"{name:26}{value:9,.0f}{mean:11,.0f}{100 * difference:+10.1f} %   {min(values):,.0f} to {max(values):,.0f}")
        if abs(difference) > TOLERANCE:
            wrong.append(name)
    return wrong


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["calibrate"])
    parser.add_argument("--starling", required=True, type=os.path.abspath)
    parser.add_argument("--nodes", type=int, default=50, choices=range(4, 251), metavar="4..250", help="default: 50")
    parser.add_argument("--max-peers", type=int, default=25, metavar="COUNT", help="default: 25")
    parser.add_argument(
        "--seconds", type=int, default=60, choices=range(10, 1801), metavar="10..1800", help="of the load; default: 60"
    )
    parser.add_argument("--tps", type=float, default=1.3, help="transactions a second; default: 1.3, out of step with the blocks")
    parser.add_argument(
        "--delay", type=int, nargs=2, default=[100, 220], metavar=("LEAST", "MOST"), help="one way, in ms; default: 100 220"
    )
    parser.add_argument(
        "--seeds", type=int, default=3, choices=range(1, 101), metavar="1..100", help="simulated runs; default: 3"
    )
    parser.add_argument("--is-inside", action="store_true", help=argparse.SUPPRESS)
    given = parser.parse_args()
    if not given.is_inside:
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", "--mount", sys.executable, *sys.argv, "--is-inside"])
    if not 0 <= given.delay[0] <= given.delay[1] or given.tps * given.seconds < 20:
        parser.error("--delay needs the least delay first, and the load at least 20 transactions")
    scenario = make_scenario(given)
    print(f"{given.nodes} nodes for {scenario['seconds']} s; the machine's load is {os.getloadavg()[0]:.1f}", flush=True)
    with tempfile.TemporaryDirectory() as folder:
        simulated = [simulate(Network(folder, given.starling), scenario, seed + 1) for seed in range(given.seeds)]
        wires = Wires(given.nodes, lambda one, other: delay(scenario, one, other), scenario["network"]["upload"])
        with wires, Network(folder, given.starling) as network:
            try:
                real = run(network, scenario, wires)
            finally:
                # One after the other, each would wait for seconds until its peers have its farewell.
                for node in network.nodes:
                    node.kill()
    if wrong := compare(real, simulated):
        sys.exit(f"calibrate: the simulator is off by more than {100 * TOLERANCE:.0f} % in: {'; '.join(wrong)}")
    print("calibrate: passed")


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)

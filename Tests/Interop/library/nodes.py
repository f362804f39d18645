"""Nodes as processes, for the tests and benchmarks. Needs nothing but Python."""

import collections
import itertools
import json
import os
import random
import re
import signal
import socket
import subprocess
import sys
import time
import urllib.request
from pathlib import Path
from typing import Protocol

EXAMPLES = Path(__file__).resolve().parents[3] / "Examples"
# The optional test vectors.
VECTORS = Path(os.environ.get("TEST_STARLING_VECTORS") or Path(__file__).resolve().parents[4] / "shared/vectors")
# The chain of go-ethereum's devp2p suites, which reaches Amsterdam. It must be from the same commit as the `devp2p` tool.
ETHTEST_CHAIN = VECTORS / "12-january-2027/ethtest"
# A new go-ethereum syncs over snap/2 once Amsterdam is this many seconds old by its own clock, and over snap/1 before.
SNAP2_DELAY = 3_600


def wait_for(condition, what, seconds=120, pause=0.2):
    """Waits until `condition` returns something true, and returns that."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        value = condition()
        if value:
            return value
        time.sleep(pause)
    raise AssertionError(f"not within {seconds} s: {what}")


def port_candidates():
    """Cycles through the ports below the kernel's ephemeral range, which no outgoing connection can take before a node binds."""
    ephemeral = int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    # 30000 and above are left to the nodes' default ports.
    ports = range(10_000, min(ephemeral, 30_000)) or range(10_000, 30_000)
    # With a random start, a script rarely tries the ports of a previous one, which may still be in TIME_WAIT.
    return itertools.islice(itertools.cycle(ports), random.SystemRandom().randrange(len(ports)), None)


PORT_CANDIDATES = port_candidates()
# An abstract Unix socket reserves each recent port against other processes, because its node binds it only later.
RESERVATIONS = collections.deque()


def free_port():
    """A port that is free for TCP and UDP, and differs from those of earlier calls in this or another process."""
    for port in PORT_CANDIDATES:
        reservation = socket.socket(socket.AF_UNIX)
        with socket.socket() as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
            try:
                reservation.bind(f"\0starling-port-{port}")
                tcp.bind(("", port))
                udp.bind(("", port))
            except OSError:
                reservation.close()
                continue
        RESERVATIONS.append(reservation)
        if len(RESERVATIONS) > 300:
            RESERVATIONS.popleft().close()
        return port


def cpu_seconds(pid):
    """The CPU clock of a process, as clock_getcpuclockid(3) names it; /proc has only hundredths of a second."""
    return time.clock_gettime((~pid << 3) | 2)


def metered_bytes(port: int, pattern: str) -> int:
    """The size of the devp2p messages whose meters match, at a go-ethereum node with this metrics port."""
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/debug/metrics") as response:
        meters = json.load(response)
    return sum(meters[name] for name in meters if re.fullmatch(rf"p2p/{pattern}\.count", name))


class Running(Protocol):
    """A node or another program whose process is running."""

    name: str
    process: subprocess.Popen


def settle(*programs: Running, seconds: float = 0.5) -> None:
    """Waits until no program has background work left, such as its start-up, indexing or compaction."""

    def are_idle() -> bool:
        before = {one.process.pid: cpu_seconds(one.process.pid) for one in programs}
        time.sleep(seconds)
        return all(cpu_seconds(pid) - cpu < seconds / 50 for pid, cpu in before.items())

    wait_for(are_idle, f"no background work at {', '.join(one.name for one in programs)}", 1800, 0)


class Stopwatch:
    """Wall-clock and CPU time without start-up. It starts once the programs are idle, so give them their work afterwards.

    A JSON-RPC response doesn't mark the end of start-up: go-ethereum loads its KZG trusted setup in the background for seconds.
    """

    def __init__(self, *programs: Running) -> None:
        settle(*programs)
        self.excluded = {one.process: cpu_seconds(one.process.pid) for one in programs}
        self.began = time.monotonic()

    def elapsed(self) -> float:
        return time.monotonic() - self.began

    def cpu(self, program: Running) -> float:
        """The CPU time of the program's current process. One that was restarted during the measurement counts in full."""
        return cpu_seconds(program.process.pid) - self.excluded.get(program.process, 0)


class Node:
    """A process that answers JSON-RPC."""

    def __init__(self, name, folder):
        self.name = name
        self.address = "127.0.0.1"
        self.folder = os.path.join(folder, name)
        os.makedirs(self.folder, exist_ok=True)
        self.port, self.http, self.engine = free_port(), free_port(), free_port()
        self.secret = os.path.join(folder, name + ".jwt")
        self.log = os.path.join(folder, name + ".log")
        self.process = None

    def launch(self, command, seconds=30):
        self.command = command
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_for(self.is_up, f"{self.name} answers", seconds, 0.05)
        return self

    def is_up(self):
        assert self.process.poll() is None, f"{self.name} has ended:\n{self.tail()}"
        try:
            return bool(self.call("eth_blockNumber"))
        except OSError:
            return False

    def call(self, method, *parameters):
        return self.calls([(method, *parameters)])[0]

    def calls(self, calls):
        """The results of several calls, each a method with its parameters."""
        results = []
        for start in range(0, len(calls), 100):
            part = calls[start : start + 100]
            body = [{"jsonrpc": "2.0", "id": index, "method": one[0], "params": one[1:]} for index, one in enumerate(part)]
            request = urllib.request.Request(
                f"http://{self.address}:{self.http}", json.dumps(body).encode(), {"Content-Type": "application/json"}
            )
            with urllib.request.urlopen(request, timeout=60) as response:
                answers = sorted(json.load(response), key=lambda answer: answer["id"])
            for one, answer in zip(part, answers):
                if "error" in answer:
                    raise RuntimeError(f"{self.name} {one[0]}: {answer['error']}")
                results.append(answer["result"])
        return results

    def block(self, number="latest"):
        return self.call("eth_getBlockByNumber", number, False)

    @property
    def height(self):
        return int(self.call("eth_blockNumber"), 16)

    @property
    def enode(self):
        return self.call("admin_nodeInfo")["enode"]

    def receipt(self, tx):
        # geth says so while it indexes.
        try:
            return self.call("eth_getTransactionReceipt", tx)
        except RuntimeError:
            return None

    def peer_count(self):
        return int(self.call("net_peerCount"), 16)

    def peers(self):
        return [peer["name"] for peer in self.call("admin_peers")]

    def text(self):
        with open(self.log, errors="replace") as log:
            return log.read()

    def tail(self, count=15):
        return "\n".join(self.text().splitlines()[-count:])

    def kill(self):
        """SIGKILL: the process can do nothing about it. `launch(command)` starts it again."""
        self.process.kill()
        self.process.wait()

    def cpu(self):
        """The seconds of CPU time that the process has taken."""
        return cpu_seconds(self.process.pid)

    def memory(self):
        """The peak of its memory in MiB."""
        with open(f"/proc/{self.process.pid}/status") as status:
            return int(re.search(r"VmHWM:\s+(\d+)", status.read()).group(1)) / 1024

    def stop(self, seconds=20):
        if self.process is None or self.process.poll() is not None:
            return
        self.process.terminate()
        try:
            self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()


class Network:
    """Nodes in one folder. They are stopped at the end of a `with` statement; if it fails, their last lines are shown."""

    def __init__(self, folder, starling=None, geth=None):
        self.folder, self.starling, self.geth = folder, starling, geth
        self.nodes = []
        self.programs = []
        self.start_seconds = 30
        self.started = time.monotonic()

    def __enter__(self):
        # So that the nodes are stopped too.
        signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
        return self

    def __exit__(self, kind, *_):
        if kind not in (None, KeyboardInterrupt):
            for node in self.nodes:
                print(f"--- {node.name}\n{node.tail()}", flush=True)
        for node in reversed(self.nodes):
            node.stop()
        for program in self.programs:
            program.terminate()
            program.wait()

    def start_program(self, name):
        """Starts a program of Examples that nodes use. Returns the path of its socket."""
        path = os.path.join(self.folder, Path(name).stem + ".sock")
        self.programs.append(subprocess.Popen([sys.executable, str(EXAMPLES / name), path], stdout=subprocess.DEVNULL))
        wait_for(lambda: os.path.exists(path), f"{name} listens", 30)
        return path

    def ok(self, text):
        print(f"ok   {time.monotonic() - self.started:5.1f} s  {text}", flush=True)

    def write(self, name, content):
        path = os.path.join(self.folder, name)
        with open(path, "w") as file:
            file.write(content if isinstance(content, str) else json.dumps(content))
        return path

    def geth_version(self):
        version = subprocess.run([self.geth, "version"], capture_output=True, text=True, check=True).stdout
        return re.search(r"^Version: (\S+)", version, re.MULTILINE).group(1)

    def new_node(self, name):
        node = Node(name, self.folder)
        self.nodes.append(node)
        return node

    def start_starling(self, name, genesis, *options, engine=False):
        node = self.new_node(name)
        command = [self.starling, "node", "--genesis", genesis, "--datadir", node.folder]
        command += ["--addr", "127.0.0.1", "--port", str(node.port), "--http.port", str(node.http), *options]
        if engine:
            command += ["--engine-port", str(node.engine), "--jwt-secret", node.secret]
        return node.launch(command, self.start_seconds)

    def start_geth(self, name, genesis, *options, network_id, bootnodes="", is_archive=False, has_websocket=False):
        """With `is_archive` it traces old blocks too."""
        node = self.new_node(name)
        scheme = ["--state.scheme", "hash"] if is_archive else []
        subprocess.run([self.geth, "--datadir", node.folder, *scheme, "init", genesis], capture_output=True, check=True)
        options = [*options, *scheme, *(["--gcmode", "archive"] if is_archive else [])]
        # The only way to make geth listen on one address.
        listen = f'[Node.P2P]\nListenAddr = "127.0.0.1:{node.port}"\nBootstrapNodesV5 = []\n'
        config = self.write(name + ".toml", listen)
        command = [self.geth, "--config", config, "--datadir", node.folder, "--networkid", str(network_id)]
        command += ["--syncmode", "full", "--nat", "none", "--netrestrict", "127.0.0.0/8", "--bootnodes", bootnodes]
        command += ["--ipcdisable", "--authrpc.port", str(node.engine), "--authrpc.jwtsecret", node.secret]
        command += ["--cache", "128", "--http", "--http.port", str(node.http)]
        command += ["--http.api", "admin,eth,net,debug,txpool", *options]
        if has_websocket:
            command += ["--ws", "--ws.port", str(node.http)]
        if not bootnodes:
            command.append("--nodiscover")
        return node.launch(command, self.start_seconds)

#!/usr/bin/env python3
"""Traces, as other programs read them.

    ./Tools/interop trace-tools             cryo, ethereum-etl and eth-ape against `starling dev` and a cluster (root)
    ./Tools/interop tracers --geth PATH     the tracers equal go-ethereum's on the execution-apis chain

trace-tools also lets Wake and ape-foundry launch `starling dev` as anvil.
The tools need conflicting packages, so each is installed into its own environment in .build.
"""

import argparse
import csv
import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import vyper

from nodes import VECTORS, Network, Node, wait_for

SUPPORT = Path(__file__).resolve().with_name("support")
ROOT = SUPPORT.parents[3]
PACKAGES = {
    "cryo": ["--only-binary", "cryo", "cryo==0.3.2"],
    "etl": ["ethereum-etl==2.4.2", "setuptools<81"],
    "ape": ["eth-ape==0.8.52"],
    "foundry": ["eth-ape==0.8.51", "ape-foundry==0.8.12"],
    "wake": ["eth-wake==4.22.2"],
}
TRACERS: list[dict[str, Any]] = [
    {"tracer": "flatCallTracer"},
    {"tracer": "flatCallTracer", "tracerConfig": {"convertParityErrors": True, "includePrecompiles": True}},
    {"tracer": "muxTracer", "tracerConfig": {"flatCallTracer": {}, "callTracer": {"withLog": True}, "4byteTracer": {}, "noopTracer": {}}},
    {"enableMemory": True, "enableReturnData": True},
]
DATASETS = ["traces", "contracts", "native_transfers", "balance_diffs", "code_diffs", "nonce_diffs", "storage_diffs", "vm_traces"]


def python_of(tool: str) -> Path:
    return ROOT / ".build/trace-tools" / tool / "bin/python"


def install() -> None:
    for tool, packages in PACKAGES.items():
        if not python_of(tool).exists():
            subprocess.run([sys.executable, "-m", "venv", python_of(tool).parents[1]], check=True)
        subprocess.run([python_of(tool), "-m", "pip", "install", "--quiet", "--no-compile", *packages], check=True)


def run(tool: str, directory: Path, *arguments: str, **variables: str) -> None:
    environment = {**os.environ, "APE_DATA_FOLDER": str(directory / "ape"), **variables}
    done = subprocess.run([python_of(tool), *arguments], cwd=directory, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{tool} failed with status {done.returncode}:\n{done.stdout}\n{done.stderr}"


def rows(directory: Path, pattern: str) -> list[dict[str, str]]:
    return [row for path in directory.glob(pattern) for row in csv.DictReader(path.read_text().splitlines())]


def check_tools(network: Network, node: Node) -> None:
    url, directory = f"http://127.0.0.1:{node.http}", Path(node.folder)
    compiled = vyper.compile_code((SUPPORT / "Traced.vy").read_text(), output_formats=["abi", "bytecode"])
    run("ape", directory, str(SUPPORT / "traces_ape.py"), json.dumps({"url": url, **compiled}))
    network.ok(f"{node.name}: eth-ape shows call trees and revert reasons, and replays a vmTrace")

    head = node.height
    expected = node.call("trace_filter", {"toBlock": hex(head)})
    # One of its pinned dependencies imports a function that Python 3.11 has removed.
    etl = ["-c", "import inspect; inspect.getargspec = inspect.getfullargspec; import ethereumetl.__main__"]
    run("etl", directory, *etl, "export_traces", "-s", "0", "-e", str(head), "-p", url, "-o", "parity.csv")
    run("etl", directory, *etl, "export_geth_traces", "-s", "1", "-e", str(head), "-p", url, "-o", "geth.json")
    run("etl", directory, *etl, "extract_geth_traces", "-i", "geth.json", "-o", "geth.csv")
    columns = ("block_number", "trace_address", "trace_type", "from_address", "to_address", "input")
    parity, geth = (sorted([row[name] for name in columns] for row in rows(directory, file)) for file in ("parity.csv", "geth.csv"))
    assert parity == geth and len(parity) == len(expected) >= 7, (parity, geth)
    network.ok(f"{node.name}: ethereum-etl exports the same {len(parity)} traces in both formats")

    # cryo sometimes crashes after it has finished, so the interpreter's shutdown is skipped.
    freeze = "import cryo, json, os, sys; cryo.freeze(sys.argv[1], **json.loads(sys.argv[2])); os._exit(0)"
    work = next(trace for trace in expected if trace["subtraces"] == 4)
    call = {"blocks": [str(head)], "contract": [work["action"]["to"]], "call_data": [work["action"]["input"]]}
    jobs = [(name, selection) for name in DATASETS for selection in ({"blocks": [f"0:{head + 1}"]}, {"txs": [work["transactionHash"]]})]
    for index, (name, selection) in enumerate([*jobs, ("trace_calls", call)]):
        options = {"rpc": url, "file_format": "csv", "output_dir": f"cryo{index}", **selection}
        run("cryo", directory, "-c", freeze, name, json.dumps(options))
        found = rows(directory, f"cryo{index}/*.csv")
        assert found, f"cryo's {name} is empty for {selection}"
        assert name != "traces" or len(found) == (len(expected) if "blocks" in selection else 6), found
        assert name != "storage_diffs" or [int(row["to_value"], 16) for row in found] == [7], found
    network.ok(f"{node.name}: cryo extracts {len(DATASETS) + 1} trace datasets")


def launchers(network: Network) -> None:
    directory = Path(network.folder) / "launchers"
    directory.mkdir()
    anvil = directory / "anvil"
    anvil.write_text(f'#!/bin/sh\nexec {shlex.quote(str(network.starling))} dev --client-version anvil/starling --chain-id 31337 "$@"\n')
    anvil.chmod(0o755)
    compiled = vyper.compile_code((SUPPORT / "Traced.vy").read_text(), output_formats=["abi", "bytecode"])
    variables = {"PATH": f"{directory}:{os.environ['PATH']}", "HOME": str(directory), "TRACED": json.dumps(compiled)}
    for name in ("wake", "ape"):
        shutil.copy(SUPPORT / f"launch_{name}.py", directory / f"test_{name}.py")
    run("wake", directory, str(python_of("wake").with_name("wake")), "test", "test_wake.py", **variables)
    network.ok("Wake launches dev, and passes its suite")
    ape = str(python_of("foundry").with_name("ape"))
    run("foundry", directory, ape, "test", "--network", "ethereum:local:foundry", "test_ape.py", **variables)
    network.ok("ape-foundry launches dev, and passes its suite")


def tools(network: Network) -> None:
    launchers(network)
    dev = network.new_node("dev")
    check_tools(network, dev.launch([network.starling, "dev", "-p", str(dev.http)]))
    assert "console.log: total is 7" in dev.text()
    dev.stop()
    cluster = network.new_node("cluster")
    cluster.launch([network.starling, "cluster", "--nodes", "2", "--block-time", "1", "--http.port", str(cluster.http)], 120)
    wait_for(lambda: cluster.height > 0, "the cluster produces blocks")
    check_tools(network, cluster)


def check_balances(node: Node, geth: Node, number: int) -> None:
    """A block's state diffs, rewards and withdrawals must lead from go-ethereum's balances before it to those after it."""
    changes: list[tuple[str, int]] = []
    for replay in node.call("trace_replayBlockTransactions", hex(number), ["stateDiff", "vmTrace"]):
        for address, diff in replay["stateDiff"].items():
            if (balance := diff["balance"]) != "=":
                change = balance.get("*") or {"from": balance.get("-", "0"), "to": balance.get("+", "0")}
                changes.append((address, int(change["to"], 16) - int(change["from"], 16)))
    rewards = [trace["action"] for trace in node.call("trace_block", hex(number)) if trace["type"] == "reward"]
    changes += [(reward["author"], int(reward["value"], 16)) for reward in rewards]
    block = geth.block(hex(number))
    changes += [(entry["address"], int(entry["amount"], 16) * 10**9) for entry in block.get("withdrawals", [])]
    for address in {block["miner"], *dict(changes)}:
        before, after = (int(geth.call("eth_getBalance", address, hex(height)), 16) for height in (number - 1, number))
        assert after - before == sum(wei for owner, wei in changes if owner == address), f"block {number}, {address}"


def tracers(network: Network) -> None:
    chain = VECTORS / "02b-execution-apis-chain"
    if not chain.is_dir():
        print("SKIPPED: tracers: no vectors")
        return
    genesis, blocks = str(chain / "genesis.json"), str(chain / "chain.rlp")
    command = [network.starling, "db", "import", "--genesis", genesis, "--datadir", f"{network.folder}/node", blocks]
    subprocess.run(command, check=True, capture_output=True)
    node = network.start_starling("node", genesis, "--nodiscover", "--rpc.evmtimeout", "60s", engine=True)
    geth = network.start_geth("geth", genesis, network_id=int(node.call("net_version")), is_archive=True)
    geth.call("admin_importChain", blocks)
    assert geth.block()["hash"] == node.block()["hash"]
    numbers = range(1, node.height + 1)
    for options in TRACERS:
        calls: list[tuple[Any, ...]] = [("debug_traceBlockByNumber", hex(number), options) for number in numbers]
        calls += [("debug_traceTransaction", sent, options) for sent in node.block()["transactions"]]
        # Creations that revert, halt, self-destruct, and reach a precompile with each kind of call.
        codes = ["0x60015ffd", "0xfe", "0x01", "0x5f56", "0x33ff", *(f"0x5f5f5f5f5f60045a{opcode}" for opcode in ("f1", "f2", "f4", "fa"))]
        calls += [("debug_traceCall", {"data": code, "gas": "0x20000"}, "latest", options) for code in codes]
        for call in calls:
            ours, theirs = node.call(*call), geth.call(*call)
            assert ours == theirs, f"{call}:\n{str(ours)[:2000]}\n{str(theirs)[:2000]}"
        network.ok(f"{len(numbers)} blocks have the same traces with {json.dumps(options)}")
    for number in numbers:
        check_balances(node, geth, number)
    network.ok("state diffs and rewards add up to go-ethereum's balances")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["trace-tools", "tracers"])
    parser.add_argument("--starling", required=True)
    parser.add_argument("--geth", default=os.environ.get("TEST_STARLING_GETH"))
    parser.add_argument("--installed", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.what == "tracers" and not options.geth:
        parser.error("tracers needs --geth")
    if options.what == "trace-tools" and not options.installed:
        if os.geteuid() != 0:
            print("SKIPPED: trace-tools: needs root for a network namespace")
            return
        install()
        # eth-ape knows public JSON-RPC endpoints, so the tools get no network once they are installed.
        os.execv(ROOT / "Tools/Testing/isolate", ["isolate", sys.executable, *sys.argv, "--installed"])
    with tempfile.TemporaryDirectory() as directory, Network(directory, options.starling, options.geth) as network:
        (tracers if options.what == "tracers" else tools)(network)
    print(f"{options.what}: passed")


if __name__ == "__main__":
    main()

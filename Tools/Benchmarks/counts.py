"""Counts the instructions of the hottest paths with callgrind, and fails if one is more than 3 % away from its saved count.

A count has all that a path's functions call, over one whole run of the integration tier's release build. It doesn't
depend on the machine's load or on its processor: valgrind shows the same processor on every x86-64 with AVX2. It does depend on the
compiler and the libraries; with others than those of the saved counts nothing is compared.
"""

import argparse
import difflib
import json
import platform
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.request
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
SAVED = HERE / "counts.json"
TOLERANCE = 0.03

# The run of each path, and the functions by which it is entered, as `swift demangle --simplified` names them.
PATHS = {
    "frames sealed and opened": ("gossip", ["PeerConnection.send(_:now:)", "PeerConnection.receive(_:now:)"]),
    "discovery's datagrams": ("gossip", ["NodeDiscovery.receive(_:from:now:)"]),
    "transactions checked": ("gossip", ["AdmissionJob.run(on:)", "AdmissionJob.takeSnapshot()"]),
    "transactions pooled and gossiped": (
        "gossip",
        ["Transactions.checked(_:index:_:)", "TransactionGossip.receivedTransactions(_:from:pool:now:)"],
    ),
    "compact blocks received and rebuilt": ("gossip", ["BlockGossip.received(_:from:_:)", "BlockGossip.assemble(_:from:_:)"]),
    "blocks built and imported": ("gossip", ["ChainUpdater.importBlocks(_:known:durable:)", "ChainUpdater.perform(_:)"]),
    "roots of the state": ("gossip", ["WorldState.commit()"]),
    "headers served": ("sync", ["ChainServer.answer(to:version:maxBytes:)"]),
    "ranges of the state served": ("sync", ["StateServer.response(to:id:maxBytes:)"]),
    "the EVM": ("contract", ["Machine.run(_:)"]),
}

LINKS = {"delay_ms": [20, 40], "jitter_ms": 0}
SCENARIOS = {
    "gossip": {
        "nodes": 5, "seconds": 16, "start_within": 1, "discovery": "both", "network": LINKS, "blocks": {"signers": 1, "period": 1},
        "transactions": {"mix": "uniform", "per_second": 20, "accounts": 50, "from": 5, "until": 14},
    },
    "sync": {
        "nodes": 2, "seconds": 210, "start_within": 1, "network": LINKS, "blocks": {"signers": 1, "period": 1},
        "newcomers": {"nodes": 1, "at": 200, "accounts": 1000, "slots": 10},
    },
}  # fmt: skip
# `simulate` ends so if a run is too short for a checker.
TOO_SHORT = 5

# A loop; the number of rounds that are left is on the stack.
CONTRACT = (
    "0x6127105b"  # PUSH2 10000, JUMPDEST
    "805f518002016007900481185f52"  # memory[0] = (memory[0] * memory[0] + rounds) / 7 ^ rounds
    "8060ff16805482019055"  # storage[rounds & 255] += rounds
    "600190038060035700"  # PUSH1 1, SWAP1, SUB, DUP1, PUSH1 3, JUMPI, STOP
)

# Nothing of the caller's environment reaches the program. Symbols are bound at the start, not by the path that needs them first.
# RDRAND and RDSEED are what OpenSSL could still see of the real processor.
# Without fast bins, a path doesn't merge the memory that others have freed.
ENVIRONMENT = {
    "SWIFT_DETERMINISTIC_HASHING": "1",
    "LD_BIND_NOW": "1",
    "OPENSSL_ia32cap": "~0x4000000000000000:~0x40000",
    "GLIBC_TUNABLES": "glibc.malloc.mxfast=0",
}

# Three searches aren't counted, because unrelated code changes them: that of Swift's runtime among all conformances of the program
# when one is first needed, the probes in its tables of types, which are hashed by address, and the allocator's among free memory.
UNCOUNTED = ["swift_conformsToProtocolMaybeInstantiateSuperclasses(*, bool)", "*HashMapElementWrapper<*::find<*", "_int_malloc"]
OPTIONS = [*(f"--toggle-collect={function}" for function in UNCOUNTED), "--collect-atstart=yes", "--vgdb=no"]

# Instructions by caller and callee.
Calls = Counter[tuple[str, str]]


def output(*command: str | Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, cwd=ROOT).stdout.strip()


def tools() -> dict[str, str]:
    """All that counts depend on beside the sources."""
    features = set(Path("/proc/cpuinfo").read_text(encoding="utf-8").split()) & {"avx2", "bmi2"}
    return {name: output("pkg-config", "--modversion", name) for name in ("libsecp256k1", "snappy")} | {
        # Without the last number, which each security update changes.
        "libcrypto": output("pkg-config", "--modversion", "libcrypto").rpartition(".")[0],
        "swift": subprocess.run(["swift", "--version"], capture_output=True, text=True, check=True).stdout.splitlines()[0],
        "libc": " ".join(platform.libc_ver()),
        "valgrind": output("valgrind", "--version"),
        "processor": " ".join([platform.machine(), *sorted(features)]),
    }


def read_calls(profile: str) -> Calls:
    """Reads callgrind's format (its manual, chapter 3): a name is given once with a number, and a call's cost is on the next line."""
    names: dict[str, str] = {}
    numbered: Calls = Counter()
    current = {"fn": "", "cfn": ""}
    for kind, number, name, cost in re.findall(r"^(?:(c?fn)=(\(\d+\)) ?(.*)|calls=.*\n\S+ (\d+))$", profile, re.MULTILINE):
        if kind:
            current[kind] = number
            names.setdefault(number, name)
        else:
            numbered[current["fn"], current["cfn"]] += int(cost)
    command = ["swift", "demangle", "--simplified"]
    plain = subprocess.run(command, input="\n".join(names.values()), stdout=subprocess.PIPE, text=True, check=True).stdout
    names = dict(zip(names, (name.removeprefix("specialized ") for name in plain.splitlines()), strict=True))
    calls: Calls = Counter()
    for (caller, callee), cost in numbered.items():
        calls[names[caller], names[callee]] += cost
    return calls


def count(path: str, calls: Calls) -> int:
    """The instructions of a path. Its functions' calls of each other are in their callers' counts already."""
    run, functions = PATHS[path]
    called = {callee for _, callee in calls}
    for function in functions:
        if function not in called:
            similar = ", ".join(difflib.get_close_matches(function, called, 4)) or "none"
            raise LookupError(
                f"The run '{run}' has no call of {function}, for '{path}'. If it was renamed or inlined, mend PATHS in "
                f"Tools/Benchmarks/counts.py. Similar functions: {similar}."
            )
    return sum(cost for (caller, callee), cost in calls.items() if callee in functions and caller not in functions)


def call_contract(url: str) -> None:
    address = "0x" + "c0de" * 10
    call = {"jsonrpc": "2.0", "id": 1, "method": "eth_call", "params": [{"to": address}, "latest", {address: {"code": CONTRACT}}]}
    request = urllib.request.Request(url, json.dumps(call).encode(), {"Content-Type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=300) as response:
        if "result" not in (answer := json.load(response)):
            raise RuntimeError(f"The contract's call has failed: {answer}")


def profile(run: str, folder: Path) -> Calls:
    """One run under callgrind."""
    command = [
        shutil.which("valgrind") or "valgrind",
        "--quiet",
        "--tool=callgrind",
        *OPTIONS,
        f"--callgrind-out-file={run}.out",
        "./starling",
    ]
    if run in SCENARIOS:
        (folder / f"{run}.json5").write_text(json.dumps(SCENARIOS[run]), encoding="utf-8")
        command += ["simulate", f"{run}.json5", "--crypto", "real", "--quiet"]
    else:
        # Under valgrind, the call exceeds the default timeout on a slow machine.
        command += ["dev", "--port", "0", "--rpc.evmtimeout", "0s"]
    environment, said = ENVIRONMENT | {"LD_PRELOAD": "./sigsuspend.so"}, ""
    with subprocess.Popen(
        command, cwd=folder, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ) as process:
        for line in process.stdout or []:
            said += line
            if run not in SCENARIOS and (url := re.search(r"http://127\.0\.0\.1:\d+", line)):
                try:
                    call_contract(url[0])
                finally:
                    process.terminate()
                said += process.communicate()[0]
                break
    if process.returncode not in (0, TOO_SHORT):
        raise RuntimeError(f"The run '{run}' has ended with the status {process.returncode}:\n{said}")
    return read_calls((folder / f"{run}.out").read_text(encoding="utf-8"))


def measure(program: Path) -> dict[str, int]:
    """The count of each path."""
    with tempfile.TemporaryDirectory() as name, ThreadPoolExecutor() as pool:
        folder = Path(name)
        # valgrind 3.19 can't read the compiler's debug information, and needs only the symbols.
        output("objcopy", "--strip-debug", program, folder / "starling")
        output("clang", "-shared", "-fPIC", "-o", folder / "sigsuspend.so", HERE / "sigsuspend.c")
        runs = {run: pool.submit(profile, run, folder) for run in dict.fromkeys(run for run, _ in PATHS.values())}
        return {path: count(path, runs[run].result()) for path, (run, _) in PATHS.items()}


def judge(counts: dict[str, int], saved: dict[str, int]) -> list[str]:
    """Prints the table. Returns a sentence for each count that isn't as saved."""
    wrong = [f"'{path}' has a saved count, and is no path any more." for path in saved if path not in counts]
    print(f"{'instructions':38}{'now':>14}{'saved':>14}")
    for path, now in counts.items():
        if path not in saved:
            print(f"{path:38}{now:14,}")
            wrong.append(f"'{path}' has no saved count.")
            continue
        change = (now - saved[path]) / saved[path]
        print(f"{path:38}{now:14,}{saved[path]:14,}{100 * change:+8.2f} %")
        if abs(change) > TOLERANCE:
            wrong.append(
                f"'{path}' takes {100 * abs(change):.1f} % {'more' if change > 0 else 'fewer'} instructions than were saved."
            )
    return wrong


def check(measured: Callable[[], dict[str, int]], used: dict[str, str], saves: bool) -> int:
    """Compares the counts that are measured with these tools, or saves them. Returns the exit status."""
    saved = json.loads(SAVED.read_text(encoding="utf-8"))
    others = [
        f"{name} is {value}, not {saved['tools'].get(name)}" for name, value in used.items() if value != saved["tools"].get(name)
    ]
    if others and not saves:
        print(f"SKIPPED: the instruction counts: the saved counts were made with other tools: {'; '.join(others)}")
        return 0
    counts = measured()
    wrong = judge(counts, saved["counts"])
    if saves:
        SAVED.write_text(json.dumps({"tools": used, "counts": counts}, indent=2) + "\n", encoding="utf-8")
        print("counts: saved in Tools/Benchmarks/counts.json")
    elif wrong:
        print(
            *wrong, "If that is intended, or a gain to keep, run `./Tools/bench counts --save` and commit the counts.", sep="\n"
        )
        return 1
    return 0


def built() -> Path:
    """Builds the integration tier's binary. It exports internal symbols for the tests, which affects the counts."""
    subprocess.run([ROOT / "Tools/test", "--integration", "--only", "build"], check=True)
    return ROOT / ".build/integration/release/starling"


def main() -> int:
    parser = argparse.ArgumentParser(
        "./Tools/bench counts", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--save", action="store_true", help="the counts of this run are the saved ones from now on")
    parser.add_argument(
        "--program", type=lambda path: Path(path).resolve(), help="the binary of `./Tools/test --integration`; by default it is built"
    )
    given = parser.parse_args()
    subprocess.run([ROOT / "Tools/setup", "valgrind=valgrind"], check=True)
    return check(lambda: measure(given.program or built()), tools(), given.save)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (LookupError, RuntimeError, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"counts: {error}")

"""The parts of each test tier."""

import os
import shlex
import subprocess
import time
from collections.abc import Callable
from dataclasses import replace

import modules
from builds import LOW_PRIORITY, QUICK, RELEASE, Build
from part import ALONE, MIXED, ROOT, WAITS, Part
from scheduler import succeeds_in_isolation

# Arguments of Tools/setup. A test that lacks one of these fails, or reports a skip.
DEFAULT_PACKAGES: str = "python3-venv=ensurepip"
NETWORK_PACKAGES: str = f"{DEFAULT_PACKAGES} libcurl4=/usr/lib/*/libcurl.so.4 iproute2=ip nodejs=node fish=fish"
INTEGRATION_PACKAGES: str = f"""
    {NETWORK_PACKAGES} nftables=/usr/sbin/nft conntrack=/usr/sbin/conntrack curl=curl procps=ps chromium=chromium valgrind=valgrind
    binutils=strip dpkg-dev=dpkg-shlibdeps systemd=systemd-analyze man-db=man bind9-libs=/usr/lib/*/libns-9 openssl=openssl
"""
# quic.py uses private names of this version of aioquic.
PYTHON_PACKAGES: list[str] = ["ckzg>=2.1", "py_ecc>=8", "pyd3tn", "coincurve", "cramjam", "safe-pysha3", "vyper", "aioquic==1.10.0"]
# The examples that CI runs as processes. Those that a test module imports are compiled with it.
DEFAULT_PROGRAMS: list[str] = ["lottery"]
INTEGRATION_PROGRAMS: list[str] = [
    *DEFAULT_PROGRAMS, "chat", "crawler", "hotstuff", "key-value", "own-chain", "rotation", "stake", "starling-group-chat",
]
# For the scripts of Tests/Interop that need no package. {python} finds the library by itself.
PLAIN_PYTHON: str = f"env PYTHONPATH={shlex.quote(str(ROOT))}/Tests/Interop/library python3"
FLOOR: str = "{products}/starling-bench-floor"
# Selects every example and tool in Package.swift.
ALL_PROGRAMS: list[str] = ["programs"]
# No part runs the program of Tools/bench, but it must compile.
NIGHTLY_PROGRAMS: list[str] = [*ALL_PROGRAMS, "bench"]


def checks(build: Build) -> list[Part]:
    """The default tier's parts other than Swift tests."""
    return [
        Part("lint", ["Tools/lint"], needs=()),
        Part("scripts", ["Tests/Scripts/run"], needs=()),
        # The build resolves indirect dependencies, which lint can't see before it.
        Part("pinned versions", ["python3", "Tools/Conventions/check.py", "pinned_versions"]),
        replace(build.script("main uses", PLAIN_PYTHON + " Tests/Interop/tests/main_uses.py {starling}", WAITS), uses_network=True),
        build.script("scenario steady", "{starling} simulate steady --nodes 5 --quiet"),
        build.script("scenario agreement", "{starling} simulate agreement --consensus qbft --quiet"),
        build.script("scenario state-sync", "{starling} simulate state-sync --quiet"),
        build.script(
            "chaos configurations",
            "{starling} chaos --profile configurations --seeds 3..4 --jobs 1 --no-shrink"
            " --features qbft,star,invitations,empty-block-period,votes",
        ),
    ]


def no_routers() -> str:
    nat = "add table inet probe; add chain inet probe nat { type nat hook postrouting priority 0; }"
    return "" if succeeds_in_isolation("nft", nat) else "needs root, network namespaces and nftables"


def no_quic() -> str:
    return subprocess.run([ROOT / "Tools/setup", "--check-quic"], capture_output=True, text=True, check=False).stdout.strip()


def no_geth() -> str:
    return "" if os.environ.get("TEST_STARLING_GETH") else "only with TEST_STARLING_GETH, the path of a geth binary"


def interop(name: str, line: str, cores: float = MIXED, obstacle: Callable[[], str] | None = None) -> Part:
    return replace(RELEASE.script(name, line, cores), needs=("build", "pip"), uses_network=True, obstacle=obstacle)


def geth() -> Part:
    part = interop("geth", "{python} Tests/Interop/geth.py {starling}", obstacle=no_geth)
    return replace(part, environment={**part.environment, "STARLING_GETH": os.environ.get("TEST_STARLING_GETH", "")})


def block_trees(name: str, options: str) -> Part:
    return interop(name, f"env PYTHONPATH=Tests/Interop/tests {{python}} -m block_trees --starling {{starling}} {options}", 1)


def mistakes(name: str, options: str, cores: float) -> Part:
    return RELEASE.script(name, f"Tests/Mistakes/run.py {options} --profile {RELEASE.profile}", cores)


def integration_scripts(kills: int) -> list[Part]:
    """Parts that wait come first, and the longest first within each kind. `dns` and `docs` create their own namespaces."""
    run = "{python} Tests/Interop/tests/"
    return [
        Part("nginx", ["Tests/Interop/nginx"], needs=(), cores=WAITS),
        RELEASE.script("docs", "Tests/Docs/run {starling}", 1),
        interop("browser", "Tests/Browser/run {starling}"),
        interop("web3", f"Tests/Interop/run {{starling}} 1000 {kills}"),
        interop("permissioning", run + "permissioning.py permissioning --starling {starling}", WAITS, no_routers),
        interop("history shards", run + "history.py {starling}", WAITS, no_routers),
        interop("proof of stake", run + "proof_of_stake.py {starling}", WAITS, no_routers),
        geth(),
        interop("torrents", run + "bittorrent.py bittorrent --only own,sources,restrict,replay --starling {starling}", WAITS, no_routers),
        interop("faults", run + "laboratory.py laboratory --starling {starling}", WAITS),
        interop("membership", run + "membership.py {starling} 1 1", WAITS),
        interop("verdicts", run + "verdicts.py {starling}", WAITS),
        interop("blobs", run + "blobs.py {starling}", WAITS),
        interop("controls", run + "controls.py {starling}", WAITS),
        interop("replay", run + "replay.py {starling} equal 4"),
        interop("engine", "{python} Tests/Interop/engine.py {starling}", WAITS),
        interop("amsterdam", run + "amsterdam.py {starling}", WAITS),
        RELEASE.script("dns", PLAIN_PYTHON + " Tests/Interop/dns.py {starling}", WAITS),
        replace(interop("history mirror", run + "history_mirror.py {starling}"), needs=("build", "pip", "nginx")),
        replace(interop("shared RPC", run + "shared_rpc.py {starling}"), needs=("build", "pip", "nginx")),
        interop("network check", run + "network_check.py {starling}", obstacle=no_routers),
        interop("damage", run + "damage.py {starling} 30 3"),
        interop("reach", run + "reach.py reach --only checks,hosts,library --starling {starling}", WAITS, no_routers),
        interop("transports", run + "transports.py transports --only ports,mixed,replay,guards --starling {starling}", WAITS, no_quic),
        interop("fixture checker tests", "{python} Tools/Conformance/test_fixtures.py"),
        interop("aioquic", run + "quic.py {starling}", WAITS, no_quic),
        interop("resume", run + "resume.py {starling}", WAITS),
        interop("low disk", "unshare --mount " + run + "low_disk.py {starling}", obstacle=no_routers),
        interop("https", run + "https_rpc.py {starling}", WAITS),
        interop("signing", run + "signing.py {starling}", WAITS),
        interop("address families", run + "address_families.py {starling}", WAITS, no_routers),
        interop("engine cases", "env PYTHONPATH=Tests/Interop/tests {python} -m engine_cases --starling {starling}", 1),
        block_trees("block trees", "--seconds 60"),
        # In seed 97, restored validators could start a second chain. In 33 a parent is late, and in 87 execution is slow.
        RELEASE.script("custom configurations", "Tests/Interop/tests/custom_configurations {products} 97 33 87"),
        RELEASE.script("proof-of-stake chaos", "env -C .build {starling} chaos --consensus pos --seeds 1..6 --jobs 1 --no-shrink"),
        interop("curves", run + "curves.py {starling}", 1),
        RELEASE.script("package", "Tests/Package/run {starling}"),
        RELEASE.script("random configurations", "{starling} chaos --profile configurations --seeds 21..26 --jobs 1 --no-shrink"),
        *(
            RELEASE.script(
                f"Byzantine {consensus}",
                "{starling} chaos --profile configurations --seeds 1..4 --jobs 1 --no-shrink"
                f" --features {consensus},restores,faulty-validator,keyless-relay",
            )
            for consensus in ["qbft", "clique"]
        ),
        # A restored signer restarts while it waits. The blocks since its first start must still count as evidence.
        RELEASE.script(
            "restarted restore",
            "{starling} chaos --profile configurations --seeds 119 --no-shrink --features clique,sentries,crashes,restores",
        ),
        # The hub admits transactions while it catches up, and no block comes unless it reads their sender's nonce again.
        RELEASE.script(
            "restored hub",
            "{starling} chaos --profile configurations --seeds 2 --no-shrink --features qbft,star,allowlist,validator-keys,snap-sync,"
            "pruning,upload-limit,slow-execution,empty-block-period,free-gas,votes,partitions,restores,faulty-validator",
        ),
        RELEASE.script("dynamic engine", PLAIN_PYTHON + " Tests/Interop/tests/dynamic_engine.py {starling} 1"),
        RELEASE.script("sync recovery", "{starling} simulate sync-recovery --seeds 1..10 --jobs 1 --quiet"),
        RELEASE.script("public network", "{starling} simulate public-network --nodes 20000 --seeds 1..3 --jobs 1"),
        interop("execution fixtures sample", "Tools/conformance fixtures --sample", 1),
    ]


def conformance(suite: str, option: str, variable: str, more: str = "", cores: float = MIXED) -> Part:
    """A suite that needs another project's tests or tool, whose path is in an environment variable."""
    path = os.environ.get(variable, "")
    part = interop(f"conformance {suite}", f"Tools/conformance {suite} {more}", cores, lambda: "" if path else f"only with {variable}")
    return replace(part, command=[*part.command, option, os.path.abspath(path)])


def nightly_scripts() -> list[Part]:
    run = "{python} Tests/Interop/tests/"
    low_priority = shlex.join(LOW_PRIORITY)
    evm = conformance("evm", "--tests", "TEST_STARLING_ETHEREUM_TESTS", "--program {products}/conformance --quick --threads 1", 1)
    networks = conformance("networks", "--go-ethereum", "TEST_STARLING_GETH_SOURCE", cores=WAITS)
    return [
        replace(networks, needs=(), uses_network=False),
        RELEASE.script("last release", "Tests/Library/run examples commands generated", MIXED),
        replace(RELEASE.script("fuzzers build", f"{low_priority} Tools/fuzz --quick --list", MIXED), needs=()),
        RELEASE.package("conformance build", "Tools/Conformance", "conformance"),
        interop("execution fixtures", "Tools/conformance fixtures", 1),
        replace(evm, needs=("conformance build",), uses_network=False),
        mistakes("mistakes", "", 1),
        # Each day has its own seeds.
        block_trees("block trees campaign", f"--seconds 600 --seed {int(time.time()) // 86_400 * 1_000}"),
        RELEASE.script("instruction counts", "Tools/bench counts --program {starling}"),
        # This checks that the benchmarks work and that responses are complete. It asserts no time.
        interop(
            "benchmarks",
            "{python} Tests/Interop/benchmarks/speed.py speed --quick --cache {scratch}/chains --starling {starling} --floor " + FLOOR,
            1,
        ),
        interop("messaging benchmark", "{products}/starling-bench-messaging --quick", 1),
        interop("membership campaign", run + "membership.py {starling} 1 20 4"),
        interop("membership rollbacks", run + "membership.py {starling} rollbacks", WAITS),
        interop("playbooks without transactions", run + "verdicts.py {starling} playbooks"),
        interop("techniques", run + "techniques.py {starling}", WAITS),
        interop("libp2p bridge", "python3 Examples/libp2p-bridge/test_forwarder.py", WAITS),
        conformance("rpc", "--tests", "TEST_STARLING_RPC_TESTS"),
        *(conformance(suite, "--devp2p", "TEST_STARLING_DEVP2P", cores=WAITS) for suite in ("snap", "snap2", "discv4", "discv5")),
        # The tool allows only 2 s for its largest response.
        conformance("eth", "--devp2p", "TEST_STARLING_DEVP2P", cores=ALONE),
    ]


def long_scripts() -> list[Part]:
    """These install packages, measure time or load the whole machine, so each runs alone."""
    lines = {
        "library": "Tests/Library/run chat own_modules exchange documented",
        "gossipsub": "Tools/interop gossipsub",
        "trace tools": "Tools/interop trace-tools",
        "crowd": "Tools/interop transports --only crowd",
        "public transports": "Tools/interop public-transports",
        "bittorrent": "Tools/interop bittorrent",
        "history": "{python} Tests/Interop/tests/history.py {starling} --abrupt --blocks 2000 --file-blocks 256 --holders 20 --seed 2",
        "large history mirror": "{python} Tests/Interop/tests/history_mirror.py {starling} --blocks 20000",
        "history on realistic networks": "Tools/interop history",
        "sync recovery, 500 seeds": "{starling} simulate sync-recovery --seeds 1..500 --quiet",
        "public network, 300 seeds": "{starling} simulate public-network --seeds 1..300",
        "damage, 300 cases": "{python} Tests/Interop/tests/damage.py {starling} 300 50",
        "calibration": "Tools/interop calibrate",
        "a day of chaos": "env -C .build {starling} chaos --seeds 2 --nodes 4 --duration 24h --no-shrink",
        "chaos on processes": "env -C .build {starling} chaos --seeds 1..24 --processes --no-shrink",
        "proof-of-stake campaign": "env -C .build {starling} chaos --consensus pos --seeds 1..500 --no-shrink",
        "proof of stake on processes": "env -C .build {starling} chaos --consensus pos --seeds 1..10 --processes --no-shrink",
        "configurations on processes": "{starling} chaos --profile configurations --seeds 21..40 --processes --no-shrink",
    }
    parts = [replace(RELEASE.script(name, line, ALONE), needs=("build", "pip")) for name, line in lines.items()]
    parts = [replace(part, obstacle=no_quic) if part.name in ("crowd", "public transports") else part for part in parts]
    mixed = [
        interop(f"{case} with geth", f"{{python}} Tests/Interop/tests/proof_of_stake.py {{starling}} --only {case}", ALONE, no_geth)
        for case in ("mixed", "crossing", "past-fork")
    ]
    tracers = interop("tracers", "{python} Tests/Interop/tests/traces.py tracers --starling {starling}", ALONE, no_geth)
    return [*parts, *mixed, tracers, mistakes("all mistakes", "--seconds 300 --misses 2", ALONE)]


def amsterdam_tests() -> list[Part]:
    """Runs `modules.ON_EACH_FORK` again, with Amsterdam's rules in the fixtures."""
    parts = map(RELEASE.module, modules.ON_EACH_FORK)
    fork = {"TEST_STARLING_FORK": "amsterdam"}
    return [replace(part, name=f"{part.name} on Amsterdam", environment={**part.environment, **fork}) for part in parts]


def pip() -> Part:
    return Part("pip", ["Tests/Interop/python", *PYTHON_PACKAGES], needs=(), cores=WAITS)


def default() -> list[Part]:
    return [*QUICK.compile(modules.UNIT + DEFAULT_PROGRAMS), *checks(QUICK), *QUICK.test_modules(modules.UNIT)]


def integration() -> list[Part]:
    names = [name for name in modules.COMPUTE[:1] + modules.NETWORK + modules.COMPUTE[1:] if name not in modules.NIGHTLY]
    tests = [part for part in RELEASE.test_modules(names) if part.name not in modules.NIGHTLY]
    return [*RELEASE.compile(names + INTEGRATION_PROGRAMS), pip(), *tests, *integration_scripts(kills=3)]


def nightly() -> list[Part]:
    names = [name.partition(".")[0] for name in modules.NIGHTLY + modules.ON_EACH_FORK]
    build = RELEASE.compile(names + NIGHTLY_PROGRAMS)
    return [*build, pip(), *nightly_scripts(), *RELEASE.test_modules(modules.NIGHTLY), *amsterdam_tests()]


def long() -> list[Part]:
    scripts = [*integration_scripts(kills=10), *nightly_scripts(), *amsterdam_tests(), *long_scripts()]
    return [*RELEASE.compile(modules.ALL + NIGHTLY_PROGRAMS), pip(), *checks(RELEASE), *RELEASE.test_modules(modules.ALL), *scripts]


def filtered(build: Build, names: list[str], pattern: str) -> list[Part]:
    uses_network = any(name in modules.NETWORK for name in names)
    is_parallel = not any(name in modules.SERIAL for name in names)
    tests = replace(build.swift_tests("tests", pattern, is_parallel), uses_network=uses_network)
    return [*build.compile(names + ALL_PROGRAMS if uses_network else names, with_executables=uses_network), tests]

"""What `starling cluster export` writes passes the engines' checkers, and its command lines make a chain.

    ./Tools/interop export [--to ENGINE] [--consensus qbft] [--topology ring|sentries]

It needs `docker-compose` and `systemd-analyze`, and no engine: each node runs in namespaces of its own, with the name, files and
variables that the exported files ask for. No packet leaves these namespaces.
"""

import argparse
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

import yaml

# Four validators and two other nodes. That is more than a node's bootnodes and itself, so some must be discovered.
ADDRESSES = [f"10.99.0.{number}" for number in range(1, 7)]


@dataclass
class Node:
    name: str
    arguments: list[str]
    files: dict[str, str]
    probes: list[list[str]]


def output(*command: str | Path) -> str:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"{shlex.join(map(str, command))}:\n{done.stdout}")
    return done.stdout


def curl(url: str) -> list[str]:
    return ["curl", "--silent", "--fail", url]


def compose(folder: Path) -> list[Node]:
    model = json.loads(output("docker-compose", "-f", folder / "compose.yaml", "config", "--format", "json"))
    nodes = []
    for name, service in model["services"].items():
        mounts = [(each["target"], model[kind][each["source"]]) for kind in ("configs", "secrets") for each in service[kind]]
        files = {target: Path(source["file"]).read_text() for target, source in mounts}
        nodes.append(Node(name, service["command"], files, [service["healthcheck"]["test"][1:]]))
    return nodes


def kubernetes(folder: Path) -> list[Node]:
    paths = [folder / "secrets.yaml", folder / "network.yaml"]
    said = output(Path(sys.executable).with_name("kubernetes-validate"), "--strict", *paths)
    objects = {(each["kind"], each["metadata"]["name"]): each for path in paths for each in yaml.safe_load_all(path.read_text())}
    assert said.count(" passed ") == len(objects), said
    sets = [each["spec"] for (kind, _), each in objects.items() if kind == "StatefulSet"]

    def selected(labels: dict[str, str]) -> list[str]:
        return [each["serviceName"] for each in sets if labels.items() <= each["template"]["metadata"]["labels"].items()]

    nodes = []
    for address, spec in zip(ADDRESSES, sets, strict=True):
        name, pod = spec["serviceName"], spec["template"]["spec"]
        assert selected(objects["Service", name]["spec"]["selector"]) == [name]
        container, files = pod["containers"][0], {}
        mounts = {each["name"]: each["mountPath"] for each in container["volumeMounts"]}
        for volume in pod["volumes"]:
            if "secret" in volume:
                content = objects["Secret", volume["secret"]["secretName"]]["stringData"]
            else:
                content = objects["ConfigMap", volume["configMap"]["name"]]["data"]
            files |= {f"{mounts[volume['name']]}/{key}": text for key, text in content.items()}
        arguments, fields = container["args"], {"status.podIP": address, "metadata.namespace": "default"}
        for variable in container["env"]:
            value = fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]
            arguments = [word.replace(f"$({variable['name']})", value) for word in arguments]
        ports = {each["name"]: each["containerPort"] for each in container["ports"]}
        gets = [probe["httpGet"] for key, probe in container.items() if key.endswith("Probe")]
        nodes.append(Node(name, arguments, files, [curl(f"http://{address}:{ports[get['port']]}{get['path']}") for get in gets]))
    budget = objects["PodDisruptionBudget", "testnet-signers"]["spec"]
    assert selected(budget["selector"]["matchLabels"]) == [node.name for node in nodes if "--mine" in node.arguments]
    return nodes


def systemd(folder: Path) -> list[Node]:
    nodes = []
    for address in ADDRESSES:
        host = folder / "hosts" / address
        (unit,) = host.glob("*.service")
        said = output("systemd-analyze", "verify", unit, host / "testnet.target")
        assert "testnet" not in said, said
        text = unit.read_text().replace("\\\n", " ")
        text = text.replace("${CREDENTIALS_DIRECTORY}", "/run/credentials")
        installed = {f"/etc/starling/testnet/{path.name}": path for path in [host / "genesis.json", *host.glob("keys/*")]}
        credentials = re.findall(r"LoadCredential=(.*):(.*)", text)
        files = {f"/run/credentials/{name}": installed[path].read_text() for name, path in credentials}
        arguments = re.findall(r"ExecStart=(.*)", text)[0].split()[1:]
        nodes.append(Node(unit.stem, arguments, files, [curl("http://127.0.0.1:6060/health")]))
    return nodes


def make_machines() -> None:
    output("mount", "-t", "tmpfs", "none", "/run")
    Path("/run/hosts").touch()
    output("mount", "--bind", "/run/hosts", "/etc/hosts")
    commands = ["link add hub up type bridge", "address add 10.99.0.254/24 dev hub"]
    for number, address in enumerate(ADDRESSES):
        commands += [f"netns add {address}", f"link add v{number} up master hub type veth peer name eth0 netns {address}"]
        commands += [f"-n {address} {each}" for each in (f"address add {address}/24 dev eth0", "link set eth0 up", "link set lo up")]
    for command in commands:
        output("ip", *command.split())


def inside(address: str) -> list[str]:
    return ["nsenter", f"--net=/run/netns/{address}"]


def start(starling: str, node: Node, address: str, folder: Path) -> subprocess.Popen[bytes]:
    root = folder / node.name
    (root / "var/lib").mkdir(parents=True)
    for path, text in node.files.items():
        (root / path[1:]).parent.mkdir(parents=True, exist_ok=True)
        (root / path[1:]).write_text(text)
    # As in the engines, a name has an address only once its node is started.
    with open("/run/hosts", "a") as hosts:
        print(address, node.name, file=hosts)
    script = 'mount --bind "$0/var/lib" /var/lib && mount -n --bind "$0/run" /run && exec "$@"'
    with (root / "log").open("w") as log:
        return subprocess.Popen([*inside(address), "unshare", "-m", "sh", "-c", script, root, starling, *node.arguments], stderr=log)


def wait_for(condition: Callable[[], bool], what: str, folder: Path) -> None:
    began = time.monotonic()
    while not condition():
        if time.monotonic() - began > 90:
            logs = [f"{path.parent.name}:\n{path.read_text()[-1500:]}" for path in sorted(folder.glob("*/log"))]
            sys.exit("\n".join([*logs, f"not within 90 s: {what}"]))
        time.sleep(1)
    print(f"  {what}", flush=True)


def ask(address: str, method: str, *parameters: object) -> object:
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters})
    return json.loads(output(*inside(address), *curl("http://127.0.0.1:8545"), "--json", body))["result"]


def check(engine: str, starling: str, options: list[str], folder: Path) -> None:
    files = folder / "files"
    own = ["--hosts", ",".join(ADDRESSES), "--executable", starling] if engine == "systemd" else []
    shape = ["--nodes", str(len(ADDRESSES)), "--validators", "4", "--block-time", "1"]
    output(starling, "cluster", "export", "--to", engine, "--output", files, *shape, *own, *options)
    nodes = dict(zip(ADDRESSES, ENGINES[engine](files), strict=True))
    print(f"{engine}: its checker accepts the files", flush=True)
    Path("/run/hosts").write_text("127.0.0.1 localhost\n")
    with ExitStack() as stack:
        processes = []
        for address, node in reversed(nodes.items()):
            processes.append(stack.enter_context(start(starling, node, address, folder)))
            stack.callback(processes[-1].terminate)
            time.sleep(1)
        probes = [inside(address) + probe for address, node in nodes.items() for probe in node.probes]

        def is_healthy() -> bool:
            return all(subprocess.run(probe, capture_output=True, check=False).returncode == 0 for probe in probes)

        def agree(number: object) -> bool:
            blocks = [ask(address, "eth_getBlockByNumber", number, False) for address in ADDRESSES[1:]]
            return blocks[0] is not None and all(block == blocks[0] for block in blocks)

        wait_for(is_healthy, "all probes succeed", folder)
        if "--nodiscover" not in nodes[ADDRESSES[0]].arguments:
            counts = [2 if any(word.startswith("--sentries") for word in node.arguments) else len(nodes) - 1 for node in nodes.values()]
            wait_for(lambda: [ask(each, "net_peerCount") for each in nodes] == list(map(hex, counts)), f"peer counts are {counts}", folder)
        processes[-1].kill()
        last = ADDRESSES[-1]
        url = f"http://{'127.0.0.1' if engine == 'systemd' else nodes[last].name}:8545"
        load = [starling, "load", "--rpc", url, "--key", str(files / "accounts/account1.key"), "--tps", "5", "--duration", "2s"]
        output(*inside(last), *load)
        height = ask(last, "eth_blockNumber")
        wait_for(lambda: agree(height), "without the first signer, the others have one chain with new transactions", folder)


ENGINES = {"compose": compose, "kubernetes": kubernetes, "systemd": systemd}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["export"])
    parser.add_argument("--starling", required=True, type=os.path.abspath)
    parser.add_argument("--to", choices=list(ENGINES))
    parser.add_argument("--is-inside", action="store_true", help=argparse.SUPPRESS)
    given, options = parser.parse_known_args()
    if not given.is_inside:
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", "--mount", sys.executable, *sys.argv, "--is-inside"])
    os.environ["no_proxy"] = "*"
    make_machines()
    for engine in [given.to] if given.to else ENGINES:
        with tempfile.TemporaryDirectory() as folder:
            check(engine, given.starling, options, Path(folder))


if __name__ == "__main__":
    try:
        main()
    except FileNotFoundError as error:
        sys.exit(f"{error.filename} is missing; install it, or choose another engine with --to")
    except KeyboardInterrupt:
        sys.exit(130)

#!/usr/bin/env python3
"""BitTorrent and its DHT on real sockets, in network namespaces. Needs root.

    Tools/interop bittorrent [--only PART,…]

own       a download through the DHT, a resume after SIGKILL, a mirror, hostile torrents, and the dht commands
sources   HTTPS with SSL_CERT_FILE, a UDP tracker, and host names that hang or appear later
restrict  --netrestrict on TCP and UDP, inbound and outbound
replay    the recording of a node that serves the DHT replays
foreign   libtorrent, aria2 and Transmission, with their defaults, each fetch from Starling, and Starling from each
values    immutable values, signed values and providers cross with libtorrent's DHT in both directions
swarm     one seed and 20 downloaders at 1 MB/s each, beside libtorrent
memory    the peak memory of a download of 100 MB and of 1 GB
large     two files of a sparse 458 GB torrent from libtorrent, through one UDP tracker among 164 dead ones, in 256 MiB
"""

import filecmp
import hashlib
import random
import re
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import sparse_torrent
from nodes import Network, settle, wait_for
from sites import Site, run_parts

# Debian's libtorrent bindings belong to the system's interpreter.
SUPPORT = Path(__file__).with_name("support")
LIBTORRENT = ["/usr/bin/python3", str(SUPPORT / "libtorrent_peer.py")]
PORT = 6881


class Program:
    """A process on a site, with its output in a log."""

    count = 0

    def __init__(self, site: Site, *command: object) -> None:
        Program.count += 1
        self.name = f"program{Program.count}"
        self.log = Path(site.host.network.folder, f"{self.name}.log")
        self.process = site.host.start(self.name, *map(str, command))

    @property
    def text(self) -> str:
        return self.log.read_text(errors="replace")

    def says(self, pattern: str, seconds: float = 90) -> re.Match:
        def found() -> re.Match | None:
            has_ended = self.process.poll() is not None
            match = re.search(pattern, self.text)
            assert match or not has_ended, f"{self.process.args} has ended without '{pattern}':\n{self.text[-2000:]}"
            return match

        try:
            return wait_for(found, f"the output has '{pattern}'", seconds, 0.05)
        except AssertionError:
            print(self.text[-2000:], file=sys.stderr)
            raise

    def finish(self, status: int = 0) -> str:
        assert self.process.wait(90) == status, self.text
        return self.text

    @property
    def peak_mebibytes(self) -> int:
        return int(re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())[1]) >> 10

    def interrupt(self, status: int = 0) -> str:
        self.process.send_signal(signal.SIGINT)
        return self.finish(status)


def starling(site: Site, *arguments: object) -> Program:
    return Program(site, site.host.network.starling, *arguments)


def start_trackers(site: Site) -> Program:
    program = Program(site, sys.executable, SUPPORT / "udp_tracker.py")
    program.says("ready")
    return program


def starling_with_names(site: Site, dns: str, *arguments: object) -> Program:
    """Runs Starling with this DNS server, and with the file `hosts` of the network's directory as /etc/hosts."""
    network = site.host.network
    Path(network.folder, "resolv.conf").write_text(f"nameserver {dns}\noptions timeout:30 attempts:5\n")
    Path(network.folder, "hosts").touch()
    script = 'for file in hosts resolv.conf; do mount --bind "$0/$file" "/etc/$file"; done; exec "$@"'
    return Program(site, "unshare", "-m", "sh", "-ec", script, network.folder, network.starling, *arguments)


def make_content(network: Network, sizes: dict[str, int]) -> tuple[Path, Path, str]:
    """Writes a directory, or one file for the name "". Returns its path, its torrent file and its magnet link."""
    path, dice = Path(tempfile.mkdtemp(dir=network.folder), "content"), random.Random(50)
    for name, size in sizes.items():
        (path / name).parent.mkdir(parents=True, exist_ok=True)
        with open(path / name, "wb") as file:
            file.writelines(dice.randbytes(min(1 << 20, size - start)) for start in range(0, size, 1 << 20))
    torrent = path.with_suffix(".torrent")
    link = subprocess.run([network.starling, "torrent", "create", path, "--output", torrent], check=True, capture_output=True, text=True)
    return path, torrent, link.stdout.strip()


MIXED = {"large.bin": 5_000_000, "empty": 0, "sub/näme with spaces": 70_001, "sub/deep/small": 3}


def assert_same(original: Path, directory: Path) -> None:
    files = [path for path in [original, *original.rglob("*")] if path.is_file()]
    assert all(filecmp.cmp(path, directory / path.relative_to(original.parent), shallow=False) for path in files)


def own(network: Network) -> None:
    path, torrent, link = make_content(network, MIXED)
    first, second, third = Site(network), Site(network), Site(network)
    boot, out = ["--dht.bootstrap", f"{first.v4}:{PORT}"], Path(network.folder)
    starling(first, "dht", "serve").says("Serving")
    seed = starling(second, "torrent", "seed", path, *boot, "--max-upload", "2MB/s")
    assert seed.says(r"magnet:\S+")[0] == link

    killed = starling(third, "torrent", "fetch", link, "--dir", out / "resumed", *boot)
    wait_for(lambda: sum(file.stat().st_blocks for file in out.glob("resumed/*/large.bin")) * 512 > 1_500_000, "a part has arrived", 60, 0.02)
    killed.process.kill()
    killed.process.wait()
    have, want = (out / "resumed/content/large.bin").read_bytes(), (path / "large.bin").read_bytes()
    # The first file in the torrent is empty, so the pieces of the second one are aligned.
    kept = sum(1 << 18 for start in range(0, len(want) - (1 << 18), 1 << 18) if have[start:][: 1 << 18] == want[start:][: 1 << 18])
    fetched = float(starling(third, "torrent", "fetch", link, "--dir", out / "resumed", *boot).says(r"([\d.]+) MB downloaded")[1])
    assert_same(path, out / "resumed")
    assert kept > 1e6 and fetched <= (sum(MIXED.values()) - kept) / 1e6 + 0.05, (kept, fetched)
    network.ok(f"a download by magnet link through the DHT resumes after SIGKILL: {kept / 1e6:.1f} MB kept, {fetched} MB fetched")
    seed.interrupt()

    Program(first, sys.executable, SUPPORT / "range_server.py", path.parent, 8000).says("ready")
    mirrors = ["--mirror", f"http://{first.v4}:8000/missing/", "--mirror", f"http://{first.v4}:8000/"]
    starling(third, "torrent", "fetch", torrent, "--dir", out / "mirrored", *mirrors).finish()
    assert_same(path, out / "mirrored")
    stalled = starling(third, "torrent", "fetch", torrent, "--dir", out / "stalled", *mirrors[:2])
    stalled.says("404")
    assert "to resume" in stalled.interrupt(130)
    network.ok("a mirror serves a torrent although another one refuses; a stalled download says why")

    hostile(network, third)
    key = out / "dht.key"
    subprocess.run([network.starling, "key", "generate", key], check=True, capture_output=True)
    for options in ([], ["--key", key]):
        for text in ("first", "second"):
            name = starling(second, "dht", "put", text, *options, *boot).finish().split()[0]
            assert starling(third, "dht", "get", name, *boot).finish() == text + "\n"
    assert "no DHT node has" in starling(third, "dht", "get", "00" * 20, *boot).finish(1)
    starling(second, "dht", "provide", "11" * 20, 4000, *boot).finish()
    assert starling(third, "dht", "find-providers", "11" * 20, *boot).finish() == f"{second.v4}:4000\n"
    network.ok("dht put, get, provide and find-providers")


def hostile(network: Network, site: Site) -> None:
    def info(files: bytes, name: bytes = b"1:a") -> bytes:
        return b"d4:infod" + files + b"4:name" + name + b"12:piece lengthi16384e6:pieces20:" + bytes(20) + b"ee"

    cases = {
        "a path with ..": info(b"5:filesld6:lengthi1e4:pathl2:..2:..6:escapeeee"),
        "an absolute name": info(b"6:lengthi1e", b"11:/tmp/escape"),
        "an absurd size": info(b"6:lengthi9223372036854775807e"),
        "deep nesting": b"d4:info" + b"l" * 1_000_000,
    }
    directory = Path(network.folder, "hostile", "target")
    for what, content in cases.items():
        Path(network.folder, "hostile.torrent").write_bytes(content)
        arguments = ["torrent", "fetch", f"{network.folder}/hostile.torrent", "--dir", directory, "--peer", f"{site.v4}:1"]
        text = starling(site, *arguments).finish(1)
        assert len(text.splitlines()) == 1 and not directory.parent.exists(), f"{what}: {text}"
    network.ok("hostile torrents get a one-line refusal, and nothing is written")


def sources(network: Network) -> None:
    path, torrent, link = make_content(network, MIXED)
    hub, ours, out = Site(network), Site(network), Path(network.folder)
    request = f"openssl req -x509 -newkey ed25519 -nodes -subj /CN=mirror -addext subjectAltName=IP:{hub.v4} -out cert -keyout key"
    subprocess.run(request.split(), cwd=out, check=True, capture_output=True)
    Program(hub, sys.executable, SUPPORT / "range_server.py", path.parent, 443, out / "cert", out / "key").says("ready")
    fetch = ["torrent", "fetch", torrent, "--mirror", f"https://{hub.v4}/", "--dir"]
    untrusting = starling(ours, *fetch, out / "untrusted")
    Program(ours, "env", f"SSL_CERT_FILE={out}/cert", network.starling, *fetch, out / "trusted").finish()
    assert_same(path, out / "trusted")

    tracker, hosts = start_trackers(hub), out / "hosts"
    seed = starling(hub, "torrent", "seed", path, "--tracker", f"udp://{hub.v4}:6969")
    tracker.says(f"{hub.v4} started")
    hosts.write_text(f"{hub.v4} hub\n")
    # Each of these lookups hangs for longer than `finish` waits.
    options = ["--tracker=udp://", "--tracker=http://", "--mirror=http://", "--peer=", "--dht.bootstrap="]
    dead = [f"{option}dead{number}.invalid:7000" for option in options for number in range(10)]
    starling_with_names(ours, hub.v4, "torrent", "fetch", link, "--dir", out / "udp", *dead, "--tracker=udp://hub:6969").finish()
    assert_same(path, out / "udp")
    tracker.says(f"{ours.v4} stopped")
    network.ok("a UDP tracker finds the seed and learns of the stop, while 50 host names hang")

    listing = ["torrent", "fetch", link, "--list", "--select", "sub/deep"]
    late = [starling_with_names(ours, "127.0.0.1", *listing, option, f"late:{PORT}") for option in ("--peer", "--dht.bootstrap")]
    for program in late:
        program.says("late has no .*address")
    hosts.write_text(f"{hub.v4} late\n")
    assert all(re.findall(r"content/\S+", program.finish()) == ["content/sub/deep/small"] for program in late)
    starling(ours, "dht", "put", "x", "--dht.bootstrap", f"{hub.v4}:{PORT}", "--dht.bootstrap", f"{hub.v4}:7000").finish()
    seed.interrupt()
    tracker.says(f"{hub.v4} stopped")
    network.ok("a peer and a bootstrap node are used once their names resolve")
    untrusting.says("certificate")
    network.ok("an HTTPS mirror with a private certificate needs SSL_CERT_FILE")


def restrict(network: Network) -> None:
    path, torrent, _ = make_content(network, {"": 100_000})
    ours, inside, outside, out = Site(network), Site(network), Site(network), Path(network.folder)
    limit = ["--netrestrict", f"{inside.v4}/32"]
    tracker = start_trackers(outside)
    for site in (inside, outside):
        starling(site, "torrent", "seed", path).says("Seeding")
    starling(ours, "torrent", "seed", path, *limit, "--tracker", f"udp://{outside.v4}:6969").says("Seeding")
    node = starling(ours, "node", "--datadir", out / "node", "--addr", ours.v4, "--nodiscover", "--torrent.port", PORT + 1, *limit)
    node.says("BitTorrent on")

    def attempts(site: Site) -> list[Program]:
        return [
            starling(site, "torrent", "fetch", torrent, "--dir", out / f"in{site.number}", "--peer", f"{ours.v4}:{PORT}"),
            starling(ours, "torrent", "fetch", torrent, "--dir", out / f"out{site.number}", "--peer", f"{site.v4}:{PORT}", *limit),
            starling(site, "dht", "put", "x", "--dht.bootstrap", f"{ours.v4}:{PORT + 1}"),
            starling(ours, "dht", "put", "x", "--dht.bootstrap", f"{site.v4}:{PORT}", *limit),
        ]

    for program in attempts(inside):
        program.finish()
    refused = attempts(outside)
    for program in refused:
        program.says("no peers are connected|no DHT node responded")
    assert all("--netrestrict" in program.text for program in refused[1::2]) and ours.v4 not in tracker.text
    network.ok("--netrestrict admits only its range, on TCP and UDP and in both directions")


def replay(network: Network) -> None:
    site, recording = Site(network), f"{network.folder}/run"
    options = ["--datadir", f"{network.folder}/node", "--addr", site.v4, "--nodiscover", "--record", recording, "--record-keys"]
    node = starling(site, "node", *options, "--torrent.port", PORT)
    node.says("BitTorrent on")
    other, boot = Site(network), ["--dht.bootstrap", f"{site.v4}:{PORT}"]
    key = starling(other, "dht", "put", "recorded", *boot).finish().split()[0]
    assert starling(other, "dht", "get", key, *boot).finish() == "recorded\n"
    node.interrupt()
    starling(site, "replay", recording).finish()
    network.ok("the recording of a node that serves the DHT replays")


def foreign(network: Network) -> None:
    path, torrent, link = make_content(network, MIXED)
    hub = Site(network)
    # aria2 and Transmission take no peer address on their command lines.
    Program(hub, sys.executable, SUPPORT / "range_server.py", path.parent, 8000).says("ready")
    tracker, tracked = f"http://{hub.v4}:8000/announce", path.with_name("tracked.torrent")
    create = [network.starling, "torrent", "create", path, "--output", tracked, "--tracker", tracker]
    subprocess.run(create, check=True, capture_output=True)
    aria = ["env", f"HOME={network.folder}", "aria2c", "--no-conf", f"--listen-port={PORT}", "--summary-interval=1", "-V"]

    def command(client: str, directory: Path, peer: str, source: object) -> tuple[list, str]:
        """Returns the command line, and the output that means that the files are complete."""
        if client == "libtorrent":
            return [*LIBTORRENT, "torrent", source, directory, "--peer", peer], "complete"
        if client == "aria2":
            return [*aria, "--seed-ratio=0", "-d", directory, tracked if source == torrent else f"{link}&tr={tracker}"], "SEED"
        return ["stdbuf", "-o0", "transmission-cli", "-g", tempfile.mkdtemp(dir=network.folder), "-w", directory, "-p", PORT, tracked], "Seeding"

    for client, source in [("libtorrent", torrent), ("libtorrent", link), ("aria2", torrent), ("aria2", link), ("Transmission", torrent)]:
        ours, theirs, last = Site(network), Site(network), Site(network)
        directory, back = (Path(tempfile.mkdtemp(dir=network.folder)) for _ in range(2))
        seed = starling(ours, "torrent", "seed", path, "--tracker", tracker)
        seed.says("Seeding")
        arguments, done = command(client, directory, f"{ours.v4}:{PORT}", source)
        began, program = time.monotonic(), Program(theirs, *arguments)
        program.says(done, 150)
        seconds = time.monotonic() - began
        seed.interrupt()
        starling(last, "torrent", "fetch", source, "--dir", back, "--peer", f"{theirs.v4}:{PORT}").finish()
        program.process.terminate()
        program.process.wait(60)
        if client == "Transmission":
            # It doesn't create empty files.
            (directory / "content/empty").touch()
        for copy in (directory, back):
            assert_same(path, copy)
        kind = "torrent file" if source == torrent else "magnet link"
        network.ok(f"{client} fetches from Starling in {seconds:.0f} s including its start-up, and Starling from it, by {kind}")


def values(network: Network) -> None:
    for servers in ("Starling", "libtorrent"):
        sites = [Site(network) for _ in range(4)]
        boot, writer, reader = f"{sites[0].v4}:{PORT}", Site(network), Site(network)
        for site in sites:
            if servers == "Starling":
                starling(site, "dht", "serve", *(["--dht.bootstrap", boot] if site is not sites[0] else [])).says("Serving")
            else:
                Program(site, *LIBTORRENT, "dht", *(f"{other.v4}:{PORT}" for other in sites if other is not site)).says("ready")

        def ours(*arguments: object, site: Site = reader, boot: str = boot) -> str:
            return starling(site, "dht", *arguments, "--dht.bootstrap", boot).finish().splitlines()[0]

        def theirs(*arguments: object, site: Site = writer, boot: str = boot) -> str:
            return Program(site, *LIBTORRENT, "dht", boot, "--do", *arguments).finish().splitlines()[-1]

        key = Path(network.folder, f"{servers}.key")
        subprocess.run([network.starling, "key", "generate", key], check=True, capture_output=True)
        assert theirs("get", ours("put", "from Starling")) == "from Starling"
        assert theirs("get", ours("put", "signed by Starling", "--key", key, "--salt", "salt"), "salt") == "signed by Starling"
        assert ours("get", theirs("put", "from libtorrent")) == "from libtorrent"
        assert ours("get", theirs("put", "signed by libtorrent", "salt"), "--salt", "salt") == "signed by libtorrent"
        ours("provide", "22" * 20, 4000)
        assert theirs("peers", "22" * 20) == f"{reader.v4}:4000"
        network.ok(f"in a DHT of {servers} nodes, values cross in both directions, and libtorrent finds Starling's provider record")


def swarm(network: Network) -> None:
    """The seed joins last, when all downloaders are idle, so that the time includes no start-up."""
    size, rate = 1 << 24, 1_000_000
    path, torrent, _ = make_content(network, {"": size})
    sites, results = [Site(network) for _ in range(21)], {}
    for client in ("Starling", "libtorrent"):
        directories = [Path(tempfile.mkdtemp(dir=network.folder)) for _ in sites[:-1]] + [path.parent]
        programs = []
        for index, (site, directory) in enumerate(zip(sites, directories)):
            is_seed = site is sites[-1]
            if is_seed:
                settle(*programs)
                sent = sent_bytes(site)
            peers = [word for other in sites[:index] for word in ("--peer", f"{other.v4}:{PORT}")]
            if client == "libtorrent":
                programs.append(Program(site, *LIBTORRENT, "torrent", torrent, directory, "--rate", rate, *peers))
            else:
                role = ["seed", path] if is_seed else ["fetch", torrent, "--dir", directory, "--seed"]
                programs.append(starling(site, "torrent", *role, *peers, "--torrent.port", PORT, "--max-upload", f"{rate}B/s"))
            # The next program dials this one.
            wait_for(lambda site=site: site.host.run(f"ss -Hltn sport {PORT}"), f"{client} listens", 60, 0.05)
        programs[-1].says("Seeding|complete")
        began = time.monotonic()
        for program in programs[:-1]:
            program.says("Verified|complete", 300)
        results[client] = (time.monotonic() - began) / (size / rate), (sent_bytes(sites[-1]) - sent) / size
        for program, directory in zip(programs, directories):
            program.process.kill()
            program.process.wait()
            assert_same(path, directory)
        network.ok("{}: the last finishes after {:.2f} times the bound, and the seed sends {:.2f} copies".format(client, *results[client]))
    assert results["Starling"][0] <= 2 and results["Starling"][1] <= 1.5


def sent_bytes(site: Site) -> int:
    """By the site's network interface, including all headers."""
    return int(re.search(r"wan:(?:\s*\d+){8}\s+(\d+)", site.host.run("cat /proc/net/dev"))[1])


def memory(network: Network) -> None:
    peaks = []
    for size in (100_000_000, 1_000_000_000):
        path, _, link = make_content(network, {"": size})
        first, second, directory = Site(network), Site(network), Path(tempfile.mkdtemp(dir=network.folder))
        seed = starling(first, "torrent", "seed", path)
        seed.says("Seeding")
        began = time.monotonic()
        fetch = starling(second, "torrent", "fetch", link, "--dir", directory, "--peer", f"{first.v4}:{PORT}", "--seed")
        fetch.says("Verified", 600)
        seconds = time.monotonic() - began
        peaks.append([seed.peak_mebibytes, fetch.peak_mebibytes])
        assert_same(path, directory)
        network.ok("{} MB in {:.1f} s: the seed peaks at {} MiB, and the downloader at {} MiB".format(size // 10**6, seconds, *peaks[-1]))
    assert all(large <= 1.25 * small for small, large in zip(*peaks)), peaks


def large(network: Network) -> None:
    hub, theirs, ours, out = Site(network), Site(network), Site(network), Path(network.folder)
    content, chosen = out / "seed/history", [700, 1500]
    info, names = sparse_torrent.create(content, chosen), list(map(sparse_torrent.file_name, chosen))
    info_hash = hashlib.sha1(sparse_torrent.bencode(info)).hexdigest()
    tracker = start_trackers(hub)
    (out / "seed.torrent").write_bytes(sparse_torrent.bencode({"announce": f"udp://{hub.v4}:6969/announce", "info": info}))
    Program(theirs, *LIBTORRENT, "torrent", out / "seed.torrent", content.parent, "--unchecked")
    tracker.says(f"{theirs.v4} started {info_hash}")
    # A third each are silent, refuse connections, and have names whose lookups hang. The live tracker comes last.
    dead = [[f"{hub.v4}:{7000 + index}", f"{hub.v4}:{8000 + index}", f"dead{index}.invalid:80"][index % 3] for index in range(164)]
    urls = [f"{'http' if index < 48 else 'udp'}://{host}/announce" for index, host in enumerate([*dead, "hub:6969"])]
    (out / "hosts").write_text(f"{hub.v4} hub\n")
    link = f"magnet:?xt=urn:btih:{info_hash}" + "".join(f"&tr={url}" for url in urls)

    def start(directory: Path) -> Program:
        options = ["--listed-sources", "--seed", "--dir", directory, *(f"--select={name}" for name in names)]
        return starling_with_names(ours, hub.v4, "torrent", "fetch", link, *options)

    def complete(directory: Path) -> float:
        """Returns the megabytes downloaded."""
        began, fetch = time.monotonic(), start(directory)
        fetched = float(fetch.says(r"Verified 2 of 1897 files .* ([\d.]+) MB downloaded", 900)[1])
        seconds, peak = time.monotonic() - began, fetch.peak_mebibytes
        fetch.interrupt()
        assert sorted(file.name for file in (directory / content.name).iterdir()) == names
        assert all(filecmp.cmp(content / name, directory / content.name / name, shallow=False) for name in names)
        assert peak <= 256, peak
        network.ok(f"{directory.name}: two files of 458 GB, {fetched} MB downloaded in {seconds:.0f} s, with a peak of {peak} MiB")
        return fetched

    whole = complete(out / "fresh")
    tracker.says(f"{ours.v4} stopped {info_hash}")
    killed = start(out / "resumed")
    wait_for(lambda: sum(file.stat().st_blocks for file in out.glob("resumed/history/*")) * 512 > 150e6, "a part has arrived", 900, 0.02)
    killed.process.kill()
    killed.process.wait()
    assert complete(out / "resumed") <= whole - 150


if __name__ == "__main__":
    run_parts("bittorrent", __doc__, own, sources, restrict, replay, foreign, values, swarm, memory, large)

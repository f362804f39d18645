"""Tools/bench in a small tree of its own, with stand-ins for the benchmarks' programs; and how it judges instruction counts.

Also checks that the comparisons in Tests/Interop exclude start-up.
"""

import contextlib
import io
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

TOOLS = Path(__file__).resolve().parents[2] / "Tools"
sys.path.insert(0, str(TOOLS / "Benchmarks"))
sys.path.insert(0, str(TOOLS.parent / "Tests/Interop"))
sys.path.insert(0, str(TOOLS.parent / "Tests/Interop/library"))
# The chain generators need third-party packages.
sys.modules.update(chains=mock.Mock(genesis=dict), traffic=mock.MagicMock())

import counts

import contenders
import nodes
import snap

# `swift build` makes the package's file Tools/Benchmarks/program its product.
SWIFT = """#!/bin/sh
install -D "${11}/Tools/Benchmarks/program" "$9/$3/bench"
"""
PROGRAM = """#!/usr/bin/env python3
import json, os, sys
GROUPS = {groups}
if sys.argv[1] == "--list": sys.exit(print(*GROUPS))
print("{name}", sys.argv[1], file=open(os.environ["TURNS"], "a"))
if sys.argv[1] not in GROUPS: sys.exit(2)
if not GROUPS[sys.argv[1]]: sys.exit("it is broken")
figures = [dict(name=name, value=value, unit="ns") for name, value in GROUPS[sys.argv[1]].items()]
json.dump(dict(figures=figures), open(sys.argv[3], "w"))
"""
PAGE = "|{a > x}|{a > x > lastRelease}|{a > y}|{a > y > lastRelease}|{b > z}|{b > z > lastRelease}|"


class Bench(unittest.TestCase):
    def setUp(self) -> None:
        self.tree = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("Tools/Benchmarks/Results", "Tests/Interop", "docs", "bin"):
            (self.tree / folder).mkdir(parents=True)
        for file in ("bench", "build-quietly", "swiftpm", "Benchmarks/turns.py", "Benchmarks/page.py"):
            shutil.copy(TOOLS / file, self.tree / "Tools" / file)
        for file, text in {
            "bin/swift": SWIFT,
            "Tools/setup": "",
            "Tests/Interop/python": "",
            "Tools/Benchmarks/page.md": PAGE,
        }.items():
            self.write(file, text)
        self.program("old", a={"x": 20})
        self.git("init")
        self.git("add", "--all")
        self.git("-c", "user.name=t", "-c", "user.email=t@example.com", "commit", "--message", "a release")
        self.write("Tools/releases", f"# Releases\n0123456\n{self.git('rev-parse', 'HEAD')}")
        self.program("new", a={"x": 10, "y": 11}, b={"z": 12})

    def write(self, file: str, text: str) -> None:
        (self.tree / file).write_text(text)
        (self.tree / file).chmod(0o755)

    def program(self, name: str, file: str = "Tools/Benchmarks/program", **groups: dict[str, int]) -> None:
        self.write(file, PROGRAM.format(name=name, groups=groups))

    def git(self, *words: str) -> str:
        return subprocess.run(["git", *words], cwd=self.tree, check=True, capture_output=True, text=True).stdout

    def bench(self, *words: str, status: int = 0) -> str:
        environment = os.environ | {"PATH": f"{self.tree}/bin:{os.environ['PATH']}", "TURNS": f"{self.tree}/turns"}
        done = subprocess.run(
            ["Tools/bench", *words], cwd=self.tree, env=environment, capture_output=True, text=True, check=False
        )
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr

    def read(self, file: str = "docs/FIGURES.md") -> str:
        return (self.tree / file).read_text()

    def test_all_writes_the_page_with_the_last_release_measured_by_turns(self) -> None:
        self.bench("all")
        self.assertEqual(self.read(), "|10 ns|20 ns|11 ns||12 ns||")
        self.assertEqual(self.read("turns").splitlines(), ["old a", "new a", "old b", "new b"])
        self.assertEqual(len(json.loads(self.read(".build-bench/bench.json"))["figures"]), 3)

    def test_a_release_with_a_separate_benchmark_package_is_built_from_that(self) -> None:
        self.write("Tools/Benchmarks/Package.swift", "")
        self.write("bin/swift", '#!/bin/sh\necho "${11}" >>"$TURNS"; exit 1')
        self.git("add", "--all")
        self.git("-c", "user.name=t", "-c", "user.email=t@example.com", "commit", "--message", "a release")
        release: str = self.git("rev-parse", "HEAD").strip()
        self.write("Tools/releases", release + "\n")
        self.bench("all", "--program", "Tools/Benchmarks/program", status=1)
        self.assertEqual(self.read("turns"), f"{self.tree}/.build-bench/release-{release}/Tools/Benchmarks\n")

    def test_a_group_is_only_measured(self) -> None:
        self.bench("a")
        self.assertEqual(self.read("turns"), "new a\n")
        self.assertEqual(list(self.tree.glob("Tools/Benchmarks/Results/*")), [])

    def test_ready_programs_are_not_built(self) -> None:
        self.write("bin/swift", "exit 1")
        self.program("other", "other", a={"x": 30}, b={"z": 31})
        self.bench("--program", "Tools/Benchmarks/program", "--old", "other")
        self.assertEqual(self.read(), "|10 ns|30 ns|11 ns||12 ns|31 ns|")

    def test_results_stay_if_a_run_lacks_a_figure_or_fails(self) -> None:
        self.bench("all")
        self.program("new", a={"x": 1}, b={"z": 2})
        self.assertIn("the saved results of a stay, because this run lacks {a > y}", self.bench("all"))
        self.assertEqual(self.read(), "|10 ns|20 ns|11 ns||2 ns||")
        self.program("new", a={"x": 3, "y": 4}, b={})
        self.assertIn("it is broken", self.bench("all", status=1))
        self.bench("--page")
        self.assertEqual(self.read(), "|10 ns|20 ns|11 ns||2 ns||")

    def test_a_release_that_the_copy_lacks_is_named(self) -> None:
        self.write("Tools/releases", "0123456\n")
        self.assertIn("lacks the last release, 0123456", self.bench("all", status=1))


# main calls seal twice and open once. seal calls open, and itself.
PROFILE = """fn=(1) main
0 5
cfn=(2) seal
calls=2 0
0 1000
cfn=(3) open
calls=1 0
+1 200
fn=(2)
0 600
cfn=(3)
calls=1 0
* 300
cfn=(4) seal'2
calls=1 0
-1 100
"""


class Counts(unittest.TestCase):
    def setUp(self) -> None:
        self.enterContext(
            mock.patch.object(counts, "SAVED", Path(self.enterContext(tempfile.TemporaryDirectory()), "counts.json"))
        )
        counts.SAVED.write_text(json.dumps({"tools": {"swift": "6"}, "counts": {"path": 1000}}))

    def check(self, found: dict[str, int], status: int, text: str = "", swift: str = "6", save: bool = False) -> None:
        with contextlib.redirect_stdout(io.StringIO()) as said:
            self.assertEqual(counts.check(lambda: found, {"swift": swift}, save), status)
        self.assertIn(text, said.getvalue())

    def test_three_percent_pass_and_more_fail_both_ways(self) -> None:
        self.check({"path": 1030}, 0)
        self.check({"path": 970}, 0)
        self.check({"path": 1031}, 1, "'path' takes 3.1 % more instructions")
        self.check({"path": 969}, 1, "'path' takes 3.1 % fewer instructions")
        self.check({"path": 2000}, 1, "./Tools/bench counts --save")

    def test_paths_that_come_or_go_fail(self) -> None:
        self.check({"path": 1000, "new": 1}, 1, "'new' has no saved count")
        self.check({}, 1, "'path' has a saved count, and is no path any more")

    def test_other_tools_compare_nothing_until_counts_are_saved(self) -> None:
        self.check(
            {"path": 2000}, 0, "SKIPPED: the instruction counts: the saved counts were made with other tools: swift is 7, not 6", "7"
        )
        self.check({"path": 2000}, 0, swift="7", save=True)
        self.check({"path": 2000}, 0, "+0.00 %", "7")
        self.check({"path": 1000}, 1, swift="7")

    def test_an_instruction_counts_once_and_a_lost_function_is_named(self) -> None:
        calls = counts.read_calls(PROFILE)
        paths = {"one": ("run", ["open"]), "both": ("run", ["seal", "open"]), "lost": ("run", ["seal", "opens"])}
        with mock.patch.object(counts, "PATHS", paths):
            self.assertEqual((counts.count("one", calls), counts.count("both", calls)), (500, 1200))
            with self.assertRaisesRegex(LookupError, "no call of opens, for 'lost'.*Similar functions: open"):
                counts.count("lost", calls)


class Startup(unittest.TestCase):
    """On a simulated clock, a node serves JSON-RPC at once, but starts up for 6 CPU-seconds. Its sync takes 2 more."""

    def setUp(self) -> None:
        self.now, self.used, self.work = 0.0, 0.0, 6.0
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.node, self.server = (self.mock_node(name) for name in ("client", "server"))
        self.enterContext(mock.patch.multiple("time", sleep=self.sleep, monotonic=lambda: self.now))
        self.enterContext(mock.patch.object(nodes, "cpu_seconds", lambda pid: self.used if pid == "client" else 100))
        self.contender = contenders.Contender("client", "true", self.folder, Path(self.folder), is_geth=True)
        self.contender.start_geth = mock.Mock(return_value=self.node)

    def mock_node(self, name: str) -> mock.Mock:
        node = mock.Mock(height=0, folder=tempfile.mkdtemp(dir=self.folder), process=mock.Mock(pid=name))
        node.configure_mock(name=name, cpu=lambda: nodes.cpu_seconds(name), memory=lambda: 1)
        node.block.return_value = {"hash": "0x1", "miner": "0x2", "number": "0x3"}
        return node

    def sleep(self, seconds: float) -> None:
        self.now += seconds
        self.used = min(self.work, self.used + seconds)

    def sync(self, *_: object) -> None:
        self.work += 2
        self.sleep(self.work - self.used)

    def test_snap_sync_excludes_startup(self) -> None:
        run = mock.Mock()
        self.assertEqual(snap.SnapSync.measure(run, self.node, self.server, self.sync), (2, 1, 0))
        self.assertIn("client: 2.0 s, 2.0 s of CPU", run.ok.call_args.args[0])

    def test_the_state_row_excludes_startup(self) -> None:
        self.enterContext(mock.patch.object(contenders, "Engine")).return_value.call = self.sync
        with self.contender.fetched(self.server) as (_, cpu):
            self.assertEqual(cpu, 2)

    def test_other_rows_begin_after_startup(self) -> None:
        with self.contender.node() as node:
            self.assertEqual(node.cpu(), 6)

    def test_a_restart_counts_in_full(self) -> None:
        watch = nodes.Stopwatch(self.node)
        self.node.process, self.used = mock.Mock(pid="client"), 1
        self.assertEqual(watch.cpu(self.node), 1)


if __name__ == "__main__":
    unittest.main()

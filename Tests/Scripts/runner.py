"""Tests the scheduler, the summary and the tiers of Tools/test, with shell commands as parts."""

import contextlib
import io
import itertools
import os
import re
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Tools/Testing"))

import builds
import main
import modules
import tiers
from part import ROOT, Part, Status, evaluate
from scheduler import Scheduler
from summary import summarize


class Runs(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def part(self, name, script, needs=(), **options):
        return Part(name, ["sh", "-ec", f"cd '{self.directory}'; {script}"], needs, **options)

    def run_parts(self, *parts, is_ci=False):
        results = Scheduler(list(parts), self.directory, cores=2, isolates=False).run()
        with contextlib.redirect_stdout(io.StringIO()) as output:
            self.succeeded = summarize(results, 0, is_ci)
        self.summary = output.getvalue()
        return [result.status for result in results]

    def test_the_summary_has_the_output_that_follows_an_error(self):
        self.run_parts(self.part("docs", "seq 100; echo 'page.md:3: error: exit status 1'; echo 'the cause'; exit 1"))
        self.assertRegex(self.summary, r"(?s)page.md:3: error.*the cause")

    def test_a_compiler_that_resets_its_niceness_still_yields_to_tests(self):
        script = "import os; os.geteuid() or os.setpriority(os.PRIO_PROCESS, 0, 0); print(os.sched_getscheduler(0))"
        self.assertEqual(int(subprocess.check_output([*builds.LOW_PRIORITY, sys.executable, "-c", script])), os.SCHED_IDLE)

    def test_the_summary_has_the_failed_expectation_of_a_long_log(self):
        script = "echo '✘ Test sum() recorded an issue at SumTests.swift:3:5'; echo '↳ the sum'; seq 10000; exit 1"
        self.assertEqual(self.run_parts(self.part("sums", script), self.part("other", "true")), [Status.FAILED, Status.PASSED])
        self.assertFalse(self.succeeded)
        self.assertRegex(self.summary, r"SumTests.swift:3:5\s+↳ the sum")
        self.assertNotIn("\n    9999", self.summary)

    def test_a_part_does_not_pass_if_its_installation_failed(self):
        self.run_parts(self.part("pip", "false"), self.part("browser", "true", ("pip",)))
        self.assertFalse(self.succeeded)
        self.assertIn("not run (pip didn't pass): browser", self.summary)
        self.assertIn("0 passed", self.summary)

    def test_an_unexpected_skip_is_listed_and_fails_in_ci(self):
        for part in self.part("docs", "echo 'SKIPPED: docs: no root'"), self.part("docs", "true", obstacle=lambda: "no root"):
            for is_ci in (False, True):
                self.run_parts(part, is_ci=is_ci)
                self.assertEqual(self.succeeded, not is_ci)
                self.assertIn("UNEXPECTEDLY SKIPPED (no root): docs", self.summary)
                self.assertIn("0 passed", self.summary)

    def test_an_opt_in_part_is_skipped_in_ci(self):
        self.run_parts(self.part("geth", "false", obstacle=lambda: "only with TEST_STARLING_GETH"), is_ci=True)
        self.assertTrue(self.succeeded)
        self.assertIn("0 passed, 0 failed, 1 skipped", self.summary)

    def test_parts_overlap(self):
        os.mkfifo(self.directory / "pipe")
        self.run_parts(self.part("reader", "timeout 120 cat pipe"), self.part("writer", "timeout 120 tee pipe"))
        self.assertTrue(self.succeeded)

    def test_parts_that_share_ports_or_need_the_machine_do_not_overlap(self):
        for options in {"uses_network": True}, {"cores": tiers.ALONE}:
            self.run_parts(*(self.part(name, "mkdir lock; sleep 0.2; rmdir lock", **options) for name in "ab"))
            self.assertTrue(self.succeeded)

    def test_an_interrupt_stops_the_parts_and_passes_none(self):
        signal.signal(signal.SIGINT, signal.default_int_handler)
        sleeper = self.part("sleeper", "echo $$ >new; mv new pid; exec sleep 600")
        user = self.part("user", "until [ -e pid ]; do sleep 0.1; done; kill -INT $PPID")
        self.assertEqual(self.run_parts(sleeper, user)[0], Status.NOT_RUN)
        self.assertRaises(ProcessLookupError, os.kill, int((self.directory / "pid").read_text()), 0)

    def test_the_docs_do_not_pass_without_namespaces(self):
        (self.directory / "unshare").symlink_to("/bin/false")
        script = f"PATH=$PWD:$PATH python3 '{ROOT}/Tests/Docs/pages.py' /bin/false"
        self.assertEqual(self.run_parts(self.part("docs", script)), [Status.INCOMPLETE])


class SwiftOutput(unittest.TestCase):
    PART = builds.DEBUG.module("RLPTests")

    def test_skipped_tests_are_not_counted(self):
        output = '➜ Test a() skipped: "no vectors"\n➜ Test "b: c" skipped.\n✔ Test run with 5 tests in 1 suite passed\n'
        result = evaluate(self.PART, 0, output)
        self.assertEqual((result.status, result.swift_tests), (Status.INCOMPLETE, 3))
        self.assertEqual([skip.is_expected for skip in result.skips], [True, False])

    def test_a_module_without_tests_fails(self):
        self.assertEqual(evaluate(self.PART, 0, "✔ Test run with 0 tests in 0 suites passed\n").status, Status.FAILED)


class Tiers(unittest.TestCase):
    def setUp(self):
        self.tests = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for module, suite, function in ("OneTests", "Sums", "adds"), ("TwoTests", "Sockets", "dials"):
            directory = self.tests / "Layer" / module
            directory.mkdir(parents=True)
            (directory / "File.swift").write_text(f'struct {suite} {{\n    @Test("a")\n    func {function}() {{}}\n}}')

    def test_each_module_is_in_exactly_one_tier(self):
        self.assertEqual(modules.tier_errors(self.tests, ["OneTests", "TwoTests"]), [])
        self.assertEqual(
            modules.tier_errors(self.tests, ["OneTests", "OneTests", "Gone"]),
            ["TwoTests belongs to no tier", "Gone is in a tier, but has no tests", "OneTests is listed 2 times"],
        )

    def test_the_tiers_run_every_module_and_compile_only_their_own(self):
        run = []
        for build, *parts in tiers.default(), tiers.integration(), tiers.nightly():
            names = [part.name for part in parts if part.runs_swift_tests and "." not in part.name]
            # A module's run on another fork is in addition to its ordinary one.
            repeated = [part.name for part in parts if "TEST_STARLING_FORK" in part.environment]
            names = [name for name in names if name not in repeated]
            needed = {re.match(r"\w+", part.name)[0] for part in parts if part.runs_swift_tests}
            self.assertCountEqual(re.findall(r"\w+Tests", build.environment["STARLING_TESTS"]), needed)
            run += names
        self.assertCountEqual(run, modules.ALL)
        suites = [f"{name}.{suite}" for name, slow in modules.SLOW_SUITES.items() for suite in slow]
        self.assertCountEqual([part.name for part in tiers.integration() + tiers.nightly() if part.name in suites], suites)

    def test_the_long_tier_includes_all_others(self):
        names = [part.name for part in tiers.long()]
        self.assertEqual(len(names), len(set(names)))
        self.assertLess({part.name for part in tiers.default() + tiers.integration() + tiers.nightly()}, set(names))

    def test_each_part_needs_only_parts_of_its_own_run(self):
        filtered = [tiers.filtered(build, [name], name) for build in (builds.DEBUG, builds.RELEASE) for name in ("RLPTests", "P2PTests")]
        for parts in tiers.default(), tiers.integration(), tiers.nightly(), tiers.long(), *filtered:
            self.assertLess({name for part in parts for name in part.needs}, {part.name for part in parts})

    def test_each_suite_of_a_split_module_runs_once(self):
        def matches(part, option, test):
            return any(re.search(value, test) for name, value in itertools.pairwise(part.command) if name == option)

        parts = main.select(tiers.integration(), "ScenarioTests", None)
        for suite, expected in {"SentryTests": "ScenarioTests.SentryTests", "SentryTests2": "ScenarioTests"}.items():
            test = f"ScenarioTests.{suite}/a()"
            running = [part.name for part in parts if matches(part, "--filter", test) and not matches(part, "--skip", test)]
            self.assertEqual(running, [expected])

    def test_a_filter_compiles_only_the_matching_modules(self):
        both = ["OneTests", "TwoTests"]
        for pattern, expected in {"OneTests": both[:1], "Sockets/dials": both[1:], "adds|dials": both, "none": []}.items():
            self.assertEqual(modules.matching(re.compile(pattern), self.tests, both), expected)

    def test_selected_parts_include_what_they_need(self):
        self.assertEqual([part.name for part in main.select(tiers.integration(), "browser", None)], ["build", "pip", "browser"])
        indirect = main.select(tiers.integration(), "SyncTests", None)
        self.assertEqual([part.name for part in indirect], ["build", "test build", "SyncTests"])
        last = modules.UNIT[-2:]
        self.assertEqual([part.name for part in main.select(tiers.default(), None, last[0])], ["build", *last])

    def test_a_part_of_another_tier_is_refused_with_a_remedy(self):
        done = subprocess.run([ROOT / "Tools/test", "--from", "calibration"], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("--long", done.stderr)


if __name__ == "__main__":
    unittest.main()

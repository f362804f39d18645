"""The builds that the tiers use, and the parts that compile them and run their products."""

import os
import re
import shlex
import subprocess
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path

import modules
from part import MIXED, ROOT, WAITS, Part

PYTHON: str = str(ROOT / ".build/interop-python/bin/python")
# Emptied before each run.
SCRATCH: Path = ROOT / ".build/test-scratch"
# Compilers yield to tests, which have timeouts. `nice` would have no effect: as root, SwiftPM resets it for its compilers.
LOW_PRIORITY: list[str] = ["chrt", "--idle", "0"]


def id_pattern(name: str) -> str:
    """Matches the IDs of the tests in MODULE or MODULE.SUITE."""
    return f"^{re.escape(name)}[./]"


@dataclass(frozen=True)
class Build:
    # A profile of Tools/swiftpm.
    profile: str
    # The part that compiles the Swift tests.
    test_build: str = "build"

    @cached_property
    def products(self) -> Path:
        return Path(subprocess.check_output([ROOT / "Tools/swiftpm", self.profile, "path"], text=True).strip())

    def compile(self, targets: list[str], with_executables: bool = True) -> list[Part]:
        """Compiles Starling with these test modules and examples. Scripts need not wait for a separate `test_build`."""
        command = [*LOW_PRIORITY, "Tools/swiftpm", self.profile, "build"]
        programs = Part("build", command, needs=(), environment={"STARLING_TESTS": ",".join(targets)})
        subset = ["--build-tests"] if with_executables else ["--product", "starlingPackageTests"]
        tests = replace(programs, name=self.test_build, command=command + subset)
        return [programs, replace(tests, needs=("build",))] if with_executables and tests.name != "build" else [tests]

    def package(self, name: str, directory: str, product: str) -> Part:
        """Compiles a package that depends on Starling by path. With equal dependency versions, it reuses this build's modules."""
        line = f"cp Package.resolved {directory} && Tools/swiftpm {self.profile} build --package-path {directory} --product {product}"
        return Part(name, [*LOW_PRIORITY, "sh", "-c", line], needs=(self.test_build,), cores=MIXED)

    def swift_tests(self, name: str, pattern: str, is_parallel: bool = False) -> Part:
        runner = [str(self.products / "starlingPackageTests.xctest"), "--testing-library", "swift-testing"]
        command = [*runner, "--parallel" if is_parallel else "--no-parallel", "--filter", pattern]
        return Part(name, command, needs=(self.test_build,), runs_swift_tests=True)

    def test_modules(self, names: list[str]) -> list[Part]:
        """Returns a part for each module, followed by one for each of its slow suites."""
        parts: list[Part] = []
        for name in names:
            suites = [f"{name}.{suite}" for suite in modules.SLOW_SUITES.get(name, [])]
            rest = self.module(name)
            skips = [word for suite in suites for word in ("--skip", id_pattern(suite))]
            cores = max(rest.cores, MIXED)
            parts += [replace(rest, command=rest.command + skips), *(replace(self.module(suite), cores=cores) for suite in suites)]
        return parts

    def module(self, name: str) -> Part:
        """Runs MODULE or MODULE.SUITE."""
        part = self.swift_tests(name, id_pattern(name))
        if name.partition(".")[0] not in modules.NETWORK:
            return part
        environment = {"TEST_STARLING_PYTHON": os.environ.get("TEST_STARLING_PYTHON", PYTHON)}
        return replace(part, needs=(*part.needs, "pip"), cores=WAITS, uses_network=True, environment=environment)

    def script(self, name: str, line: str, cores: float = 1) -> Part:
        """In the command line, {starling} is the binary under test, and {python} has PYTHON_PACKAGES."""
        starling = str(self.products / "starling")
        words = [word.format(starling=starling, python=PYTHON, products=self.products, scratch=SCRATCH) for word in shlex.split(line)]
        return Part(name, words, cores=cores, environment={"STARLING": starling, "PYTHONUNBUFFERED": "1"})


DEBUG: Build = Build("debug")
QUICK: Build = Build("quick")
RELEASE: Build = Build("integration", test_build="test build")

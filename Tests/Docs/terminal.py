"""Performs a page's steps as a reader would, in a temporary directory that stands in for a clone of the repository."""

import os
import shutil
import signal
import subprocess
import time
from pathlib import Path

from steps import Commands, Interrupt, PageError, Step

ROOT = Path(__file__).resolve().parents[2]
# docs/how-a-node-works.md waits up to four minutes for a chain that is long enough for a snap sync.
TIMEOUT_SECONDS = 300

# Replaces Tools/build: it links the binary under test into the place where a build would put it.
BUILD = """#!/bin/sh
set -e
configuration=release
[ "${1:-}" != --quick ] || { configuration=debug; shift; }
product=${1:-starling}
binary=$DOCS_EXAMPLES/$product
[ "$product" != starling ] || binary=$DOCS_PROGRAM
[ -x "$binary" ] || { echo "$binary is missing; build it, or pass --examples" >&2; exit 1; }
directory=$(cd "$(dirname "$0")/.." && pwd)/.build/$configuration
mkdir -p "$directory"
ln -sf "$binary" "$directory/$product"
echo "$directory/$product"
"""


class Terminal:
    """One block of commands, running in its own process group."""

    def __init__(self, commands: Commands, work: Path, environment: dict[str, str]) -> None:
        self.commands = commands
        self.log = work / f"line{commands.line}.log"
        # The empty trap makes the shell wait for an interrupted command and exit with its status.
        script = f'trap : INT\n. "{work}/state"\n{commands.script}'
        if not commands.is_foreground:
            script += f'{{ export -p; printf "cd %q\\n" "$PWD"; }} >"{work}/state"'
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                ["bash", "-euo", "pipefail", "-c", script],
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    @property
    def output(self) -> str:
        return self.log.read_text(encoding="utf-8", errors="replace")

    def failure(self, problem: str) -> PageError:
        return PageError(self.commands.line, f"error: {problem}\n{self.commands.script}Output:\n{self.output[-3000:]}")

    def finish(self) -> None:
        """Waits for the commands to exit, and checks their status and output."""
        try:
            status = self.process.wait(TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired:
            raise self.failure(f"the commands are still running after {TIMEOUT_SECONDS} s") from None
        if status not in (0, self.commands.allowed_status):
            raise self.failure(f"exit status {status}")
        if line := self.commands.first_missing(self.output):
            raise self.failure(f"the output lacks the line '{line}'")

    def wait_until_ready(self) -> None:
        """Waits until a node or cluster has printed its JSON-RPC URL and the output that the page shows."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while "http://127.0.0.1:8545" not in self.output or self.commands.first_missing(self.output):
            if self.process.poll() is not None:
                raise self.failure(f"exit status {self.process.returncode}, but the page expects it to keep running")
            if time.monotonic() > deadline:
                raise self.failure(f"the output lacks '{self.commands.first_missing(self.output) or 'http://127.0.0.1:8545'}'")
            time.sleep(0.1)

    def interrupt(self) -> None:
        """Presses Ctrl-C, unless another command has already stopped this one."""
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGINT)
        self.finish()


def perform(steps: list[Step], work: Path, program: Path, examples: Path) -> None:
    """Runs the steps in order. Raises PageError at the first failure."""
    tools = work / "clone/Tools"
    tools.mkdir(parents=True)
    shutil.copy(ROOT / "Tools/up", tools)
    (tools / "build").write_text(BUILD)
    (tools / "build").chmod(0o755)
    (work / "state").write_text(f'cd "{work}/clone"\n')
    # Nothing is inherited: STARLING_ variables and proxy settings would change the commands' behavior.
    environment = {"PATH": "/usr/bin:/bin", "HOME": str(work), "TMPDIR": str(work)}
    environment |= {"DOCS_PROGRAM": str(program), "DOCS_EXAMPLES": str(examples)}
    foreground: list[Terminal] = []
    for step in [*steps, Interrupt(0)]:
        if isinstance(step, Interrupt):
            while foreground:
                foreground.pop().interrupt()
        elif isinstance(step, Commands):
            terminal = Terminal(step, work, environment)
            if step.is_foreground:
                terminal.wait_until_ready()
                foreground.append(terminal)
            else:
                terminal.finish()

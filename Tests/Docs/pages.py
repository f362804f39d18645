"""Runs the shell commands of the README and the tutorials, and compares their output with the text.

Pages run in parallel, each in its own Linux namespaces. The network namespace has only loopback, so nodes of public networks
can't reach their bootnodes, and default ports are free. The PID namespace ensures that no node outlives the test.
"""

import argparse
import fcntl
import os
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from steps import Commands, PageError, Skipped, Step, parse
from terminal import ROOT, perform

PAGES = [
    ROOT / "README.md",
    ROOT / "docs/how-a-node-works.md",
    ROOT / "docs/guides/runbook.md",
    *sorted((ROOT / "docs/tutorials").glob("*.md")),
]
UNSHARE = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
if os.getuid() != 0:
    UNSHARE += ["--map-current-user", "--keep-caps"]
else:
    PAGES.append(ROOT / "docs/guides/permissioned-network.md")

SIOCSIFFLAGS = 0x8914
IFF_UP = 1


def isolate() -> None:
    """Prepares the new namespaces: enables loopback, and hides the user's other clusters and named network namespaces."""
    if os.getpid() != 1:
        sys.exit("docs: --isolated is for internal use")
    # A background job ignores SIGINT, and the commands would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    with socket.socket() as handle:
        fcntl.ioctl(handle, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
    for directory in [Path(f"/tmp/starling-{os.getuid()}"), *([Path("/run/netns")] if os.getuid() == 0 else [])]:
        directory.mkdir(mode=0o700, exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=700", "tmpfs", directory], check=True)


def read(page: Path) -> list[Step]:
    try:
        return parse(page.read_text(encoding="utf-8"))
    except PageError as error:
        sys.exit(f"{os.path.relpath(page)}:{error}")


def run_isolated(page: Path, work: Path, program: Path, examples: Path) -> None:
    isolate()
    steps, start = read(page), time.monotonic()
    try:
        perform(steps, work, program, examples)
    except PageError as error:
        sys.exit(f"{os.path.relpath(page)}:{error}")
    ran, skipped = (sum(isinstance(step, kind) for step in steps) for kind in (Commands, Skipped))
    print(f"docs: {os.path.relpath(page)}: {ran} blocks passed in {time.monotonic() - start:.0f} s, {skipped} skipped")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the starling binary")
    parser.add_argument("--examples", type=Path, help="directory with the lottery binary (default: that of the starling binary)")
    parser.add_argument("--page", type=Path, action="append", help="test only this page; can be repeated")
    parser.add_argument("--isolated", type=Path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    program = options.program.absolute()
    examples = (options.examples or program.parent).absolute()
    pages = options.page or PAGES
    if options.isolated:
        run_isolated(pages[0], options.isolated, program, examples)
        return

    for page in pages:
        read(page)
    probe = subprocess.run([*UNSHARE, "true"], capture_output=True, text=True, check=False)
    if probe.returncode != 0:
        print(f"SKIPPED: the commands in the documentation: they need Linux namespaces: {probe.stderr.strip()}")
        return
    with tempfile.TemporaryDirectory(prefix="docs-") as work:
        command = [*UNSHARE, sys.executable, __file__, program, "--examples", examples]
        runs = [subprocess.Popen([*command, "--page", page, "--isolated", f"{work}/{index}"]) for index, page in enumerate(pages)]
        statuses = [run.wait() for run in runs]
    if any(statuses):
        sys.exit(1)
    print("docs: passed")


if __name__ == "__main__":
    main()

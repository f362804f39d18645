"""The `starling` commands that the check runs. They do all the networking and verification."""

import asyncio
import contextlib
import json
from asyncio.subprocess import DEVNULL, PIPE
from dataclasses import dataclass
from typing import Any


class CommandError(Exception):
    """The check can't start."""


@dataclass(frozen=True)
class Output:
    code: int
    text: str
    errors: str

    @property
    def last_error(self) -> str:
        # An indented line is a hint, such as the one about --help that follows a usage error.
        lines = [line for line in self.errors.splitlines() if line[:1].strip()]
        return lines[-1].removeprefix("Error: ") if lines else f"exit code {self.code}"

    def json(self) -> Any:
        """Returns None if the command printed no JSON."""
        try:
            return json.loads(self.text)
        except ValueError:
            return None


@dataclass(frozen=True)
class Starling:
    path: str

    async def run(self, *arguments: str) -> Output:
        """Runs a command, and kills it if the task is cancelled."""
        # In its own session, the command doesn't get the terminal's Ctrl-C, which would look like its failure.
        process = await asyncio.create_subprocess_exec(
            self.path, *arguments, stdin=DEVNULL, stdout=PIPE, stderr=PIPE, start_new_session=True
        )
        try:
            text, errors = await process.communicate()
        except asyncio.CancelledError:
            with contextlib.suppress(ProcessLookupError):
                process.kill()
            await process.communicate()
            raise
        return Output(await process.wait(), text.decode(errors="replace"), errors.decode(errors="replace"))

    async def require_sampling(self) -> None:
        try:
            usage = await self.run("rlpx", "ping", "--help")
        except OSError as error:
            raise CommandError(f"can't run {self.path}: {error.strerror}. Run ./Tools/build, or pass --starling.") from error
        if "--sample" not in usage.text:
            raise CommandError(f"{self.path} lacks 'rlpx ping --sample'. Run ./Tools/build.")

    async def read_list(self, url: str, server: str | None) -> Output:
        # A public list has thousands of nodes, which take minutes to read.
        return await self.run("dns", "sync", url, "--limit", "500", *(["--server", server] if server else []))

    async def crawl(self, version: str, start: list[str], seconds: int) -> Output:
        return await self.run(version, "crawl", "-", "--bootnodes", ",".join(start), "--duration", f"{seconds}s", "--no-clients")

    async def sample(self, address: str, genesis: str) -> Output:
        return await self.run("rlpx", "ping", address, "--sample", genesis)

"""Runs parts concurrently, within the machine's cores."""

import contextlib
import os
import signal
import subprocess
import time
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from part import ROOT, Part, Result, Skip, Status, evaluate

ISOLATE: str = str(Path(__file__).with_name("isolate"))
REPORT_INTERVAL: int = 60
STOP_TIMEOUT: int = 10


@cache
def succeeds_in_isolation(*command: str) -> bool:
    return subprocess.run([ISOLATE, *command], capture_output=True, check=False).returncode == 0


@dataclass
class Job:
    part: Part
    process: subprocess.Popen[bytes]
    log: Path
    start: float

    @property
    def output(self) -> str:
        return self.log.read_text(encoding="utf-8", errors="replace")

    def send(self, number: signal.Signals) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)

    def poll(self) -> Result | None:
        pid, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        if pid == 0:
            return None
        self.process.returncode = os.waitstatus_to_exitcode(status)
        self.send(signal.SIGKILL)
        result = evaluate(self.part, self.process.returncode, self.output)
        result.elapsed = time.monotonic() - self.start
        result.cpu = usage.ru_utime + usage.ru_stime
        if result.status is Status.FAILED:
            result.details.append(f"The whole output is in {self.log}")
        return result


class Scheduler:
    """Starts parts in the order given, as soon as there is capacity. Without isolation, only one part at a time uses the network."""

    def __init__(self, parts: list[Part], logs: Path, cores: float, isolates: bool) -> None:
        self.parts: list[Part] = parts
        self.logs: Path = logs
        self.cores: float = cores
        self.isolates: bool = isolates
        self.waiting: list[Part] = list(parts)
        self.jobs: list[Job] = []
        self.results: dict[str, Result] = {}
        self.last_report: float = time.monotonic()
        self.was_interrupted: bool = False

    def run(self) -> list[Result]:
        self.logs.mkdir(parents=True, exist_ok=True)
        try:
            while self.waiting or self.jobs:
                for part in list(self.waiting):
                    self.consider(part)
                time.sleep(0.05)
                self.collect()
        except KeyboardInterrupt:
            self.was_interrupted = True
        finally:
            self.stop()
        return [self.results.get(part.name, Result(part.name, Status.NOT_RUN, details=["interrupted"])) for part in self.parts]

    def consider(self, part: Part) -> None:
        if any(name not in self.results for name in part.needs):
            return
        if unmet := [name for name in part.needs if self.results[name].status is not Status.PASSED]:
            self.results[part.name] = Result(part.name, Status.NOT_RUN, details=[f"{unmet[0]} didn't pass"])
        elif part.obstacle and (reason := part.obstacle()):
            self.results[part.name] = Result(part.name, Status.NOT_RUN, skips=[Skip(part.name, reason)])
        elif self.has_capacity(part):
            self.start(part)
        else:
            return
        self.waiting.remove(part)

    def has_capacity(self, part: Part) -> bool:
        if part.uses_network and not self.isolates and any(job.part.uses_network for job in self.jobs):
            return False
        return not self.jobs or sum(job.part.cores for job in self.jobs) + part.cores <= self.cores

    def start(self, part: Part) -> None:
        log = self.logs / f"{part.name.replace(' ', '-')}.log"
        wrapper = ISOLATE if part.uses_network and self.isolates else "env"
        with log.open("w") as file:
            process = subprocess.Popen(
                [wrapper, *part.command],
                cwd=ROOT,
                env=os.environ | part.environment,
                stdin=subprocess.DEVNULL,
                stdout=file,
                stderr=file,
                process_group=0,
            )
        self.jobs.append(Job(part, process, log, time.monotonic()))

    def collect(self) -> None:
        for job in list(self.jobs):
            if result := job.poll():
                self.jobs.remove(job)
                self.results[result.name] = result
                self.report(f"{result.name}: {result.status.value} after {result.elapsed:.0f} s", *result.details)
        now = time.monotonic()
        if self.jobs and now - self.last_report >= REPORT_INTERVAL:
            latest = [line[:120] for job in self.jobs for line in job.output.splitlines()[-1:]]
            self.report("waiting for " + ", ".join(f"{job.part.name} ({now - job.start:.0f} s)" for job in self.jobs), *latest)

    def report(self, title: str, *details: str) -> None:
        print(f"test: [{len(self.results)}/{len(self.parts)}] {title}", *details, sep="\n    ", flush=True)
        self.last_report = time.monotonic()

    def stop(self) -> None:
        """Interrupts the running parts, so that they stop their nodes, and then kills what remains."""
        for job in self.jobs:
            job.send(signal.SIGINT)
        deadline = time.monotonic() + STOP_TIMEOUT
        with contextlib.suppress(subprocess.TimeoutExpired, KeyboardInterrupt):
            for job in self.jobs:
                job.process.wait(deadline - time.monotonic())
        for job in self.jobs:
            job.send(signal.SIGKILL)

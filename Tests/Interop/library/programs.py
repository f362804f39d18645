"""Example programs as processes whose lines a script types and reads."""

import signal
import subprocess
import threading

from nodes import wait_for


class Program:
    """A process with piped input and output. Leaving the `with` statement checks that Ctrl-C stops it cleanly."""

    def __init__(self, *command):
        self.command = [str(word) for word in command]
        self.lines = []
        self.process = subprocess.Popen(
            self.command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            # A background job ignores SIGINT, and the program would inherit that.
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),  # noqa: PLW1509
        )
        threading.Thread(target=lambda: self.lines.extend(line.rstrip() for line in self.process.stdout), daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        self.process.send_signal(signal.SIGINT)
        try:
            status = self.process.wait(20)
        finally:
            self.process.kill()
        if kind or status != 0:
            print("---", *self.command[:3], *(f"\n{line[:200]}" for line in self.lines[-15:]), flush=True)
        assert kind or status == 0, f"{self.command[0]} exited with status {status}"

    def type(self, line):
        print(line, file=self.process.stdin, flush=True)

    def printed(self, prefix):
        """The rest of each line that starts with `prefix`."""
        return [line.removeprefix(prefix) for line in list(self.lines) if line.startswith(prefix)]

    def wait_for(self, prefix, seconds=60):
        return wait_for(lambda: self.printed(prefix), f"{self.command[0]} prints '{prefix}'", seconds, 0.05)[0]

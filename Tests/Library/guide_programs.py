"""Checks the behaviour of the P2P guide's programs: guide_programs.py CHAT CALCULATOR."""

import signal
import subprocess
import sys
import time
from contextlib import ExitStack


def start(stack, *command):
    """Returns the process and its URL."""
    process = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
    stack.callback(process.kill)
    url = process.stdout.readline().strip()
    assert url.startswith("enode://"), f"{command} doesn't start"
    return process, url


def say(text, sender, *readers):
    print(text, file=sender.stdin, flush=True)
    for reader in readers:
        assert reader.stdout.readline().strip() == text, f"a member misses '{text}'"


def chat(stack, program):
    first, url = start(stack, program)
    second, third = (start(stack, program, url)[0] for _ in range(2))
    say("to all", third, first, second)
    say("from the first", first, second, third)
    # Discovery introduces the other two.
    time.sleep(10)
    first.stdin.close()
    assert first.wait() == 0, "the end of the input is an error"
    say("without the first", second, third)


def calculator(stack, program):
    server, url = start(stack, program)
    for _ in range(3):
        client, _ = start(stack, program, url)
        assert client.stdout.read() == "84 / 2 = 42\n", "a client gets no result"
        assert client.wait() == 0, "a client fails"
    server.send_signal(signal.SIGINT)
    assert server.wait() == 0, "Ctrl-C is an error"
    assert start(stack, program, url)[0].wait(timeout=10) != 0, "a closed port is no error"


if __name__ == "__main__":
    signal.signal(signal.SIGALRM, lambda *_: sys.exit("a program's output hasn't arrived within two minutes"))
    signal.alarm(120)
    with ExitStack() as processes:
        chat(processes, sys.argv[1])
        calculator(processes, sys.argv[2])

"""Machines as network namespaces, with a delay of its own between each two of them and a limited upload.

TCP and UDP are the kernel's. Each machine has a TUN device, and one process carries the IP packets from device to device when
they are due. That needs neither netem, which some kernels lack, nor a process for each pair, as wirefilter would.
"""

import fcntl
import heapq
import itertools
import multiprocessing
import os
import select
import socket
import struct
import subprocess
import time
from collections.abc import Callable
from typing import NamedTuple, Self

# From linux/if_tun.h.
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
FIRST_ADDRESS = 0x0A000001


class Carried(NamedTuple):
    """Sums over all packets so far."""

    packets: float
    bytes: float
    tcp_payload: float
    udp_payload: float
    seconds_late: float

    def since(self, earlier: "Carried") -> "Carried":
        return Carried(*(now - then for now, then in zip(self, earlier, strict=True)))


def address(machine: int) -> str:
    """That of the simulator's node with this index."""
    return socket.inet_ntoa((FIRST_ADDRESS + machine).to_bytes(4, "big"))


def inside(machine: int) -> list[str]:
    """The words before a command that is to run on a machine."""
    return ["nsenter", f"--net=/run/netns/{address(machine)}"]


def make_machine(machine: int) -> int:
    """Returns the far end of its network device."""
    device, name = os.open("/dev/net/tun", os.O_RDWR), address(machine)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"wire", IFF_TUN | IFF_NO_PI))
    subprocess.run(["ip", "-batch", "-"], input=f"netns add {name}\nlink set wire netns {name}\n", text=True, check=True)
    commands = f"address add {name}/16 dev wire\nlink set wire txqueuelen 10000 up\nlink set lo up\n"
    subprocess.run(["ip", "-n", name, "-batch", "-"], input=commands, text=True, check=True)
    return device


class Wires:
    """The network, for the time of a `with` statement. The caller is root in a network and a mount namespace of its own."""

    def __init__(self, machines: int, delay: Callable[[int, int], float], upload: float) -> None:
        """`delay` gives the seconds from one machine to another; `upload` is in bytes a second."""
        subprocess.run(["mount", "-t", "tmpfs", "none", "/run"], check=True)
        self.devices = [make_machine(machine) for machine in range(machines)]
        self.delays = [[delay(sender, receiver) for receiver in range(machines)] for sender in range(machines)]
        self.upload = upload
        self.sums = multiprocessing.RawArray("d", len(Carried._fields))
        self.carrier = multiprocessing.get_context("fork").Process(target=self.carry, daemon=True)

    def __enter__(self) -> Self:
        self.carrier.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.carrier.kill()
        self.carrier.join()

    def carried(self) -> Carried:
        return Carried(*self.sums)

    def carry(self) -> None:
        senders = {device: machine for machine, device in enumerate(self.devices)}
        # Indexing a memoryview is cheaper than indexing the shared ctypes array.
        upload_free, order, sums = [0.0] * len(senders), itertools.count(), memoryview(self.sums).cast("B").cast("d")
        under_way: list[tuple[float, int, int, bytes]] = []
        readable = select.epoll()
        for device in self.devices:
            readable.register(device, select.EPOLLIN)
        while True:
            if not (ready := readable.poll(0)):
                # epoll rounds timeouts up to a millisecond, and select is slow with many descriptors, so select waits on epoll.
                select.select([readable], [], [], max(0.0, under_way[0][0] - time.monotonic()) if under_way else None)
            now = time.monotonic()
            for device, _ in ready:
                packet, sender = os.read(device, 2048), senders[device]
                receiver = int.from_bytes(packet[16:20], "big") - FIRST_ADDRESS
                # IPv4 without options is all that nodes send here.
                if packet[0] != 0x45 or not 0 <= receiver < len(senders):
                    continue
                upload_free[sender] = max(upload_free[sender], now) + len(packet) / self.upload
                due = upload_free[sender] + self.delays[sender][receiver]
                heapq.heappush(under_way, (due, next(order), self.devices[receiver], packet))
                sums[0] += 1
                sums[1] += len(packet)
                if packet[9] == socket.IPPROTO_TCP:
                    sums[2] += len(packet) - 20 - 4 * (packet[32] >> 4)
                elif packet[9] == socket.IPPROTO_UDP:
                    sums[3] += len(packet) - 28
            while under_way and under_way[0][0] <= now:
                due, _, device, packet = heapq.heappop(under_way)
                os.write(device, packet)
                sums[4] += now - due

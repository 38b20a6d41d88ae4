"""Where the nodes of a cluster are: all on 127.0.0.1, or each in a network namespace behind the delay line."""
import contextlib
import ctypes
import os
import socket
import statistics
import subprocess
import time
from pathlib import Path
from typing import Iterator

CLONE_NEWNET = 0x40000000


class Network:
    """The loopback interface."""
    is_shared = True
    hosts = ["127.0.0.1"] * 3
    listen = "127.0.0.1"  # for clients, which always connect to 127.0.0.1

    @contextlib.contextmanager
    def at(self, node: int) -> Iterator[None]:
        """The sockets and processes that this thread makes meanwhile are on the node's host."""
        yield

    def received_bytes(self, node: int) -> int:
        """What the node's host has got from the others."""
        with self.at(node):
            devices = Path("/proc/thread-self/net/dev").read_text()
        return int(devices.partition("lo:" if self.is_shared else "wire:")[2].split()[0])


def enter(namespace: int) -> None:
    if ctypes.CDLL(None, use_errno=True).setns(namespace, CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), "cannot enter a network namespace")


class Namespaces(Network):
    """They reach only each other, and end with their last process."""
    is_shared = False
    hosts = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]
    listen = "0.0.0.0"

    def __init__(self, paths: list[str]) -> None:
        self.paths = paths

    @contextlib.contextmanager
    def at(self, node: int) -> Iterator[None]:
        with open("/proc/thread-self/ns/net") as before, open(self.paths[node]) as there:
            try:
                enter(there.fileno())
                yield
            finally:
                enter(before.fileno())

    def round_trip_us(self) -> float:
        """The median for a small datagram, between the first node and each of the others."""
        times = []
        with contextlib.ExitStack() as sockets:
            ends = []
            for node, host in enumerate(self.hosts):
                with self.at(node):
                    ends.append(sockets.enter_context(socket.socket(type=socket.SOCK_DGRAM)))
                ends[-1].settimeout(10)
                ends[-1].bind((host, 0))
            for far in ends[1:] * 50:
                address, began = far.getsockname(), time.monotonic()
                ends[0].sendto(b"ping", address)
                far.sendto(*far.recvfrom(16))
                ends[0].recv(16)
                times.append(time.monotonic() - began)
        return statistics.median(times) * 1e6

    def congestion_control(self) -> str:
        with self.at(0):
            return Path("/proc/sys/net/ipv4/tcp_congestion_control").read_text().strip()


def obstacle() -> str:
    """Why this process cannot have namespaces, if that is plain."""
    if os.geteuid() != 0:
        return "network namespaces need root"
    return "" if os.path.exists("/dev/net/tun") else "the delay line needs /dev/net/tun"


@contextlib.contextmanager
def namespaces(delay_line: Path, round_trip_us: int) -> Iterator[Namespaces]:
    # It has its own session so that an interrupt from the terminal does not cut the nodes off while they stop.
    with subprocess.Popen([delay_line, str(round_trip_us // 2)], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, start_new_session=True) as process:
        assert process.stdout
        line = process.stdout.readline()
        if not line.startswith("/proc/"):
            raise OSError(line.strip() or "the delay line ended")
        yield Namespaces(line.split())

"""Hosts in network namespaces, joined by a bridge in a further one. The machine's own network is not touched."""

import ctypes
import itertools
import os
import subprocess
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager
from typing import Self

from ..reproduce.finding import SetupError, require

CLONE_NEWNET = 0x40000000
NUMBERS = itertools.count()
CLIENT = 254
# The states of a bridge port. Unlike a link that is down, a disabled port drops packets without the sender's knowledge.
DISABLED, FORWARDING = 0, 3


def run(command: str, lines: Iterable[str] = ()) -> None:
    try:
        done = subprocess.run(command.split(), input="".join(f"{line}\n" for line in lines), capture_output=True, text=True)
    except FileNotFoundError as missing:
        raise SetupError(f"{missing.filename} is missing. Install iproute2.") from None
    require(done.returncode == 0, f"`{command}` failed: {done.stderr.strip()}. Network namespaces need root.")


def address(host: int) -> str:
    return f"192.0.2.{host}"


def mac(host: int) -> str:
    return f"02:00:00:00:00:{host:02x}"


def dropping_program(destination: int, percent: int) -> str:
    """Classic BPF for `tc`, which drops this share of the frames for a host. Many kernels lack netem and the action `drop`."""
    load_byte, load_word, jump_if_equal, jump_if_above, finish = 0x30, 0x20, 0x15, 0x25, 0x06
    end_of_destination, random_number, drop, next_filter = 5, 0xFFFFF038, 2, 0xFFFFFFFF
    program = [
        (load_byte, 0, 0, end_of_destination),
        (jump_if_equal, 0, 3, destination),
        (load_word, 0, 0, random_number),
        (jump_if_above, 1, 0, 0xFFFFFFFF * percent // 100),
        (finish, 0, 0, drop),
        (finish, 0, 0, next_filter),
    ]
    return ",".join([str(len(program)), *(" ".join(map(str, instruction)) for instruction in program)])


class Network:
    """Deletes its namespaces at the end of its `with` block."""

    def __init__(self, hosts: list[int]) -> None:
        self.hosts, self.name = hosts, f"kafka-oracle-{os.getpid()}-{next(NUMBERS)}"
        self.cleanup = ExitStack()
        self.filterable: set[int] = set()

    def __enter__(self) -> Self:
        with ExitStack() as cleanup:
            for host in [CLIENT, *self.hosts]:
                run(f"ip netns add {self.namespace(host)}")
                cleanup.callback(run, f"ip netns delete {self.namespace(host)}")
                self.connect(host)
            self.cleanup = cleanup.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self.cleanup.close()

    def namespace(self, host: int) -> str:
        return f"{self.name}-{host}"

    def connect(self, host: int) -> None:
        """The client's `eth0` is the bridge itself."""
        here, switch = f"ip -n {self.namespace(host)}", f"ip -n {self.namespace(CLIENT)}"
        if host == CLIENT:
            run(f"{switch} link add name eth0 type bridge")
        else:
            run(f"{switch} link add name port{host} type veth peer name eth0 netns {self.namespace(host)}")
            run(f"{switch} link set dev port{host} master eth0 up")
        run(f"{here} link set dev lo up")
        run(f"{here} link set dev eth0 address {mac(host)} up")
        run(f"{here} address add {address(host)}/24 dev eth0")
        # Without fixed entries, an outage could also fail an ARP request, and so tell the sender about itself.
        for other in {CLIENT, *self.hosts} - {host}:
            run(f"{here} neighbour add {address(other)} lladdr {mac(other)} dev eth0 nud permanent")

    def on(self, host: int, command: list[str]) -> list[str]:
        return ["ip", "netns", "exec", self.namespace(host), *command]

    def join(self, host: int = CLIENT) -> None:
        """Moves the calling thread, and no other, to this host."""
        with open(f"/run/netns/{self.namespace(host)}") as file:
            failed = ctypes.CDLL(None, use_errno=True).setns(file.fileno(), CLONE_NEWNET)
        require(not failed, f"cannot enter a network namespace: {os.strerror(ctypes.get_errno())}")

    def set_port(self, host: int, state: int) -> None:
        run(f"bridge -n {self.namespace(CLIENT)} link set dev port{host} state {state}")

    @contextmanager
    def dropping(self, links: Iterable[tuple[int, int]], percent: int = 100) -> Iterator[None]:
        """The bridge drops packets from the first host of each link to the second, so no sender gets an error."""
        filters = [(source, dropping_program(destination, percent)) for source, destination in links]
        sources, tc = {source for source, _ in filters}, f"tc -n {self.namespace(CLIENT)} -batch -"
        queues = [f"qdisc add dev port{source} clsact" for source in sources - self.filterable]
        self.filterable |= sources
        run(tc, [*queues, *(f"filter add dev port{source} ingress bpf da bytecode '{program}'" for source, program in filters)])
        yield
        run(tc, [f"filter delete dev port{source} ingress" for source in sources])

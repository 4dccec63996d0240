"""The finding in which a relay delays the registration of a broker until its next process has registered."""

import contextlib
import socket
import struct
import threading
from collections.abc import Callable
from functools import partial

from .cluster import Cluster, wait_for
from .finding import Finding, Observation, Run, require

BROKER, BROKER_REGISTRATION = 11, 62


class Relay:
    """Passes requests to the controller, except the first registration. `deliver` sends that one, over its own connection."""

    def __init__(self, listener: socket.socket, controller_port: int) -> None:
        self.listener, self.controller_port = listener, controller_port
        self.deliver: Callable[[], bytes] | None = None
        self.delivers_after_next_registration = False
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with contextlib.suppress(OSError):  # the listener was closed
            while True:
                threading.Thread(target=self.relay, args=(self.listener.accept()[0],), daemon=True).start()

    def relay(self, broker: socket.socket) -> None:
        controller = socket.create_connection(("127.0.0.1", self.controller_port))

        def exchange(request: bytes) -> bytes:
            controller.sendall(request)
            return read_frame(controller)

        with contextlib.suppress(OSError, struct.error):  # a process was killed
            while request := read_frame(broker):
                is_registration = struct.unpack_from(">h", request, 4) == (BROKER_REGISTRATION,)
                if is_registration and self.deliver is None:
                    self.deliver = partial(exchange, request)
                    read_frame(broker)
                    return
                response = exchange(request)
                if is_registration and self.deliver and self.delivers_after_next_registration:
                    self.delivers_after_next_registration = False
                    self.deliver()
                broker.sendall(response)


def read_frame(source: socket.socket) -> bytes:
    size = source.recv(4, socket.MSG_WAITALL)
    return size + source.recv(int.from_bytes(size), socket.MSG_WAITALL)


def late_registration(run: Run) -> Observation:
    with Cluster(run, brokers=1) as cluster, socket.create_server(("127.0.0.1", 0)) as listener:
        relay = Relay(listener, cluster.ports[1])
        cluster.configure(BROKER, {"controller.quorum.voters": f"1@127.0.0.1:{listener.getsockname()[1]}"})
        cluster.format_nodes([1, BROKER], run.release)
        cluster.boot([1], run.release)
        cluster.launch([BROKER], run.release)
        wait_for("a registration", lambda: relay.deliver)
        cluster.kill(BROKER)
        if run.is_control and relay.deliver:
            relay.deliver()
        relay.delivers_after_next_registration = not run.is_control
        cluster.launch([BROKER], run.release)
        if cluster.wait_brokers([BROKER], 75):
            return Observation(False, "the broker is unfenced")
        require(cluster.alive([BROKER]) and cluster.logged(BROKER, "STALE_BROKER_EPOCH") > 10, "the broker has another problem")
        return Observation(True, "the broker runs and is still fenced after 75 s; each heartbeat gets STALE_BROKER_EPOCH")


FINDINGS = [
    Finding(
        "late-registration", "4.4.0", "real servers",
        "a broker stays fenced if the registration of its killed predecessor arrives just after its own",
        "the old registration arrives first", late_registration,
    ),
]  # fmt: skip

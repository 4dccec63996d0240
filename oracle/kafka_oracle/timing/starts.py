"""How long a server takes to start again after a clean stop. This is an input of the model, so it has no scenario."""

import os
import sys
import time
from functools import partial
from pathlib import Path
from typing import Any

from ..reproduce.finding import fetched
from .network import Network
from .questions import NEW, OLD
from .quorum import Quorum, Setup, milliseconds_since, wait_for
from .recording import WARM_UP_WRITES, busy_percent_since, processor_ticks, side_by_side, usual_range, workspace

NAME = "starts"
SETUPS = {f"controller-{OLD}": Setup(OLD), f"controller-{NEW}": Setup(NEW), f"broker-{NEW}": Setup(NEW, voters=1, brokers=(11,))}
REST_SECONDS = 0.5


def restart(quorum: Quorum, answers: list[dict[str, int]]) -> None:
    """A controller has started when it responds to ApiVersions, and a broker when it has connected to the controller."""
    node = quorum.setup.hosts[-1]
    quorum.stop(node)
    ticks = processor_ticks()
    time.sleep(REST_SECONDS)
    busy_percent, connections, began = busy_percent_since(ticks), quorum.accepted_connections(1), time.monotonic()
    quorum.start_again(node)
    if node in quorum.setup.brokers:
        wait_for("the broker to connect", lambda: quorum.accepted_connections(1) > connections)
    else:
        wait_for("the controller to respond", lambda: quorum.responds(node))
    answers.append({"start_ms": milliseconds_since(began), "busy_percent_before": busy_percent})
    print(f"{quorum.folder.name} {answers[-1]}", file=sys.stderr)
    quorum.await_start(node)


def fill_log(quorum: Quorum) -> None:
    for _ in range(WARM_UP_WRITES):
        quorum.write(quorum.setup.nodes)
    for node in quorum.setup.hosts:
        quorum.await_start(node)


def record(times: int, keep: Path | None) -> dict[str, Any]:
    trials: dict[str, list[dict[str, int]]] = {name: [] for name in SETUPS}
    with workspace(keep) as folder:
        for name, setup in SETUPS.items():
            fetched(setup.release)
            with Network(setup.hosts) as network, Quorum(setup, folder / name, network) as quorum:
                quorum.boot()
                side_by_side([quorum], [[fill_log, *[partial(restart, answers=trials[name])] * times]])
    controllers = [trial["start_ms"] for name, setup in SETUPS.items() if not setup.brokers for trial in trials[name]]
    return {"processors": os.cpu_count(), "start_ms": [round(end, -2) for end in usual_range(controllers)], "trials": trials}

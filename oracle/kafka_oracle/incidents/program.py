"""Calls `kraftsim collect` and `kraftsim diagnose` as the manual tells an operator to."""

import json
import re
import subprocess
from pathlib import Path

from ..patience import patiently
from .answers import Json

HOST_ARCHIVES = "host-*.tar.gz"


class NoVerdictError(Exception):
    """kraftsim refused the input, or crashed."""

    def __init__(self, done: subprocess.CompletedProcess[str]) -> None:
        super().__init__(f"{done.args[1]} exited with {done.returncode}: {' '.join(done.stderr.split())[:400]}")
        refused = re.search(r"the configuration cannot be used.*?\bat:[^\n]*?(\d+)\.(?:properties|tar\.gz)", done.stderr, re.DOTALL)
        self.refused_node = refused[1] if refused and done.returncode == 2 else None


def call(kraftsim: Path, folder: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    command = [str(kraftsim.resolve()), *arguments]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=patiently(600), check=False)


def collect(kraftsim: Path, folder: Path, node: int) -> None:
    done = call(kraftsim, folder, "collect", "-c", f"{node}.properties", "-o", f"host-{node}.tar.gz")
    if done.returncode:
        raise NoVerdictError(done)


def diagnose_archives(kraftsim: Path, folder: Path, release: str) -> Json:
    return diagnose(kraftsim, folder, ["--on", release, *sorted(path.name for path in folder.glob(HOST_ARCHIVES))])


def diagnose(kraftsim: Path, folder: Path, arguments: list[str]) -> Json:
    # Running nodes are always collected, so a plain directory is that of a stopped node.
    state = ["--assume", "stopped"] if "-c" in arguments and "--live-copies" not in arguments else []
    done = call(kraftsim, folder, "diagnose", *arguments, *state, "--json")
    if done.returncode not in (0, 1) or not done.stdout.startswith("{"):
        raise NoVerdictError(done)
    (folder / "diagnose.json").write_text(done.stdout)
    # The procedure is pasted in another folder than this one. The archives of running nodes name the one in which they were collected.
    text = done.stdout.replace(f"{folder.resolve()}/", "")
    report: Json = json.loads(re.sub(r"(?<![\w.-])/[\w./-]*/(?=\d+\.properties)", "", text))
    return report

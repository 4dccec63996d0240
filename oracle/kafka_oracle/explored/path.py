"""The scenario of a path, and what the model did in it."""

import re
import subprocess
import tempfile
from fnmatch import fnmatchcase
from pathlib import Path

from ..stored import METADATA_FOLDER
from .facts import facts
from .requests import metadata_request

OPERATOR_VERBS = ("upgrade-feature", "downgrade-feature", "add-voter", "remove-voter", "unregister-controller")
# The request has met a failover.
UNDECIDED = ("NOT_CONTROLLER", "NOT_LEADER_OR_FOLLOWER", "REQUEST_TIMED_OUT", "NETWORK_EXCEPTION")


class UpgradePath:
    def __init__(self, file: Path) -> None:
        self.text = file.read_text()
        self.lines = {number: re.sub(r"^try (at \S+ )?", "", line) for number, line in enumerate(self.text.splitlines(), 1)}
        self.audits = [number for number, line in self.lines.items() if line == "audit"]
        self.voters, self.observers, self.brokers = map(self.declared, ("controllers", "observers", "brokers"))
        self.responses = self.final_responses()
        """The error code by the line of the request."""
        exits = re.findall(r"(?m)^\| node (\d+) exits[^:]*: (?!stopped|killed|crashed at a disk)(.*)", self.text)
        self.exits: dict[str, str] = dict(exits)

    def declared(self, role: str) -> list[int]:
        return [int(node) for line in self.lines.values() if line.startswith(f"{role} ") for node in line.split()[1:]]

    def final_responses(self) -> dict[int, str]:
        """Of a request that the operator repeats within a step, only the last attempt counts."""
        attempts: dict[str, int] = {}
        codes: dict[int, str] = {}
        for number, line in self.lines.items():
            if line == "audit":
                attempts = {}
            elif found := re.match(r"\| node \d+ responds to `(.*?)`: ([A-Z_]+)", line):
                # The transcript has `*` for a value that may be secret.
                sent = max(earlier for earlier in range(1, number) if fnmatchcase(self.lines[earlier], found[1]))
                if found[1].startswith(OPERATOR_VERBS):
                    codes.pop(attempts.get(found[1], 0), None)
                    attempts[found[1]] = sent
                codes[sent] = found[2]
        return codes

    def needs_missing_brokers(self, request_or_fact: str) -> bool:
        """Brokers without a process are left out, and with them their topics."""
        pattern = r"(create-|delete-|alter-config |config )?(topic|partitions|broker) "
        return not self.brokers and re.match(pattern, request_or_fact) is not None

    def is_sent(self, number: int) -> bool:
        """Whether the line is a request for the real servers. They would look up a host name in a quota."""
        line = self.lines[number]
        if number not in self.responses or self.needs_missing_brokers(line) or re.search(r" ip [a-z]", line):
            return False
        return line.startswith(OPERATOR_VERBS) or (self.responses[number] not in UNDECIDED and metadata_request(line) is not None)

    def simulated(self, kraftsim: str, audit: int) -> dict[int, set[str]]:
        """Runs the model up to this line, and returns the facts of each running node."""
        with tempfile.TemporaryDirectory(prefix="kafka-oracle-model-") as scratch:
            file, kept = Path(scratch) / "path.scenario", Path(scratch) / "kept"
            file.write_text("\n".join([*self.text.splitlines()[:audit], "quorum\n"]))
            done = subprocess.run([kraftsim, "run", file, "--transcript", "--keep", kept], capture_output=True, text=True)
            if not (quorum := re.search(r"(?ms)^quorum$(.*?)voters \{(.*?)\}", done.stdout)):
                raise SystemExit(f"the model did not reach line {audit}:\n{done.stdout[-2000:]}{done.stderr}")
            voters = {f"voter {voter}" for voter in quorum[2].split(", ")}
            running = re.findall(r"(?m)^\| (\d+) +\d\S+ +[A-Z]", quorum[1])
            found = {int(node): facts(kept / "path" / f"node-{node}" / "data" / METADATA_FOLDER) for node in running}
        return {node: voters | {fact for fact in held if not self.needs_missing_brokers(fact)} for node, held in found.items()}

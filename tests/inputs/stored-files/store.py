#!/usr/bin/env python3
"""Stores the files that a release of kraftsim writes. Usage: store.py CHECKOUT PROGRAM VERSION"""

import gzip
import json
import shutil
import signal
import socket
import subprocess
import sys
import tarfile
import tempfile
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
# The last archive that has all files of its release. Each later one is laid over its predecessor.
BASE = "0.1.3"
PORT = 27391
BUG = "--profile bootstrap --kafka 4.4.0 --with KAFKA-16842 --seeds 2..6"
LATEST = "--profile latest --kafka 3.9.2 --accept none"
PATHS = "--profile latest --from 3.9.2 --to 4.4.0"
COMMANDS = [
    f"explore {BUG} --effort 10000 --resume --failures failures",
    f"explore {LATEST} --seeds 1..5 --effort 1 --resume --failures resumed --coverage coverage.tsv",
    f"explore {PATHS} --accept none --seeds 1..5 --effort 1 --resume --failures resumed-paths",
    f"explore {BUG} --shard 1/2 --out shards/bug-1.json",
    f"explore {BUG} --shard 2/2 --out shards/bug-2.json",
    f"explore {LATEST} --seeds 1..9 --shard 1/2 --out shards/latest-1.json",
    f"explore {LATEST} --seeds 1..9 --shard 2/2 --out shards/latest-2.json",
    f"explore {PATHS} --accept none --seeds 1..7 --shard 1/1 --out shards/paths-1.json",
    "explore --seeds 1..4 --accept all --shard 1/1 --out shards/accepted-1.json",
    "explore --from any --to any --unsupported --seeds 1..5 --shard 1/1 --out shards/unsupported-1.json",
    f"explore {LATEST} --seeds 1..1001 --for 500ms --shard 1/1 --out shards/latest-unfinished.json",
    f"explore {PATHS} --seeds 1..1001 --for 500ms --shard 1/1 --out shards/paths-unfinished.json",
    "run --json --trace=messages,disk simulations/museum/KAFKA-20839.scenario > recording.json",
    "run --json --trace simulations/kip-1170/state-4-dynamic-on-4.4.0.scenario > recording-lan.json",
    "rehearse --path simulations/upgrades/restart.path --seeds 1 --write written",
    *(f"collect -c collected/{node}.properties -o host-{node}.tar.gz" for node in (1, 2, 3)),
    "run secrets.scenario --keep kept",
    *(f"collect -c kept/secrets/node-{node}/server.properties -o masked-{node}.tar.gz" for node in (1, 3)),
    "collect -c kept/secrets/node-2/server.properties -o shown-2.tar.gz --show-secrets",
    "collect -c kept/secrets/node-3/server.properties -o blank-3.tar.gz --no-checksums",
]
SECRETS = """version 5
controllers 1 2 3
format all scram "SCRAM-SHA-256=[name=admin,password=fake,salt=RkFLRXNhbHQ=]"
start all
run until stable
admin alter-config cluster set listener.name.a.ssl.key.password FakePassword
admin alter-config cluster set listener.name.a.ssl.keystore.location "a.p12 ssl.keystore.password=FakePassword"
admin create-acl allow User:bob describe delegation-token FakeTokenId00000000001
run 1s
stop all
"""
REWRITTEN = ["failures", "resumed", "resumed-paths", "shards", "written", "coverage.tsv", "*.tar.gz", "live/broker.jsonl"]
FOLDERS = {"simulations": "simulations", "crates/campaign/profiles": "profiles", "tests/scenarios/regressions": "tests/scenarios/regressions"}


def run(program: Path, work: Path, line: str) -> None:
    line, _, output = line.partition(" > ")
    jobs = ["--jobs", "1"] if line.startswith("explore") else []
    done = subprocess.run([program, *line.split(), *jobs], cwd=work, capture_output=True, text=True)
    if done.returncode == 2:
        sys.exit(f"{line}: {done.stderr}")
    if output:
        (work / output).write_text(done.stdout)


def record_a_registration(checkout: Path, program: Path, work: Path) -> None:
    """Records a sole controller on localhost while a broker registers with it."""
    with gzip.open(checkout / "tests/kafka-recordings/samples/unusual-requests.jsonl.gz") as lines:
        header, registration = json.loads(next(lines)), json.loads(next(lines))
    frame = bytes.fromhex(registration["request"])
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "server.properties").write_text(
            f"process.roles=controller\nnode.id=1\nlog.dirs=data\ncontroller.listener.names=CONTROLLER\n"
            f"listeners=CONTROLLER://127.0.0.1:{PORT}\ncontroller.quorum.voters=1@127.0.0.1:{PORT}\n"
        )
        options = "-c server.properties --kafka 4.4.0"
        # The broker supports no feature but metadata.version.
        run(program, Path(folder), f"format {options} --release-version 3.9-IV0 -t {header['cluster_id']}")
        with subprocess.Popen([program, "live", *options.split(), "--record", work / "live/broker.jsonl"], cwd=folder) as node:
            try:
                time.sleep(3)
                with socket.create_connection(("127.0.0.1", PORT), timeout=10) as connection:
                    connection.sendall(len(frame).to_bytes(4, "big") + frame)
                    # The size, the header and the throttle time precede the error code.
                    if connection.recv(15, socket.MSG_WAITALL)[13:] != bytes(2):
                        sys.exit("the broker was refused")
                time.sleep(1)
            finally:
                node.send_signal(signal.SIGTERM)


def contents(folder: Path) -> dict[str, bytes]:
    return {str(path.relative_to(folder)): path.read_bytes() for path in sorted(folder.rglob("*")) if path.is_file()}


def runs_of(program: Path, work: Path, version: str, files: list[str]) -> str:
    """The rows of `runs.tsv` for these scenarios."""
    done = subprocess.run([program, "run", "--json", "--jobs", "1", *files], cwd=work, capture_output=True, text=True)
    print(done.stderr, end="", file=sys.stderr)
    runs = json.loads(done.stdout)["scenarios"]
    return "".join(f"{version}\t{run['file']}\t{run['events']}\t{run['simulated_us']}\t{'passed' if run['passed'] else 'failed'}\n" for run in runs)


def anonymous(member: tarfile.TarInfo) -> tarfile.TarInfo:
    return member.replace(mtime=0, uid=0, gid=0, uname="", gname="", deep=False)


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    checkout, program, version = Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve(), sys.argv[3]
    with tempfile.TemporaryDirectory() as folder:
        work = Path(folder)
        for archive in sorted(archive for archive in HERE.glob("[0-9]*.tar.xz") if archive.name >= BASE):
            shutil.unpack_archive(archive, work)
        earlier = contents(work)
        for path in (path for pattern in REWRITTEN for path in work.glob(pattern)):
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        for source, target in FOLDERS.items():
            ignored = shutil.ignore_patterns("answers", "*.rs", "*.md", "Cargo.toml", "LICENSE")
            shutil.copytree(checkout / source, work / target, ignore=ignored, dirs_exist_ok=True)
        (work / "shards").mkdir()
        (work / "secrets.scenario").write_text(SECRETS)
        for line in COMMANDS:
            run(program, work, line)
        shutil.rmtree(work / "kept")
        record_a_registration(checkout, program, work)
        # No command reads a report or a log.
        new = [name for name, data in contents(work).items() if earlier.get(name) != data and not name.endswith((".html", ".log"))]
        rows = runs_of(program, work, version, [name for name in new if name.endswith(".scenario")])
        with tarfile.open(HERE / f"{version}.tar.xz", "x:xz") as tar:
            for name in new:
                tar.add(work / name, f"./{name}", filter=anonymous)
        with (HERE / "runs.tsv").open("a") as table:
            table.write(rows)


if __name__ == "__main__":
    main()

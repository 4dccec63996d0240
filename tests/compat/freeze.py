#!/usr/bin/env -S python3 -B
"""Records what a release newly reads, writes and accepts: freeze.py CHECKOUT PROGRAM NEW.tar.xz (see README.md)."""

import json
import re
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import time
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from earlier import Answer, Earlier, contents


def run(program: Path, work: Path, line: str, may_refuse: bool = False) -> subprocess.CompletedProcess[str]:
    line, _, output = line.partition(" > ")
    line, _, source = line.partition(" < ")
    stdin = (work / source).read_text() if source else ""
    done = subprocess.run([program, *line.split()], cwd=work, input=stdin, capture_output=True, text=True)
    if not done.stdout and done.returncode != 0 and not may_refuse:
        sys.exit(f"{line}: {done.stderr}")
    if output:
        (work / output).write_text(done.stdout)
    return done


def interrupt(program: Path, work: Path, group: dict[str, Any]) -> None:
    """Runs the commands at once, and signals each in turn, some time after a file has appeared."""
    processes = [subprocess.Popen([program, *line.split()], cwd=work, stdout=subprocess.DEVNULL) for line, _ in group["commands"]]
    while not (work / group["file"]).exists() and all(process.poll() is None for process in processes):
        time.sleep(0.001)
    time.sleep(group["seconds"])
    ended = [process.args for process in processes if process.poll() is not None]
    for process, (_, name) in zip(processes, group["commands"], strict=True):
        process.send_signal(signal.Signals[name])
        process.wait()
    if ended:
        sys.exit(f"ended before the signal: {ended}")


def in_short_form(text: str) -> str:
    """The output of `--help` without blank lines, and with its lists of values as `-h` prints them."""

    def inline(match: re.Match[str]) -> str:
        return "[possible values: " + ", ".join(re.findall(r"^ {10}- ([\w-]+)", match[0], re.M)) + "]"

    return re.sub(r"\n\s*\n", "\n", re.sub(r"Possible values:(?:\n {10,}\S.*)+", inline, text))


def flags(program: Path, work: Path, parent: str = "") -> Iterator[str]:
    """One line for each fact of `-h`, in the form that the test derives from clap."""
    overview = run(program, work, f"{parent}-h" if parent else "--help-all").stdout
    commands = re.split(r"^(?:Arguments:|Options:|  -)", overview, flags=re.M)[0]
    for word in re.findall(r"^  (?!help)([a-z][a-z-]+)  ", commands, re.M):
        command = parent + word
        yield command
        yield from flags(program, work, f"{command} ")
        text, position = run(program, work, f"{command} -h").stdout, 0
        if "--help lists all options" in text:
            text = in_short_form(run(program, work, f"{command} --help").stdout)
        for entry in re.findall(r"^(?:  -\w, |  (?=[<\[])|      (?=--)).*(?:\n {7,}.*)*", text, re.M):
            entry = " ".join(entry.split())
            if option := re.match(r"(?:(-\w), )?(--[\w-]+)( <| ?\[=?<)?", entry):
                name = f"{command} {option[2]}"
                if option[1]:
                    yield f"{name} is {option[1]}"
                if option[3]:
                    yield f"{name} with a value"
                if option[3] != " <":
                    yield f"{name} without a value"
                for alias in re.findall(r"--[\w-]+", "".join(re.findall(r"\[alias(?:es)?: (.*?)\]", entry))):
                    yield f"{command} {alias} {'with' if option[3] else 'without'} a value"
            else:
                position += 1
                name = f"{command} #{position}"
                yield f"{name} with a value"
            for default in re.findall(r"\[default: (.*?)\]", entry):
                yield f"{name} defaults to {default}"
            for values in re.findall(r"\[possible values: (.*?)\]", entry):
                yield from (f"{name} accepts {value}" for value in values.split(", "))


def copy_inputs(checkout: Path, work: Path, plan: dict[str, Any]) -> None:
    for folder in ("simulations", "crates/campaign/profiles", "oracle/schedules"):
        shutil.copytree(checkout / folder, work / Path(folder).name, ignore=shutil.ignore_patterns("answers", "*.rs", "*.md", "Cargo.toml"))
    scenarios = "".join(path.read_text() for path in work.rglob("*.scenario"))
    for name in set(re.findall(r"\.\./(tests/\S+\.(?:json|gz|xz))", scenarios)):
        (work / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(checkout / name, work / name)
    for name, (archive, folder) in plan["nodes"].items():
        with tarfile.open(checkout / archive) as tar, tempfile.TemporaryDirectory() as unpacked:
            tar.extractall(unpacked, filter="data")
            shutil.copytree(Path(unpacked, folder), work / name)
        for config in (work / name).glob("server.properties"):
            config.write_text(config.read_text().replace(f"@WORK@/{Path(folder).name}", name))
        for config in (work / name).glob("[0-9].properties"):
            config.write_text(config.read_text().replace("data-", f"{name}/data-"))
    for name, text in plan["files"].items():
        (work / name).parent.mkdir(parents=True, exist_ok=True)
        (work / name).write_text(text)


def answers(program: Path, work: Path, plan: dict[str, Any]) -> Iterator[tuple[Answer, bool]]:
    """The answer to each command, and whether the command has changed a file."""
    for group in dict.fromkeys(case["group"] for case in plan["case"]):
        with tempfile.TemporaryDirectory() as copy:
            shutil.copytree(work, copy, dirs_exist_ok=True)
            for case in (case for case in plan["case"] if case["group"] == group):
                for line in case["commands"]:
                    is_text = case.get("text", False)
                    line += "" if is_text or line.startswith("drive ") else " --json"
                    before = contents(Path(copy))
                    done = run(program, Path(copy), line, may_refuse=is_text)
                    out = "" if is_text else done.stdout
                    answer = {"group": group, "line": line, "same": case["same"], "status": done.returncode, "out": out}
                    yield answer, contents(Path(copy)) != before


def anonymous(member: tarfile.TarInfo) -> tarfile.TarInfo:
    return member.replace(mtime=0, uid=0, gid=0, uname="", gname="", deep=False)


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    checkout, program, archive = (Path(argument).resolve() for argument in sys.argv[1:])
    if archive.exists():
        sys.exit(f"{archive} exists: a release is frozen once")
    plan = tomllib.loads(Path(__file__).with_name("cases.toml").read_text())
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryDirectory() as stored:
        work, new, earlier = Path(folder), Path(stored), Earlier()
        copy_inputs(checkout, work, plan)
        (work / "shards").mkdir()
        for line in plan["setup"]:
            run(program, work, line)
        for group in plan["interrupted"]:
            interrupt(program, work, group)
        new_answers = earlier.new_answers(work, list(answers(program, work, plan)))
        (new / "answers.json").write_text(json.dumps(new_answers, indent=1))
        (new / "flags.txt").write_text("".join(f"{flag}\n" for flag in flags(program, work) if flag not in earlier.flags))
        earlier.copy_new_files(work, new)
        with tarfile.open(archive, "x:xz") as tar:
            tar.add(new, ".", filter=anonymous)


if __name__ == "__main__":
    main()

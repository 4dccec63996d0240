"""Subtracts what the earlier releases have frozen, so that a release stores only what they lack (see README.md)."""

import json
import re
import shutil
import tarfile
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

RUN_ALL_SCENARIOS = "run simulations --json"
# These files describe one release. All others are inputs of commands.
RECORDS = {"answers.json", "flags.txt", "removed.txt"}
# In the frozen API, each statement of a function after the first begins like this.
NEXT_STATEMENT = "\n        "

Answer = dict[str, Any]


def releases() -> list[Path]:
    """The folders of the frozen releases, oldest first."""
    folders = [archive.parent for archive in Path(__file__).parent.glob("*/files.tar.xz")]
    return sorted(folders, key=lambda folder: [int(part) for part in folder.name.split(".")])


def contents(folder: Path) -> dict[str, bytes]:
    files = {str(path.relative_to(folder)): path for path in folder.rglob("*") if path.is_file()}
    return {name: path.read_bytes() for name, path in files.items() if name not in RECORDS}


def leaves(value: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    """The paths and values of a JSON document, as `json.rs` of the test flattens it."""
    children = value.items() if isinstance(value, dict) else [("*", item) for item in value] if isinstance(value, list) else []
    for key, child in children:
        is_field = re.fullmatch(r"[^\W\d_]\w*", key)
        yield from leaves(child, f"{path}.{key if is_field else '*'}".lstrip("."))
    yield path, type(value)() if isinstance(value, dict | list) else value


def documents(answer: Answer) -> list[Any]:
    is_json_lines = answer["line"].startswith("drive ")
    return [json.loads(text) for text in (answer["out"].splitlines() if is_json_lines else [answer["out"]]) if text]


def keys(answer: Answer) -> set[tuple[str, str, type]]:
    command = answer["line"].split()[0]
    return {(command, path, type(value)) for document in documents(answer) for path, value in leaves(document)}


def pinned_values(answer: Answer) -> str:
    values = [leaf for document in documents(answer) for leaf in leaves(document) if leaf[0] in answer["same"]]
    return json.dumps([answer["line"], answer["status"] if "status" in answer["same"] else None, values])


class Earlier:
    """The files of the last frozen release, and the pins of all."""

    def __init__(self) -> None:
        self.files: dict[str, bytes] = {}
        self.flags: set[str] = set()
        self.keys: set[tuple[str, str, type]] = set()
        self.values: set[str] = set()
        self.scenarios: set[tuple[bytes, str]] = set()
        for release in releases():
            with tarfile.open(release / "files.tar.xz") as tar, tempfile.TemporaryDirectory() as folder:
                tar.extractall(folder, filter="data")
                self.add(Path(folder))

    def add(self, folder: Path) -> None:
        # An archive without this list has all files of its release.
        removed = (folder / "removed.txt").read_text().splitlines() if (folder / "removed.txt").exists() else self.files
        self.files = {name: data for name, data in self.files.items() if name not in removed} | contents(folder)
        self.flags.update((folder / "flags.txt").read_text().splitlines())
        for answer in json.loads((folder / "answers.json").read_text()):
            self.keys |= keys(answer)
            self.values.add(pinned_values(answer))
            if answer["line"] == RUN_ALL_SCENARIOS:
                self.scenarios.update((self.files[run["file"]], run["hash"]) for run in documents(answer)[0]["scenarios"])

    def changed(self, files: dict[str, bytes]) -> list[str]:
        # No command reads an HTML report, so only its name matters.
        return [name for name in files if name not in self.files or self.files[name] != files[name] and not name.endswith(".html")]

    def adds_keys(self, answer: Answer) -> bool:
        count = len(self.keys)
        self.keys |= keys(answer)
        return len(self.keys) > count

    def with_new_scenarios(self, answer: Answer, files: dict[str, bytes]) -> Answer:
        (document,) = documents(answer)

        def with_only(runs: list[Any]) -> Answer:
            return answer | {"out": json.dumps(document | {"scenarios": runs, "held": len(runs), "passed_count": len(runs)})}

        new = [run for run in document["scenarios"] if (files[run["file"]], run["hash"]) not in self.scenarios]
        self.adds_keys(with_only(new))
        return with_only([run for run in document["scenarios"] if run in new or self.adds_keys(with_only([run]))])

    def new_answers(self, work: Path, answers: list[tuple[Answer, bool]]) -> list[Answer]:
        """Keeps the commands that pin a new key or value, or name a new file. Each answer says if its command wrote files."""
        files = contents(work)
        changed = self.changed(files)
        marked = []
        for answer, has_written in answers:
            if answer["line"] == RUN_ALL_SCENARIOS:
                marked.append((self.with_new_scenarios(answer, files), True, has_written))
                continue
            words = re.split("[ ,=]", answer["line"])[1:]
            names_new_file = any(f"{name}/".startswith(f"{word}/") for word in words for name in changed)
            is_new = self.adds_keys(answer) or pinned_values(answer) not in self.values or names_new_file
            marked.append((answer, is_new, has_written))
        kept: list[Answer] = []
        for answer, is_new, has_written in reversed(marked):
            # A later command of the group may need what this one has written.
            if is_new or has_written and any(later["group"] == answer["group"] for later in kept):
                kept.insert(0, answer)
        return kept

    def copy_new_files(self, work: Path, target: Path) -> None:
        files = contents(work)
        for name in self.changed(files):
            (target / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(work / name, target / name)
        (target / "removed.txt").write_text("".join(f"{name}\n" for name in sorted(self.files.keys() - files.keys())))


def api_parts(code: str) -> Iterator[tuple[str, list[str], str]]:
    """Splits frozen code into uses. Each has a beginning, parts that compile without each other, and an end."""
    uses, *examples = re.split(r"^(?=pub mod \w+ \{$)", code, flags=re.M)
    for use in re.findall(r"^(?:    |const _: \(\) = )(\{ .*(?:\n        .*)*\});?$", uses, re.M):
        if names := re.fullmatch(r"(\{ use .*::\{)(.*)(\}; \})", use):
            yield names[1], [f"{name}, " for name in names[2].split(", ") if name], names[3]
        elif data := re.fullmatch(r"(\{ fn f[^(]*\(mut v: .*?\) \{ )(.*)( \} \})", use, re.S):
            yield data[1], [statement + NEXT_STATEMENT for statement in data[2].split(NEXT_STATEMENT)], data[3]
        else:
            yield use, [], ""
    yield from ((example.strip(), [], "") for example in examples)


def new_api_uses(code: str) -> Iterator[str]:
    """The uses in `code` that no earlier release has."""
    seen: set[tuple[str, str]] = set()
    for file in (file for release in releases() for file in release.glob("*.rs.frozen")):
        seen.update((start, part) for start, parts, _ in api_parts(file.read_text()) for part in parts or [""])
    for start, parts, end in api_parts(code):
        if new := [part for part in parts or [""] if (start, part) not in seen]:
            seen.update((start, part) for part in new)
            use = start + "".join(new).rstrip(", \n") + end
            yield use if use.startswith("pub mod") else f"const _: () = {use};"

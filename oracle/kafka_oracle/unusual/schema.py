"""Encodes requests, and decodes responses and records, with the message definitions in the jar of a release."""

import json
import re
import struct
import zipfile
from collections.abc import Iterator
from typing import Any

from .. import home
from ..stored import Reader

Json = dict[str, Any]
NUMBERS = {"bool": "?", "int8": "b", "int16": "h", "uint16": "H", "int32": "i", "int64": "q", "float64": "d"}
CORRELATION_ID = 7


def versions(text: str) -> range:
    if text == "none":
        return range(0)
    first, _, last = text.replace("+", "-32767").partition("-")
    return range(int(first), int(last or first) + 1)


def varint(number: int) -> bytes:
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def header(api_key: int, version: int, client_id: bytes = b"\0\1p") -> bytes:
    """Without the tagged fields that follow in a flexible version."""
    return struct.pack(">hhi", api_key, version, CORRELATION_ID) + client_id


def default(field: Json) -> Any:
    kind, given = field["type"], str(field.get("default", ""))
    if given == "null":
        return None
    if kind in NUMBERS:
        return given == "true" if kind == "bool" else int(given or "0", 0)
    return [] if kind.startswith("[]") else {"string": given, "bytes": b"", "uuid": 0}.get(kind, {})


class Schema:
    """A value is a dict with Kafka's field names, in which missing fields have their defaults. A UUID is a number."""

    def __init__(self, release: str, name: str) -> None:
        library, folder = ("metadata", "metadata") if name.endswith("Record") else ("clients", "message")
        with zipfile.ZipFile(home.libs(release) / f"kafka-{library}-{release}.jar") as jar:
            self.root: Json = json.loads(re.sub(r"(?m)^\s*//.*", "", jar.read(f"common/{folder}/{name}.json").decode()))
        self.api_key: int = self.root["apiKey"]
        self.versions, self.flexible = versions(self.root["validVersions"]), versions(self.root["flexibleVersions"])

    def fields(self, parent: Json, version: int) -> Iterator[Json]:
        common = {one["name"]: one["fields"] for one in self.root.get("commonStructs", [])}
        fields = parent.get("fields") or common[parent["type"].removeprefix("[]")]
        return (field for field in fields if version in versions(field["versions"]))

    def request(self, value: Json, version: int) -> bytes:
        return header(self.api_key, version) + b"\0" * (version in self.flexible) + self.struct(self.root, value, version)

    def struct(self, parent: Json, value: Json, version: int) -> bytes:
        plain, tagged = b"", {}
        for field in self.fields(parent, version):
            content = self.value(field, field["type"], value.get(field["name"], default(field)), version)
            if "tag" not in field:
                plain += content
            elif field["name"] in value:
                tagged[int(field["tag"])] = content
        if version not in self.flexible:
            return plain
        return plain + varint(len(tagged)) + b"".join(varint(tag) + varint(len(one)) + one for tag, one in sorted(tagged.items()))

    def value(self, field: Json, kind: str, value: Any, version: int) -> bytes:
        if kind in NUMBERS:
            return struct.pack(">" + NUMBERS[kind], value)
        if kind == "uuid":
            return int(value).to_bytes(16)
        if kind not in ("string", "bytes") and not kind.startswith("[]"):
            return self.struct(field, value, version)
        if isinstance(value, str):
            value = value.encode()
        count = -1 if value is None else len(value)
        length = varint(count + 1) if version in self.flexible else struct.pack(">h" if kind == "string" else ">i", count)
        if kind.startswith("[]"):
            return length + b"".join(self.value(field, kind[2:], one, version) for one in value or [])
        return length + (value or b"")

    def read(self, data: Reader, parent: Json, version: int) -> Json:
        """Skips tagged fields."""
        plain = (field for field in self.fields(parent, version) if "tag" not in field)
        value = {field["name"]: self.read_value(data, field, field["type"], version) for field in plain}
        if data.is_flexible:
            data.tags()
        return value

    def read_value(self, data: Reader, field: Json, kind: str, version: int) -> Any:
        if kind in NUMBERS:
            return struct.unpack(">" + NUMBERS[kind], data.take(struct.calcsize(NUMBERS[kind])))[0]
        if kind == "uuid":
            return int.from_bytes(data.take(16))
        if kind == "string":
            length = data.unsigned_varint() - 1 if data.is_flexible else data.integer(2)
            return None if length < 0 else data.take(length).decode()
        if kind == "bytes":
            return data.take(data.length(4))
        if kind.startswith("[]"):
            return data.array(lambda: self.read_value(data, field, kind[2:], version))
        return self.read(data, field, version)

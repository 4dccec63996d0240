"""Requests that differ from an ordinary one in one respect."""

from collections.abc import Iterator
from typing import Any

from .schema import NUMBERS, Json, Schema, default, header, versions
from .usual import ENVELOPE

Named = Iterator[tuple[str, bytes]]
EDGES: dict[str, list[Any]] = {
    "bool": [False, True],
    "uint16": [0],
    "float64": [-1, 0, 0.5],
    "string": ["", "no such", b"\xff"],
    "bytes": [b"", b"x"],
    "uuid": [0, 77],
    **{f"int{bits}": [-1, 0, 2 ** (bits - 1) - 1] for bits in (8, 16, 32, 64)},
}
# The response would depend on time.
TIMES = ("TimeoutMs", "timeoutMs", "MaxWaitMs")
# A higher value would end the leadership.
EPOCHS = ("ReplicaEpoch", "LeaderEpoch")


def changed(schema: Schema, field: Json, kind: str, value: Any, version: int) -> Iterator[tuple[str, Any]]:
    """Each other value, with the path to its change."""
    if kind in EDGES:
        edges = [-1, 0] if field["name"] in EPOCHS else EDGES[kind]
        yield from ((f" = {edge!r}", edge) for edge in edges if edge != value)
    elif kind.startswith("[]"):
        first = value[0] if value else default({"type": kind[2:]})
        yield (" is empty", []) if value else (" has an element", [first])
        yield " has a duplicate", [first, first]
        if value:
            yield from ((path, [one]) for path, one in changed(schema, field, kind[2:], first, version))
    else:
        for inner in schema.fields(field, version):
            name, old = inner["name"], value.get(inner["name"], default(inner))
            if name not in TIMES:
                yield from ((f".{name}{path}", value | {name: one}) for path, one in changed(schema, inner, inner["type"], old, version))
            if old is not None and inner["type"] not in NUMBERS and version in versions(inner.get("nullableVersions", "none")):
                yield f".{name} is null", value | {name: None}


def of_fields(schema: Schema, value: Json) -> Named:
    version = schema.versions[-1]
    for path, other in changed(schema, schema.root, "struct", value, version):
        yield path[1:], schema.request(other, version)


def of_frame(schema: Schema, value: Json) -> Named:
    newest = schema.versions[-1]
    frame, head = schema.request(value, newest), header(schema.api_key, newest)
    yield from ((f"version {version}", schema.request(value, version)) for version in schema.versions)
    for version in sorted({-1, schema.versions[0] - 1, newest + 1}):
        yield f"version {version}", header(schema.api_key, version) + frame[len(head) :]
    yield "bytes after the last field", frame + b"xx"
    yield "without the last byte", frame[:-1]
    yield "only a header", head + b"\0"
    yield "no client id", header(schema.api_key, newest, b"\xff\xff") + frame[len(head) :]
    yield "an unknown tag in the header", head + b"\1\x63\1x" + frame[len(head) + 1 :]
    if frame.endswith(b"\0"):
        yield "an unknown tag", frame[:-1] + b"\1\x63\1x"


def of_envelope(envelope: Schema, inner: bytes) -> Named:
    value = ENVELOPE | {"RequestData": inner}
    yield from of_fields(envelope, value)
    yield from of_frame(envelope, value)
    principal = ENVELOPE["RequestPrincipal"]
    yield "a principal of version 1", envelope.request(value | {"RequestPrincipal": b"\0\1" + principal[2:]}, 0)
    yield "bytes after the principal", envelope.request(value | {"RequestPrincipal": principal + b"x"}, 0)
    yield "an IPv6 address", envelope.request(value | {"ClientHostAddress": bytes(15) + b"\1"}, 0)
    for api_key in (-1, *range(100)):
        yield f"a header of API {api_key}", envelope.request(value | {"RequestData": header(api_key, 0) + b"\0"}, 0)


def of_api_versions(schema: Schema, value: Json) -> Named:
    for name in ("a b", "-a", "a.", "a_b", "é", "A-1.b", "a\n"):
        yield f"the software {name!r}", schema.request(value | {"ClientSoftwareName": name}, 3)
    yield "another cluster and node", schema.request(value | {"ClusterId": "other", "NodeId": 9}, schema.versions[-1])
    yield "a client id that is not UTF-8", header(schema.api_key, 0, b"\0\1\xff")
    yield "a new version without a client id", header(schema.api_key, 99, b"")


def every(release: str, usual: dict[str, Json]) -> Named:
    schemas = {api: Schema(release, f"{api}Request") for api in (*usual, "Envelope")}
    envelope, describe = schemas["Envelope"], schemas["DescribeQuorum"].request(usual["DescribeQuorum"], 0)
    yield from ((f"Envelope: {name}", frame) for name, frame in of_envelope(envelope, describe))
    yield from ((f"ApiVersions: {name}", frame) for name, frame in of_api_versions(schemas["ApiVersions"], usual["ApiVersions"]))
    for api, value in usual.items():
        for name, frame in of_frame(schemas[api], value):
            yield f"{api}: {name}", frame
            yield f"{api}: {name}, forwarded", envelope.request(ENVELOPE | {"RequestData": frame}, 0)
        yield from ((f"{api}: {name}", frame) for name, frame in of_fields(schemas[api], value))

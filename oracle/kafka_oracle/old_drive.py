"""Adapts driver/Drive.java to older releases, mainly to 3.7 and 3.8, which have no Formatter, no KIP-853 and no prepared appends.

The responses keep the form of the newer releases: the role Voted is reported as Unattached with a vote, and an atomic append
as `prepareAppend` followed by `schedulePreparedAppend`.
"""

import re

from . import home

# A pattern that must occur in Drive.java, and its replacement.
Edit = tuple[str, str]


def text(old: str, new: str) -> Edit:
    return re.escape(old), new


def between(first: str, after: str, new: str) -> Edit:
    """Replaces the text from `first` up to, but not including, `after`."""
    return f"{re.escape(first)}.*?(?={re.escape(after)})", new


def no_imports(*names: str) -> list[Edit]:
    return [(rf"import org\.apache\.kafka\.[a-z.]+\.{name};\n", "") for name in names]


CLUSTER_ID = 'setup.path("cluster_id").asText("a3JhZnRzaW0tb3JhY2xlMQ")'
CONTEXT = 'context.getConstructor(String.class).newInstance("[RaftManager id=" + r.id + "] ")'
POOL = "new BatchMemoryPool(5, KafkaRaftClient.MAX_BATCH_SIZE_BYTES)"

FORMAT = f"""
        Path file = Files.createDirectories(root).resolve("format.properties");
        String unstable = setup.path("unstable").asText("false");
        Files.write(file, List.of("process.roles=controller", "node.id=" + r.id, "controller.listener.names=CONTROLLER",
            "listeners=CONTROLLER://localhost:" + r.port, "controller.quorum.voters=" + r.id + "@localhost:" + r.port,
            "log.dirs=" + r.dir, "unstable.feature.versions.enable=" + unstable, "unstable.metadata.versions.enable=" + unstable));
        List<String> args = new ArrayList<>(List.of("format", "-c", file.toString(), "-t", {CLUSTER_ID}));
        if (dynamic() || setup.has("features") || setup.has("users")) {{
            throw new IllegalArgumentException("before 3.9 the driver has no dynamic quorum, features or users");
        }}
        if (setup.has("release_version")) {{
            args.addAll(List.of("-r", setup.get("release_version").asText()));
        }}
        kafka.tools.StorageTool.execute(args.toArray(new String[0]));
"""

ATOMIC_APPEND = """case "scheduleAtomicAppend": {
                ObjectNode o = r.note("prepareAppend");
                o.put("epoch", (Integer) a[0]);
                o.set("records", records((List<?>) a[2], true));
                try {
                    Object offset = m.invoke(r.client, a);
                    o.put("last_offset", (Long) offset);
                    r.note("schedulePreparedAppend");
                    return offset;
                } catch (InvocationTargetException e) {
                    o.put("error", e.getCause().toString());
                    throw e;
                }
            }
            """

# A server sends the bytes of a checkpoint without this class, which cannot write them before 3.9.
ACCESSOR = """new ByteBufferAccessor(bytes) {
            @Override public void writeRecords(org.apache.kafka.common.record.BaseRecords records) {
                if (records instanceof UnalignedMemoryRecords) {
                    writeByteBuffer(((UnalignedMemoryRecords) records).buffer());
                } else {
                    super.writeRecords(records);
                }
            }
        }"""

BEFORE_3_9 = [
    text("data.write(new ByteBufferAccessor(bytes)", f"data.write({ACCESSOR}"),
    *no_imports("Formatter", "DynamicVoters", "Endpoints", "VoterSet"),
    between("Formatter f = new Formatter();", 'Path meta = r.dir.resolve("meta.properties");', FORMAT),
    text("c.getParameterCount() == 18", "c.getParameterCount() == 15"),
    between("Class<?> feature = maybeClass(", "Collection<InetSocketAddress> servers", ""),
    (r"new RaftRequest\.Inbound\(LISTENER, ([\w.]+), version, ", r"new RaftRequest.Inbound(\1, "),
    between('case "prepareAppend": {', 'case "schedulePreparedAppend":', ATOMIC_APPEND),
    text('r.client.prepareAppend(c.get("epoch").asInt(), ', 'r.client.scheduleAtomicAppend(c.get("epoch").asInt(), OptionalLong.empty(), '),
    text("r.client.schedulePreparedAppend();", ""),
    text('(String) call(epochState, "name")', '((String) call(epochState, "name")).replace("Voted", "Unattached")'),
    between('case "KRAFT_VERSION":', "default:", ""),
]

ONLY_3_8 = [
    between(
        "OptionalInt.of(r.id), r.directoryId(), ",
        'new Draws("raft"',
        f"OptionalInt.of(r.id), r.directoryId(), MetadataRecordSerde.INSTANCE, channel, queue, r.log, {POOL}, clock, r.agenda, "
        f"KafkaRaftClient.MAX_FETCH_WAIT_MS, {CLUSTER_ID}, servers, {CONTEXT}, ",
    ),
    text("VoterSet voters = ", "Object voters = "),
    text('String.valueOf((Object) call(partition, "lastKraftVersion"))', '"KRAFT_VERSION_" + call(partition, "lastKraftVersion")'),
]

ONLY_3_7 = [
    *no_imports("FileQuorumStateStore", "QuorumConfig"),
    between(
        "OptionalInt.of(r.id), r.directoryId(), ",
        'new Draws("raft"',
        "MetadataRecordSerde.INSTANCE, channel, queue, r.log, "
        'new org.apache.kafka.raft.FileBasedStateStore(r.metadata().resolve("quorum-state").toFile()), '
        f"{POOL}, clock, new Metrics(clock), r.agenda, KafkaRaftClient.MAX_FETCH_WAIT_MS, {CLUSTER_ID}, OptionalInt.of(r.id), {CONTEXT}, ",
    ),
    text("new QuorumConfig(config)", "new org.apache.kafka.raft.RaftConfig(config)"),
    between("List<Object> args = new ArrayList<>(List.of(addresses,", "Class<?> external", "List<Object> args = new ArrayList<>();"),
    text("outbound.destination().port()", "9000 + outbound.destinationId()"),
    text("outbound.destination()", 'new Node(outbound.destinationId(), "localhost", 9000 + outbound.destinationId())'),
    text("data, request.destination)", "data, request.destination.id())"),
    between('Optional<?> voted = call(election', 'o.put("high_watermark"', 'o.put("voted", Reflect.<OptionalInt>get(election, "votedIdOpt").orElse(-1));'),
    between('Object partition = get(r.client, "partitionState");', 'o.put("voters"', ""),
    text('call(voters, "voterIds")', 'get(quorum, "voters")'),
    text('String.valueOf((Object) call(partition, "lastKraftVersion"))', '"KRAFT_VERSION_0"'),
]


# In these releases, the formatter of an observer learns of a dynamic quorum only from --no-initial-controllers (KAFKA-19719).
WITH_QUORUM_FLAG = ("3.9.1", "4.0.0", "4.0.1", "4.1.0")
QUORUM_FLAG = [text("f.run();", "f.setNoInitialControllersFlag(dynamic() && !r.voter); f.run();")]


def edits(version: str) -> list[Edit]:
    if home.version_key(version) >= (3, 9):
        return QUORUM_FLAG if home.number(version).partition("-")[0] in WITH_QUORUM_FLAG else []
    return BEFORE_3_9 + (ONLY_3_7 if home.version_key(version) < (3, 8) else ONLY_3_8)


def adapted(source: str, version: str) -> str:
    """The source for a release. Stops if Drive.java has changed in a place that an edit expects."""
    for pattern, new in edits(version):
        source, count = re.subn(pattern, new, source, flags=re.S)
        if not count:
            raise SystemExit(f"{version}: Drive.java no longer contains {pattern}; correct {__file__}")
    return source

package org.apache.kafka.raft;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchSnapshotResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.raft.internals.StringSerde;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.snapshot.MockRawSnapshotWriter;
import org.apache.kafka.snapshot.RecordsSnapshotWriter;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The raft client of node 1 in a dynamic quorum of the nodes 1 to 5. The test plays the leader. */
final class ScriptedFollower {
    private static final List<Integer> NODES = List.of(1, 2, 3, 4, 5);

    private final RaftClientTestContext context;
    private int epoch = 1;
    private int leaderId = 2;
    private long highWatermark;

    /** Starts with one committed record: the five voters, at offset 0. */
    ScriptedFollower() throws Exception {
        context = new RaftClientTestContext.Builder(1, key(1).directoryId().orElseThrow())
            .withRaftProtocol(RaftClientTestContext.RaftProtocol.KIP_996_PROTOCOL)
            .withBootstrapSnapshot(Optional.of(voterSet(NODES)))
            .withElectedLeader(epoch, leaderId)
            .build();
        fetchVoters(NODES);
        commit();
    }

    void fetchData() throws Exception {
        fetch(context.buildBatch(context.client.logEndOffset(), epoch, List.of("record")));
    }

    void fetchVoters(List<Integer> ids) throws Exception {
        var record = voterSet(ids).toVotersRecord((short) 0);
        fetch(MemoryRecords.withVotersRecord(context.client.logEndOffset(), 0, epoch, ByteBuffer.allocate(1024), record));
    }

    /** Learns that its whole log is committed. */
    void commit() throws Exception {
        highWatermark = context.client.logEndOffset();
        fetch(MemoryRecords.EMPTY);
    }

    void snapshotCommittedRecords() {
        try (var snapshot = context.client.createSnapshot(new OffsetAndEpoch(highWatermark, epoch), 0).orElseThrow()) {
            snapshot.freeze();
        }
    }

    /** Follows a new leader that has only the committed records, and fetches the first record of its epoch. */
    void truncateForNewLeader() throws Exception {
        followNewLeader();
        answerFetch(context.divergingFetchResponse(epoch, leaderId, highWatermark, epoch - 1, highWatermark));
        assertEquals(highWatermark, context.client.logEndOffset());
        fetchData();
    }

    /** Follows a new leader that has deleted its log, and downloads its snapshot. */
    void downloadSnapshotOfNewLeader(long endOffset, List<Integer> ids) throws Exception {
        followNewLeader();
        highWatermark = endOffset;
        var snapshotId = new OffsetAndEpoch(endOffset, epoch);
        answerFetch(context.snapshotFetchResponse(epoch, leaderId, snapshotId, highWatermark));
        context.pollUntilRequest();
        var request = context.assertSentFetchSnapshotRequest();
        context.deliverResponse(request.correlationId(), request.destination(), wholeSnapshot(snapshotId, ids));
        context.client.poll();
        assertEquals(endOffset, context.log.startOffset());
    }

    List<Integer> voters() {
        return NODES.stream().filter(id -> context.client.quorum().isVoter(key(id))).toList();
    }

    private void followNewLeader() throws Exception {
        epoch++;
        leaderId++;
        context.deliverRequest(context.beginEpochRequest(epoch, leaderId));
        context.pollUntilResponse();
        // A pending fetch went to the old leader.
        context.channel.drainSendQueue();
    }

    private FetchSnapshotResponseData wholeSnapshot(OffsetAndEpoch snapshotId, List<Integer> ids) {
        var bytes = new AtomicReference<ByteBuffer>();
        var builder = new RecordsSnapshotWriter.Builder()
            .setRawSnapshotWriter(new MockRawSnapshotWriter(snapshotId, bytes::set))
            .setKraftVersion(KRaftVersion.KRAFT_VERSION_1)
            .setVoterSet(Optional.of(voterSet(ids)));
        try (var writer = builder.build(new StringSerde())) {
            writer.freeze();
        }
        return context.fetchSnapshotResponse(leaderId, partition -> {
            partition.currentLeader().setLeaderEpoch(epoch).setLeaderId(leaderId);
            partition.snapshotId().setEndOffset(snapshotId.offset()).setEpoch(snapshotId.epoch());
            return partition.setSize(bytes.get().remaining()).setUnalignedRecords(MemoryRecords.readableRecords(bytes.get()));
        });
    }

    private void fetch(MemoryRecords records) throws Exception {
        answerFetch(context.fetchResponse(epoch, leaderId, records, highWatermark, Errors.NONE));
    }

    private void answerFetch(FetchResponseData response) throws Exception {
        context.pollUntilRequest();
        var request = context.assertSentFetchRequest();
        context.deliverResponse(request.correlationId(), request.destination(), response);
        context.client.poll();
    }

    private static VoterSet voterSet(List<Integer> ids) {
        var voters = ids.stream().map(id -> id + "@localhost:" + (9990 + id) + ":" + key(id).directoryId().orElseThrow());
        return DynamicVoters.parse(String.join(",", voters.toList())).toVoterSet(MockNetworkChannel.LISTENER_NAME.value());
    }

    private static ReplicaKey key(int id) {
        return ReplicaKey.of(id, new Uuid(1, id));
    }
}

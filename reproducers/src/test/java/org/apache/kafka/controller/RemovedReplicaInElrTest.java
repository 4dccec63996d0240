package org.apache.kafka.controller;

import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.MetadataVersion;

import org.junit.jupiter.api.Test;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A broker deletes a replica that was reassigned away, so it must not be eligible afterwards. */
class RemovedReplicaInElrTest {
    private static final int MIN_ISR = 2;

    @Test
    void removedReplicaIsNotEligible() {
        assertEquals(List.of(), elrAfterMove(List.of(11, 13)), "ELR after broker 11 was removed");
    }

    @Test
    void controlIsrAtItsMinimum() {
        assertEquals(List.of(), elrAfterMove(List.of(11, 12, 13)));
    }

    /** The partition moves from 11 and 12 to 12 and 13. The move ends when the leader reports this ISR. */
    private static List<Integer> elrAfterMove(List<Integer> isr) {
        var partition = new PartitionRegistration.Builder()
            .setReplicas(new int[] {13, 12, 11})
            .setDirectories(DirectoryId.unassignedArray(3))
            .setAddingReplicas(new int[] {13})
            .setRemovingReplicas(new int[] {11})
            .setIsr(new int[] {11})
            .setLeader(11)
            .setLeaderRecoveryState(LeaderRecoveryState.RECOVERED)
            .setLeaderEpoch(0)
            .setPartitionEpoch(0)
            .build();
        var version = MetadataVersion.latestProduction();
        var change = new PartitionChangeBuilder(partition, Uuid.randomUuid(), 0, broker -> true, version, MIN_ISR, true)
            .setDefaultDirProvider(broker -> DirectoryId.UNASSIGNED)
            .setTargetIsr(isr)
            .build()
            .orElseThrow();
        return Replicas.toList(partition.merge((PartitionChangeRecord) change.message()).elr);
    }
}

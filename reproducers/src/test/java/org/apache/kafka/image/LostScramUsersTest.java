package org.apache.kafka.image;

import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.metadata.RemoveUserScramCredentialRecord;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;

import org.junit.jupiter.api.Test;

import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Deleting one SCRAM user must not affect another, however the records are grouped into deltas. */
class LostScramUsersTest {
    private static final ScramMechanism MECHANISM = ScramMechanism.SCRAM_SHA_256;

    /** A starting node replays many batches into one delta. The names matter: a HashMap visits bob before alice. */
    @Test
    void otherUserSurvivesInOneDelta() {
        var delta = createAliceAndBob();
        assertEquals(Set.of("alice"), usersAfterDeletingBob(delta), "users after bob was deleted");
    }

    @Test
    void controlDeletionInItsOwnDelta() {
        var delta = new ScramDelta(createAliceAndBob().apply());
        assertEquals(Set.of("alice"), usersAfterDeletingBob(delta));
    }

    private static ScramDelta createAliceAndBob() {
        var delta = new ScramDelta(ScramImage.EMPTY);
        delta.replay(new UserScramCredentialRecord().setName("alice").setMechanism(MECHANISM.type()));
        delta.replay(new UserScramCredentialRecord().setName("bob").setMechanism(MECHANISM.type()));
        return delta;
    }

    private static Set<String> usersAfterDeletingBob(ScramDelta delta) {
        delta.replay(new RemoveUserScramCredentialRecord().setName("bob").setMechanism(MECHANISM.type()));
        return delta.apply().mechanisms().getOrDefault(MECHANISM, Map.of()).keySet();
    }
}

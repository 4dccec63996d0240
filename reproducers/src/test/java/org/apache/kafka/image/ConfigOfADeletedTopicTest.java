package org.apache.kafka.image;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;

import org.junit.jupiter.api.Test;

import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A recreated topic must not inherit the configs of the deleted one, however the records are grouped into deltas. */
class ConfigOfADeletedTopicTest {
    private static final ConfigResource TOPIC = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
    private static final Uuid OLD_ID = new Uuid(1, 1);
    private static final Uuid NEW_ID = new Uuid(2, 2);

    /** A starting node replays many batches into one delta. */
    @Test
    void recreatedTopicHasNoConfigInOneDelta() {
        var delta = createTopicWithConfig();
        assertEquals(Map.of(), configsAfterRecreation(delta), "configs of the recreated topic");
    }

    @Test
    void controlDeletionInALaterDelta() {
        var image = createTopicWithConfig().apply(MetadataProvenance.EMPTY);
        var delta = new MetadataDelta.Builder().setImage(image).build();
        assertEquals(Map.of(), configsAfterRecreation(delta));
    }

    private static MetadataDelta createTopicWithConfig() {
        var delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
        delta.replay(new TopicRecord().setName(TOPIC.name()).setTopicId(OLD_ID));
        delta.replay(new ConfigRecord().setResourceType(TOPIC.type().id()).setResourceName(TOPIC.name())
            .setName("retention.ms").setValue("1000"));
        return delta;
    }

    private static Map<String, String> configsAfterRecreation(MetadataDelta delta) {
        delta.replay(new RemoveTopicRecord().setTopicId(OLD_ID));
        delta.replay(new TopicRecord().setName(TOPIC.name()).setTopicId(NEW_ID));
        return delta.apply(MetadataProvenance.EMPTY).configs().configMapForResource(TOPIC);
    }
}

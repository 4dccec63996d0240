import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.*;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.TopicDelta;
import org.apache.kafka.image.TopicImage;

/** A known bug explains a value only if the delta has the bug's trigger, and the value is the one that it predicts. */
enum Cause {
    ABORTED_RECORDS, CONFIG_OF_A_DELETED_TOPIC, ELR_NOT_IN_SNAPSHOT, KAFKA_19497, LOST_SCRAM_USERS, UNEXPLAINED;

    static Cause of(Transition delta, Difference difference) {
        if (difference.actual() == null && difference.key(ScramMechanism.class).filter(key -> losesUsers(delta, key)).isPresent()) {
            return LOST_SCRAM_USERS;
        }
        if (delta.source() == Transition.Source.SNAPSHOT) {
            boolean isElr = difference.path().contains("elr") || difference.path().contains("lastKnownElr");
            boolean isEmpty = difference.actual() instanceof int[] brokers && brokers.length == 0;
            return isElr && isEmpty && !Kafka.isElrEnabled(delta.expected()) ? ELR_NOT_IN_SNAPSHOT : UNEXPLAINED;
        }
        if (difference.expected() == null && difference.actual() instanceof TopicImage topic && isAborted(delta, topic)) {
            return ABORTED_RECORDS;
        }
        return difference.key(ConfigResource.class).filter(key -> keepsConfigs(delta, key)).isPresent()
            ? CONFIG_OF_A_DELETED_TOPIC : UNEXPLAINED;
    }

    /** KAFKA-19497 drops a delta that creates a topic, deletes it, and then clears all ELRs. */
    static Cause ofFaults(Transition delta) {
        boolean isDropped = delta.update().image() == delta.base() && delta.update().faults().stream().allMatch(fault ->
            fault instanceof NullPointerException && fault.getStackTrace()[0].getClassName().equals(TopicDelta.class.getName()));
        Map<String, Uuid> created = new HashMap<>();
        Set<Uuid> deleted = new HashSet<>();
        for (ApiMessage record : delta.records()) {
            if (record instanceof TopicRecord topic) {
                created.put(topic.name(), topic.topicId());
            } else if (record instanceof RemoveTopicRecord removal) {
                deleted.add(removal.topicId());
            } else if (MetadataRecordType.fromId(record.apiKey()).name().equals("CLEAR_ELR_RECORD")
                && Kafka.call(record, "topicName").equals("") && isDropped && created.values().stream().anyMatch(deleted::contains)) {
                return KAFKA_19497;
            }
        }
        return UNEXPLAINED;
    }

    /** The mechanism is gone, and in hash order all its old users are removed before any user is set. */
    private static boolean losesUsers(Transition delta, ScramMechanism mechanism) {
        Set<String> oldUsers = delta.base().scram().mechanisms().getOrDefault(mechanism, Map.of()).keySet();
        Map<String, Boolean> isRemoved = new HashMap<>();
        for (ApiMessage record : delta.records()) {
            if (record instanceof UserScramCredentialRecord user && user.mechanism() == mechanism.type()) {
                isRemoved.put(user.name(), false);
            } else if (record instanceof RemoveUserScramCredentialRecord user && user.mechanism() == mechanism.type()) {
                isRemoved.put(user.name(), true);
            }
        }
        if (delta.source() == Transition.Source.SNAPSHOT) {
            oldUsers.forEach(user -> isRemoved.putIfAbsent(user, true));
        }
        List<String> removedFirst = isRemoved.keySet().stream().takeWhile(isRemoved::get).toList();
        return !removedFirst.isEmpty() && removedFirst.containsAll(oldUsers)
            && !delta.update().image().scram().mechanisms().containsKey(mechanism);
    }

    /** The topic was created in a transaction that this delta aborts. */
    private static boolean isAborted(Transition delta, TopicImage topic) {
        List<ApiMessage> records = delta.records();
        int creation = records.indexOf(new TopicRecord().setName(topic.name()).setTopicId(topic.id()));
        int abort = records.indexOf(new AbortTransactionRecord());
        return 0 <= creation && creation < abort;
    }

    /** The topic had no config before the delta, was deleted in it, and has exactly the configs that the delta set for its name. */
    private static boolean keepsConfigs(Transition delta, ConfigResource resource) {
        Map<Uuid, String> names = new HashMap<>();
        delta.base().topics().topicsById().forEach((id, topic) -> names.put(id, topic.name()));
        Map<String, String> configs = new HashMap<>();
        boolean isDeleted = false;
        for (ApiMessage record : delta.records()) {
            if (record instanceof TopicRecord topic) {
                names.put(topic.topicId(), topic.name());
            } else if (record instanceof RemoveTopicRecord removal) {
                isDeleted |= !configs.isEmpty() && resource.name().equals(names.get(removal.topicId()));
            } else if (record instanceof ConfigRecord config
                && config.resourceType() == resource.type().id() && config.resourceName().equals(resource.name())) {
                configs.compute(config.name(), (key, old) -> config.value());
            }
        }
        return resource.type() == ConfigResource.Type.TOPIC && isDeleted && delta.base().configs().configMapForResource(resource).isEmpty()
            && !configs.isEmpty() && configs.equals(delta.update().image().configs().configMapForResource(resource));
    }

    @Override
    public String toString() {
        return name().replace('_', '-');
    }
}

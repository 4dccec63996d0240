package kraftsim;

import static kraftsim.Bridge.PIPE;
import static kraftsim.Classes.create;
import static kraftsim.Reflect.call;
import static kraftsim.Reflect.get;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reads the timeline collections of the control managers at the last stable offset, and reports them as the records of a snapshot. */
final class StableState {
    private enum Kind { VERSION, FEATURE, MIGRATION, REGISTRATION, TOPIC, PARTITION, CONFIG, QUOTA, CREDENTIAL, ACL, PRODUCER_IDS }

    /** `owner` is the key of the outer map, if the entry is in a nested one. */
    private record Entry(Kind kind, Object owner, Object key, Object value) {
        /** The values are immutable, and their `equals` is code under test. */
        boolean isSame(Entry other) {
            return kind == other.kind && owner == other.owner && key == other.key && value == other.value;
        }
    }

    /** A reading visits every entry, so a large state is read only once for as many offsets as it has multiples of this. */
    private static final int ENTRIES_PER_OFFSET = 2_000;

    private final Object controller;
    private List<Entry> entries = List.of();
    private Long offset = -1L;
    private boolean isReadable = true;

    StableState(Object controller) {
        this.controller = controller;
    }

    /** Sends a STABLE item if the offset has changed, with records only if the state has changed too. */
    void reportChanges() {
        if (!isReadable) {
            return;
        }
        // A renamed field costs only this check. A problem of the event before it must still end the command.
        String earlier = Undrivable.take();
        if (earlier != null) {
            throw new Undrivable(earlier);
        }
        try {
            report();
        } catch (Undrivable unreadable) {
            isReadable = false;
            Notes.add("BOOT-2 is not checked, because " + Undrivable.take());
        }
    }

    private void report() {
        Long stable = call(get(controller, "offsetControl"), "lastStableOffset");
        if (Math.abs(stable - offset) <= entries.size() / ENTRIES_PER_OFFSET
                || !Reflect.<Boolean>call(get(controller, "snapshotRegistry"), "hasSnapshot", stable)) {
            return;
        }
        offset = stable;
        List<Entry> before = entries;
        entries = new ArrayList<>(before.size());
        read();
        if (mayBeAssumed()) {
            entries = before;
            return;
        }
        boolean isSame = before.size() == entries.size();
        for (int at = 0; isSame && at < entries.size(); at++) {
            isSame = before.get(at).isSame(entries.get(at));
        }
        if (isSame) {
            PIPE.item(Pipe.Item.STABLE).number(offset).flag(false);
            return;
        }
        SnapshotOptions options = new SnapshotOptions(entries.get(0).value);
        List<Object> records = new ArrayList<>();
        for (Entry entry : entries) {
            records.add(recordOf(entry, options));
        }
        PIPE.item(Pipe.Item.STABLE).number(offset).flag(true);
        options.send(records);
    }

    /** 4.0 begins with its newest metadata.version (FeatureControlManager.Builder), so that alone does not show a replayed record. */
    private boolean mayBeAssumed() {
        return entries.stream().allMatch(entry -> entry.kind == Kind.VERSION || entry.kind == Kind.MIGRATION)
            && entries.get(0).value == call(Classes.type("MetadataVersion"), "latestProduction");
    }

    private void read() {
        Object features = get(controller, "featureControl");
        entries.add(new Entry(Kind.VERSION, null, null, call(get(features, "metadataVersion"), "get", offset)));
        addAll(Kind.FEATURE, null, get(features, "finalizedVersions"));
        if (Reflect.method(features.getClass(), "zkMigrationState", 0) != null) {
            entries.add(new Entry(Kind.MIGRATION, null, null, call(get(features, "migrationControlState"), "get", offset)));
        }
        addAll(Kind.REGISTRATION, null, collection("clusterControl", "brokerRegistrations"));
        addAll(Kind.REGISTRATION, null, collection("clusterControl", "controllerRegistrations"));
        for (Map.Entry<?, ?> topic : stable(collection("replicationControl", "topics"))) {
            entries.add(new Entry(Kind.TOPIC, null, topic.getKey(), get(topic.getValue(), "name")));
            addAll(Kind.PARTITION, topic.getKey(), get(topic.getValue(), "parts"));
        }
        for (Map.Entry<?, ?> resource : stable(collection("configurationControl", "configData"))) {
            addAll(Kind.CONFIG, resource.getKey(), resource.getValue());
        }
        for (Map.Entry<?, ?> entity : stable(collection("clientQuotaControlManager", "clientQuotaData"))) {
            addAll(Kind.QUOTA, entity.getKey(), entity.getValue());
        }
        addAll(Kind.CREDENTIAL, null, collection("scramControlManager", "credentials"));
        addAll(Kind.ACL, null, collection("aclControlManager", "idToAcl"));
        Object block = call(collection("producerIdControlManager", "nextProducerBlock"), "get", offset);
        if (block != get(block, "EMPTY")) {
            entries.add(new Entry(Kind.PRODUCER_IDS, null, null, block));
        }
    }

    private Object collection(String manager, String name) {
        return get(get(controller, manager), name);
    }

    private Set<Map.Entry<?, ?>> stable(Object map) {
        return call(map, "entrySet", offset);
    }

    private void addAll(Kind kind, Object owner, Object map) {
        for (Map.Entry<?, ?> entry : stable(map)) {
            entries.add(new Entry(kind, owner, entry.getKey(), entry.getValue()));
        }
    }

    private static Object recordOf(Entry entry, SnapshotOptions options) {
        Object key = entry.key;
        Object value = entry.value;
        return switch (entry.kind) {
            case VERSION -> filled("metadata.FeatureLevelRecord", "setName", "metadata.version",
                "setFeatureLevel", call(options.version, "featureLevel"));
            case FEATURE -> filled("metadata.FeatureLevelRecord", "setName", key, "setFeatureLevel", value);
            case MIGRATION -> call(value, "toRecord");
            case REGISTRATION -> call(value, "toRecord", options.instance);
            case TOPIC -> filled("metadata.TopicRecord", "setTopicId", key, "setName", value);
            case PARTITION -> call(value, "toRecord", entry.owner, key, options.instance);
            case CONFIG -> filled("metadata.ConfigRecord", "setResourceType", call(call(entry.owner, "type"), "id"),
                "setResourceName", call(entry.owner, "name"), "setName", key, "setValue", value);
            case QUOTA -> filled("metadata.ClientQuotaRecord", "setKey", key, "setValue", value,
                "setEntity", call(Classes.type("ClientQuotaImage"), "entityToData", entry.owner));
            case CREDENTIAL -> filled("metadata.UserScramCredentialRecord", "setName", get(key, "username"),
                "setMechanism", call(get(key, "mechanism"), "type"), "setSalt", get(value, "salt"), "setStoredKey", get(value, "storedKey"),
                "setServerKey", get(value, "serverKey"), "setIterations", get(value, "iterations"));
            case ACL -> versioned(call(create("StandardAclWithId", key, value), "toRecord"));
            case PRODUCER_IDS -> filled("metadata.ProducerIdsRecord", "setNextProducerId", call(value, "firstProducerId"));
        };
    }

    private static Object filled(String type, Object... settersAndValues) {
        Object message = create(type);
        for (int at = 0; at < settersAndValues.length; at += 2) {
            call(message, (String) settersAndValues[at], settersAndValues[at + 1]);
        }
        return versioned(message);
    }

    private static Object versioned(Object message) {
        return create("ApiMessageAndVersion", message, (short) 0);
    }
}

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.*;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.MetadataVersion;

/** Appends the records of controller operations. Names come from small pools, so entities are changed, deleted and recreated. */
final class Operations {
    enum Kind { TOPIC, PARTITION, TOPIC_CONFIG, CONFIG, MIN_ISR, ELR, FEATURE, VERSION, BROKER, CONTROLLER, PRODUCER_IDS, QUOTA, ACL,
        USER, MANY_USERS, TOKEN, TRANSACTION, NO_OP }

    static final List<List<Kind>> THEMES = List.of(
        List.of(Kind.values()),
        List.of(Kind.TOPIC, Kind.TOPIC, Kind.TOPIC_CONFIG, Kind.CONFIG, Kind.PARTITION, Kind.TRANSACTION),
        List.of(Kind.TOPIC, Kind.PARTITION, Kind.PARTITION, Kind.PARTITION, Kind.MIN_ISR, Kind.ELR, Kind.ELR),
        List.of(Kind.BROKER, Kind.BROKER, Kind.BROKER, Kind.CONTROLLER, Kind.PRODUCER_IDS, Kind.FEATURE, Kind.VERSION),
        List.of(Kind.USER, Kind.USER, Kind.TOKEN, Kind.NO_OP),
        List.of(Kind.QUOTA, Kind.QUOTA, Kind.ACL, Kind.CONFIG, Kind.FEATURE));

    private final History history;
    private final Map<ClientQuotaRecord, Boolean> hasQuota = new HashMap<>();
    private MetadataVersion version;
    private SplittableRandom random;

    Operations(History history, MetadataVersion version) {
        this.history = history;
        this.version = version;
        setFeature(MetadataVersion.FEATURE_NAME, version.featureLevel());
    }

    void run(History.Step step) {
        random = new SplittableRandom(step.seed());
        switch (step.kind()) {
            case TOPIC -> topic(topicName());
            case PARTITION -> existingTopic().ifPresent(this::partition);
            case TOPIC_CONFIG -> existingTopic().ifPresent(topic -> topicConfig(topic.name()));
            case CONFIG -> otherConfig();
            case MIN_ISR -> minIsr();
            case ELR -> ifSupported("Elr", this::toggleElr);
            // The level that allows ELR also allows these features.
            case FEATURE -> ifSupported("Elr", () -> setFeature(pick("group.version", "transaction.version"), random.nextInt(2)));
            case VERSION -> metadataVersion();
            case BROKER -> broker(pick(14, 15));
            case CONTROLLER -> ifSupported("ControllerRegistration", this::controller);
            case PRODUCER_IDS -> append(new ProducerIdsRecord().setBrokerId(11).setBrokerEpoch(activeBroker(11).epoch())
                .setNextProducerId(Math.max(0, image().producerIds().nextProducerId()) + 1000));
            case QUOTA -> quota();
            case ACL -> acl();
            // "Aa" and "BB" have the same hash code.
            case USER -> ifSupported("Scram", () -> user(pick("alice", "bob", "Aa", "BB"), pick(1, 1, 1, 2).byteValue()));
            case MANY_USERS -> ifSupported("Scram", () -> user("u\u00e9" + 37 * random.nextInt(18), (byte) 1));
            case TOKEN -> ifSupported("DelegationToken", this::token);
            case TRANSACTION -> ifSupported("MetadataTransaction", this::transaction);
            case NO_OP -> append(supports("Migration") && random.nextBoolean() ? new ZkMigrationStateRecord() : new NoOpRecord());
        }
    }

    private void topic(String name) {
        TopicImage topic = image().topics().getTopic(name);
        if (topic != null) {
            append(new RemoveTopicRecord().setTopicId(topic.id()));
            return;
        }
        List<Integer> replicas = replicas();
        Uuid id = uuid();
        append(new TopicRecord().setName(name).setTopicId(id));
        if (random.nextBoolean()) {
            topicConfig(name);
        }
        createPartition(id, 0, replicas);
    }

    private void createPartition(Uuid topicId, int index, List<Integer> replicas) {
        history.append(new PartitionRecord().setTopicId(topicId).setPartitionId(index).setReplicas(replicas).setIsr(replicas)
            .setLeader(replicas.get(0)).setLeaderEpoch(0).setPartitionEpoch(0)
            .setDirectories(supports("DirectoryAssignment") ? directories(replicas) : List.of()), version.partitionRecordVersion());
    }

    private void partition(TopicImage topic) {
        int index = random.nextInt(Math.min(2, topic.partitions().size()) + 1);
        PartitionRegistration partition = topic.partitions().get(index);
        if (partition == null) {
            createPartition(topic.id(), index, replicas());
            return;
        }
        var change = new PartitionChangeRecord().setTopicId(topic.id()).setPartitionId(index);
        List<Integer> replicas = Replicas.toList(partition.replicas);
        List<Integer> first = replicas.subList(0, 1);
        boolean hasElr = Kafka.isElrEnabled(image());
        if (partition.leader < 0) {
            change.setLeader(first.get(0)).setIsr(first).setLeaderRecoveryState((byte) random.nextInt(2));
            if (hasElr) {
                Kafka.call(change.setEligibleLeaderReplicas(List.of()), "setLastKnownElr", List.of());
            }
        } else if (random.nextBoolean()) {
            change.setLeader(-1).setIsr(hasElr ? List.of() : List.of(partition.leader));
            if (hasElr) {
                Kafka.call(change.setEligibleLeaderReplicas(Replicas.toList(partition.isr)), "setLastKnownElr", List.of(partition.leader));
            }
        } else if (partition.isr.length < replicas.size() - partition.addingReplicas.length) {
            change.setIsr(replicas.subList(0, 2)).setLeaderRecoveryState((byte) 0);
        } else if (partition.addingReplicas.length > 0) {
            List<Integer> target = replicas.subList(1, 3);
            change.setReplicas(target).setIsr(target).setLeader(target.get(0)).setAddingReplicas(List.of()).setRemovingReplicas(List.of());
        } else {
            int added = activeBroker(Stream.of(11, 12, 13).filter(id -> !replicas.contains(id)).findFirst().orElseThrow()).id();
            change.setReplicas(List.of(replicas.get(0), replicas.get(1), added))
                .setAddingReplicas(List.of(added)).setRemovingReplicas(first);
        }
        if (change.replicas() != null && supports("DirectoryAssignment")) {
            change.setDirectories(directories(change.replicas()));
        }
        history.append(change, version.partitionChangeRecordVersion());
    }

    /** Beyond the bootstrap, only a migration from ZooKeeper writes transactions. */
    private void transaction() {
        List<Integer> replicas = replicas();
        Uuid id = uuid();
        append(new BeginTransactionRecord());
        append(new TopicRecord().setName("migrated-" + history.log.size()).setTopicId(id));
        createPartition(id, 0, replicas);
        append(random.nextBoolean() ? new EndTransactionRecord() : new AbortTransactionRecord());
    }

    private void topicConfig(String topic) {
        config(ConfigResource.Type.TOPIC, topic, pick("retention.ms", "segment.ms"));
    }

    /** Groups and subscriptions have the names of topics, whose deletion must not affect them. */
    private void otherConfig() {
        switch (random.nextInt(supports("Elr") ? 3 : 2)) {
            case 0 -> config(ConfigResource.Type.BROKER, pick("", "11"), pick("log.retention.ms", "log.roll.ms"));
            case 1 -> config(ConfigResource.Type.CLIENT_METRICS, topicName(), "interval.ms");
            default -> config(ConfigResource.Type.valueOf("GROUP"), topicName(), "consumer.session.timeout.ms");
        }
    }

    private void config(ConfigResource.Type type, String name, String key) {
        boolean exists = image().configs().configMapForResource(new ConfigResource(type, name)).containsKey(key);
        setConfig(type, name, key, deletes(exists) ? null : String.valueOf(random.nextInt(45_000, 60_000)));
    }

    private void setConfig(ConfigResource.Type type, String name, String key, String value) {
        append(new ConfigRecord().setResourceType(type.id()).setResourceName(name).setName(key).setValue(value));
    }

    private void minIsr() {
        String name = existingTopic().filter(topic -> random.nextBoolean()).map(TopicImage::name).orElse("");
        setConfig(name.isEmpty() ? ConfigResource.Type.BROKER : ConfigResource.Type.TOPIC, name, "min.insync.replicas", pick("1", "2"));
        if (Kafka.isElrEnabled(image())) {
            append((ApiMessage) Kafka.call(MetadataRecordType.valueOf("CLEAR_ELR_RECORD").newMetadataRecord(), "setTopicName", name));
        }
    }

    private void toggleElr() {
        boolean isEnabled = Kafka.isElrEnabled(image());
        if (!isEnabled) {
            setConfig(ConfigResource.Type.BROKER, "", "min.insync.replicas", "1");
        }
        setFeature("eligible.leader.replicas.version", isEnabled ? 0 : 1);
    }

    /** A controller refuses a downgrade from a level that changed the metadata. */
    private void metadataVersion() {
        int level = version.featureLevel();
        boolean downgrades = random.nextBoolean() && !version.didMetadataChange();
        level = downgrades ? level - 1 : random.nextInt(level, MetadataVersion.LATEST_PRODUCTION.featureLevel() + 1);
        version = MetadataVersion.fromFeatureLevel((short) level);
        setFeature(MetadataVersion.FEATURE_NAME, level);
    }

    private void setFeature(String name, int level) {
        append(new FeatureLevelRecord().setName(name).setFeatureLevel((short) level));
    }

    /** These brokers have no replicas, so their changes need no partition records. */
    private void broker(int id) {
        BrokerRegistration broker = image().cluster().broker(id);
        if (broker == null) {
            register(id);
            return;
        }
        var change = new BrokerRegistrationChangeRecord().setBrokerId(id).setBrokerEpoch(broker.epoch());
        List<Uuid> directories = broker.directories();
        int choice = random.nextInt(8);
        if (choice == 0) {
            append(new UnregisterBrokerRecord().setBrokerId(id).setBrokerEpoch(broker.epoch()));
        } else if (choice == 1 && broker.fenced()) {
            register(id);
        } else if (choice == 1) {
            history.append(change.setInControlledShutdown((byte) 1), 1);
        } else if (choice == 2 && directories.size() > 1) {
            history.append(change.setLogDirs(directories.subList(0, 1)), 2);
        } else if (choice == 3 && supports("CordonedLogDirs")) {
            Kafka.call(change, "setCordonedLogDirs", directories.subList(0, random.nextInt(directories.size() + 1)));
            history.append(change, 3);
        } else if (choice < 6) {
            append(change.setFenced((byte) (broker.fenced() ? -1 : 1)));
        } else if (broker.fenced()) {
            // Only old controllers wrote these two types, but every release loads them.
            append(new UnfenceBrokerRecord().setId(id).setEpoch(broker.epoch()));
        } else {
            append(new FenceBrokerRecord().setId(id).setEpoch(broker.epoch()));
        }
    }

    private void register(int id) {
        // Nothing is drawn here: a step must make the same choices whether or not its brokers exist.
        int epoch = history.log.size();
        var record = new RegisterBrokerRecord().setBrokerId(id).setBrokerEpoch(epoch).setIncarnationId(new Uuid(1, epoch))
            .setFenced(true).setRack(epoch % 2 == 0 ? null : "r" + epoch)
            .setLogDirs(supports("DirectoryAssignment") ? List.of(new Uuid(id, 0), new Uuid(id, 1)) : List.of());
        record.endPoints().add(new RegisterBrokerRecord.BrokerEndpoint().setName("B").setHost("b" + id).setPort(9000 + epoch));
        record.features().add(new RegisterBrokerRecord.BrokerFeature().setName(MetadataVersion.FEATURE_NAME)
            .setMinSupportedVersion((short) 7).setMaxSupportedVersion(MetadataVersion.LATEST_PRODUCTION.featureLevel()));
        history.append(record, version.registerBrokerRecordVersion());
    }

    private BrokerRegistration activeBroker(int id) {
        if (image().cluster().broker(id) == null) {
            register(id);
            append(new BrokerRegistrationChangeRecord().setBrokerId(id).setBrokerEpoch(image().cluster().broker(id).epoch())
                .setFenced((byte) -1));
        }
        return image().cluster().broker(id);
    }

    private List<Integer> replicas() {
        return List.of(activeBroker(11).id(), activeBroker(12).id());
    }

    private List<Uuid> directories(List<Integer> replicas) {
        return replicas.stream().map(id -> pick(DirectoryId.UNASSIGNED, new Uuid(id, 0), new Uuid(id, 1))).toList();
    }

    private void controller() {
        int id = pick(1, 2);
        if (deletes(image().cluster().controllers().containsKey(id)) && supports("ControllerUnregistration")) {
            append((ApiMessage) Kafka.call(MetadataRecordType.valueOf("UNREGISTER_CONTROLLER_RECORD").newMetadataRecord(),
                "setControllerId", id));
            return;
        }
        var record = new RegisterControllerRecord().setControllerId(id).setIncarnationId(uuid()).setZkMigrationReady(random.nextBoolean());
        record.endPoints().add(new RegisterControllerRecord.ControllerEndpoint().setName("C").setHost("c" + id).setPort(pick(9093, 9094)));
        record.features().add(new RegisterControllerRecord.ControllerFeature().setName(MetadataVersion.FEATURE_NAME)
            .setMinSupportedVersion((short) 7).setMaxSupportedVersion(MetadataVersion.LATEST_PRODUCTION.featureLevel()));
        append(record);
    }

    private void quota() {
        var user = new ClientQuotaRecord.EntityData().setEntityType("user").setEntityName(pick("alice", null));
        var client = new ClientQuotaRecord.EntityData().setEntityType("client-id").setEntityName("");
        var address = new ClientQuotaRecord.EntityData().setEntityType("ip").setEntityName(null);
        var entity = pick(List.of(user), List.of(user, client), List.of(address));
        String key = entity.contains(address) ? "connection_creation_rate" : pick("producer_byte_rate", "consumer_byte_rate");
        var record = new ClientQuotaRecord().setEntity(entity).setKey(key);
        boolean removes = deletes(hasQuota.getOrDefault(record, false));
        hasQuota.put(record.duplicate(), !removes);
        append(removes ? record.setRemove(true) : record.setValue(random.nextInt(1, 1000)));
    }

    private void acl() {
        String name = topicName();
        image().acls().acls().entrySet().stream().filter(acl -> acl.getValue().resourceName().equals(name)).findFirst().ifPresentOrElse(
            acl -> append(new RemoveAccessControlEntryRecord().setId(acl.getKey())),
            () -> append(new AccessControlEntryRecord().setId(uuid()).setResourceType(ResourceType.TOPIC.code()).setResourceName(name)
                .setPatternType(pick(PatternType.LITERAL, PatternType.PREFIXED).code()).setPrincipal("User:alice").setHost("*")
                .setOperation(AclOperation.READ.code()).setPermissionType(pick(AclPermissionType.ALLOW, AclPermissionType.DENY).code())));
    }

    private void user(String name, byte mechanism) {
        if (deletes(image().scram().mechanisms().getOrDefault(ScramMechanism.fromType(mechanism), Map.of()).containsKey(name))) {
            append(new RemoveUserScramCredentialRecord().setName(name).setMechanism(mechanism));
        } else {
            append(new UserScramCredentialRecord().setName(name).setMechanism(mechanism).setIterations(random.nextInt(4096, 8192))
                .setSalt(new byte[] {1}).setStoredKey(new byte[] {2}).setServerKey(new byte[] {3}));
        }
    }

    private void token() {
        String id = pick("t1", "t2");
        if (deletes(image().delegationTokens().tokens().containsKey(id))) {
            append(new RemoveDelegationTokenRecord().setTokenId(id));
        } else {
            append(new DelegationTokenRecord().setTokenId(id).setOwner("User:alice").setRequester("User:bob")
                .setRenewers(List.of("User:carol"))
                .setIssueTimestamp(1).setMaxTimestamp(1000).setExpirationTimestamp(random.nextInt(2, 1000)));
        }
    }

    private boolean deletes(boolean exists) {
        return random.nextInt(3) > 0 && exists;
    }

    private String topicName() {
        return pick("a", "b");
    }

    private Optional<TopicImage> existingTopic() {
        return Stream.of(topicName(), "a", "b").map(name -> image().topics().getTopic(name)).filter(Objects::nonNull).findFirst();
    }

    @SafeVarargs
    private <T> T pick(T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private Uuid uuid() {
        return new Uuid(random.nextLong(), random.nextLong());
    }

    private boolean supports(String feature) {
        return Kafka.supports(version, feature);
    }

    private void ifSupported(String feature, Runnable operation) {
        if (supports(feature)) {
            operation.run();
        }
    }

    private MetadataImage image() {
        return history.image();
    }

    private void append(ApiMessage record) {
        history.append(record, 0);
    }
}

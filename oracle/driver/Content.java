import java.time.Duration;
import java.util.*;
import java.util.stream.IntStream;

import com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.*;

/**
 * Prints what clients find in a cluster, as JSON. Arguments: BOOTSTRAP BROKERS write|read.
 * With "write", it first creates a topic with messages, an ACL and a SCRAM user.
 */
public final class Content {
    static final String TOPIC = "orders";
    static final int PARTITIONS = 3, MESSAGES = 30, TIMEOUT_MS = 90_000 * Integer.getInteger("oracle.patience", 1);

    public static void main(String[] args) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", args[0], "default.api.timeout.ms", TIMEOUT_MS);
        int brokers = Integer.parseInt(args[1]);
        try (Admin admin = Admin.create(config)) {
            long deadline = System.currentTimeMillis() + TIMEOUT_MS;
            while (brokers(admin).size() != brokers && System.currentTimeMillis() < deadline) Thread.sleep(500);
            if (args[2].equals("write")) write(admin, config, brokers);
            Set<String> topics = new TreeSet<>(admin.listTopics().names().get());
            Map<String, Object> found = new TreeMap<>();
            found.put("topics", topics);
            found.put("messages", topics.contains(TOPIC) ? read(config) : 0);
            found.put("acls", admin.describeAcls(AclBindingFilter.ANY).values().get().size());
            found.put("scram_users", admin.describeUserScramCredentials().users().get());
            found.put("brokers", brokers(admin));
            System.out.println(new ObjectMapper().writeValueAsString(found));
        }
    }

    static List<Integer> brokers(Admin admin) throws Exception {
        return admin.describeCluster().nodes().get().stream().map(node -> node.id()).sorted().toList();
    }

    static void write(Admin admin, Map<String, Object> config, int replicas) throws Exception {
        admin.createAcls(List.of(new AclBinding(new ResourcePattern(ResourceType.TOPIC, TOPIC, PatternType.LITERAL),
            new AccessControlEntry("User:alice", "*", AclOperation.READ, AclPermissionType.ALLOW)))).all().get();
        admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
            "alice", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096), "example"))).all().get();
        admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) replicas))).all().get();
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < MESSAGES; i++) {
                producer.send(new ProducerRecord<>(TOPIC, i % PARTITIONS, "key", "order " + i)).get();
            }
        }
    }

    /** The number of distinct messages that a consumer receives. */
    static int read(Map<String, Object> config) {
        Set<String> values = new HashSet<>();
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(IntStream.range(0, PARTITIONS).mapToObj(i -> new TopicPartition(TOPIC, i)).toList());
            consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
            long deadline = System.currentTimeMillis() + TIMEOUT_MS;
            while (values.size() < MESSAGES && System.currentTimeMillis() < deadline) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
            }
        }
        return values.size();
    }
}

import java.io.File;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Collections;
import java.util.Set;
import java.util.jar.JarFile;

/** Prints the classes in the given jars that a server property can name, one on each line. */
public final class Plugins {
    /** Simple names, because some of these interfaces moved between releases. */
    static final Set<String> INTERFACES = Set.of(
        "AlterConfigPolicy", "AuthenticateCallbackHandler", "Authorizer", "ClientQuotaCallback", "ConfigProvider",
        "ConsumerGroupPartitionAssignor", "CreateTopicPolicy", "JwtRetriever", "JwtValidator", "KafkaMetricsReporter",
        "KafkaPrincipalBuilder", "Login", "LoginModule", "MetricsReporter", "Persister", "RemoteLogMetadataManager",
        "RemoteStorageManager", "ReplicaSelector", "SecurityProviderCreator", "ShareGroupDLQManager",
        "ShareGroupPartitionAssignor", "SslEngineFactory");

    static boolean isPlugin(Class<?> type) {
        return type != null && (INTERFACES.contains(type.getSimpleName()) || isPlugin(type.getSuperclass())
            || Arrays.stream(type.getInterfaces()).anyMatch(Plugins::isPlugin));
    }

    public static void main(String[] jars) throws Exception {
        for (String path : jars) {
            try (JarFile jar = new JarFile(new File(path))) {
                for (var entry : Collections.list(jar.entries())) {
                    String file = entry.getName();
                    if (!file.endsWith(".class") || file.matches(".*(/message/|/shaded/|\\$anon|-).*")) continue;
                    String name = file.substring(0, file.length() - ".class".length()).replace('/', '.');
                    Class<?> type = Class.forName(name, false, ClassLoader.getSystemClassLoader());
                    int modifiers = type.getModifiers();
                    if (Modifier.isPublic(modifiers) && !Modifier.isAbstract(modifiers) && isPlugin(type)) {
                        System.out.println(name);
                    }
                }
            }
        }
    }
}

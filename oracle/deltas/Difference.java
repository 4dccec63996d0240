import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;

/**
 * A value in which two images differ. The path consists of field names and map keys, and null stands for an absent value.
 * Images are compared field by field, because equals ignores the expiry of a token, and a snapshot can omit a field.
 */
record Difference(List<Object> path, Object expected, Object actual) {
    private static final Map<Class<?>, List<Field>> FIELDS = new HashMap<>();

    static List<Difference> between(MetadataImage expected, MetadataImage actual) {
        List<Difference> found = new ArrayList<>();
        compare(new ArrayList<>(), "image", expected, actual, found);
        return found;
    }

    private static void compare(List<Object> path, Object name, Object expected, Object actual, List<Difference> found) {
        if (expected == actual || expected instanceof MetadataProvenance) {
            return;
        }
        path.add(name);
        if (expected instanceof Map<?, ?> left && actual instanceof Map<?, ?> right) {
            left.forEach((key, value) -> compare(path, key, value, right.get(key), found));
            right.forEach((key, value) -> {
                if (!left.containsKey(key)) {
                    compare(path, key, null, value, found);
                }
            });
        } else if (expected != null && actual != null && !fields(expected).isEmpty()) {
            for (Field field : fields(expected)) {
                try {
                    compare(path, field.getName(), field.get(expected), field.get(actual), found);
                } catch (IllegalAccessException error) {
                    throw new IllegalStateException(error);
                }
            }
        } else if (!Objects.deepEquals(expected, actual)) {
            found.add(new Difference(List.copyOf(path), expected, actual));
        }
        path.remove(path.size() - 1);
    }

    /** Empty for a value that is compared as a whole. */
    private static List<Field> fields(Object value) {
        return FIELDS.computeIfAbsent(value.getClass(), type -> {
            if (!type.getName().startsWith("org.apache.kafka.") || Enum.class.isAssignableFrom(type) || type == Uuid.class) {
                return List.of();
            }
            List<Field> fields = Arrays.stream(type.getDeclaredFields()).filter(field -> !Modifier.isStatic(field.getModifiers())).toList();
            fields.forEach(field -> field.setAccessible(true));
            return fields;
        });
    }

    <T> Optional<T> key(Class<T> type) {
        return path.stream().filter(type::isInstance).map(type::cast).findFirst();
    }

    @Override
    public String toString() {
        return path + ": expected " + show(expected) + ", got " + show(actual);
    }

    private static String show(Object value) {
        return value instanceof int[] brokers ? Arrays.toString(brokers) : String.valueOf(value);
    }
}

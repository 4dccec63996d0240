package kraftsim;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Finds Kafka's classes in whatever package a build has them, and calls the constructors that it has. */
final class Classes {
    /** The full names for each name without its package. */
    private static final Map<String, List<String>> NAMES = new HashMap<>();
    private static final Map<String, Class<?>> FOUND = new HashMap<>();

    private Classes() {
    }

    static void index(List<String> classFiles) {
        classFiles.forEach(Classes::add);
    }

    private static void add(String file) {
        String name = file.substring(0, file.length() - ".class".length()).replace('/', '.');
        if (!name.contains(".shaded.")) {
            NAMES.computeIfAbsent(simple(name), key -> new ArrayList<>()).add(name);
        }
    }

    private static String simple(String name) {
        return name.substring(name.lastIndexOf('.') + 1);
    }

    /** The class whose name ends with one of the alternatives in `suffixes`, which `|` separates; null if there is none. */
    static Class<?> find(String suffixes) {
        Class<?> found = FOUND.get(suffixes);
        if (found == null && !FOUND.containsKey(suffixes)) {
            for (String suffix : suffixes.split("\\|")) {
                List<String> names = NAMES.getOrDefault(simple(suffix), List.of()).stream()
                    .filter(name -> ("." + name).endsWith("." + suffix)).distinct().toList();
                names = names.contains(suffix) ? List.of(suffix) : names;
                if (found == null && names.size() > 1) {
                    throw new Undrivable("several classes are named " + suffix + ": " + String.join(", ", names));
                } else if (found == null && names.size() == 1) {
                    found = Reflect.maybeClass(names.get(0));
                }
            }
            FOUND.put(suffixes, found);
        }
        return found;
    }

    static Class<?> type(String suffixes) {
        Class<?> found = find(suffixes);
        if (found == null) {
            throw new Undrivable("the jars have no class " + suffixes.replace("|", " or "));
        }
        return found;
    }

    static Object constant(String type, String name) {
        return Reflect.get(type(type), name);
    }

    private record Candidate(Constructor<?> constructor, Class<?>[] parameters) {
    }

    private static final ClassValue<List<Candidate>> CONSTRUCTORS = new ClassValue<>() {
        @Override
        protected List<Candidate> computeValue(Class<?> type) {
            List<Constructor<?>> all = new ArrayList<>(Arrays.asList(type.getDeclaredConstructors()));
            all.removeIf(one -> one.isSynthetic() || !one.trySetAccessible());
            all.sort(Comparator.<Constructor<?>>comparingInt(one -> -one.getParameterCount()).thenComparing(Constructor::toString));
            return all.stream().map(one -> new Candidate(one, Reflect.boxedParameters(one))).toList();
        }
    };

    /** Calls the longest constructor whose parameters are among the values. Parameters of the same type take them in order. */
    static Object create(String type, Object... values) {
        return create(CONSTRUCTORS.get(type(type)), values);
    }

    /** Like {@link #create(String, Object...)}, for a class whose shorter constructors choose real threads or random numbers. */
    static Object createWithAllParts(String type, Object... values) {
        return create(CONSTRUCTORS.get(type(type)).subList(0, 1), values);
    }

    private static Object create(List<Candidate> candidates, Object[] values) {
        for (Candidate candidate : candidates) {
            Object[] args = arguments(candidate.parameters, values);
            try {
                if (!Arrays.asList(args).contains(null)) {
                    return candidate.constructor.newInstance(args);
                }
            } catch (InvocationTargetException e) {
                throw Reflect.sneaky(e.getCause());
            } catch (ReflectiveOperationException e) {
                throw new Undrivable(e.toString());
            }
        }
        throw lacking(candidates.get(0).constructor, values);
    }

    /** Calls a static method with those of the values that it takes. */
    static Object callWith(String type, String name, Object... values) {
        Method method = Arrays.stream(type(type).getMethods()).filter(one -> one.getName().equals(name))
            .max(Comparator.comparingInt(Method::getParameterCount))
            .orElseThrow(() -> new Undrivable(type(type).getName() + " has no method " + name));
        Object[] args = arguments(Reflect.boxedParameters(method), values);
        if (Arrays.asList(args).contains(null)) {
            throw lacking(method, values);
        }
        return Reflect.invoke(method, null, args);
    }

    /** An argument for which there is no value is null. */
    private static Object[] arguments(Class<?>[] types, Object[] values) {
        Object[] args = new Object[types.length];
        boolean[] isUsed = new boolean[values.length];
        for (int at = 0; at < types.length; at++) {
            for (int value = 0; args[at] == null && value < values.length; value++) {
                if (!isUsed[value] && types[at].isInstance(values[value])) {
                    isUsed[value] = true;
                    args[at] = values[value];
                }
            }
        }
        return args;
    }

    private static Undrivable lacking(Executable target, Object[] values) {
        int at = Arrays.asList(arguments(Reflect.boxedParameters(target), values)).indexOf(null);
        String name = target instanceof Method ? target.getDeclaringClass().getName() + "." + target.getName()
            : "the constructor of " + target.getName();
        return new Undrivable("kraftsim has no value for parameter " + (at + 1) + " of " + name + ", which has the type "
            + target.getParameterTypes()[at].getName());
    }
}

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
import java.util.concurrent.atomic.AtomicBoolean;

/** Finds Kafka's classes in whatever package a build has them, and calls the constructors that it has. */
final class Classes {
    /** The full names for each name without its package. */
    private static final Map<String, List<String>> NAMES = new HashMap<>();
    private static final Map<String, Class<?>> FOUND = new HashMap<>();
    private static final Map<String, Error> BROKEN = new HashMap<>();
    /** The classes of which a server does not call the longest constructor either, with the most parameters that it has in a release. */
    private static final Map<String, Integer> LONGEST_KNOWN =
        Map.of("ControllerRegistrationManager", 7, "SimpleApiVersionManager", 6, "ImageWriterOptions$Builder", 1, "QuorumConfig", 6);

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
                    found = initialized(names.get(0));
                }
            }
            FOUND.put(suffixes, found);
        }
        return found;
    }

    /** The JVM runs a static initializer only once. If it throws, every process must fail as the first one did. */
    private static Class<?> initialized(String name) {
        try {
            if (!BROKEN.containsKey(name)) {
                return Reflect.maybeClass(name);
            }
        } catch (ExceptionInInitializerError error) {
            BROKEN.put(name, error);
        }
        throw BROKEN.get(name);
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

    private record Candidate(Constructor<?> constructor, Class<?>[] parameters, AtomicBoolean wasUsed) {
    }

    private static final ClassValue<List<Candidate>> CONSTRUCTORS = new ClassValue<>() {
        @Override
        protected List<Candidate> computeValue(Class<?> type) {
            List<Constructor<?>> all = new ArrayList<>(Arrays.asList(type.getDeclaredConstructors()));
            all.removeIf(one -> one.isSynthetic() || !one.trySetAccessible());
            all.sort(Comparator.<Constructor<?>>comparingInt(one -> -one.getParameterCount()).thenComparing(Constructor::toString));
            return all.stream().map(one -> new Candidate(one, Reflect.boxedParameters(one), new AtomicBoolean())).toList();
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
            if (candidate.parameters.length > values.length) {
                continue;
            }
            Object[] args = arguments(candidate.parameters, values);
            try {
                if (!Arrays.asList(args).contains(null)) {
                    if (!candidate.wasUsed.getAndSet(true)) {
                        noteFallback(candidates.get(0), args.length);
                    }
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

    private static void noteFallback(Candidate longest, int used) {
        Class<?> type = longest.constructor.getDeclaringClass();
        // The classes of the client library and the generated records have many constructors for convenience.
        if (!type.getName().startsWith("org.apache.kafka.common.")
                && longest.parameters.length > Math.max(used, LONGEST_KNOWN.getOrDefault(simple(type.getName()), 0))) {
            Notes.add("kraftsim calls the constructor of " + type.getName() + " with " + used + " parameters, so the one with "
                + longest.parameters.length + " is tested only with its defaults");
        }
    }

    /** Calls a method with those of the values that it takes. The target of a static method is its class. */
    static Object callWith(Object target, String name, Object... values) {
        Method method = Reflect.longest(target, name);
        Object[] args = arguments(Reflect.boxedParameters(method), values);
        if (Arrays.asList(args).contains(null)) {
            throw lacking(method, values);
        }
        return Reflect.invoke(method, target, args);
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

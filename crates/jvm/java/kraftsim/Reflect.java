package kraftsim;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/** Access to members by name, including private ones. Kafka's internal classes change in every release. */
public final class Reflect {
    /** What a class itself declares. `Class` copies these on every call. */
    private record Members(Field[] fields, Method[] methods) {
    }

    /** A method with its parameter types boxed, because `Method` copies them on every call. `next` has the same name. */
    private record Callable(Method method, Class<?>[] parameters, Callable next) {
        Callable followedBy(Callable last) {
            return new Callable(method, parameters, next == null ? last : next.followedBy(last));
        }

        boolean accepts(Object[] args) {
            boolean fits = parameters.length == args.length;
            for (int i = 0; fits && i < args.length; i++) {
                fits = args[i] == null || parameters[i].isInstance(args[i]);
            }
            return fits;
        }
    }

    /** `Proxy` keeps these in a map whose keys have identity hashes, which are all equal in this JVM. */
    private static final ClassValue<Constructor<?>> PROXIES = new ClassValue<>() {
        @Override
        protected Constructor<?> computeValue(Class<?> type) {
            Object one = Proxy.newProxyInstance(Reflect.class.getClassLoader(), new Class<?>[] {type}, (self, method, args) -> null);
            Constructor<?> constructor = one.getClass().getDeclaredConstructors()[0];
            constructor.trySetAccessible();
            return constructor;
        }
    };

    private static final ClassValue<Members> MEMBERS = new ClassValue<>() {
        @Override
        protected Members computeValue(Class<?> type) {
            return new Members(type.getDeclaredFields(), type.getDeclaredMethods());
        }
    };

    /** A lookup of a name in a class. */
    private record Found(Class<?> type, String name, Field field, Callable methods, Found next) {
    }

    /** Chains of lookups, by the hash code of the name. Every step makes dozens. */
    private static final Found[] FOUND = new Found[1 << 12];

    private static final Object UNSAFE = get(maybeClass("sun.misc.Unsafe"), "theUnsafe");

    /** Sees what a proxy throws, before its caller can swallow it. */
    static Consumer<Throwable> onProxyFailure = thrown -> { };

    private Reflect() {
    }

    /** The first of these classes that exists, or null. */
    public static Class<?> maybeClass(String... names) {
        for (String name : names) {
            try {
                return Class.forName(name);
            } catch (ClassNotFoundException elsewhere) {
                continue;
            }
        }
        return null;
    }

    static Class<?>[] boxedParameters(Executable target) {
        Class<?>[] types = target.getParameterTypes();
        Arrays.setAll(types, at -> types[at].isPrimitive() ? MethodType.methodType(types[at]).wrap().returnType() : types[at]);
        return types;
    }

    private static Class<?> typeOf(Object target) {
        return target instanceof Class<?> type ? type : target.getClass();
    }

    private static Found find(Class<?> type, String name) {
        int slot = name.hashCode() & FOUND.length - 1;
        for (Found one = FOUND[slot]; one != null; one = one.next) {
            if (one.type == type && one.name.equals(name)) {
                return one;
            }
        }
        FOUND[slot] = search(type, name, FOUND[slot]);
        return FOUND[slot];
    }

    /** Searches a class and its supertypes, the most specific first. */
    private static Found search(Class<?> type, String name, Found others) {
        Field first = null;
        Callable methods = null;
        ArrayDeque<Class<?>> types = new ArrayDeque<>(List.of(type));
        for (Class<?> next = types.poll(); next != null; next = types.poll()) {
            Members members = MEMBERS.get(next);
            for (Field field : members.fields) {
                first = first == null && field.getName().equals(name) && field.trySetAccessible() ? field : first;
            }
            for (Method method : members.methods) {
                if (method.getName().equals(name) && !method.isBridge() && method.trySetAccessible()) {
                    Callable last = new Callable(method, boxedParameters(method), null);
                    methods = methods == null ? last : methods.followedBy(last);
                }
            }
            if (next.getSuperclass() != null) {
                types.add(next.getSuperclass());
            }
            types.addAll(Arrays.asList(next.getInterfaces()));
        }
        return new Found(type, name, first, methods, others);
    }

    public static Field field(Class<?> type, String name) {
        Field field = find(type, name).field;
        if (field == null) {
            throw new Undrivable(type.getName() + " has no field " + name);
        }
        return field;
    }

    /** The value of a field. The target of a static field is its class. */
    @SuppressWarnings("unchecked")
    public static <T> T get(Object target, String name) {
        try {
            return (T) field(typeOf(target), name).get(target);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    static void set(Object target, String name, Object value) {
        try {
            field(target.getClass(), name).set(target, value);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A method with this number of parameters, or null. */
    public static Method method(Class<?> type, String name, int parameters) {
        for (Callable one = find(type, name).methods; one != null; one = one.next) {
            if (one.parameters.length == parameters) {
                return one.method;
            }
        }
        return null;
    }

    /** The method of this name with the most parameters. */
    static Method longest(Object target, String name) {
        Callable longest = find(typeOf(target), name).methods;
        if (longest == null) {
            throw new Undrivable(typeOf(target).getName() + " has no method " + name);
        }
        for (Callable other = longest.next; other != null; other = other.next) {
            longest = other.parameters.length > longest.parameters.length ? other : longest;
        }
        return longest.method;
    }

    /** Calls the method that accepts the arguments. The target of a static method is its class. */
    @SuppressWarnings("unchecked")
    public static <T> T call(Object target, String name, Object... args) {
        Class<?> type = typeOf(target);
        for (Callable one = find(type, name).methods; one != null; one = one.next) {
            if (one.accepts(args)) {
                return (T) invoke(one.method, target, args);
            }
        }
        List<String> types = Arrays.stream(args).map(arg -> arg == null ? "null" : arg.getClass().getSimpleName()).toList();
        throw new Undrivable(type.getName() + " has no method " + name + "(" + String.join(", ", types) + ")");
    }

    /** Calls a setter that only some releases have. */
    static void callIfPresent(Object target, String name, Object value) {
        if (method(typeOf(target), name, 1) != null) {
            call(target, name, value);
        }
    }

    static Object invoke(Method method, Object target, Object... args) {
        try {
            return method.invoke(target, args);
        } catch (InvocationTargetException e) {
            throw sneaky(e.getCause());
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A method without parameters, bound to its target. Unlike `Method`, it does not wrap exceptions, which is slow. */
    static MethodHandle bound(Object target, String name) {
        Method method = method(target.getClass(), name, 0);
        if (method == null) {
            throw new Undrivable(target.getClass().getName() + " has no method " + name + "()");
        }
        try {
            return MethodHandles.lookup().unreflect(method).bindTo(target).asType(MethodType.methodType(void.class));
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Throws a checked exception without declaring it. */
    @SuppressWarnings("unchecked")
    public static <E extends Throwable> RuntimeException sneaky(Throwable thrown) throws E {
        throw (E) thrown;
    }

    /** An implementation of an interface whose hash code is the same in every JVM. */
    public static <T> T proxy(Class<T> type, InvocationHandler handler) {
        InvocationHandler whole = (self, method, args) -> {
            if (method.getDeclaringClass() == Object.class) {
                return switch (method.getName()) {
                    case "equals" -> self == args[0];
                    case "hashCode" -> 1;
                    default -> type.getSimpleName();
                };
            }
            try {
                return handler.invoke(self, method, args);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            } catch (RuntimeException | LinkageError e) {
                onProxyFailure.accept(e);
                throw e;
            }
        };
        try {
            return type.cast(PROXIES.get(type).newInstance(whole));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Handles a call that a proxy does not expect. Returning null would hide a new duty of the interface. */
    static Object unexpected(Object self, Method method, Object[] args) throws Throwable {
        if (method.isDefault()) {
            return InvocationHandler.invokeDefault(self, method, args);
        }
        throw new Undrivable("kraftsim does not implement " + method.getDeclaringClass().getName() + "." + method.getName());
    }

    /** Calls a method of `sun.misc.Unsafe`, which `javac` cannot name without a warning. */
    static <T> T unsafe(String name, Object... args) {
        return call(UNSAFE, name, args);
    }

    /** Overwrites a static final field. `put` is the method of `Unsafe` for its type. */
    static void overwrite(Class<?> type, String name, String put, Object value) {
        try {
            Field field = type.getDeclaredField(name);
            unsafe(put, unsafe("staticFieldBase", field), unsafe("staticFieldOffset", field), value);
        } catch (NoSuchFieldException e) {
            throw new Undrivable(type.getName() + " has no field " + name);
        }
    }
}

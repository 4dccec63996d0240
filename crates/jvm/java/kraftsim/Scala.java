package kraftsim;

import static kraftsim.Reflect.call;

import java.util.ArrayList;
import java.util.List;

/** Converts to and from the types of Scala's library. */
final class Scala {
    static final Class<?> OPTION = Reflect.maybeClass("scala.Option");
    static final Object NONE = call(OPTION, "empty");

    private Scala() {
    }

    static Object some(Object value) {
        return call(OPTION, "apply", value);
    }

    static Object map(Object key, Object value) {
        try {
            return Class.forName("scala.collection.immutable.Map$Map1").getConstructor(Object.class, Object.class).newInstance(key, value);
        } catch (ReflectiveOperationException e) {
            throw new Undrivable(e.toString());
        }
    }

    /** The elements of a collection of Scala or of Java. */
    static List<Object> elements(Object collection) {
        List<Object> all = new ArrayList<>();
        for (Object rest = call(collection, "iterator"); Reflect.<Boolean>call(rest, "hasNext");) {
            all.add(call(rest, "next"));
        }
        return all;
    }
}

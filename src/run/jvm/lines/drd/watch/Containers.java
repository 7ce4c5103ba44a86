package drd.watch;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.Vector;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/** Reads the JDK's containers without taking their locks, and without running the program's code. */
final class Containers {
    /** The classes whose readers take no lock and call nothing else, with their nested classes. */
    private static final String SAFE = " ArrayList LinkedList ArrayDeque HashSet LinkedHashSet TreeSet HashMap "
                                       + "LinkedHashMap TreeMap EnumMap Arrays ImmutableCollections ConcurrentHashMap "
                                       + "ConcurrentSkipListMap ConcurrentSkipListSet ConcurrentLinkedDeque "
                                       + "ConcurrentLinkedQueue CopyOnWriteArraySet ";
    private static final String READERS = " size get iterator listIterator descendingIterator toArray isEmpty entrySet "
                                          + "keySet containsKey firstKey comparator values ";
    /** A follower's copy of a command has the containers of these libraries. They are as safe as the JDK's. */
    private static final String[] DECODERS = {".protobuf.", ".gson.internal.", ".fastjson", ".common.collect.Regular",
                                              ".common.collect.Singleton"};
    private static final Map<Class<?>, Boolean> safety = new HashMap<>();

    /** The start of an array. */
    static final class Slice extends AbstractList<Object> {
        final Object array;
        private final int size;

        Slice(Object array, int size) {
            this.array = array;
            this.size = size;
        }

        @Override
        public Object get(int position) {
            return Array.get(array, position);
        }

        @Override
        public int size() {
            return size;
        }
    }

    private Containers() {}

    static boolean isBox(Class<?> type) {
        return type == AtomicReference.class || type == Optional.class;
    }

    /** The value in an atomic or an Optional. All integers become Long. `sources` may be null. */
    static Object unbox(Object value, Sources sources) {
        if (value == null || value instanceof String || value instanceof Long) {
            return value;
        }
        if (value instanceof Integer || value instanceof Short || value instanceof Byte) {
            return ((Number) value).longValue();
        }
        if (value instanceof Optional) {
            return unbox(((Optional<?>) value).orElse(null), sources);
        }
        if (value instanceof OptionalInt) {
            return ((OptionalInt) value).isPresent() ? (Object) (long) ((OptionalInt) value).getAsInt() : null;
        }
        if (value instanceof OptionalLong) {
            return ((OptionalLong) value).isPresent() ? (Object) ((OptionalLong) value).getAsLong() : null;
        }
        Object inner = insideAtomic(value);
        if (inner == value) {
            return value;
        }
        if (sources != null) {
            sources.add(value, null);
        }
        return unbox(inner, sources);
    }

    /** These methods are final. */
    private static Object insideAtomic(Object value) {
        if (value instanceof AtomicInteger) {
            return ((AtomicInteger) value).get();
        }
        if (value instanceof AtomicLong) {
            return ((AtomicLong) value).get();
        }
        if (value instanceof AtomicBoolean) {
            return ((AtomicBoolean) value).get();
        }
        return value instanceof AtomicReference ? ((AtomicReference<?>) value).get() : value;
    }

    static boolean isContainer(Class<?> type) {
        return type.isArray() || Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type);
    }

    /** A Collection or a Map with the same content that is safe to read, or null. `sources` may be null. */
    static Object readable(Object value, Sources sources) {
        if (value == null || !isContainer(value.getClass())) {
            return null;
        }
        if (sources != null) {
            sources.add(value instanceof Slice ? ((Slice) value).array : value, null);
        }
        if (value instanceof Slice) {
            return value;
        }
        if (value.getClass().isArray()) {
            return new Slice(value, Array.getLength(value));
        }
        String name = value.getClass().getName();
        if (name.startsWith("java.util.Collections$Sync") || name.startsWith("java.util.Collections$Unmod")) {
            return readable(Fields.readInternal(value, value instanceof Map ? "m" : "c"), sources);
        }
        if (name.equals("java.util.Collections$SetFromMap")) {
            Object map = readable(Fields.readInternal(value, "m"), null);
            return map == null ? null : ((Map<?, ?>) map).keySet();
        }
        if (value instanceof Vector) {
            return new Slice(Fields.readInternal(value, "elementData"),
                             (Integer) Fields.readInternal(value, "elementCount"));
        }
        if (isSafe(value.getClass())) {
            return value;
        }
        return value instanceof ArrayList
            ? new Slice(Fields.readInternal(value, "elementData"), (Integer) Fields.readInternal(value, "size"))
            : null;
    }

    /** Can `get` with a number as the key neither change the map nor call the program's comparator? */
    static boolean allowsLookup(Map<?, ?> map) {
        if (map instanceof SortedMap) {
            return ((SortedMap<?, ?>) map).comparator() == null;
        }
        return !(map instanceof LinkedHashMap) || !(Boolean) Fields.readInternal(map, "accessOrder");
    }

    static int size(Object container) {
        return container instanceof Map ? ((Map < ?, ? >) container).size() : ((Collection<?>) container).size();
    }

    /** The class of one of the first elements, or else the class that the field declares for them. */
    static Class<?> elementClass(Object readable, Field field) {
        Iterator<?> all = (readable instanceof Map ? ((Map<?, ?>) readable).values() : (Collection<?>) readable).iterator();
        for (int position = 0; position < 2 && all.hasNext(); position++) {
            Object element = all.next();
            if (element != null) {
                return element.getClass();
            }
        }
        return Fields.argumentOf(field);
    }

    /** The elements of a readable container, or the values of a map. */
    static List<Object> elements(Object readable) {
        List<Object> all = new ArrayList<>();
        for (Object element : readable instanceof Map ? ((Map<?, ?>) readable).values() : (Collection<?>) readable) {
            all.add(element);
        }
        return all;
    }

    private static boolean isSafe(Class<?> type) {
        Boolean isSafe = safety.get(type);
        if (isSafe == null) {
            isSafe = Fields.isJdk(type) ? isSafeInJdk(type.getName()) : isSafeOutsideJdk(type);
            safety.put(type, isSafe);
        }
        return isSafe;
    }

    private static boolean isSafeInJdk(String name) {
        String own = name.substring(name.lastIndexOf('.') + 1);
        if (own.equals("CopyOnWriteArrayList") || own.startsWith("Collections$Empty") ||
            own.startsWith("Collections$Singleton")) {
            return true;
        }
        return Words.isIn(own.indexOf('$') < 0 ? own : own.substring(0, own.indexOf('$')), SAFE);
    }

    private static boolean isSafeOutsideJdk(Class<?> type) {
        String name = type.getName();
        for (String library : DECODERS) {
            if (name.contains(library)) {
                return true;
            }
        }
        for (Method method : type.getDeclaredMethods()) {
            if (Words.isIn(method.getName(), READERS)) {
                return false;
            }
        }
        return isSafe(type.getSuperclass());
    }
}

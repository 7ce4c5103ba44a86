package drd.watch;

import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.RandomAccess;
import java.util.SortedMap;

/** The elements of a list, a deque or a map by index, during one reading. The first and the last ones are cheap. */
final class Entries {
    final int size;
    /** The value of `i` for the first element: FIRST, or the lowest key of a map. */
    final long origin;

    private final Object container;
    private final boolean hasIntKeys;
    private Iterator<?> backwards;
    private List<Object> fromEnd;

    /** `container` is readable. `formerOrigin` saves the search for a map's lowest key. */
    Entries(Object container, long first, long formerOrigin) {
        this.container = container;
        size = Containers.size(container);
        boolean hasKeys = container instanceof Map && size > 0;
        hasIntKeys = hasKeys && ((Map<?, ?>) container).keySet().iterator().next() instanceof Integer;
        origin = hasKeys ? lowestKey((Map < ?, ? >) container, formerOrigin) : first;
    }

    static boolean canBe(Object container) {
        if (!(container instanceof Map)) {
            return container instanceof List || container instanceof Deque;
        }
        Map<?, ?> map = (Map<?, ?>) container;
        Object key = map.isEmpty() ? (Object) 0 : map.keySet().iterator().next();
        return (key instanceof Integer || key instanceof Long) && Containers.allowsLookup(map);
    }

    boolean isMap() {
        return container instanceof Map;
    }

    private Object key(long number) {
        return hasIntKeys ? (Object) (int) number : (Object) number;
    }

    private long lowestKey(Map<?, ?> map, long former) {
        if (map instanceof SortedMap) {
            return ((Number) ((SortedMap<?, ?>) map).firstKey()).longValue();
        }
        for (long near = former; near <= former + 1; near++) {
            if (map.containsKey(key(near)) && !map.containsKey(key(near - 1))) {
                return near;
            }
        }
        long lowest = Long.MAX_VALUE;
        for (Object key : map.keySet()) {
            lowest = Math.min(lowest, ((Number) key).longValue());
        }
        return lowest;
    }

    /** Null after the end, and for a missing key. */
    Object get(long position) {
        if (position >= size) {
            return null;
        }
        if (container instanceof Map) {
            return ((Map<?, ?>) container).get(key(origin + position));
        }
        if (container instanceof RandomAccess || container instanceof Containers.Slice) {
            return ((List<?>) container).get((int) position);
        }
        if (position == 0) {
            return ((Iterable<?>) container).iterator().next();
        }
        if (!(container instanceof Deque)) {
            return ((List<?>) container).get((int) position);
        }
        if (fromEnd == null) {
            fromEnd = new ArrayList<>();
            backwards = ((Deque<?>) container).descendingIterator();
        }
        while (fromEnd.size() < size - position) {
            fromEnd.add(backwards.next());
        }
        return fromEnd.get((int) (size - 1 - position));
    }
}

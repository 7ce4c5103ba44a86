package drd.watch;

import drd.watch.Expression.Kind;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;

/**
 * Follows a node's log. A reading goes back from the end until an entry is the one that it has seen there. That finds
 * every insertion and removal, because those move the later entries. A replacement is found by the call's index.
 */
final class Log {
    private static final long NONE = Long.MAX_VALUE;
    /** A call on a log with getters may not name the index, so each reading compares this many uncommitted entries. */
    private static final int UNCOMMITTED_COMPARED = 32;
    private static final int VIEWS = 8;

    private final Map<Long, Entry> seen = new HashMap<>();
    private final Map<Object, Entry> byObject = new IdentityHashMap<>();
    private long first, end;        // the indexes in `seen`
    private long unreported = NONE; // the lowest index that has changed since the latest line
    private boolean isKnown, isAbandoned;
    private int readings; // since all entries were compared

    private Object formerList;
    private long formerOrigin;
    private Object changedKey;  // a position in the list, a key of the map, or Hook.ANYWHERE
    private Entry changedEntry; // The program has written one of its fields.
    private Object reused;      // the latest entry whose term was written
    private final Object[] views = new Object[VIEWS];
    private int nextView;
    private volatile Class<?> entryClass;

    // These are valid during a reading.
    private Description description;
    private Scope scope;
    private Entries entries; // null for `log COUNT, FIRST`
    private long origin, headIndex;

    /** A compaction has changed either the list or the field with its first index, and not yet both. */
    boolean isMoving;

    void noteView(Object view) {
        views[nextView++ & VIEWS - 1] = view;
    }

    boolean hasView(Object object) {
        for (Object view : views) {
            if (view == object) {
                return true;
            }
        }
        return false;
    }

    boolean mayHaveEntry(Object object) {
        return object.getClass() == entryClass;
    }

    /** Returns false if the object is none of the log's entries. */
    boolean noteWriteTo(Object object) {
        changedEntry = byObject.get(object);
        return changedEntry != null;
    }

    void noteChangeAt(Object key) {
        changedKey = changedKey == null ? key : Hook.ANYWHERE;
    }

    boolean hasNews() {
        return isKnown && unreported != NONE;
    }

    void read(Description current, Scope reading, long commit, long snapshot) {
        description = current;
        scope = reading;
        isMoving = false;
        Line line = description.log;
        isKnown &= line != null;
        if (line == null || isAbandoned || !line.applies(scope)) {
            return;
        }
        Sources sources = scope.sources;
        try {
            long size = open(line);
            if (size >= 0) {
                compare(size, commit, snapshot);
            }
        } catch (Misfit misfit) {
            line.report(misfit);
        } finally {
            scope.sources = sources;
        }
    }

    /** Returns the number of elements, or -1 if the log cannot be read now. */
    private long open(Line line) {
        Object list = line.value(0, scope);
        Long given = line.number(1, scope);
        if (list == null || given == null) {
            return -1;
        }
        entries = null;
        origin = given;
        headIndex = given;
        if (list instanceof Long) {
            return Math.max((Long) list, 0);
        }

        Object container = Containers.readable(list, scope.sources);
        if (container == null || !Entries.canBe(container)) {
            throw new Misfit("cannot read a " + Fields.simpleName(list.getClass()) +
                             " as a log; write log COUNT, FIRST, and call a getter with i in the line entry");
        }
        Object identity = list instanceof Containers.Slice ? ((Containers.Slice) list).array : list;
        if (identity != formerList) {
            changedKey = Hook.ANYWHERE;
        }
        formerList = identity;
        entries = new Entries(container, given, formerOrigin);
        origin = entries.origin;
        formerOrigin = origin;
        scope.sources = null;

        scope.element = entries.get(0);
        scope.index = origin;
        Long index = scope.element == null ? null : description.entry.number(0, scope);
        headIndex = index != null ? index : origin;
        boolean hasOwnIndexes = entries.isMap() || description.entry.values.get(0).uses(Kind.ELEMENT);
        boolean hidesItsStart = hasOwnIndexes && entries.size == 0 && isFirstConstant();
        return hidesItsStart ? -1 : entries.size;
    }

    private boolean isFirstConstant() {
        return description.log.values.get(1).kind == Kind.CONSTANT;
    }

    private Object objectAt(long index) {
        return entries == null ? null : entries.get(index - headIndex);
    }

    /** Null if the log has no such entry. */
    private Entry entryAt(long index) {
        scope.element = objectAt(index);
        scope.index = origin + index - headIndex;
        if (entries != null && scope.element == null) {
            return null;
        }
        Entry known = seen.get(index);
        if (known != null && entries != null && known.object == scope.element && known != changedEntry) {
            return known;
        }
        return Entry.read(description, scope, index);
    }

    /** A follower may replace an entry by an equal copy. That is no change. */
    private boolean isUnchanged(long index, long commit) {
        Entry known = seen.get(index), now = entryAt(index);
        if (known == null || now == null || known == now) {
            return known == now && known != null;
        }
        // A node may release or parse a command that it has applied. After a new term, a new command is expected.
        reused = known == changedEntry && known.term != now.term ? known.object : reused;
        boolean isReleased = known == changedEntry && known.object != reused && index <= commit;
        if (known.isLike(now) && known.object != now.object) {
            remember(known.in(now.object));
        }
        return known.isLike(now) || isReleased;
    }

    private void compare(long size, long commit, long snapshot) {
        long limit = headIndex + size;
        long lowest = Math.min(lowestRealIndex(snapshot), Math.max(limit, headIndex));
        if (isMoving(lowest, limit, commit)) {
            isMoving = true;
            return;
        }
        long from = lowest < first || lowest > end ? lowest : Math.min(limit, end);
        while (from > lowest && !isUnchanged(from - 1, commit)) {
            from--;
        }
        from = firstReplaced(lowest, from, commit);

        Map<Long, Entry> fresh = new HashMap<>();
        long index = from;
        for (Entry entry; index < limit && (entry = entryAt(index)) != null; index++) {
            if (description.isGuess && hasMovedAfterCommit(entry, commit)) {
                isAbandoned = true;
                isKnown = false;
                Output.problem("the elements of the log have moved, and no known field gives its first index; so it is"
                               + " left out from now on. Correct this line in a probe file: log " +
                               description.log.text);
                return;
            }
            fresh.put(index, entry);
        }
        if (from < index || from < end || seen.isEmpty() && lowest != first) {
            unreported = Math.min(unreported, from);
        }
        forget(first, Math.min(lowest, end));
        forget(Math.max(from, first), end);
        for (Entry entry : fresh.values()) {
            remember(entry);
        }
        first = lowest;
        end = index;
        isKnown = true;
        changedKey = null;
        changedEntry = null;
    }

    /** Skips a placeholder at index 0, or at the snapshot's index. */
    private long lowestRealIndex(long snapshot) {
        if (headIndex < 0 || headIndex == snapshot && snapshot > 0) {
            return Math.max(headIndex + 1, 0);
        }
        Entry head = headIndex == 0 && (entries == null || entries.size > 0) ? entryAt(0) : null;
        return headIndex == 0 && (head == null || head.term <= 0) ? 1 : headIndex;
    }

    private boolean isMoving(long lowest, long limit, long commit) {
        boolean followsField = entries != null && !entries.isMap() && headIndex == origin && !isFirstConstant();
        if (!followsField || seen.isEmpty()) {
            return false;
        }
        boolean losesCommitted = Math.max(limit, lowest) <= Math.min(commit, end - 1);
        Entry last = entries.size == 0 ? null : byObject.get(entries.get(entries.size - 1));
        if (last != null && last.index != limit - 1) {
            return lowest != first || last.index > limit - 1 && first <= commit;
        }
        return losesCommitted && (last != null || entries.size <= 1);
    }

    private boolean hasMovedAfterCommit(Entry entry, long commit) {
        Entry former = byObject.get(entry.object);
        boolean isCompacted = former != null && former.index > entry.index && entry.index == headIndex;
        boolean isRenumbered = former != null && former.index != entry.index && !isFirstConstant();
        return (isCompacted || isRenumbered) && Math.min(former.index, entry.index) <= commit &&
            objectAt(Math.max(former.index, headIndex)) != entry.object;
    }

    /** The lowest index below `from` with another entry, or `from`. */
    private long firstReplaced(long lowest, long from, long commit) {
        // Some changes cannot be reported, such as those by Collections.swap. All entries now and then cost little.
        boolean comparesAll = changedKey == Hook.ANYWHERE || ++readings > from - lowest;
        if (comparesAll) {
            readings = 0;
            return firstChanged(lowest, from, commit);
        }
        long named = changedEntry != null ? changedEntry.index : NONE;
        if (changedKey instanceof Integer || changedKey instanceof Long) {
            named = indexOf((Number) changedKey);
        }
        if (named >= lowest && named < from && !isUnchanged(named, commit)) {
            from = named;
        }
        long uncommitted = Math.max(Math.max(lowest, commit + 1), from - UNCOMMITTED_COMPARED);
        return entries == null ? firstChanged(uncommitted, from, commit) : from;
    }

    private long firstChanged(long start, long stop, long commit) {
        for (long index = start; index < stop; index++) {
            if (!isUnchanged(index, commit)) {
                return index;
            }
        }
        return stop;
    }

    private long indexOf(Number key) {
        return headIndex + key.longValue() - (entries == null || entries.isMap() ? origin : 0);
    }

    private void remember(Entry entry) {
        forget(entry.index, entry.index + 1);
        seen.put(entry.index, entry);
        if (entry.object != null) {
            byObject.put(entry.object, entry);
            entryClass = entry.object.getClass();
        }
    }

    private void forget(long from, long to) {
        for (long index = from; index < to; index++) {
            Entry entry = seen.remove(index);
            if (entry != null && byObject.get(entry.object) == entry) {
                byObject.remove(entry.object);
            }
        }
    }

    /** Appends the keys `first` and `log`. If the log could not be read this time, they repeat its last entry. */
    void report(StringBuilder line) {
        if (!isKnown) {
            return;
        }
        long from = Math.max(first, Math.min(unreported, end) - 1);
        Output.key(Output.key(line, "first").append(from), "log").append('[');
        for (long index = from; index < end; index++) {
            Entry entry = seen.get(index);
            line.append(index == from ? "[" : ", [").append(entry.term).append(", {").append(entry.parts).append("}]");
        }
        line.append(']');
        unreported = NONE;
    }
}

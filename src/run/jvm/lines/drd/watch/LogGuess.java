package drd.watch;

import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;

/**
 * Guesses the lines log, entry and snapshot. DRD cannot confirm a log's indexes, and wrong indexes give false findings.
 * So this class leaves the log out if it cannot tell them.
 */
final class LogGuess {
    private static final String COMPACTS = " snapshot snapshots compact compaction ";

    /** Why the log is left out, or null. Most guessed objects never become nodes, so only a node reports it. */
    String problem;

    private String lines = "";
    private boolean hasList, isDecided;
    private boolean wasEmpty; // before any snapshot, so the log has no placeholder

    private Member list, snapshot, snapshotTerm, offset, count;
    private String termPath, indexPath; // of an entry, such as ".term"
    private boolean compacts, countsFromZero;

    boolean hasList() {
        return hasList;
    }

    /** The first entry decides how the log counts. */
    boolean isDecided() {
        return isDecided;
    }

    String text() {
        return lines;
    }

    void update(List<Member> members, Guess node) {
        if (isDecided || !findList(members)) {
            return;
        }
        findNeighbours(members, node);
        hasList = true;
        Object container = Containers.readable(list.value, null);
        Entries entries = new Entries(container, 0, 0);
        boolean isEmpty = entries.get(0) == null && entries.get(1) == null;
        if (isEmpty) {
            wasEmpty |= !hasCompacted() && (entries.size == 0 || list.value.getClass().isArray());
            lines = linesWhileEmpty();
            return;
        }

        isDecided = true;
        Object head = entries.get(0);
        Long term = numberAt(head, termPath);
        boolean hasRealTermZero = node.best(Key.TERM).startsAtMinusOne();
        boolean hasPlaceholder = term == null || term < 0 || term == 0 && !hasRealTermZero;
        Long index = container instanceof Map ? (Long) entries.origin : numberAt(head, indexPath);
        lines = index != null ? linesWithIndex(index, hasPlaceholder, container instanceof Map)
                              : linesWithoutIndex(hasPlaceholder, term);
    }

    /** A list with any name is possible, if its classes say that it is a log. */
    private static int rankOfList(String name) {
        if (Names.suggests(name, "queue")) {
            return Names.NEVER;
        }
        return Names.suggests(name, "log") ? Names.USUAL : Names.VAGUE;
    }

    private boolean findList(List<Member> members) {
        list = null;
        int bestRank = Names.NEVER;
        for (Member member : members) {
            int rank = rankOfList(member.name);
            Object container = rank < bestRank ? Containers.readable(member.value, null) : null;
            if (container == null || !Entries.canBe(container)) {
                continue;
            }
            Class<?> entry = Containers.elementClass(container, member.field);
            String names = Fields.simpleName(entry) + " " + Fields.simpleName(Fields.classOf(member.holder));
            String term = pathIn(entry, true, true);
            if (term != null && (rank == Names.USUAL || Words.has(names, " log entry journal "))) {
                list = member;
                bestRank = rank;
                termPath = term;
                indexPath = pathIn(entry, false, true);
            }
        }
        return list != null;
    }

    /** The path to an entry's term or index, which may be in a header. */
    private static String pathIn(Class<?> entry, boolean wantsTerm, boolean mayDescend) {
        for (Field field : Plain.contentOf(entry)) {
            if (wantsTerm ? Names.isEntryTerm(field.getName()) : Names.isEntryIndex(field.getName())) {
                Field inner = Member.onlyNumberOf(field.getType());
                if (inner != null || Member.isNumber(field.getType())) {
                    return "." + field.getName() + (inner != null ? "." + inner.getName() : "");
                }
            }
        }
        for (Field field : Plain.contentOf(entry)) {
            boolean isHeader = mayDescend && Words.has(field.getName(), " id meta header position key entry ");
            String path = isHeader ? pathIn(field.getType(), wantsTerm, false) : null;
            if (path != null) {
                return "." + field.getName() + path;
            }
        }
        return null;
    }

    private static Long numberAt(Object entry, String path) {
        if (entry == null || path == null) {
            return null;
        }
        Scope scope = new Scope(null, null);
        scope.element = entry;
        return Description.ofGuess("snapshot e" + path).snapshot.number(0, scope);
    }

    private void findNeighbours(List<Member> members, Guess node) {
        snapshot = snapshotTerm = offset = count = null;
        for (Member member : members) {
            if (!member.isNumber() || member.isConstant()) {
                continue;
            }
            boolean isBeside = member.holder == list.holder;
            String name = member.name;
            boolean isBase = Names.grade(name, "base") <= Names.RARE, isOfSnapshot = Names.suggests(name, "snapshot");
            if (isBase && isOfSnapshot) {
                snapshot = snapshot == null || isBeside ? member : snapshot;
            } else if (isOfSnapshot && Names.suggests(name, "base_term") && (snapshotTerm == null || isBeside)) {
                snapshotTerm = member;
            } else if (isBeside && isBase) {
                offset = member;
            } else if (isBeside && (Names.suggests(name, "length") || Names.suggests(name, "last") && count == null)) {
                count = member;
            }
        }
        if (!hasList) { // Later, -1 may be the last index of an empty log.
            countsFromZero = node.best(Key.COMMIT) != null && node.best(Key.COMMIT).startsAtMinusOne();
        }
        compacts = snapshot != null || offset != null || hasCompaction(list.holder) || hasCompaction(node.root);
    }

    private static boolean hasCompaction(Object holder) {
        for (String method : Fields.methodNames(Fields.classOf(holder))) {
            if (Words.has(method, COMPACTS)) {
                return true;
            }
        }
        return false;
    }

    /** The field that follows the list's start, or null. */
    private Member start() {
        return offset != null ? offset : snapshot;
    }

    private boolean isStartExact() {
        return offset != null && Names.suggests(offset.name, "first");
    }

    private long startValue() {
        return start() == null || start().value == null ? 0 : (Long) start().value;
    }

    private boolean hasCompacted() {
        return startValue() > (isStartExact() ? 1 : 0);
    }

    private static String plus(String path, long addend) {
        return addend == 0 ? path : path + " + " + addend;
    }

    /** FIRST for a log that begins at index `first` until it is compacted; null if no field says that. */
    private String firstByField(long first, boolean hasPlaceholder) {
        if (start() == null) {
            return null;
        }
        long addend = isStartExact() || hasPlaceholder || offset != null && countsFromZero ? 0 : 1;
        return hasCompacted() || startValue() + addend == first ? plus(start().path, addend) : null;
    }

    private String linesWhileEmpty() {
        long first = countsFromZero ? 0 : 1;
        String byField = firstByField(first, false);
        if (byField == null && compacts) {
            return indexPath == null ? lines(null, null, first) : lines(Long.toString(first), "e" + indexPath, first);
        }
        return lines(byField != null ? byField : Long.toString(first), "i", first);
    }

    /**
     * If the first entry has index 0 and the commit index starts at 0 too, that is a length, or it does not show
     * whether the entry is committed. It is safe to count the entries from 1 then.
     */
    private String linesWithIndex(long index, boolean hasPlaceholder, boolean isMap) {
        long shift = index == 0 && !hasPlaceholder && !countsFromZero ? 1 : 0;
        long first = index <= 1 ? index + shift : 1;
        if (!compacts && index <= 1 && !isMap) {
            return lines(Long.toString(first), "i", first);
        }
        String whileEmpty = snapshot != null ? plus(snapshot.path, 1 + shift) : Long.toString(first);
        return lines(whileEmpty, plus(isMap ? "i" : "e" + indexPath, shift), first);
    }

    private String linesWithoutIndex(boolean hasPlaceholder, Long headTerm) {
        long first = hasPlaceholder || countsFromZero ? 0 : 1;
        if (!compacts) {
            return lines(Long.toString(first), "i", first);
        }
        boolean isAfterSnapshot =
            snapshotTerm != null && snapshotTerm.value != null && !snapshotTerm.value.equals(headTerm);
        boolean isClear = !hasCompacted() || hasPlaceholder || wasEmpty || isStartExact() || isAfterSnapshot;
        String byField = isClear ? firstByField(first, hasPlaceholder) : null;
        if (byField == null) {
            problem = "cannot tell the index of the first element of " + list.path +
                      ", so that log is left out; write the line log in a probe file";
        }
        return lines(byField, "i", first);
    }

    /** Without `first`, only the snapshot is described. `lowest` is the first index before any compaction. */
    private String lines(String first, String index, long lowest) {
        String text = "";
        if (first != null) {
            text = "\nlog " + list.path + sliceOfArray(lowest) + ", " + first + "\nentry " + index + ", e" + termPath;
        }
        if (snapshot != null) {
            text += "\nsnapshot " + snapshot.path + (snapshotTerm != null ? ", " + snapshotTerm.path : "");
        }
        return text;
    }

    /** An array without a count ends at its first null. */
    private String sliceOfArray(long lowest) {
        if (!list.value.getClass().isArray() || count == null) {
            return "";
        }
        if (Names.suggests(count.name, "length")) {
            return "[:" + count.path + "]";
        }
        return compacts ? "" : "[:" + plus(count.path, 1 - lowest) + "]";
    }
}

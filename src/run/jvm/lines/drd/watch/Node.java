package drd.watch;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** One watched object. It is read again after each write to one of its sources, and writes a line if it has changed. */
final class Node {
    /** An incomplete guess is repeated for this many readings. Any guess is repeated ever more rarely. */
    private static final int EARLY_READINGS = 16;
    /** A constructor may run the node's whole life. Loading changes the term and the commit index once each. */
    private static final int CHANGES_WHILE_BUILT = 2;
    private static int count;

    final Object root;
    final Guess guess; // null with the user's file
    final Log log = new Log();
    volatile Sources sources = new Sources();
    boolean isAnnounced;

    private final int number = ++count;
    private Description description;
    private String guessText, reportedFile, snapshot;
    private Object[] values = {};
    private int readings;

    private int heldChanges;
    private int writtenKeys;
    private boolean isRewritten; // A field was written twice.

    Node(Object root, Guess guess) {
        this.root = root;
        this.guess = guess;
        description = Nodes.file;
    }

    /** The bits of the keys that the write can have changed. */
    int keysOf(Object target, String field) {
        int keys = sources.keysOf(target, field);
        if (keys == 0 && field != null) { // An atomic is reported with the name of its own field.
            return log.mayHaveEntry(target) ? Key.LOG.bit : 0;
        }
        return keys == 0 && log.hasView(target) ? Key.LOG.bit : keys;
    }

    void noteView(Object view, Object container) {
        if ((keysOf(container, null) & Key.LOG.bit) != 0) {
            log.noteView(view);
        }
    }

    void wrote(Object target, String field, Object key) {
        int keys = keysOf(target, field);
        if (keys == Key.LOG.bit && field != null && log.mayHaveEntry(target) && !log.noteWriteTo(target)) {
            return;
        }
        if ((keys & Key.LOG.bit) != 0 && key != null) {
            log.noteChangeAt(log.hasView(target) ? Hook.ANYWHERE : key);
        }
        if (keys != 0) {
            isRewritten |= (writtenKeys & keys & ~Key.ID.bit) != 0;
            writtenKeys |= keys;
            read(keys, false);
        }
    }

    private void updateGuess(int keys) {
        readings++;
        boolean mayShowEntry =
            (keys & (Key.LOG.bit | Key.COMMIT.bit)) != 0 && guess.log.hasList() && !guess.log.isDecided();
        boolean isEarly = readings <= EARLY_READINGS && guess.keys() < Guess.ALL_KEYS;
        if (readings > 1 && (isEarly || Integer.bitCount(readings) == 1 || mayShowEntry)) {
            guess.update();
        } else if (description != null) {
            return;
        }
        String text = guess.text();
        if (!text.equals(guessText)) {
            description = Description.ofGuess(text);
            guessText = text;
        }
    }

    /** The first candidate of the key that has a value. */
    private Object valueOf(Key key, Object[] all) {
        for (int i = 0; i < all.length; i++) {
            if (description.candidates.get(i).key == key && all[i] != null) {
                return all[i];
            }
        }
        return null;
    }

    private static long orZero(Object number) {
        return number == null ? 0 : (Long) number;
    }

    /** `keys` has the bits of the keys that the current statement can have written. */
    void read(int keys, boolean isAtBirth) {
        Description former = description;
        if (guess != null) {
            updateGuess(keys);
        }
        Scope scope = new Scope(root, new Sources());
        Object[] now = new Object[description.candidates.size()];
        for (int i = 0; i < now.length; i++) {
            scope.sources.key = description.candidates.get(i).key;
            now[i] = description.candidates.get(i).read(scope);
        }
        scope.sources.key = Key.SNAPSHOT;
        Line line = description.snapshot;
        long index = line != null && line.applies(scope) ? orZero(line.number(0, scope)) : 0;
        long term = line != null ? orZero(line.number(1, scope)) : 0;
        scope.sources.key = Key.LOG;
        log.read(description, scope, orZero(valueOf(Key.COMMIT, now)), index);
        sources = scope.sources;

        String formerSnapshot = snapshot;
        if (index > 0 && !log.isMoving) {
            snapshot = term > 0 ? index + ":" + term : Long.toString(index);
        }
        boolean isNewSnapshot = snapshot != null && !snapshot.equals(formerSnapshot);
        boolean isChanged = former != description || !Arrays.equals(values, now) || log.hasNews() || isNewSnapshot;
        values = now;
        if (!isAnnounced && mayAnnounce(keys, isAtBirth) && Nodes.announce(this, keys)) {
            isAnnounced = true;
            report(keys);
        } else if (isAnnounced && isChanged) {
            report(keys);
        }
    }

    /** In term 0, the node's parts may still be put together, and another object may turn out to be the node. */
    private boolean mayAnnounce(int keys, boolean isAtBirth) {
        Object term = valueOf(Key.TERM, values), role = valueOf(Key.ROLE, values);
        boolean isFollower = !"leader".equals(role) && !"candidate".equals(role);
        boolean isBlank = orZero(term) <= 0 && isFollower && orZero(valueOf(Key.COMMIT, values)) <= 0;
        boolean isComplete = guess != null ? guess.keys() == Guess.ALL_KEYS : !(root instanceof Class);
        if (isBlank && !isComplete) {
            return false;
        }
        if (term == null) {
            return false;
        }
        if (guess != null && role == null && valueOf(Key.ID, values) == null) { // This may be only the saved state.
            Nodes.seekOwner(this, keys);
            return false;
        }
        // A copy of the state, as in a reply to a client, has only accessors and gets each value once.
        if (guess != null && !isRewritten && Fields.hasOnlyAccessors(Fields.classOf(root))) {
            return false;
        }
        heldChanges += !isBlank && (keys & (Key.TERM.bit | Key.COMMIT.bit)) != 0 ? 1 : 0;
        return !isFollower || heldChanges > CHANGES_WHILE_BUILT || !isBeingBuilt(isAtBirth);
    }

    /** Is the thread in a constructor of the node, or of an object that will hold the node? */
    private boolean isBeingBuilt(boolean isAtBirth) {
        Class<?> type = Fields.classOf(root);
        boolean isOwnEnd = isAtBirth;
        for (StackTraceElement frame : new Throwable().getStackTrace()) {
            String name = frame.getClassName();
            if (Hook.isOwn(frame) || !frame.getMethodName().equals("<init>")) {
                continue;
            }
            if (!isOwnEnd && (guess != null ? ClassFacts.isRaft(name) : name.equals(type.getName()))) {
                return true;
            }
            isOwnEnd = false;
        }
        return false;
    }

    private StringBuilder lineWithCandidates() {
        StringBuilder line = Output.key(Output.begin(), "node").append(number);
        for (Key key : Key.WITH_CANDIDATES) {
            boolean isOpen = false;
            for (int i = 0; i < values.length; i++) {
                Candidate candidate = description.candidates.get(i);
                if (candidate.key == key) {
                    (isOpen ? line.append(", ") : Output.key(line, key.word).append('{'))
                        .append(candidate.quotedName());
                    Output.value(line.append(": "), values[i]);
                    isOpen = true;
                }
            }
            line.append(isOpen ? "}" : "");
        }
        return line;
    }

    private void report(int keys) {
        if (guess != null && guess.log.problem != null) {
            Output.problem(guess.log.problem);
        }
        StringBuilder line = lineWithCandidates();
        if (snapshot != null) {
            Output.value(Output.key(line, Key.SNAPSHOT.word), snapshot);
        }
        log.report(line);
        if (!description.fixedLines.equals(reportedFile)) {
            reportedFile = description.fixedLines;
            Output.value(Output.key(line, "file"), reportedFile);
        }
        List<Object> written = new ArrayList<>();
        for (Key key : Key.ALL) {
            if ((keys & key.bit) != 0) {
                written.add(key.word);
            }
        }
        Output.value(Output.key(line, "wrote"), written);
        Output.write(Output.value(Output.key(line, "at"), Output.stack()));
    }
}

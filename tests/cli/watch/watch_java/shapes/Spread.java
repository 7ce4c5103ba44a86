package shapes;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Helper objects, atomics, classes as roles, and a synchronized list with a placeholder that becomes the snapshot's
 * entry.
 */
public class Spread extends Raft {
    interface State {}
    static final class Following implements State {}
    static final class CandidateState implements State {}
    static final class LeaderState implements State {}

    record NodeId(String value) {}
    record Put(byte[] data, Map<String, Integer> tags) {}
    record LogEntry(long term, Put command) {}

    static final class Storage {
        final AtomicLong term = new AtomicLong();
        Optional<NodeId> votedFor = Optional.empty();
    }

    static final class Journal {
        List<LogEntry> items = Collections.synchronizedList(new ArrayList<>(List.of(new LogEntry(0, null))));
        int lastIncludedIndex, lastIncludedTerm;
        Long committed = 0L;
    }

    /** It is complete before its node, and reaches the same fields. */
    record Handler(Spread node) {}

    private final NodeId self;
    private final List<NodeId> others = new ArrayList<>();
    private final Storage storage = new Storage();
    private final Journal journal = new Journal();
    private final AtomicReference<State> state = new AtomicReference<>(new Following());

    public Spread(int id) {
        self = new NodeId("s" + id);
        others.add(new NodeId("s" + (id % 3 + 1)));
        others.add(new NodeId("s" + ((id + 1) % 3 + 1)));
        new Handler(this);
    }

    private LogEntry entry(int index) {
        return journal.items.get(index - journal.lastIncludedIndex);
    }

    protected void discard(int index) {
        int term = termAt(index);
        journal.items.subList(0, index - journal.lastIncludedIndex).clear();
        journal.items.set(0, new LogEntry(term, null));
        journal.lastIncludedIndex = index;
        journal.lastIncludedTerm = term;
    }

    // clang-format off
    protected int term() { return (int) storage.term.get(); }
    protected void setTerm(int term) { storage.term.compareAndSet(term(), term); }
    protected int vote() { return storage.votedFor.isPresent() ? storage.votedFor.get().value.charAt(1) - '0' : 0; }
    protected void setVote(int id) { storage.votedFor = Optional.ofNullable(id == 0 ? null : new NodeId("s" + id)); }
    protected void setRole(int role) { state.set(List.of(new Following(), new CandidateState(), new LeaderState()).get(role)); }
    protected int commit() { return journal.committed.intValue(); }
    protected void setCommit(int index) { journal.committed = (long) index; }
    protected int last() { return journal.lastIncludedIndex + journal.items.size() - 1; }
    protected int termAt(int index) { return (int) entry(index).term; }
    protected String textAt(int index) { return new String(entry(index).command.data); }
    protected void append(int term, String text) { journal.items.add(new LogEntry(term, new Put(text.getBytes(), Map.of("x", 1, "y", 2)))); }
    protected void cutFrom(int index) { while (last() >= index) journal.items.remove(journal.items.size() - 1); }
    // clang-format on
}

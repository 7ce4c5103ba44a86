package shapes;

import java.util.ArrayList;
import java.util.List;

/** A list that drops its old entries, and counts them in a field whose name says nothing. */
public class Hidden extends Raft {
    record Entry(int term, String command) {}

    private final int id;
    private int currentTerm, votedFor, role, commitIndex, gone;
    private final List<Entry> log = new ArrayList<>();

    public Hidden(int id) {
        this.id = id;
    }

    // clang-format off
    protected int term() { return currentTerm; }
    protected void setTerm(int term) { currentTerm = term; }
    protected int vote() { return votedFor; }
    protected void setVote(int vote) { votedFor = vote; }
    protected void setRole(int number) { role = number; }
    protected int commit() { return commitIndex; }
    protected void setCommit(int index) { commitIndex = index; }
    protected int last() { return gone + log.size(); }
    protected int termAt(int index) { return log.get(index - gone - 1).term; }
    protected String textAt(int index) { return log.get(index - gone - 1).command; }
    protected void append(int term, String text) { log.add(new Entry(term, text)); }
    protected void cutFrom(int index) { log.subList(index - gone - 1, log.size()).clear(); }
    protected void discard(int index) { for (; gone < index; gone++) log.remove(0); }
    // clang-format on
}

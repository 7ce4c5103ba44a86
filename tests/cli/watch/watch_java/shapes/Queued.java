package shapes;

import java.util.ArrayDeque;
import java.util.Deque;

/** Strings as roles, and a deque that drops its old entries. Only an entry's own index shows that. */
public class Queued extends Raft {
    record LogEntry(int term, int index, String command) {}

    private final String name;
    private String state = "Follower", votedFor = "";
    private int currentTerm, commitIndex;
    private final Deque<LogEntry> log = new ArrayDeque<>();

    public Queued(int id) {
        name = "q" + id;
    }

    private LogEntry entry(int index) {
        return log.toArray(new LogEntry[0])[index - log.getFirst().index];
    }

    // clang-format off
    private void compact(int index) { while (log.getFirst().index < index) log.pollFirst(); }
    protected int term() { return currentTerm; }
    protected void setTerm(int term) { currentTerm = term; }
    protected int vote() { return votedFor.isEmpty() ? 0 : votedFor.charAt(1) - '0'; }
    protected void setVote(int id) { votedFor = id == 0 ? "" : "q" + id; }
    protected void setRole(int role) { state = new String[] {"Follower", "Candidate", "Leader"}[role]; }
    protected int commit() { return commitIndex; }
    protected void setCommit(int index) { commitIndex = index; }
    protected int last() { return log.isEmpty() ? 0 : log.getLast().index; }
    protected int termAt(int index) { return entry(index).term; }
    protected String textAt(int index) { return entry(index).command; }
    protected void append(int term, String text) { log.addLast(new LogEntry(term, last() + 1, text)); }
    protected void cutFrom(int index) { while (last() >= index) log.removeLast(); }
    protected void discard(int index) { compact(index); }
    // clang-format on
}

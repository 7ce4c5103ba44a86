import java.util.ArrayList;
import java.util.List;
import shapes.Raft;

/** The default package, plain fields, an enum, and a list of records that counts from 1. */
public class Simple extends Raft {
    enum Role { FOLLOWER, CANDIDATE, LEADER }

    record Entry(int term, String key, String value, boolean committed, long receivedAt) {}

    private final int id;
    private final int[] peers = {1, 2, 3};
    private int currentTerm, votedFor = -1, commitIndex;
    private Role role = Role.FOLLOWER;
    private final List<Entry> log = new ArrayList<>();

    public Simple(int id) {
        this.id = id;
    }

    private Entry entry(int term, String text) {
        return new Entry(term, text.split("=")[0], text.substring(text.indexOf('=') + 1), id == 1, id);
    }

    // clang-format off
    protected int term() { return currentTerm; }
    protected void setTerm(int term) { currentTerm = term; }
    protected int vote() { return Math.max(votedFor, 0); }
    protected void setVote(int id) { votedFor = id == 0 ? -1 : id; }
    protected void setRole(int number) { role = Role.values()[number]; }
    protected int commit() { return commitIndex; }
    protected void setCommit(int index) { commitIndex = index; }
    protected int last() { return log.size(); }
    protected int termAt(int index) { return log.get(index - 1).term; }
    protected String textAt(int index) { return log.get(index - 1).key + "=" + log.get(index - 1).value; }
    protected void append(int term, String text) { List.of(entry(term, text)).forEach(log::add); }
    protected void cutFrom(int index) { log.subList(index - 1, log.size()).clear(); }
    protected void replace(int index, int term, String text) { log.set(index - 1, entry(term, text)); }
    // clang-format on
}

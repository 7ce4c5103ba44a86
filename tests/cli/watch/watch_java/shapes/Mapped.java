package shapes;

import java.util.HashMap;
import java.util.Map;

/** A boolean as the role, a peer as the vote, and a map by index that drops its old entries. */
public class Mapped extends Raft {
    static final class Peer {
        final String address;
        int nextIndex;

        Peer(int id, int nextIndex) {
            address = "host" + id;
            this.nextIndex = nextIndex;
        }
    }

    record Item(int term, String op) {}

    private final Map<Integer, Peer> peers = new HashMap<>();
    private final Peer self;
    private Peer votedFor;
    private int term, commitIndex, highest;
    private boolean isLeader;
    private final Map<Long, Item> entries = new HashMap<>();

    public Mapped(int id) {
        for (int peer = 1; peer <= 3; peer++) {
            peers.put(peer, new Peer(peer, id));
        }
        self = peers.get(id);
    }

    // clang-format off
    protected int term() { return term; }
    protected void setTerm(int value) { term = value; }
    protected int vote() { return votedFor == null ? 0 : votedFor.address.charAt(4) - '0'; }
    protected void setVote(int id) { votedFor = peers.get(id); }
    protected void setRole(int role) { isLeader = role == LEADER; }
    protected int commit() { return commitIndex; }
    protected void setCommit(int index) { commitIndex = index; }
    protected int last() { return highest; }
    protected int termAt(int index) { return entries.get((long) index).term; }
    protected String textAt(int index) { return entries.get((long) index).op; }
    protected void append(int value, String text) { entries.put((long) ++highest, new Item(value, text)); }
    protected void cutFrom(int index) { highest = index - 1; entries.keySet().removeIf(key -> key >= index); }
    protected void replace(int index, int value, String text) { entries.put((long) index, new Item(value, text)); }
    protected void discard(int index) { for (long key = 1; key < index; key++) entries.remove(key); }
    // clang-format on
}

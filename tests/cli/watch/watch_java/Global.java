import java.util.ArrayList;
import java.util.List;

/** One node, whose state is in the static fields of its roles. A reply and a saved copy have a term too. */
public final class Global {
    abstract static class Behavior {
        static int currentTerm, votedFor = -1, commitIndex;
        Global node;
    }

    static final class Follower extends Behavior {}

    static final class Leader extends Behavior {}

    record Entry(int term, String command) {}

    record Reply(int term, int candidateId) {}

    record Saved(int currentTerm, int votedFor) {}

    private final int nodeId = Integer.getInteger("id", 4);
    private final List<Entry> log = new ArrayList<>();
    private Behavior current;

    private void become(Behavior next) {
        if (current != null) {
            current.node = null;
        }
        next.node = this;
        current = next;
    }

    public static void main(String[] arguments) {
        Global node = new Global();
        node.become(new Follower());
        Saved saved = new Saved(7, 2);
        Behavior.currentTerm = saved.currentTerm() + new Reply(1, 4).term();
        Behavior.votedFor = node.nodeId;
        node.become(new Leader());
        node.log.add(new Entry(Behavior.currentTerm, "x"));
        Behavior.commitIndex = 1;
    }
}

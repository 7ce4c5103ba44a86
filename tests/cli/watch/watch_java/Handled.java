import java.util.ArrayList;
import java.util.List;

/** A node whose log may be compacted to an unknown index, and a handler that reaches the same log. */
public class Handled {
    record Entry(int term, String command) {}

    static class AppendHandler {
        final Handled owner;

        AppendHandler(Handled owner) {
            this.owner = owner;
        }

        void append(String command) {
            owner.log.add(new Entry(owner.currentTerm, command));
            owner.commitIndex++;
        }
    }

    final int id = 1;
    int currentTerm, votedFor, commitIndex;
    String role = "follower";
    final List<Entry> log = new ArrayList<>();

    void compact() {
        log.clear();
    }

    public static void main(String[] arguments) {
        Handled node = new Handled();
        node.currentTerm = 1;
        node.votedFor = 1;
        node.role = "leader";
        new AppendHandler(node).append("a");
        new AppendHandler(node).append("b");
    }
}

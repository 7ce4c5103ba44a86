// Prints a node's state for DRD (docs/own-raft.md). This stand-in for a server commits one given entry.
//   java Node.java ID TERM COMMAND
import java.util.ArrayList;
import java.util.List;

public class Node {
    enum Role { FOLLOWER, CANDIDATE, LEADER }

    static class Entry {
        int term;
        String command;
    }

    String id, votedFor;
    int term, commitIndex;
    Role role = Role.FOLLOWER;
    final List<Entry> log = new ArrayList<>();

    synchronized void printState() {
        StringBuilder line = new StringBuilder("DRD state id=" + id + " term=" + term + " vote=" + votedFor);
        line.append(" role=" + role + " commit=" + commitIndex + " log=");
        for (Entry entry : log) {
            String text = entry.command.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
            line.append(entry.term + ":\"" + text + "\" ");
        }
        System.out.println(line);
    }

    public static void main(String[] args) throws InterruptedException {
        Node node = new Node();
        node.id = args[0];
        node.printState();
        Entry entry = new Entry();
        entry.term = node.term = Integer.parseInt(args[1]);
        entry.command = args[2];
        node.log.add(entry);
        node.printState();
        Thread.sleep(1000); // Meanwhile, the other node starts.
        node.commitIndex = 1;
        node.printState();
    }
}

/** A node whose role is in two flags. It uses only classes of java.lang. */
public final class Flags {
    private final int id = 1;
    private int currentTerm, votedFor, commitIndex;
    private boolean isLeader, isCandidate;

    private void stand() {
        currentTerm++;
        isCandidate = true;
        votedFor = id;
    }

    private void lead() {
        isLeader = true;
        isCandidate = false;
    }

    public static String elect() {
        Flags node = new Flags();
        node.stand();
        node.stand();
        node.lead();
        return node.isLeader && node.commitIndex == 0 ? "leads" : "follows";
    }
}

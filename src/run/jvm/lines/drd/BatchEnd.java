package drd;

/** No further trial can run in this JVM. */
final class BatchEnd extends Exception {
    private static final long serialVersionUID = 1;

    enum Reason {
        DONE,    // The time is over, or there is a finding.
        SWEPT,   // Every style has tried all its places.
        WORN,    // Trials have left too much behind, and a new JVM can go on.
        UNSUITED // The test skips itself, never passes, or passes only once in a JVM.
    }

    final Reason reason;

    BatchEnd(Reason reason) {
        this.reason = reason;
    }
}

package drd.watch;

/** A line of a probe file does not fit its grammar or the program. */
final class Misfit extends RuntimeException {
    private static final long serialVersionUID = 1;

    Misfit(String reason) {
        super(reason, null, false, false);
    }
}

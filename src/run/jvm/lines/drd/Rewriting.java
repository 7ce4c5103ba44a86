package drd;

/** The interface to drd.rewrite, whose classes only Agent's private loader can see. */
public interface Rewriting {
    /**
     * Returns the class file with a call of Hook at each place, or null to leave it as it is. `testMethod` is null
     * unless the class belongs to the tests.
     */
    byte[] rewrite(byte[] classFile, int generation, String testMethod, boolean seedsRandom);

    /** The same for a class of a library, which gets a call only in its waiting loops. */
    byte[] rewriteLoops(byte[] classFile);
}

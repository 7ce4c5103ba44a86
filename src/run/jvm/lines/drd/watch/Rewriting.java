package drd.watch;

import java.util.Set;

/** The interface to drd.watch.rewrite, whose classes only Agent's private loader can see. */
public interface Rewriting {
    /**
     * Returns the class file with calls of Hook, or null to leave it as it is. `names` has the fields and methods of
     * the user's file, or is null. If that file calls methods, any other method of the same object may change their
     * results.
     */
    byte[] rewrite(byte[] classFile, Set<String> names, boolean reportsAllCalls);
}

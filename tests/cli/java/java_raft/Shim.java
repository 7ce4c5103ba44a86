package drd;

/** The one native method of DRD's Java agent that this test needs. */
public final class Shim {
    public static native void trial(long seed);
}

package drd;

/** Decides at which visits threads sleep. This one lets none sleep. */
class Policy {
    /** A class with a new place is being loaded. */
    void add(Place place) {}

    /** `followsOthers`: since its last visit, the thread has synchronized, or other threads have run. */
    void visit(Place place, Thread thread, boolean followsOthers) {}
}

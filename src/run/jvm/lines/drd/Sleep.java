package drd;

/** A `sleep` step of a plan: a thread sleeps at each of these visits of the place. */
final class Sleep {
    static final long MS = 1_000_000;
    static final long SHORT_MOST = 19 * MS; // PAUSE_SHORT_MOST in diagnose/pause.h

    final Place place;
    final int first;
    final int last;
    final long ns;
    final int step; // its index in the shim's plan, or -1

    Sleep(Place place, int first, int last, long ns, int step) {
        this.place = place;
        this.first = first;
        this.last = last;
        this.ns = ns;
        this.step = step;
    }

    Sleep(Place place, int first, int last, long ns) {
        this(place, first, last, ns, -1);
    }

    boolean isDue(int visit) {
        return visit >= first && visit <= last;
    }

    Sleep lasting(long length) {
        return new Sleep(place, first, last, length);
    }

    long totalNs() {
        return ns * (last - first + 1);
    }

    /** The form that search/trials/batch.c reads. */
    @Override
    public String toString() {
        return place.name + "/" + first + "/" + last + "/" + ns;
    }
}

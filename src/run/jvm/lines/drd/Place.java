package drd;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Where a thread can sleep: before a line, as in Log.java:12, or after one of its calls, as in Log.java:12+2. */
public final class Place {
    // What the code between this place and the next one does.
    public static final int SYNCHRONIZES = 1; // It may wake another thread, or wait for one.
    public static final int POLLS = 2;        // It reads a volatile field or an atomic.
    public static final int WRITES = 4;
    public static final int CHECKS = 8; // It calls an assertion.
    public static final int IN_TEST_CODE = 16;
    public static final int BEGINS_TEST = 32;
    public static final int READS_CLOCK = 64;

    static final int ID_BITS = 20;
    static final Place[] BY_ID = new Place[1 << ID_BITS];
    private static final Map<String, Place> BY_NAME = new HashMap<>();

    final String name;
    final String method; // com.example.Log.append
    final int key;
    public final int id;
    int flags;

    // These start at zero in each trial.
    int visits;
    int testVisits;    // by the test's thread
    long lastTestStep; // Hook.step at the last of those
    int draws;         // of random numbers
    Sleep[] sleeps;    // may be null

    private Place(String name, String method, int id) {
        this.name = name;
        this.method = method;
        this.id = id;
        key = keyOf(name);
    }

    /** This must equal schedule_key in trace/schedule.h. Names are ASCII. */
    private static int keyOf(String name) {
        int hash = 0x811c9dc5;
        for (int i = 0; i < name.length(); i++) {
            hash = (hash ^ name.charAt(i)) * 0x01000193;
        }
        return hash;
    }

    /** Files with the same name share their places. */
    public static synchronized Place of(String name, String method) {
        Place place = BY_NAME.get(name);
        if (place == null) {
            place = new Place(name, method, BY_NAME.size());
            BY_ID[place.id] = place;
            BY_NAME.put(name, place);
            Hook.policy.add(place);
        }
        return place;
    }

    /** Returns null if no loaded class has the place. */
    static synchronized Place find(String name) {
        return BY_NAME.get(name);
    }

    static Place find(StackTraceElement frame) {
        return find(frame.getFileName() + ":" + frame.getLineNumber());
    }

    static synchronized List<Place> all() {
        List<Place> all = new ArrayList<>(BY_NAME.size());
        for (int id = 0; id < BY_NAME.size(); id++) {
            all.add(BY_ID[id]);
        }
        return all;
    }

    public void mark(int flag) {
        flags |= flag;
    }

    boolean has(int flag) {
        return (flags & flag) != 0;
    }

    void addSleep(Sleep sleep) {
        sleeps = sleeps == null ? new Sleep[1] : Arrays.copyOf(sleeps, sleeps.length + 1);
        sleeps[sleeps.length - 1] = sleep;
    }

    void reset() {
        visits = 0;
        testVisits = 0;
        lastTestStep = 0;
        draws = 0;
        sleeps = null;
    }
}

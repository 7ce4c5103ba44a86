package drd;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The project's random numbers in a simulation. The JDK's depend on the threads that a JVM has had, so each trial
 * would elect another leader. Here a number depends only on the seed, its line, and how many that line has drawn.
 */
public final class Chance {
    private static final List<Shared> SHARED = new ArrayList<>();
    private static long seed;

    static boolean hasDrawn;

    /** A generator that a static initializer has made, and that later trials use too. */
    private static final class Shared {
        final Random random;
        final Place place;

        Shared(Random random, Place place) {
            this.random = random;
            this.place = place;
        }
    }

    private Chance() {}

    static synchronized void begin(long newSeed) {
        seed = newSeed;
        for (Shared shared : SHARED) {
            shared.random.setSeed(next(shared.place).nextLong());
        }
    }

    static synchronized void forgetShared() {
        SHARED.clear();
    }

    static long mix(long a, long b) {
        return new SplittableRandom(new SplittableRandom(a).nextLong() ^ b).nextLong();
    }

    private static SplittableRandom next(Place place) {
        hasDrawn = true;
        return new SplittableRandom(mix(seed, (long) place.key << 32 | place.draws++));
    }

    private static SplittableRandom next(int id) {
        return next(Hook.placeOf(id));
    }

    /** This follows `new Random()`. */
    public static synchronized void adopt(Random random, int id) {
        random.setSeed(next(id).nextLong());
        if (Hook.isInitializing()) {
            SHARED.add(new Shared(random, Hook.placeOf(id)));
        }
    }

    // These replace Math.random, and the methods of ThreadLocalRandom with the same names.

    public static double random(int id) {
        return next(id).nextDouble();
    }

    public static boolean nextBoolean(ThreadLocalRandom replaced, int id) {
        return next(id).nextBoolean();
    }

    public static double nextDouble(ThreadLocalRandom replaced, int id) {
        return next(id).nextDouble();
    }

    public static int nextInt(ThreadLocalRandom replaced, int id) {
        return next(id).nextInt();
    }

    public static int nextInt(ThreadLocalRandom replaced, int bound, int id) {
        return next(id).nextInt(bound);
    }

    public static int nextInt(ThreadLocalRandom replaced, int origin, int bound, int id) {
        return next(id).nextInt(origin, bound);
    }

    public static long nextLong(ThreadLocalRandom replaced, int id) {
        return next(id).nextLong();
    }

    public static long nextLong(ThreadLocalRandom replaced, long bound, int id) {
        return next(id).nextLong(bound);
    }

    public static long nextLong(ThreadLocalRandom replaced, long origin, long bound, int id) {
        return next(id).nextLong(origin, bound);
    }
}

package lab;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** The JVM halts while other threads are in a probe. */
public class Halts {
    static final int THREADS = 8;
    static final Semaphore inProbe = new Semaphore(0);

    final AtomicLong term = new AtomicLong(1);

    void start() {}

    void follow() {}

    AtomicLong term() {
        inProbe.release();
        LockSupport.parkNanos(1);
        return term;
    }

    void run() {
        while (true) follow();
    }

    public static void main(String[] words) {
        Halts node = new Halts();
        node.start();
        for (int i = 0; i < THREADS; i++) new Thread(node::run).start();
        inProbe.acquireUninterruptibly(4 * THREADS);
        Runtime.getRuntime().halt(0);
    }
}

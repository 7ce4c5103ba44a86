import java.util.concurrent.locks.ReentrantLock;

/** Fails while a worker waits: for a lock, for a monitor, or with "idle" for nothing that has a holder. */
public class HeldLock {
    static final ReentrantLock lock = new ReentrantLock();

    static void work(String kind) {
        if (kind.equals("lock")) {
            lock.lock();
        } else if (kind.equals("monitor")) {
            synchronized (lock) {
                Thread.yield();
            }
        } else {
            new java.util.concurrent.Semaphore(0).acquireUninterruptibly();
        }
    }

    static void finishes(String kind) throws InterruptedException {
        Thread worker = new Thread(() -> work(kind), "worker");
        worker.setDaemon(true);
        lock.lock();
        synchronized (lock) {
            worker.start();
            while (worker.getState() == Thread.State.RUNNABLE)
                Thread.sleep(10);
            throw new AssertionError("the worker did not finish");
        }
    }

    /** Prints the failure as JUnit 4 does. */
    public static void main(String[] arguments) throws InterruptedException {
        try {
            finishes(arguments[0]);
        } catch (AssertionError failure) {
            System.out.println("There was 1 failure:\n1) finishes(HeldLock)");
            failure.printStackTrace(System.out);
            System.exit(1);
        }
    }
}

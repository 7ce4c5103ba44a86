import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.ReentrantLock;

/** Two threads take a monitor and a ReentrantLock in opposite orders. A third thread sleeps. */
public class Locks {
    static final ReentrantLock lock = new ReentrantLock();
    static final CountDownLatch first = new CountDownLatch(2);

    static void meet() {
        first.countDown();
        while (first.getCount() > 0) Thread.yield();
    }

    static synchronized void compact() {
        meet();
        lock.lock();
    }

    static synchronized void flush() {}

    public static void main(String[] words) throws InterruptedException {
        new Thread(Locks::compact, "compactor").start();
        new Thread(() -> {
            lock.lock();
            meet();
            flush();
        }, "flusher").start();
        Thread.sleep(Long.MAX_VALUE);
    }
}

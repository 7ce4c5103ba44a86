import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Vector;
import java.util.concurrent.CountDownLatch;

/** A node in static fields, which prints whatever a hook could change. The output must be the same without the hook. */
public final class Wary {
    enum Role { FOLLOWER, LEADER }

    /** The hook may call none of these methods. */
    static final class Command {
        final String key = "k".repeat(200);

        private static int called(String method) {
            System.out.println("called " + method);
            return 0;
        }

        // clang-format off
        public int getTerm() { return called("getTerm"); }
        @Override public String toString() { return "" + called("toString"); }
        @Override public int hashCode() { return called("hashCode"); }
        @Override public boolean equals(Object other) { return called("equals") == 0; }
        // clang-format on
    }

    static final class Lazy {
        static int commitIndex = Command.called("an initializer");
    }

    static final class Members extends ArrayList<Integer> {
        private static final long serialVersionUID = 1;

        @Override
        public int size() {
            return Command.called("size");
        }
    }

    record Entry(int term, Command command) {}

    static int id = 1, currentTerm, votedFor, commitIndex;
    static Role role = Role.FOLLOWER;
    static final List<Entry> log = Collections.synchronizedList(new Vector<>());
    static final Members peers = new Members();
    static Lazy state;

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    public static void main(String[] arguments) throws InterruptedException {
        System.out.println(Lazy.class.getName());
        currentTerm++;
        votedFor = id;
        role = Role.LEADER;
        log.add(new Entry(currentTerm, new Command()));

        // The hook reads the log while another thread has its lock.
        CountDownLatch isLocked = new CountDownLatch(1), isWritten = new CountDownLatch(1);
        Thread holder = new Thread(() -> {
            synchronized (log) {
                isLocked.countDown();
                await(isWritten);
    }
});
holder.start();
await(isLocked);
Thread.currentThread().interrupt();
commitIndex = 1;
System.out.println(Thread.interrupted());
isWritten.countDown();
holder.join();

try {
    Wary.<List<Entry>>nothing().add(null);
} catch (NullPointerException e) {
    System.out.println(e.getMessage());
}
try {
    Field elements = Vector.class.getDeclaredField("elementData");
    System.out.println("the JDK is open: " + elements.trySetAccessible());
} catch (NoSuchFieldException e) {
    throw new IllegalStateException(e);
}
System.out.println(Wary.class.getDeclaredFields().length + " " + Wary.class.getDeclaredMethods().length);
}

private static <T> T nothing() {
    return null;
}
}

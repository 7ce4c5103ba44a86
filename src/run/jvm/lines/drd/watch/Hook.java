package drd.watch;

import java.util.ConcurrentModificationException;
import java.util.NoSuchElementException;

/**
 * Receives the calls of rewritten classes. Each comes after the program's own instruction, and never throws. A write
 * that concerns no node takes no lock.
 */
public final class Hook {
    /** The position of a change that may be anywhere in a container. */
    static final Object ANYWHERE = new Object();

    /** A getter of the user's file may wait for a lock of the program, whose owner in turn waits for the hook. */
    private static final long PATIENCE_MS = 100;
    private static final Object monitor = new Object();
    private static Thread reader;

    private Hook() {}

    /** A constructor returns. For a static initializer, `object` is the class. */
    public static void born(Object object) {
        handle(object, null, null, true);
    }

    /**
     * For a static field, `holder` is the class. For an atomic, it is the atomic, and `field` is where that probably
     * is.
     */
    public static void wrote(Object holder, String field) {
        handle(holder, field, null, false);
    }

    /** A call may have changed the end of a container, or its element at `key`, which may be null. */
    public static void changed(Object container, Object key) {
        handle(container, null, key, false);
    }

    /** A call may have changed any element. */
    public static void rearranged(Object container) {
        handle(container, null, ANYWHERE, false);
    }

    /** The program may change the container through the view, as in log.subList(5, 8).clear(). */
    public static void viewed(Object view, Object container) {
        for (Node node : Nodes.all) {
            node.noteView(view, container);
        }
    }

    private static void handle(Object target, String field, Object key, boolean isBirth) {
        try {
            boolean isKnown = !isBirth && Nodes.isWatched(target, field);
            boolean mayShowNode = !isKnown && (isBirth || field != null) && Nodes.mayShowNode(target, field);
            if (!isKnown && !mayShowNode || !enter()) {
                return;
            }
            try {
                if (isBirth) {
                    Nodes.born(target);
                } else if (isKnown) {
                    Nodes.wrote(target, field, key);
                } else {
                    Nodes.wroteUnknown(target, field);
                }
            } finally {
                leave();
            }
        } catch (ConcurrentModificationException | IndexOutOfBoundsException | NoSuchElementException e) {
            // Another thread is changing a container, and will report that.
        } catch (RuntimeException | LinkageError e) {
            Output.problem("the hook failed with " + e.getClass().getName() + " at " + topOf(e));
        } catch (VirtualMachineError e) {
            // The stack or the heap is full. The next write reads the node again.
        }
    }

    static boolean isOwn(StackTraceElement frame) {
        return frame.getClassName().startsWith("drd.watch.") || frame.getClassName().startsWith("java.drd.");
    }

    private static String topOf(Throwable failure) {
        for (StackTraceElement frame : failure.getStackTrace()) {
            if (frame.getClassName().startsWith("drd.")) {
                return frame.toString();
            }
        }
        return "an unknown place";
    }

    /** The locks of java.util.concurrent are not used, because they could take the permit of a thread that parks. */
    private static boolean enter() {
        Thread current = Thread.currentThread();
        boolean mayWaitForProgram = Nodes.file != null && Nodes.file.hasCalls;
        boolean isInterrupted = false;
        synchronized (monitor) {
            long start = reader != null && mayWaitForProgram ? System.nanoTime() : 0;
            while (reader != null && reader != current) {
                if (mayWaitForProgram && System.nanoTime() - start >= PATIENCE_MS * 1000000) {
                    Nodes.hasMissedWrite = true;
                    break;
                }
                try {
                    monitor.wait(mayWaitForProgram ? PATIENCE_MS : 0);
                } catch (InterruptedException e) {
                    isInterrupted = true;
                }
            }
            if (isInterrupted) {
                current.interrupt();
            }
            if (reader != null) {
                return false;
            }
            reader = current;
            return true;
        }
    }

    private static void leave() {
        synchronized (monitor) {
            reader = null;
            monitor.notifyAll();
        }
    }
}

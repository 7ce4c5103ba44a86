package org.example.app;

import org.example.core.Worker;

public final class WorkerTest {
    public static void main(String[] arguments) throws InterruptedException {
        Worker worker = new Worker();
        worker.start();
        worker.done.await();
        Thread.sleep(5); // too short
        if (worker.results.get() != 1) {
            throw new AssertionError("the worker has no result");
        }
    }
}

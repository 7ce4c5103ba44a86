package org.example.core;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

public final class Worker {
    public final CountDownLatch done = new CountDownLatch(1);
    public final AtomicInteger results = new AtomicInteger();

    public void start() {
        new Thread(() -> finish(), "worker-1").start();
    }

    private void finish() {
        done.countDown();
        results.set(results.get() + 1);
    }
}

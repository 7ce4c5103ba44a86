package shop;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;

final class Till {
    static int opened;

    final CountDownLatch paid = new CountDownLatch(1);
    volatile int receipts;

    void pay() {
        new Thread(this::book, "clerk").start();
    }

    private void book() {
        int before = receipts;
        paid.countDown();
        String copy = label();
        receipts = before + copy.length() / 4; // This belongs before countDown.
        label();
    }

    String label() {
        return "till";
    }

    static int lane() {
        return ThreadLocalRandom.current().nextInt(3);
    }
}

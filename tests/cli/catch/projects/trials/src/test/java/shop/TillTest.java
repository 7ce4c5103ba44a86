package shop;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertNotEquals;
import static org.junit.Assert.assertTrue;

import org.junit.Test;
import org.mockito.Mockito;

public final class TillTest {
    // The simulator's clock is before 2025.
    private static final long NAP_MS = System.currentTimeMillis() < 1_735_689_600_000L ? 10 : 1000;

    // The nap lets the test pass without DRD, also on a busy machine.
    @Test
    public void races() throws InterruptedException {
        Till till = new Till();
        assertEquals("till", till.label());
        till.pay();
        till.paid.await();
        Thread.sleep(NAP_MS);
        assertEquals(1, till.receipts);
    }

    @Test
    public void polls() throws InterruptedException {
        Till till = new Till();
        new Thread(() -> {
            try {
                Thread.sleep(200);
                till.pay();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }).start();
        while (till.receipts == 0) {
            assertEquals("till", till.label());
        }
    }

    @Test
    public void needsFreshStatics() {
        assertEquals(0, Till.opened++);
    }

    // No class loader resets a system property.
    @Test
    public void failsInTenthTrial() {
        int count = Integer.getInteger("trials", 0) + 1;
        System.setProperty("trials", String.valueOf(count));
        assertNotEquals(10, count);
    }

    @Test
    public void draws() {
        assertTrue("the lane is closed", Till.lane() > 0);
    }

    // Mockito rewrites Till once more. It takes seconds in each new JVM, so it is in a test that gets no proof.
    @Test
    public void hasDeadline() throws InterruptedException {
        Till till = Mockito.spy(new Till());
        assertEquals("till", till.label());
        till.pay();
        Thread.sleep(3000);
        assertEquals(1, till.receipts);
    }
}

package shop;

import static org.junit.Assert.assertEquals;

import org.junit.Test;

public class VoteTest {
    @Test
    public void startsAtOne() {
        assertEquals("the first term", 1, 0);
    }

    @Test
    public void starts() {}
}

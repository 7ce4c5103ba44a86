package shop;

import static org.testng.Assert.assertEquals;
import static org.testng.Assert.fail;

import org.testng.annotations.DataProvider;
import org.testng.annotations.Parameters;
import org.testng.annotations.Test;

public class LeaseTest {
    private int granted;

    @DataProvider
    Object[][] terms() {
        return new Object[][] {{1}, {2}};
    }

    @Test
    @Parameters("seconds")
    public void grants(int seconds) {
        granted = seconds;
    }

    @Test(dependsOnMethods = "grants", dataProvider = "terms")
    public void renews(int term) {
        assertEquals(granted, 5);
    }

    @Test(groups = "slow")
    public void slow() {
        fail("an excluded test ran");
    }
}

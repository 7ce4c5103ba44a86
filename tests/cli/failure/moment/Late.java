/** Prints a failure as JUnit 4 does. The test fails after 2 s, and then cleans up for 5 s. */
public class Late {
    static void rows() throws InterruptedException {
        Thread.sleep(2000);
        throw new AssertionError("wrong number of rows");
    }

    public static void main(String[] arguments) throws InterruptedException {
        try {
            rows();
        } catch (AssertionError failure) {
            Thread.sleep(5000);
            System.out.println("There was 1 failure:\n1) rows(Late)");
            failure.printStackTrace(System.out);
            System.exit(1);
        }
    }
}

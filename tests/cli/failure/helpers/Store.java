// A comment names each line that DRD should show.
public class Store {
    static class Preconditions {
        static void checkIndex(boolean holds) {
            if (!holds) {
                throw new IllegalStateException("the index is compacted");
            }
        }
    }

    public static void main(String[] arguments) {
        Preconditions.checkIndex(arguments.length > 0); // precondition
    }
}

package drd;

import java.net.URL;
import java.util.regex.Pattern;

/**
 * Which classes are the project's: those that its build has made, and those in the first three levels of the test's
 * package, such as org.apache.ratis. Only they get places.
 */
final class Project {
    private static final Pattern BUILT_JAR = Pattern.compile("/(target|build/libs)/[^/]*$");
    private static final Pattern TEST_OUTPUT =
        Pattern.compile("/(test-classes|(test|\\w+Test|testFixtures))/$|-tests?\\.jar$");
    private static final Pattern TEST_NAME = Pattern.compile("(^|/)Test[A-Z][^/]*$|(Tests?|IT)(\\$[^/]*)?$");
    private static final Pattern BORROWED = Pattern.compile("/(thirdparty|shaded?|relocated|repackaged)/");

    private final String prefix;
    final String testMethod;

    /** `test` is CLASS#METHOD, or "". */
    Project(String test) {
        String[] parts = test.split("#", 2);
        String[] levels = parts[0].split("\\.");
        prefix = levels.length > 3 ? levels[0] + "/" + levels[1] + "/" + levels[2] + "/" : null;
        testMethod = parts.length > 1 ? parts[1] : "";
    }

    /** `name` has slashes. `location` is the class's folder or jar. */
    boolean has(String name, URL location) {
        boolean isDrds = name.startsWith("drd/") || name.startsWith("Drd");
        boolean isGenerated = name.contains("$Mockito") || name.contains("$$Enhancer") || name.contains("$ByteBuddy");
        if (location == null || !location.getProtocol().equals("file") || isDrds || isGenerated) {
            return false;
        }
        String path = location.getPath();
        boolean isOwn =
            path.endsWith("/") || prefix != null && name.startsWith(prefix) || BUILT_JAR.matcher(path).find();
        return isOwn && !BORROWED.matcher(name).find();
    }

    static boolean isTestCode(String name, URL location) {
        return TEST_OUTPUT.matcher(location.getPath()).find() || TEST_NAME.matcher(name).find();
    }
}

// Lists JUnit 4 tests, or runs one, without Maven. maven.c describes the arguments and the output.

import java.io.PrintWriter;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.Ignore;
import org.junit.Test;
import org.junit.experimental.categories.Category;
import org.junit.runner.Description;
import org.junit.runner.JUnitCore;
import org.junit.runner.Request;
import org.junit.runner.Result;
import org.junit.runner.manipulation.Filter;
import org.junit.runner.notification.Failure;
import org.junit.runner.notification.RunListener;

public final class DrdJUnit4 extends Filter {
    private static final class Skips extends RunListener {
        private String reason;
        private int assumptions; // JUnit counts a test whose assumption failed as run.

        @Override
        public void testIgnored(Description test) {
            Ignore ignore = test.getAnnotation(Ignore.class);
            reason = ignore == null || ignore.value().isEmpty() ? "it is marked @Ignore" : ignore.value();
        }

        @Override
        public void testAssumptionFailure(Failure failure) {
            reason = String.valueOf(failure.getMessage());
            assumptions += failure.getDescription().isTest() ? 1 : 0;
        }
    }

    private final String method;

    private DrdJUnit4(String method) {
        this.method = method;
    }

    // A parameterized test is called "name[0]".
    private static String methodOf(Description test) {
        return String.valueOf(test.getMethodName()).replaceFirst("(?s)[\\[(].*", "");
    }

    @Override
    public boolean shouldRun(Description test) {
        return test.isTest() ? methodOf(test).equals(method) : test.getChildren().stream().anyMatch(this::shouldRun);
    }

    @Override
    public String describe() {
        return method;
    }

    private static boolean isInGroups(Description test, Class<?> owner, String groups) throws Exception {
        List<Class<?>> categories = new ArrayList<>();
        for (Category category : Arrays.asList(test.getAnnotation(Category.class), owner.getAnnotation(Category.class))) {
            if (category != null) {
                categories.addAll(Arrays.asList(category.value()));
            }
        }
        for (String group : groups.split("[,| ]+")) {
            for (Class<?> category : categories) {
                if (category.getSimpleName().equals(group)
                        || group.contains(".") && Class.forName(group).isAssignableFrom(category)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static void list(Description test, Class<?> owner, String[] args, PrintWriter out) throws Exception {
        for (Description child : test.getChildren()) {
            list(child, owner, args, out);
        }
        // JUnit reports a class without tests as a test called initializationError.
        if (!test.isTest() || test.getMethodName() == null || methodOf(test).equals("initializationError")) {
            return;
        }
        boolean isWanted = (args[2].isEmpty() || isInGroups(test, owner, args[2])) && !isInGroups(test, owner, args[3]);
        if (isWanted) {
            out.println(owner.getName() + "#" + methodOf(test));
        }
    }

    // JUnit describes an ignored class without its methods.
    private static Description descriptionOf(Class<?> owner) {
        if (owner.getAnnotation(Ignore.class) == null) {
            return Request.aClass(owner).getRunner().getDescription();
        }
        Description all = Description.createSuiteDescription(owner);
        for (Method test : owner.getMethods()) {
            if (test.getAnnotation(Test.class) != null) {
                all.addChild(Description.createTestDescription(owner, test.getName(), test.getAnnotations()));
            }
        }
        return all;
    }

    private static int run(String className, String method) throws Exception {
        Request request = Request.aClass(Class.forName(className, false, DrdJUnit4.class.getClassLoader()));
        JUnitCore core = new JUnitCore();
        Skips skips = new Skips();
        core.addListener(skips);
        Result result = core.run(request.filterWith(new DrdJUnit4(method)));
        for (Failure failure : result.getFailures()) {
            System.out.printf("%s.%s -- Time elapsed: %d ms <<< FAILURE!%n", className, method, result.getRunTime());
            failure.getException().printStackTrace(System.out);
            System.out.println();
        }
        if (result.wasSuccessful() && result.getRunCount() <= skips.assumptions) {
            String ending = skips.reason == null ? "NOT FOUND" : "SKIPPED: " + skips.reason;
            System.out.printf("%n%s.%s <<< %s%n", className, method, ending);
        }
        return result.wasSuccessful() ? 0 : 1;
    }

    public static void main(String[] args) throws Exception {
        if (!args[0].equals("--list")) {
            System.exit(run(args[0], args[1]));
        }
        try (PrintWriter out = new PrintWriter(args[1], "UTF-8")) {
            for (String name : Arrays.copyOfRange(args, 4, args.length)) {
                Class<?> owner = Class.forName(name, false, DrdJUnit4.class.getClassLoader());
                if (!Modifier.isAbstract(owner.getModifiers())) {
                    list(descriptionOf(owner), owner, args, out);
                }
            }
        }
        System.exit(0);
    }
}

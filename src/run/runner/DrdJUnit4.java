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
import org.junit.runner.Runner;
import org.junit.runner.manipulation.Filter;
import org.junit.runner.manipulation.NoTestsRemainException;
import org.junit.runner.notification.Failure;
import org.junit.runner.notification.RunListener;

public final class DrdJUnit4 extends DrdMain {
    private static final DrdJUnit4 INSTANCE = new DrdJUnit4();

    private final class Listener extends RunListener {
        private int assumptions; // JUnit counts a test whose assumption failed as run.

        @Override
        public void testIgnored(Description test) {
            Ignore ignore = test.getAnnotation(Ignore.class);
            skipped(ignore == null || ignore.value().isEmpty() ? "it is marked @Ignore" : ignore.value());
        }

        @Override
        public void testAssumptionFailure(Failure failure) {
            skipped(failure.getMessage());
            assumptions += failure.getDescription().isTest() ? 1 : 0;
        }
    }

    private static final class Only extends Filter {
        private final String method;

        Only(String method) {
            this.method = method;
        }

        @Override
        public boolean shouldRun(Description test) {
            return test.isTest()
                    ? methodOf(test).equals(method)
                    : test.getChildren().stream().anyMatch(this::shouldRun);
        }

        @Override
        public String describe() {
            return method;
        }
    }

    public static List<Throwable> trial(String className, String method) throws Exception {
        return INSTANCE.runOnce(className, method);
    }

    public static void main(String[] args) throws Exception {
        INSTANCE.start(args);
    }

    // A parameterized test is called "name[0]".
    private static String methodOf(Description test) {
        return String.valueOf(test.getMethodName()).replaceFirst("(?s)[\\[(].*", "");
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

    private static void list(Description test, Class<?> owner, String groups, String excluded, PrintWriter out)
            throws Exception {
        for (Description child : test.getChildren()) {
            list(child, owner, groups, excluded, out);
        }
        // JUnit reports a class without tests as a test called initializationError.
        if (!test.isTest() || test.getMethodName() == null || methodOf(test).equals("initializationError")) {
            return;
        }
        boolean isWanted = (groups.isEmpty() || isInGroups(test, owner, groups)) && !isInGroups(test, owner, excluded);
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

    @Override
    void list(String groups, String excludedGroups, List<String> classes, PrintWriter out) throws Exception {
        for (String name : classes) {
            Class<?> owner = load(name);
            if (!Modifier.isAbstract(owner.getModifiers())) {
                list(descriptionOf(owner), owner, groups, excludedGroups, out);
            }
        }
    }

    @Override
    void run(Class<?> owner, String method) {
        Runner runner = Request.aClass(owner).getRunner();
        try {
            // A class that JUnit rejects has a runner that reports why, and takes no filter.
            new Only(method).apply(runner);
        } catch (NoTestsRemainException notFound) {
            return;
        }
        JUnitCore core = new JUnitCore();
        Listener listener = new Listener();
        core.addListener(listener);
        Result result = core.run(runner);
        result.getFailures().forEach(failure -> failed(failure.getException()));
        if (result.getRunCount() > listener.assumptions) {
            passed();
        }
    }
}

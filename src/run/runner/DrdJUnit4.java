// Lists the tests of JUnit 4, also those in the style of JUnit 3, or runs one, without the build tool. jvm.c describes
// the arguments and the output.

import java.io.PrintWriter;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import junit.extensions.TestDecorator;
import junit.framework.TestSuite;
import org.junit.Ignore;
import org.junit.Test;
import org.junit.experimental.categories.Category;
import org.junit.internal.runners.JUnit38ClassRunner;
import org.junit.internal.runners.SuiteMethod;
import org.junit.runner.Description;
import org.junit.runner.JUnitCore;
import org.junit.runner.Request;
import org.junit.runner.Result;
import org.junit.runner.RunWith;
import org.junit.runner.Runner;
import org.junit.runner.manipulation.Filter;
import org.junit.runner.manipulation.Filterable;
import org.junit.runner.notification.Failure;
import org.junit.runner.notification.RunListener;
import org.junit.runners.Suite;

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
            return test.isTest() ? methodOf(test).equals(method)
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

    private static boolean isInGroups(Description test, Class<?> owner, List<String> groups) throws Exception {
        List<Class<?>> categories = new ArrayList<>();
        for (Category category :
             Arrays.asList(test.getAnnotation(Category.class), owner.getAnnotation(Category.class))) {
            if (category != null) {
                categories.addAll(Arrays.asList(category.value()));
            }
        }
        for (String group : String.join(",", groups).split("[,| ]+")) {
            for (Class<?> category : categories) {
                if (category.getSimpleName().equals(group) ||
                    group.contains(".") && load(group).isAssignableFrom(category)) {
                    return true;
                }
            }
        }
        return false;
    }

    // A member of a suite runs without the suite, unless the suite prepares something for it.
    private static boolean isPlainSuite(Class<?> owner) {
        RunWith with = owner.getAnnotation(RunWith.class);
        if (with == null || !Suite.class.isAssignableFrom(with.value())) {
            return false;
        }
        List<AnnotatedElement> members = new ArrayList<>(Arrays.asList(owner.getMethods()));
        members.addAll(Arrays.asList(owner.getFields()));
        return members.stream()
            .flatMap(member -> Arrays.stream(member.getAnnotations()))
            .noneMatch(mark -> mark.annotationType().getSimpleName().matches("BeforeClass|ClassRule"));
    }

    private static void list(Description test, Class<?> outer, PrintWriter out) throws Exception {
        Class<?> owner = isPlainSuite(outer) && test.getTestClass() != null ? test.getTestClass() : outer;
        for (Description child : test.getChildren()) {
            list(child, owner, out);
        }
        if (!test.isTest() || isComplaint(test)) {
            return;
        }
        List<String> groups = setting("groups");
        if ((groups.isEmpty() || isInGroups(test, owner, groups)) &&
            !isInGroups(test, owner, setting("excludedGroups"))) {
            out.println(owner.getName() + "#" + methodOf(test));
        }
    }

    // JUnit reports a class that it rejects, or that has no tests, as a test.
    private static boolean isComplaint(Description test) {
        return test.getMethodName() == null || test.getMethodName().equals("initializationError") ||
            test.getClassName().startsWith("junit.framework.TestSuite");
    }

    // JUnit describes an ignored or rejected class without its methods.
    private static Description descriptionOf(Class<?> owner) {
        Description described = Request.aClass(owner).getRunner().getDescription();
        if (!described.getChildren().stream().allMatch(test -> test.isTest() && isComplaint(test))) {
            return described;
        }
        Description all = Description.createSuiteDescription(owner);
        for (Method test : owner.getMethods()) {
            if (test.getAnnotation(Test.class) != null) {
                all.addChild(Description.createTestDescription(owner, test.getName(), test.getAnnotations()));
            }
        }
        return all;
    }

    private static boolean hasTests(Class<?> owner) {
        if (Modifier.isAbstract(owner.getModifiers())) {
            return false;
        }
        return owner.isAnnotationPresent(RunWith.class) || junit.framework.Test.class.isAssignableFrom(owner) ||
            Arrays.stream(owner.getMethods())
                .anyMatch(method -> method.isAnnotationPresent(Test.class) || method.getName().equals("suite"));
    }

    @Override
    void list(List<Class<?>> classes, PrintWriter out) throws Exception {
        for (Class<?> owner : classes) {
            if (hasTests(owner)) {
                list(descriptionOf(owner), owner, out);
            }
        }
    }

    private static junit.framework.Test suiteOf(Class<?> owner) throws ReflectiveOperationException {
        return (junit.framework.Test) owner.getMethod("suite").invoke(null);
    }

    // JUnit's filter does not reach into the nested suites and decorators of JUnit 3, and would run all their tests.
    private static junit.framework.Test pruned(junit.framework.Test test, String method) throws Exception {
        TestSuite kept = new TestSuite();
        if (test instanceof TestSuite) {
            for (junit.framework.Test member : Collections.list(((TestSuite) test).tests())) {
                junit.framework.Test rest = pruned(member, method);
                if (rest.countTestCases() > 0) {
                    kept.addTest(rest);
                }
            }
            return kept;
        }
        if (test instanceof TestDecorator) {
            Field inner = TestDecorator.class.getDeclaredField("fTest");
            inner.setAccessible(true);
            inner.set(test, pruned(((TestDecorator) test).getTest(), method));
            return test;
        }
        JUnit38ClassRunner runner = new JUnit38ClassRunner(test);
        if (!new Only(method).shouldRun(runner.getDescription())) {
            return kept;
        }
        runner.filter(new Only(method));
        return test;
    }

    @Override
    void run(Class<?> owner, String method) throws Exception {
        Runner runner = Request.aClass(owner).getRunner();
        // The runner of a class that JUnit rejects is not filterable. It reports the reason as a failure.
        if (runner instanceof Filterable && !new Only(method).shouldRun(runner.getDescription())) {
            return;
        }
        if (runner instanceof SuiteMethod) {
            runner = new JUnit38ClassRunner(pruned(suiteOf(owner), method));
        } else {
            new Only(method).apply(runner);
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

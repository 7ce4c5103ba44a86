// Lists the tests of the JUnit Platform, or runs one, without the build tool. jvm.c describes the arguments and the
// output.

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

public final class DrdJUnit5 extends DrdMain implements TestExecutionListener {
    private static final DrdJUnit5 INSTANCE = new DrdJUnit5();

    private AutoCloseable session;
    private Launcher launcher;

    // The test that ran last, and the ids that Jupiter gave it. With them, Jupiter skips the rest of the class.
    private String name = "";
    private final List<DiscoverySelector> ids = new ArrayList<>();
    private LauncherDiscoveryRequest repetition;

    public static List<Throwable> trial(String className, String method) throws Exception {
        return INSTANCE.runOnce(className, method);
    }

    public static void main(String[] args) throws Exception {
        INSTANCE.start(args);
    }

    // Without a session, newer versions of JUnit look for their engines again in each run.
    private Launcher launcher() throws ReflectiveOperationException {
        if (launcher == null) {
            try {
                Method open = LauncherFactory.class.getMethod("openSession");
                session = (AutoCloseable) open.invoke(null);
                launcher = (Launcher) open.getReturnType().getMethod("getLauncher").invoke(session);
            } catch (NoSuchMethodException beforeVersion18) {
                launcher = LauncherFactory.create();
            }
        }
        return launcher;
    }

    @Override
    void finish() throws Exception {
        if (session != null) {
            session.close();
        }
    }

    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        ids.clear();
        for (TestIdentifier engine : plan.getRoots()) {
            for (TestIdentifier test : plan.getDescendants(engine)) {
                if (engine.getUniqueId().equals("[engine:junit-jupiter]") && nameOf(test.getSource()).equals(name)) {
                    ids.add(DiscoverySelectors.selectUniqueId(test.getUniqueId()));
                }
            }
        }
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        skipped(reason);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        // The vintage engine cannot filter some suites of JUnit 3, and runs their other tests too.
        String finished = nameOf(test.getSource());
        if (test.getUniqueId().startsWith("[engine:junit-vintage]") && !finished.isEmpty() && !finished.equals(name)) {
            return;
        }
        if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
            skipped(result.getThrowable().map(Throwable::getMessage).orElse(""));
        } else if (result.getStatus() == TestExecutionResult.Status.FAILED) {
            failed(result.getThrowable().orElseGet(() -> new AssertionError(test.getDisplayName() + " failed")));
        } else if (test.isTest()) {
            passed();
        }
    }

    private static LauncherDiscoveryRequestBuilder request() throws IOException {
        Properties parameters = new Properties();
        parameters.load(new StringReader(System.getProperty("drd.configurationParameters", "")));
        LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request();
        parameters.forEach((key, value) -> request.configurationParameter((String) key, (String) value));
        if (!setting("engines").isEmpty()) {
            request.filters(EngineFilter.includeEngines(setting("engines")));
        }
        if (!setting("excludedEngines").isEmpty()) {
            request.filters(EngineFilter.excludeEngines(setting("excludedEngines")));
        }
        return request;
    }

    private static String displayName(TestIdentifier test) {
        return test.getDisplayName().replaceAll("[\t\r\n]", " ");
    }

    // The display names of the test and of its classes, each after a tab.
    private static String displayNames(TestPlan plan, TestIdentifier test) {
        return "\t" + displayName(test) +
            plan.getParent(test)
                .filter(parent -> parent.getSource().filter(ClassSource.class ::isInstance).isPresent())
                .map(parent -> displayNames(plan, parent))
                .orElse("");
    }

    // Returns "" for what is no method.
    private static String nameOf(Optional<TestSource> source) {
        return source.filter(MethodSource.class ::isInstance)
            .map(MethodSource.class ::cast)
            .map(method -> method.getClassName() + "#" + method.getMethodName())
            .orElse("");
    }

    @Override
    void list(List<Class<?>> classes, PrintWriter out) throws Exception {
        LauncherDiscoveryRequestBuilder request = request();
        if (!setting("groups").isEmpty()) {
            request.filters(TagFilter.includeTags(setting("groups")));
        }
        if (!setting("excludedGroups").isEmpty()) {
            request.filters(TagFilter.excludeTags(setting("excludedGroups")));
        }
        for (Class<?> candidate : classes) {
            if (!Modifier.isAbstract(candidate.getModifiers())) {
                request.selectors(DiscoverySelectors.selectClass(candidate));
            }
        }
        TestPlan plan = launcher().discover(request.build());
        for (TestIdentifier engine : plan.getRoots()) {
            for (TestIdentifier test : plan.getDescendants(engine)) {
                if (!nameOf(test.getSource()).isEmpty()) {
                    out.println(nameOf(test.getSource()) + displayNames(plan, test));
                }
            }
        }
    }

    @Override
    void run(Class<?> owner, String method) throws Exception {
        String wanted = owner.getName() + "#" + method;
        if (wanted.equals(name) && !ids.isEmpty()) {
            if (repetition == null) {
                repetition = request().selectors(new ArrayList<>(ids)).build();
            }
            launcher().execute(repetition, this);
            return;
        }
        name = wanted;
        repetition = null;
        PostDiscoveryFilter only = test -> FilterResult.includedIf(nameOf(test.getSource()).equals(wanted));
        launcher().execute(request().selectors(DiscoverySelectors.selectClass(owner)).filters(only).build(), this);
    }
}

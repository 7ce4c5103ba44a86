// Lists the tests of the JUnit Platform, or runs one, without Maven. maven.c describes the arguments and the output.

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.util.Arrays;
import java.util.Optional;
import java.util.Properties;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

public final class DrdJUnit5 extends SummaryGeneratingListener {
    private String skipReason;

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        super.executionSkipped(test, reason);
        skipReason = String.valueOf(reason);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        super.executionFinished(test, result);
        if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
            skipReason = result.getThrowable().map(Throwable::getMessage).orElse("");
        }
    }

    private static LauncherDiscoveryRequestBuilder request() throws IOException {
        Properties parameters = new Properties();
        parameters.load(new StringReader(System.getProperty("drd.configurationParameters", "")));
        LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request();
        parameters.forEach((key, value) -> request.configurationParameter((String) key, (String) value));
        return request;
    }

    private static String displayName(TestIdentifier test) {
        return test.getDisplayName().replaceAll("[\t\r\n]", " ");
    }

    // The display names of the test and of its classes, each after a tab.
    private static String displayNames(TestPlan plan, TestIdentifier test) {
        return "\t" + displayName(test) + plan.getParent(test)
                .filter(parent -> parent.getSource().filter(ClassSource.class::isInstance).isPresent())
                .map(parent -> displayNames(plan, parent))
                .orElse("");
    }

    // Returns "" for what is no method.
    private static String nameOf(Optional<TestSource> source) {
        return source.filter(MethodSource.class::isInstance)
                .map(MethodSource.class::cast)
                .map(method -> method.getClassName() + "#" + method.getMethodName())
                .orElse("");
    }

    private static void list(String[] args, PrintWriter out) throws IOException {
        LauncherDiscoveryRequestBuilder request = request();
        if (!args[2].isEmpty()) {
            request.filters(TagFilter.includeTags(args[2].split(",")));
        }
        if (!args[3].isEmpty()) {
            request.filters(TagFilter.excludeTags(args[3].split(",")));
        }
        for (String name : Arrays.copyOfRange(args, 4, args.length)) {
            request.selectors(DiscoverySelectors.selectClass(name));
        }
        TestPlan plan = LauncherFactory.create().discover(request.build());
        for (TestIdentifier engine : plan.getRoots()) {
            for (TestIdentifier test : plan.getDescendants(engine)) {
                out.println(nameOf(test.getSource()) + displayNames(plan, test));
            }
        }
    }

    private static int run(String className, String method) throws IOException {
        PostDiscoveryFilter only =
                test -> FilterResult.includedIf(nameOf(test.getSource()).equals(className + "#" + method));
        LauncherDiscoveryRequestBuilder request = request();
        request.selectors(DiscoverySelectors.selectClass(className)).filters(only);
        DrdJUnit5 listener = new DrdJUnit5();
        LauncherFactory.create().execute(request.build(), listener);

        TestExecutionSummary summary = listener.getSummary();
        long elapsed = summary.getTimeFinished() - summary.getTimeStarted();
        for (TestExecutionSummary.Failure failure : summary.getFailures()) {
            System.out.printf("%s.%s -- Time elapsed: %d ms <<< FAILURE!%n", className, method, elapsed);
            failure.getException().printStackTrace(System.out);
            System.out.println();
        }
        if (summary.getFailures().isEmpty() && summary.getTestsSucceededCount() == 0) {
            String ending = listener.skipReason == null ? "NOT FOUND" : "SKIPPED: " + listener.skipReason;
            System.out.printf("%n%s.%s <<< %s%n", className, method, ending);
        }
        return summary.getFailures().isEmpty() ? 0 : 1;
    }

    public static void main(String[] args) throws Exception {
        if (!args[0].equals("--list")) {
            System.exit(run(args[0], args[1]));
        }
        try (PrintWriter out = new PrintWriter(args[1], "UTF-8")) {
            list(args, out);
        }
        System.exit(0);
    }
}

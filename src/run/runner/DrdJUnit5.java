// Lists the tests of the JUnit Platform, or runs one, without Maven. maven.c describes the arguments and the output.

import java.io.PrintWriter;
import java.util.Arrays;
import java.util.Optional;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

public final class DrdJUnit5 {
    // Returns "" for what is no method.
    private static String nameOf(Optional<TestSource> source) {
        return source.filter(MethodSource.class::isInstance)
                .map(MethodSource.class::cast)
                .map(method -> method.getClassName() + "#" + method.getMethodName())
                .orElse("");
    }

    private static void list(String[] args, PrintWriter out) {
        LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request();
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
            plan.getDescendants(engine).forEach(test -> out.println(nameOf(test.getSource())));
        }
    }

    private static int run(String className, String method) {
        PostDiscoveryFilter only =
                test -> FilterResult.includedIf(nameOf(test.getSource()).equals(className + "#" + method));
        LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request();
        request.selectors(DiscoverySelectors.selectClass(className)).filters(only);
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(request.build(), listener);

        TestExecutionSummary summary = listener.getSummary();
        long elapsed = summary.getTimeFinished() - summary.getTimeStarted();
        for (TestExecutionSummary.Failure failure : summary.getFailures()) {
            System.out.printf("%s.%s -- Time elapsed: %d ms <<< FAILURE!%n", className, method, elapsed);
            failure.getException().printStackTrace(System.out);
            System.out.println();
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

// What the main classes of the test frameworks share. jvm.c describes the arguments and the output.

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

abstract class DrdMain {
    // The result of the latest run. A framework may report from several threads.
    private final List<Throwable> failures = new ArrayList<>();
    private boolean hasPassed;
    private String skipReason;

    // Writes a line CLASS#METHOD for each test.
    abstract void list(List<Class<?>> classes, PrintWriter out) throws Exception;

    // Runs the test, and calls passed, failed or skipped for each of its results.
    abstract void run(Class<?> owner, String method) throws Exception;

    // The JVM is about to exit.
    void finish() throws Exception {}

    static Class<?> load(String name) throws ClassNotFoundException {
        return Class.forName(name, false, Thread.currentThread().getContextClassLoader());
    }

    // A setting of the build tool.
    static List<String> setting(String name) {
        String value = System.getProperty("drd." + name, "").trim();
        return value.isEmpty() ? new ArrayList<>() : Arrays.asList(value.split("\\s*,\\s*"));
    }

    // Gradle passes all classes. A helper among them may need a library that is missing at run time.
    private static List<Class<?>> loadAll(List<String> names, PrintWriter out) {
        List<Class<?>> classes = new ArrayList<>();
        for (String name : names) {
            try {
                Class<?> candidate = load(name);
                candidate.getMethods();
                candidate.getDeclaredMethods();
                if (!candidate.isAnonymousClass() && !candidate.isLocalClass()) {
                    classes.add(candidate);
                }
            } catch (ClassNotFoundException | LinkageError problem) {
                if (name.matches(".*Test[^.$]*")) {
                    out.println("!" + name + "\t" + problem.toString().replaceAll("\\s+", " "));
                }
            }
        }
        return classes;
    }

    final synchronized void passed() {
        hasPassed = true;
    }

    final synchronized void failed(Throwable failure) {
        failures.add(failure);
    }

    final synchronized void skipped(String reason) {
        skipReason = String.valueOf(reason);
    }

    // Returns the failures, or null if the test was skipped or not found.
    final List<Throwable> runOnce(String className, String method) throws Exception {
        synchronized (this) {
            failures.clear();
            hasPassed = false;
            skipReason = null;
        }
        run(load(className), method);
        synchronized (this) {
            return hasPassed || !failures.isEmpty() ? new ArrayList<>(failures) : null;
        }
    }

    // Mockito spreads a message over many lines, and may leave its class out. Such a message gets a summary of one
    // line. The message itself must stay as Java prints it, because known fingerprints were made from it.
    private static String traceOf(Throwable failure) {
        StringWriter printed = new StringWriter();
        failure.printStackTrace(new PrintWriter(printed));
        String trace = printed.toString();
        String name = failure.getClass().getName();
        String head = failure.toString();
        if (trace.startsWith(name) && !name.startsWith("org.mockito.") || !trace.startsWith(head)) {
            return trace;
        }
        String message = head.startsWith(name + ":") ? head.substring(name.length() + 1) : head;
        message = message.replaceAll("(?m)^\\s*-> at .*$", "").replaceAll("\\s+", " ").trim();
        return "Summary: " + name + ": " + message + "\n" + trace;
    }

    private int report(String className, String method) throws Exception {
        long start = System.currentTimeMillis();
        List<Throwable> found = runOnce(className, method);
        long elapsed = System.currentTimeMillis() - start;
        if (found == null) {
            String ending = skipReason == null ? "NOT FOUND" : "SKIPPED: " + skipReason;
            System.out.printf("%n%s.%s <<< %s%n", className, method, ending);
            return 0;
        }
        for (Throwable failure : found) {
            // One write keeps the logs of other threads out of it.
            System.out.print(String.format("%n%s.%s -- Time elapsed: %d ms <<< FAILURE!%n%s%n", className, method,
                                           elapsed, traceOf(failure)));
        }
        return found.isEmpty() ? 0 : 1;
    }

    final void start(String[] args) throws Exception {
        int status = 0;
        if (args[0].equals("--list")) {
            try (PrintWriter out = new PrintWriter(args[1], "UTF-8")) {
                list(loadAll(Files.readAllLines(Paths.get(args[2])), out), out);
            }
        } else {
            status = report(args[0], args[1]);
        }
        finish();
        System.exit(status);
    }
}

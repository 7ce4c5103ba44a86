// Lists the tests of TestNG, or runs one, without the build tool. jvm.c describes the arguments and the output.

import java.io.PrintWriter;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.testng.IAlterSuiteListener;
import org.testng.IMethodInstance;
import org.testng.IMethodInterceptor;
import org.testng.ISuite;
import org.testng.ISuiteListener;
import org.testng.ITestContext;
import org.testng.ITestNGListener;
import org.testng.ITestNGMethod;
import org.testng.ITestResult;
import org.testng.TestListenerAdapter;
import org.testng.TestNG;
import org.testng.annotations.Factory;
import org.testng.xml.XmlClass;
import org.testng.xml.XmlSuite;
import org.testng.xml.XmlTest;

public final class DrdTestNG extends DrdMain {
    private static final DrdTestNG INSTANCE = new DrdTestNG();

    // Learns what TestNG is about to run, and stops it before it calls any method of a test.
    private static final class Preview extends RuntimeException implements ISuiteListener {
        private static final long serialVersionUID = 1;
        private final transient List<ITestNGMethod> methods = new ArrayList<>();

        @Override
        public void onStart(ISuite suite) {
            methods.addAll(suite.getAllMethods());
            throw this;
        }

        @Override
        public void onFinish(ISuite suite) {}
    }

    // The class of TestNG's parser differs between versions, so TestNG is stopped once it has read the files.
    private static final class Parsed extends RuntimeException implements IAlterSuiteListener {
        private static final long serialVersionUID = 1;
        private final transient List<XmlSuite> suites = new ArrayList<>();

        private void flatten(XmlSuite suite) {
            new ArrayList<>(suite.getChildSuites()).forEach(this::flatten);
            suite.getChildSuites().clear();
            suite.setSuiteFiles(new ArrayList<>());
            suites.add(suite);
        }

        @Override
        public void alter(List<XmlSuite> all) {
            all.forEach(this::flatten);
            throw this;
        }
    }

    // Keeps one method, and the methods that it depends on.
    private static final class Only implements IMethodInterceptor {
        private final String name;

        Only(String name) {
            this.name = name;
        }

        @Override
        public List<IMethodInstance> intercept(List<IMethodInstance> all, ITestContext context) {
            List<IMethodInstance> kept = new ArrayList<>(all);
            kept.removeIf(one -> !nameOf(one.getMethod()).equals(name));
            for (int i = 0; i < kept.size(); i++) {
                for (IMethodInstance other : all) {
                    if (dependsOn(kept.get(i).getMethod(), other.getMethod()) && !kept.contains(other)) {
                        kept.add(other);
                    }
                }
            }
            return all.stream().filter(kept::contains).collect(Collectors.toList());
        }
    }

    public static List<Throwable> trial(String className, String method) throws Exception {
        return INSTANCE.runOnce(className, method);
    }

    public static void main(String[] args) throws Exception {
        INSTANCE.start(args);
    }

    private static Class<?> ownerOf(ITestNGMethod method) {
        return method.getTestClass().getRealClass();
    }

    private static String nameOf(ITestNGMethod method) {
        return ownerOf(method).getName() + "#" + method.getMethodName();
    }

    private static boolean matchesAny(String name, String[] patterns) {
        return Arrays.stream(patterns).anyMatch(pattern -> name.equals(pattern) || name.matches(pattern));
    }

    // TestNG qualifies the name of an inherited method with any class of the hierarchy.
    private static boolean dependsOn(ITestNGMethod method, ITestNGMethod other) {
        String[] names = method.getMethodsDependedUpon();
        boolean isOfSameClass = ownerOf(method) == ownerOf(other);
        for (Class<?> owner = ownerOf(other); owner != null; owner = owner.getSuperclass()) {
            boolean isVisible = isOfSameClass || !owner.isAssignableFrom(ownerOf(method));
            if (isVisible && matchesAny(owner.getName() + "." + other.getMethodName(), names)) {
                return true;
            }
        }
        return isOfSameClass && matchesAny(other.getMethodName(), names) ||
            Arrays.stream(other.getGroups()).anyMatch(group -> matchesAny(group, method.getGroupsDependedUpon()));
    }

    private static boolean hasTests(Class<?> owner) {
        List<AnnotatedElement> parts = new ArrayList<>(Arrays.asList(owner.getConstructors()));
        for (Class<?> part = owner; part != null; part = part.getSuperclass()) {
            parts.add(part);
            parts.addAll(Arrays.asList(part.getDeclaredMethods()));
        }
        parts.addAll(Arrays.asList(owner.getMethods()));
        return !Modifier.isAbstract(owner.getModifiers()) &&
            parts.stream()
                .flatMap(part -> Arrays.stream(part.getAnnotations()))
                .anyMatch(mark -> mark.annotationType().getName().startsWith("org.testng."));
    }

    private static TestNG create(ITestNGListener listener) {
        TestNG testng = new TestNG(false);
        testng.setVerbose(0);
        testng.addListener(listener);
        return testng;
    }

    private static TestNG create(XmlSuite suite, ITestNGListener listener) throws Exception {
        TestNG testng = create(listener);
        suite.setVerbose(0);
        testng.setXmlSuites(new ArrayList<>(Collections.singletonList(suite)));
        if (!setting("groups").isEmpty()) {
            testng.setGroups(String.join(",", setting("groups")));
        }
        if (!setting("excludedGroups").isEmpty()) {
            testng.setExcludedGroups(String.join(",", setting("excludedGroups")));
        }
        for (String name : setting("listeners")) {
            testng.addListener((ITestNGListener) load(name).getConstructor().newInstance());
        }
        return testng;
    }

    // The suites of the project's files, or else one suite of these classes.
    private static List<XmlSuite> suites(Collection<Class<?>> classes) {
        if (setting("suites").isEmpty()) {
            XmlSuite suite = new XmlSuite();
            XmlTest test = new XmlTest(suite);
            suite.setName("Suite");
            test.setName("Test");
            test.setXmlClasses(classes.stream().map(XmlClass::new).collect(Collectors.toList()));
            return Collections.singletonList(suite);
        }
        Parsed parsed = new Parsed();
        TestNG testng = create(parsed);
        testng.setTestSuites(setting("suites"));
        try {
            testng.run();
        } catch (Parsed expected) {
            return parsed.suites;
        }
        throw new IllegalStateException("TestNG read no suite from " + setting("suites"));
    }

    private static List<ITestNGMethod> methodsOf(XmlSuite suite) throws Exception {
        Preview preview = new Preview();
        try {
            create(suite, preview).run();
        } catch (Preview expected) {
            return preview.methods;
        }
        return Collections.emptyList();
    }

    @Override
    void list(List<Class<?>> classes, PrintWriter out) throws Exception {
        Set<String> needed = new LinkedHashSet<>();
        classes.removeIf(owner -> !hasTests(owner));
        for (XmlSuite suite : suites(classes)) {
            List<ITestNGMethod> methods = methodsOf(suite);
            for (ITestNGMethod method : methods) {
                out.println(nameOf(method));
                if (method.getMethodsDependedUpon().length + method.getGroupsDependedUpon().length > 0) {
                    methods.stream()
                        .filter(other -> ownerOf(other) != ownerOf(method) && dependsOn(method, other))
                        .forEach(other -> needed.add(ownerOf(other).getName()));
                }
            }
        }
        // A factory makes the instances of other classes.
        for (Class<?> owner : classes) {
            if (Arrays.stream(owner.getMethods()).anyMatch(method -> method.isAnnotationPresent(Factory.class))) {
                needed.add(owner.getName());
            }
        }
        if (!needed.isEmpty()) {
            out.println("-Ddrd.neededClasses=" + String.join(",", needed));
        }
    }

    private static boolean wasRetried(ITestResult result) throws ReflectiveOperationException {
        try {
            return (Boolean) ITestResult.class.getMethod("wasRetried").invoke(result);
        } catch (NoSuchMethodException beforeVersion7) {
            return false;
        }
    }

    private void results(TestListenerAdapter results, String name) throws Exception {
        List<ITestResult> failures = new ArrayList<>(results.getConfigurationFailures());
        failures.addAll(results.getFailedTests());
        for (ITestResult result : results.getSkippedTests()) {
            if (wasRetried(result)) {
                failures.add(result);
            } else {
                skipped(result.getThrowable() == null ? "" : result.getThrowable().getMessage());
            }
        }
        failures.sort((a, b) -> Long.compare(a.getEndMillis(), b.getEndMillis()));
        for (ITestResult result : failures) {
            Throwable thrown = result.getThrowable();
            failed(thrown == null ? new AssertionError(result.getName() + " failed") : thrown);
        }
        if (results.getPassedTests().stream().anyMatch(result -> nameOf(result.getMethod()).equals(name))) {
            passed();
        }
    }

    private static boolean mayHave(XmlTest test, Set<Class<?>> classes) {
        Set<String> names = classes.stream().map(Class::getName).collect(Collectors.toSet());
        return !test.getXmlPackages().isEmpty() || !test.getSuite().getXmlPackages().isEmpty() ||
            test.getXmlClasses().stream().anyMatch(listed -> names.contains(listed.getName()));
    }

    @Override
    void run(Class<?> owner, String method) throws Exception {
        String name = owner.getName() + "#" + method;
        Set<Class<?>> classes = new LinkedHashSet<>();
        for (String needed : setting("neededClasses")) {
            classes.add(load(needed));
        }
        classes.add(owner);
        for (XmlSuite suite : suites(classes)) {
            suite.getTests().removeIf(test -> !mayHave(test, classes));
            if (suite.getTests().isEmpty()) {
                continue;
            }
            TestListenerAdapter results = new TestListenerAdapter();
            TestNG testng = create(suite, results);
            testng.addListener((ITestNGListener) new Only(name));
            testng.run();
            results(results, name);
        }
    }
}

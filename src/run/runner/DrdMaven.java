// An extension of Maven that makes Surefire and Failsafe start DRD's script in place of java, once for each module.
// Properties cannot do that, because a value in the POM overrides them.

package org.apache.maven.execution;

import java.io.File;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;

// These two replace Maven's types during compilation, because the place of Maven's libraries is not known.
interface MojoExecutionListener {}

final class MojoExecutionEvent {}

public final class DrdMaven implements MojoExecutionListener {
    private static final String SUREFIRE = "org.apache.maven.plugins:maven-surefire-plugin";
    private static final String FAILSAFE = "org.apache.maven.plugins:maven-failsafe-plugin";

    private final String scratch = System.getenv("DRD_BUILD");
    private boolean isChecked;

    // Calls a method with at most one string as its argument. Null: the object is null, or has no such method.
    private static Object call(Object target, String name, String... argument) throws ReflectiveOperationException {
        for (Class<?> type = target == null ? null : target.getClass(); type != null; type = type.getSuperclass()) {
            for (Method method : type.getDeclaredMethods()) {
                Class<?>[] types = method.getParameterTypes();
                if (method.getName().equals(name) && types.length == argument.length &&
                    (types.length == 0 || types[0] == String.class)) {
                    method.setAccessible(true);
                    return method.invoke(target, (Object[]) argument);
                }
            }
        }
        return null;
    }

    // Sets a parameter, if this version of the plugin has it.
    private static void set(Object mojo, String name, Object value) throws ReflectiveOperationException {
        for (Class<?> type = mojo.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (field.getName().equals(name)) {
                    field.setAccessible(true);
                    field.set(mojo, value);
                }
            }
        }
    }

    private static boolean isOn(Object plugin, String parameter, String property, Object session, Object project)
        throws ReflectiveOperationException {
        Object value = call(call(call(plugin, "getConfiguration"), "getChild", parameter), "getValue");
        if (value == null) {
            Object inProject = ((Properties) call(project, "getProperties")).get(property);
            value = ((Properties) call(session, "getUserProperties")).getOrDefault(property, inProject);
        }
        return "true".equals(value);
    }

    // False in doubt: an execution may have settings of its own.
    private static boolean skipsTests(Object session, Object project) throws ReflectiveOperationException {
        Object plugin = call(project, "getPlugin", SUREFIRE);
        if (plugin == null || call(project, "getPlugin", FAILSAFE) != null) {
            return false;
        }
        for (Object execution : (List<?>) call(plugin, "getExecutions")) {
            for (String parameter : new String[] {"skip", "skipTests"}) {
                if ("false".equals(
                        call(call(call(execution, "getConfiguration"), "getChild", parameter), "getValue"))) {
                    return false;
                }
            }
        }
        return isOn(plugin, "skipTests", "skipTests", session, project) ||
            isOn(plugin, "skip", "maven.test.skip", session, project);
    }

    private synchronized void checkOnce(Object session) throws Exception {
        if (isChecked) {
            return;
        }
        isChecked = true;
        boolean hasModule = false;
        for (Object project : (List<?>) call(session, "getProjects")) {
            if (!"pom".equals(call(project, "getPackaging"))) {
                hasModule = true;
                if (!skipsTests(session, project)) {
                    return;
                }
            }
        }
        if (hasModule) {
            new File(scratch, "skips").createNewFile();
            throw new IllegalStateException("all modules skip their tests");
        }
    }

    // The order is Surefire's.
    private static String javaOf(Object mojo) throws ReflectiveOperationException {
        Object java = call(mojo, "getJvm");
        if (java == null || java.equals("")) {
            java = call(call(mojo, "getToolchain"), "findTool", "java");
        }
        return java == null ? System.getProperty("java.home") + "/bin/java" : (String) java;
    }

    public void beforeMojoExecution(MojoExecutionEvent event) throws Exception {
        checkOnce(call(event, "getSession"));
        Object mojo = call(event, "getMojo");
        if (!mojo.getClass().getSuperclass().getName().endsWith(".AbstractSurefireMojo")) {
            return;
        }
        Map<Object, Object> environment = new HashMap<>();
        Object given = call(mojo, "getEnvironmentVariables");
        if (given != null) {
            environment.putAll((Map<?, ?>) given);
        }
        environment.put("DRD_JAVA", javaOf(mojo));
        environment.putIfAbsent("JAVA_HOME", System.getenv().getOrDefault("JAVA_HOME", scratch));
        set(mojo, "environmentVariables", environment);
        set(mojo, "jvm", scratch + "/bin/java");
        set(mojo, "forkCount", "1");
        set(mojo, "forkMode", "once");
        set(mojo, "reuseForks", true);
        set(mojo, "useModulePath", false);
        set(mojo, "failIfNoTests", false);
        set(mojo, "failIfNoSpecifiedTests", false);
        set(mojo, "debugForkedProcess", null);
        set(mojo, "reportsDirectory", new File(scratch, "reports")); // The user's reports stay as they are.
    }

    public void afterMojoExecutionSuccess(MojoExecutionEvent event) {}

    public void afterExecutionFailure(MojoExecutionEvent event) {}
}

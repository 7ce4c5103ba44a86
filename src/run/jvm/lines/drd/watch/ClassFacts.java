package drd.watch;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What class files show, and reflection cannot show without initializing a class. Classes have their full names. */
public final class ClassFacts {
    private static final Map<String, List<String>> methods = new LinkedHashMap<>();
    private static final Set<Class<?>> withStatics = new LinkedHashSet<>();
    private static final Set<String> minusOnes = new LinkedHashSet<>();
    private static final Map<String, Map<String, Object>> constants = new LinkedHashMap<>();

    private ClassFacts() {}

    /** The class has one of Raft's words. Reflection would load the classes of all its methods' parameters. */
    public static synchronized void noteRaft(String type, List<String> methodNames) {
        methods.put(type, methodNames);
    }

    static synchronized List<String> methodsOf(Class<?> type) {
        return isRaft(type) ? methods.get(type.getName()) : new ArrayList<String>();
    }

    static boolean isRaft(Class<?> type) {
        return isRaft(type.getName());
    }

    static synchronized boolean isRaft(String type) {
        return methods.containsKey(type);
    }

    /** The class has written a static variable, or has initialized one with a promising name. */
    static synchronized void noteStatics(Class<?> type) {
        withStatics.add(type);
    }

    static synchronized List<Class<?>> classesWithStatics() {
        return new ArrayList<>(withStatics);
    }

    /** The class initializes the field with -1. A node that restarts may overwrite that before the hook sees it. */
    public static synchronized void noteMinusOne(String type, String field) {
        minusOnes.add(type + "." + field);
    }

    static synchronized boolean startsAtMinusOne(Class<?> type, String field) {
        return minusOnes.contains(type.getName() + "." + field);
    }

    public static synchronized void noteConstant(String type, String name, Object value) {
        if (!constants.containsKey(type)) {
            constants.put(type, new LinkedHashMap<String, Object>());
        }
        constants.get(type).put(name, value);
    }

    static synchronized boolean isConstant(Field field) {
        Map<String, Object> ofClass = constants.get(field.getDeclaringClass().getName());
        return ofClass != null && ofClass.containsKey(field.getName());
    }

    /** The constants of each class, with those of `near` first. */
    static synchronized List<Map<String, Object>> constants(Class<?> near) {
        List<Map<String, Object>> all = new ArrayList<>();
        for (Map.Entry<String, Map<String, Object>> type : constants.entrySet()) {
            all.add(type.getKey().equals(near.getName()) ? 0 : all.size(), new LinkedHashMap<>(type.getValue()));
        }
        return all;
    }
}

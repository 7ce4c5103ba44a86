package drd.watch;

import java.lang.instrument.Instrumentation;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reads fields by reflection, and never initializes a class. A Class as the holder stands for its static fields. */
final class Fields {
    private static final boolean HAS_MODULES = !System.getProperty("java.specification.version").startsWith("1.");
    private static final Map<Class<?>, List<Field>> ofClass = new HashMap<>();
    private static final Map<Class<?>, Boolean> initialized = new HashMap<>();
    private static final Map<Class<?>, List<Field>> internals = new HashMap<>();
    private static Object unsafe;
    private static Method shouldBeInitialized;

    private Fields() {}

    static boolean isJdk(Class<?> type) {
        String name = type.getName();
        return type.getClassLoader() == null || name.startsWith("java.") || name.startsWith("jdk.");
    }

    static boolean isStatic(Field field) {
        return Modifier.isStatic(field.getModifiers());
    }

    static Class<?> classOf(Object holder) {
        return holder instanceof Class ? (Class<?>) holder : holder.getClass();
    }

    /** Unlike getSimpleName, this loads no enclosing class. */
    static String simpleName(Class<?> type) {
        String name = type.getName();
        return name.substring(Math.max(name.lastIndexOf('.'), name.lastIndexOf('$')) + 1);
    }

    static String fullName(Class<?> type) {
        return type.getName().replace('$', '.');
    }

    /** Is `wanted` the class's full name, or its end? */
    static boolean isNamed(String fullName, String wanted) {
        return ("." + fullName.replace('$', '.')).endsWith("." + wanted.replace('$', '.'));
    }

    /** The loaded class with this full or simple name, or null. A class of the JDK comes last. */
    static Class<?> loaded(String name) {
        Class<?> found = null;
        String end = name.substring(Math.max(name.lastIndexOf('.'), name.lastIndexOf('$')) + 1);
        for (Class<?> type : Agent.jvm.getAllLoadedClasses()) {
            boolean isBetter = found == null || isJdk(found) || ClassFacts.isRaft(type) && !ClassFacts.isRaft(found);
            if (isBetter && type.getName().endsWith(end) && isNamed(type.getName(), name)) {
                found = type;
            }
        }
        return found;
    }

    /** The fields of the class and its superclasses, without those of the JDK. */
    static List<Field> of(Class<?> type) {
        List<Field> all = ofClass.get(type);
        if (all != null) {
            return all;
        }
        all = new ArrayList<>();
        if (!isJdk(type) && !type.isArray()) {
            try {
                Collections.addAll(all, type.getDeclaredFields());
            } catch (LinkageError e) {
                // A field's class is missing from the class path, so reflection shows no field.
                if (ClassFacts.isRaft(type)) {
                    Output.problem("cannot read the fields of " + type.getName() + " (" + e + ")");
                }
            }
            if (type.getSuperclass() != null) {
                all.addAll(of(type.getSuperclass()));
            }
        }
        ofClass.put(type, all);
        return all;
    }

    static Field find(Class<?> type, String name) {
        for (Field field : of(type)) {
            if (field.getName().equals(name)) {
                return field;
            }
        }
        return null;
    }

    /** The class of the field's last type argument, such as that of a list's elements; Object if it is unknown. */
    static Class<?> argumentOf(Field field) {
        if (field.getType().isArray()) {
            return field.getType().getComponentType();
        }
        Type type = field.getGenericType();
        if (!(type instanceof ParameterizedType)) {
            return Object.class;
        }
        Type[] arguments = ((ParameterizedType) type).getActualTypeArguments();
        Type last = arguments[arguments.length - 1];
        last = last instanceof ParameterizedType ? ((ParameterizedType) last).getRawType() : last;
        return last instanceof Class ? (Class<?>) last : Object.class;
    }

    /** Returns null for a static field whose class is not yet initialized. */
    static Object read(Field field, Object holder) {
        if (isStatic(field) ? !isInitialized(field.getDeclaringClass()) : holder instanceof Class) {
            return null;
        }
        try {
            return open(field, field.getDeclaringClass()).get(holder);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Reads a private field of a JDK class that `holder` extends. */
    static Object readInternal(Object holder, String name) {
        for (Class<?> type = holder.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : isJdk(type) ? internalsOf(type) : Collections.<Field>emptyList()) {
                if (field.getName().equals(name)) {
                    return read(field, holder);
                }
            }
        }
        throw new IllegalStateException(holder.getClass().getName() + " has no field " + name);
    }

    private static List<Field> internalsOf(Class<?> type) {
        if (!internals.containsKey(type)) {
            internals.put(type, new ArrayList<Field>());
            Collections.addAll(internals.get(type), type.getDeclaredFields());
        }
        return internals.get(type);
    }

    @SuppressWarnings("deprecation") // Java 8 has nothing else than isAccessible.
    static <T extends AccessibleObject> T open(T member, Class<?> owner) {
        if (member.isAccessible()) {
            return member;
        }
        if (HAS_MODULES && isJdk(owner)) { // Up to Java 15, the attempt alone could print a warning.
            openPackage(owner);
        }
        try {
            member.setAccessible(true);
        } catch (RuntimeException e) {
            openPackage(owner);
            member.setAccessible(true);
        }
        return member;
    }

    /** Opens a named module's package, only to the boot class path. The program's own access stays as it is. */
    private static void openPackage(Class<?> owner) {
        try {
            Method moduleOf = Class.class.getMethod("getModule");
            Class<?> module = moduleOf.getReturnType();
            Object theirs = moduleOf.invoke(owner), ours = moduleOf.invoke(Fields.class);
            String name = owner.getName().substring(0, Math.max(0, owner.getName().lastIndexOf('.')));
            Object opens = Collections.singletonMap(name, Collections.singleton(ours));
            Object noSet = Collections.emptySet(), noMap = Collections.emptyMap();
            Instrumentation
                .class.getMethod("redefineModule", module, Set.class, Map.class, Map.class, Set.class, Map.class)
                .invoke(Agent.jvm, theirs, noSet, noMap, opens, noSet, noMap);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Reflection would run the class's initializer, or wait for the thread that runs it. */
    static boolean isInitialized(Class<?> type) {
        if (initialized.containsKey(type)) {
            return true;
        }
        try {
            if (shouldBeInitialized == null) {
                Class<?> owner = Class.forName(HAS_MODULES ? "jdk.internal.misc.Unsafe" : "sun.misc.Unsafe");
                unsafe = open(owner.getDeclaredField("theUnsafe"), owner).get(null);
                shouldBeInitialized = owner.getMethod("shouldBeInitialized", Class.class);
            }
            if ((Boolean) shouldBeInitialized.invoke(unsafe, type)) {
                return false;
            }
        } catch (ReflectiveOperationException e) {
            Output.problem("cannot read static fields in this JVM (" + e + ")");
            return false;
        }
        initialized.put(type, true);
        return true;
    }

    static boolean hasOnlyAccessors(Class<?> type) {
        for (String method : methodNames(type)) {
            String[] words = Words.of(method);
            String accessors = " get set is has with to equals hash can builder init clinit access ";
            if (words.length > 0 && !Words.isIn(words[0], accessors) && find(type, method) == null) {
                return false;
            }
        }
        return true;
    }

    /** The names of the methods of the class and its superclasses, if those have one of Raft's words. */
    static List<String> methodNames(Class<?> type) {
        List<String> names = new ArrayList<>();
        for (; type != null && !isJdk(type); type = type.getSuperclass()) {
            names.addAll(ClassFacts.methodsOf(type));
        }
        return names;
    }
}

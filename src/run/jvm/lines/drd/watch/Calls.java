package drd.watch;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Calls the methods that the user's file names. A Class as the holder stands for its static methods. */
final class Calls {
    private static final Object UNFIT = new Object();
    private static final Map<Class<?>, List<Method>> ofClass = new HashMap<>();

    private Calls() {}

    private static List<Method> methodsOf(Class<?> type) {
        List<Method> all = ofClass.get(type);
        if (all == null) {
            all = new ArrayList<>();
            for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
                Collections.addAll(all, owner.getDeclaredMethods());
            }
            Collections.addAll(all, type.getMethods()); // for the default methods of interfaces
            ofClass.put(type, all);
        }
        return all;
    }

    private static Object converted(Object argument, Class<?> type) {
        if (argument instanceof Long && (type == int.class || type == Integer.class)) {
            return ((Long) argument).intValue();
        }
        boolean isPrimitive =
            argument instanceof Long && type == long.class || argument instanceof Boolean && type == boolean.class;
        return isPrimitive || type.isInstance(argument) || argument == null ? argument : UNFIT;
    }

    private static Method find(Object holder, String name, Object[] arguments) {
        for (Method method : methodsOf(Fields.classOf(holder))) {
            boolean fits = method.getName().equals(name) && method.getParameterCount() == arguments.length;
            for (int i = 0; fits && i < arguments.length; i++) {
                fits = converted(arguments[i], method.getParameterTypes()[i]) != UNFIT;
            }
            if (fits) {
                return method;
            }
        }
        return null;
    }

    static boolean exists(Object holder, String name, Object[] arguments) {
        return find(holder, name, arguments) != null;
    }

    /** Returns null if the method throws, as a getter may before its node has started. */
    static Object call(Object holder, String name, Object[] arguments) {
        Method method = find(holder, name, arguments);
        if (method == null) {
            throw new Misfit(Fields.simpleName(Fields.classOf(holder)) + " has no method " + name +
                             (arguments.length == 0 ? " without parameters" : " for these arguments"));
        }
        if (holder instanceof Class && !Modifier.isStatic(method.getModifiers())) {
            return null;
        }
        for (int i = 0; i < arguments.length; i++) {
            if (arguments[i] == null) {
                return null;
            }
            arguments[i] = converted(arguments[i], method.getParameterTypes()[i]);
        }
        try {
            return Fields.open(method, method.getDeclaringClass()).invoke(holder, arguments);
        } catch (IllegalAccessException | InvocationTargetException e) {
            return null;
        }
    }
}

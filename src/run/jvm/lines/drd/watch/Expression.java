package drd.watch;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A value in a probe file. It is null if it meets a null. */
final class Expression {
    enum Kind { CONSTANT, NODE, ELEMENT, INDEX, NAME, FIELD, CALL, ITEM, SLICE, FUNCTION, OPERATOR }

    /**
     * An object of another subclass may lack a field, as a leader's state lacks the vote. A class may be loaded late.
     */
    private static final int MISSES_ALLOWED = 20;

    final Kind kind;
    private final String name;
    private final Object constant;
    private final Expression[] operands;

    private Field field; // of `fieldOwner`
    private Class<?> fieldOwner;
    private Class<?> named;
    private boolean hasFit;
    private int misses;

    Expression(Kind kind, String name, Object constant, Expression... operands) {
        this.kind = kind;
        this.name = name == null ? null : name.intern();
        this.constant = constant;
        this.operands = operands;
    }

    /** Has this or an operand the kind? */
    boolean uses(Kind wanted) {
        for (Expression operand : operands) {
            if (operand.uses(wanted)) {
                return true;
            }
        }
        return kind == wanted;
    }

    Object value(Scope scope) {
        return Containers.unbox(boxed(scope), scope.sources);
    }

    Long number(Scope scope) {
        Object value = value(scope);
        if (value != null && !(value instanceof Long)) {
            throw new Misfit("expected a number, but found a " + Fields.simpleName(value.getClass()));
        }
        return (Long) value;
    }

    private Object boxed(Scope scope) {
        switch (kind) {
        case CONSTANT: return constant;
        case NODE: return scope.node;
        case ELEMENT: return scope.element;
        case INDEX: return scope.index;
        case NAME: return constantNamed(scope);
        case FIELD: return field(scope);
        case CALL: return call(scope);
        case ITEM: return item(scope);
        case SLICE: return slice(scope);
        case FUNCTION: return function(scope);
        default: return operation(scope);
        }
    }

    /** A bare name is a constant of a loaded class. Otherwise it stands for itself, and equals an enum's constant. */
    private Object constantNamed(Scope scope) {
        for (Map<String, Object> constants : ClassFacts.constants(Fields.classOf(scope.node))) {
            if (constants.containsKey(name)) {
                return constants.get(name);
            }
        }
        return name;
    }

    /** The text of a name such as com.example.Config, or null. */
    private String className() {
        if (kind != Kind.FIELD) {
            return kind == Kind.NAME ? name : null;
        }
        String start = operands[0].className();
        return start == null ? null : start + "." + name;
    }

    /** The object before the dot, or the class of a static member. */
    private Object holder(Scope scope) {
        if (named != null) {
            return named;
        }
        String className = operands[0].className();
        if (className != null && !hasFit) {
            named = Fields.loaded(className);
            if (named != null) {
                return named;
            }
            if (operands[0].kind == Kind.NAME) {
                if (Character.isUpperCase(className.charAt(0)) && ++misses < MISSES_ALLOWED) {
                    return null;
                }
                throw new Misfit(className + " is neither a name of this file nor a loaded class");
            }
        }
        return operands[0].value(scope);
    }

    private Object field(Scope scope) {
        Object holder = holder(scope);
        if (holder == null) {
            return null;
        }
        Class<?> type = Fields.classOf(holder);
        if (type.isArray() && name.equals("length")) {
            return Array.getLength(holder);
        }
        if (type != fieldOwner) {
            field = Fields.find(type, name);
            fieldOwner = type;
        }
        if (field == null) {
            boolean mayVary = holder != scope.node && named == null && hasSiblings(type);
            if (hasFit || mayVary && ++misses < MISSES_ALLOWED) {
                return null;
            }
            throw new Misfit(Fields.simpleName(type) + " has no field " + name);
        }
        hasFit = true;
        scope.note(Fields.isStatic(field) ? field.getDeclaringClass() : holder, name);
        return Fields.read(field, holder);
    }

    private static boolean hasSiblings(Class<?> type) {
        for (Class<?> implemented : type.getInterfaces()) {
            if (!Fields.isJdk(implemented)) {
                return true;
            }
        }
        return type.getSuperclass() != null && !Fields.isJdk(type.getSuperclass());
    }

    private Object call(Scope scope) {
        // The method may be one of the box, such as get.
        boolean isOnBox =
            Words.isIn(name, " get isPresent getAsInt getAsLong intValue longValue ") && operands.length == 1;
        Object holder = holder(scope);
        if (isOnBox && name.equals("isPresent")) {
            return holder != null;
        }
        if (holder == null) {
            return null;
        }
        Object[] arguments = new Object[operands.length - 1];
        for (int i = 0; i < arguments.length; i++) {
            arguments[i] = operands[i + 1].value(scope);
        }
        Object container = Containers.readable(holder, scope.sources);
        if (container != null && name.equals("size")) {
            return Containers.size(container);
        }
        if (container != null && name.equals("get") && arguments.length == 1) {
            return itemOf(container, arguments[0]);
        }
        if (isOnBox && !Calls.exists(holder, name, arguments)) {
            return holder;
        }
        scope.note(holder, null);
        hasFit = true;
        return Calls.call(holder, name, arguments);
    }

    /** The readable form of this value, or null if the value is null. */
    Object container(Scope scope) {
        Object value = value(scope);
        Object container = Containers.readable(value, scope.sources);
        if (value != null && container == null) {
            throw new Misfit("cannot read a " + Fields.simpleName(value.getClass()) + " as a list or a map");
        }
        return container;
    }

    private Object item(Scope scope) {
        Object container = operands[0].container(scope);
        return container == null ? null : itemOf(container, operands[1].value(scope));
    }

    private static Object itemOf(Object container, Object key) {
        if (key == null) {
            return null;
        }
        if (container instanceof Map) {
            Map<?, ?> map = (Map<?, ?>) container;
            boolean hasIntKeys = !map.isEmpty() && map.keySet().iterator().next() instanceof Integer;
            return map.get(hasIntKeys && key instanceof Long ? (Object) ((Long) key).intValue() : key);
        }
        if (!(key instanceof Long)) {
            throw new Misfit("the index of a list must be a number");
        }
        List<?> list = container instanceof List ? (List<?>) container : Containers.elements(container);
        long position = (Long) key;
        return position >= 0 && position < list.size() ? list.get((int) position) : null;
    }

    private Object slice(Scope scope) {
        Object array = operands[0].value(scope);
        Long count = operands[1].number(scope);
        if (array == null || count == null) {
            return null;
        }
        if (!array.getClass().isArray()) {
            throw new Misfit("[:COUNT] needs an array");
        }
        return count > Array.getLength(array) ? null : new Containers.Slice(array, (int) Math.max(count, 0));
    }

    private Object function(Scope scope) {
        if (name.equals("len")) {
            Object container = operands[0].container(scope);
            return container == null ? null : (Object) Containers.size(container);
        }
        if (name.equals("type")) {
            Object value = operands[0].value(scope);
            return value == null ? null : nameOf(value);
        }
        List<String> parts = new ArrayList<>();
        for (Expression operand : operands) {
            parts.add(Plain.markedText(operand.value(scope)));
        }
        return String.join(" ", parts);
    }

    /** The text of a simple value, the name of an enum's constant, or else the name of the object's class. */
    static String nameOf(Object value) {
        boolean hasText = value instanceof Enum || Fields.isJdk(value.getClass());
        return hasText ? Plain.text(value) : Fields.simpleName(value.getClass());
    }

    static boolean areEqual(Object left, Object right) {
        if (left == right || left == null || right == null) {
            return left == right;
        }
        if (left instanceof String || right instanceof String) {
            return nameOf(left).equals(nameOf(right));
        }
        return left.getClass() == right.getClass() && Plain.text(left).equals(Plain.text(right));
    }

    private Object operation(Scope scope) {
        if (name.equals("&&")) {
            return Boolean.TRUE.equals(operands[0].value(scope)) && Boolean.TRUE.equals(operands[1].value(scope));
        }
        if (name.equals("==") || name.equals("!=")) {
            return areEqual(operands[0].value(scope), operands[1].value(scope)) == name.equals("==");
        }
        Long left = operands[0].number(scope), right = operands[1].number(scope);
        if (left == null || right == null) {
            return null;
        }
        switch (name.charAt(0)) {
        case '+': return left + right;
        case '-': return left - right;
        case '*': return left * right;
        default: return right == 0 ? null : (Object) (left % right);
        }
    }
}

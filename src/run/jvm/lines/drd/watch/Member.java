package drd.watch;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;

/** A field that can be reached from an object that may be a node. */
final class Member {
    private static final int DEEPEST = 3, MOST = 600;
    private static final String AWAY = " leader candidate voted vote client request req response reply remote other "
                                       + "target sender from to next match last prev previous entry ";
    private static final String NEUTRAL = " m my raft current curr cur this local self own node server peer replica "
                                          + "member process ";

    final Field field;
    final Object holder, value;
    final String path;
    final String name; // The only number in an object has the name of the object's field, as in n.term.value.
    final int depth;
    final boolean hasFinalHolder;
    final boolean isGlobal; // The node does not lead to it.

    private Member(Member parent, int depth, Object holder, Field field) {
        this.field = field;
        this.holder = Fields.isStatic(field) ? field.getDeclaringClass() : holder;
        this.depth = depth;
        value = Containers.unbox(Fields.read(field, holder), null);
        // The object on the way to a static field may be replaced, or become null.
        boolean namesClass = Fields.isStatic(field) && depth > 0;
        String start = parent != null ? parent.path : "n";
        path = (namesClass ? Fields.fullName(field.getDeclaringClass()) : start) + "." + field.getName();
        boolean isWrapped = parent != null && field.equals(onlyNumberOf(Fields.classOf(holder)));
        name = isWrapped && !Names.isCentral(field.getName()) ? parent.name : field.getName();
        isGlobal = parent != null ? parent.isGlobal : depth > 0;
        hasFinalHolder = parent == null || parent.hasFinalHolder && Modifier.isFinal(parent.field.getModifiers());
    }

    static boolean isNumber(Class<?> type) {
        return type == int.class || type == long.class || type == short.class || type == byte.class ||
            type == OptionalInt.class || type == OptionalLong.class ||
            Number.class.isAssignableFrom(type) && type != Double.class && type != Float.class;
    }

    static Field onlyNumberOf(Class<?> type) {
        List<Field> content = Plain.contentOf(type);
        return content.size() == 1 && isNumber(content.get(0).getType()) ? content.get(0) : null;
    }

    static Class<?> typeOf(Field field) {
        return Containers.isBox(field.getType()) ? Fields.argumentOf(field) : field.getType();
    }

    Class<?> type() {
        return typeOf(field);
    }

    boolean isNumber() {
        return value instanceof Long || value == null && isNumber(type());
    }

    /** Can the field hold only objects of its value's class? */
    boolean hasOneClass() {
        return value.getClass() == type() ||
            Modifier.isFinal(field.getModifiers()) && !Containers.isBox(field.getType());
    }

    boolean isConstant() {
        Class<?> type = field.getType();
        boolean isSimple = type.isPrimitive() || type == String.class || type.isEnum();
        return isSimple && Fields.isStatic(field) && Modifier.isFinal(field.getModifiers());
    }

    boolean startsAtMinusOne() {
        return Long.valueOf(-1).equals(value) ||
            ClassFacts.startsAtMinusOne(field.getDeclaringClass(), field.getName());
    }

    /** The fields of `root` and of its helper objects, nearest first. */
    static List<Member> reachedFrom(Object root) {
        List<Member> all = new ArrayList<>();
        addFields(all, null, 0, root);
        descend(all, 0, root);
        return all;
    }

    /** Adds the static fields of other classes, which serve as global variables. */
    static void addStatics(List<Member> all, Object root) {
        int start = all.size();
        for (Class<?> type : ClassFacts.classesWithStatics()) {
            if (!type.isAssignableFrom(Fields.classOf(root)) && isOfProject(type, Fields.classOf(root))) {
                addFields(all, null, DEEPEST - 1, type);
            }
        }
        descend(all, start, root);
    }

    private static void descend(List<Member> all, int start, Object root) {
        Class<?> rootClass = Fields.classOf(root);
        Map<Object, Member> visited = new IdentityHashMap<>();
        for (int i = 0; i < all.size() && all.size() < MOST; i++) {
            Member member = all.get(i);
            Object value = member.value;
            if (value == null || value instanceof Enum && Fields.isStatic(member.field) || member.depth == DEEPEST) {
                continue;
            }
            boolean isOtherNode = value == root || rootClass.isInstance(value) && !(root instanceof Class);
            boolean isHelper = !isOtherNode && isOfProject(value.getClass(), rootClass) && !leadsAway(member.name);
            if (isHelper && visited.put(value, member) == null && i >= start) {
                addFields(all, member, member.depth + 1, value);
            }
        }
    }

    /** Is the object in a field with this name another node, or a message? */
    private static boolean leadsAway(String name) {
        for (String word : Words.of(name)) {
            if (!Words.isIn(word, AWAY) && !Words.isIn(word, NEUTRAL)) {
                return false;
            }
        }
        return Words.has(name, AWAY);
    }

    private static void addFields(List<Member> all, Member parent, int depth, Object holder) {
        Class<?> type = Fields.classOf(holder);
        for (Field field : Fields.of(type)) {
            boolean isReadable = Fields.isStatic(field) ? mayBeOfNode(field) : !(holder instanceof Class);
            boolean isCompilers = field.isSynthetic() && !field.getName().startsWith("this$");
            if (isReadable && !isCompilers && !field.isEnumConstant() && Fields.find(type, field.getName()) == field) {
                all.add(new Member(parent, depth, holder, field));
            }
        }
    }

    private static boolean mayBeOfNode(Field field) {
        boolean isVariableObject = !Modifier.isFinal(field.getModifiers()) && !Fields.isJdk(field.getType());
        return isVariableObject || Names.isOfNode(field.getName()) && !ClassFacts.isConstant(field);
    }

    /** The objects of libraries have many fields, whose classes reflection would load. */
    private static boolean isOfProject(Class<?> type, Class<?> root) {
        if (Fields.isJdk(type) || type.isArray() || type.isSynthetic()) {
            return false;
        }
        String name = type.getName();
        int dot = name.indexOf('.', name.indexOf('.') + 1);
        boolean isOfDomain = dot >= 0 && Words.isIn(name.substring(0, name.indexOf('.')), " com org io net ch ");
        if (!isOfDomain || root.getName().startsWith(name.substring(0, dot + 1))) {
            return true;
        }
        return ClassFacts.isRaft(type) && name.contains("raft");
    }
}

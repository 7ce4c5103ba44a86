package drd.watch;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Gives equal values equal text in every process. A follower has a decoded copy of the leader's command, so the text
 * hides what an encoding may change: null or empty, a string or its bytes, 1 or 1.0, and the kind of a collection.
 */
final class Plain {
    private static final int LONGEST = 80, HASH_LENGTH = 17;
    private static final int DEEPEST = 6; // This also ends cycles.
    private static final String WITH_OWN_TEXT = " Boolean Character StringBuilder StringBuffer BigInteger UUID URI ";
    private static final String WITH_MARKED_TEXT = " BigDecimal Currency Locale File UnixPath URL BitSet Pattern ";
    /** These enclose a value without a certain text (docs/dev/watch.md). Unicode keeps them out of real texts. */
    private static final String MARK = "\ufdd0", MARK_END = "\ufdd1", UNREAD = MARK + MARK_END;
    private static final Map<Class<?>, List<Field>> fields = new HashMap<>(), contents = new HashMap<>();

    private Plain() {}

    /** An id or a vote: a Long, a String or null. */
    static Object id(Object value) {
        value = Containers.unbox(value, null);
        if (value == null || value instanceof Long) {
            return value;
        }
        List<Field> content = value instanceof Enum ? null : contentOf(value.getClass());
        if (content != null && content.size() == 1) {
            Object inner = Containers.unbox(Fields.read(content.get(0), value), null);
            value = inner instanceof Long || inner instanceof String ? inner : value;
        }
        if (value instanceof Long) {
            return value;
        }
        String text = shortened(text(value));
        return text.isEmpty() ? null : text;
    }

    /** A text of at most 80 bytes. */
    static String part(Object value) {
        return shortened(markedText(value)).replace(MARK, "\1").replace(MARK_END, "\2");
    }

    private static String shortened(String text) {
        if (text.length() <= LONGEST) {
            return text;
        }
        long hash = 0xcbf29ce484222325L;                             // FNV-1a
        for (char letter : text.replace(UNREAD, "").toCharArray()) { // A follower has null for the leader's future.
            hash = (hash ^ letter) * 0x100000001b3L;
        }
        String end =
            text.contains(MARK) ? MARK + Long.toHexString(hash >>> 4) + MARK_END : "#" + Long.toHexString(hash);
        return text.substring(0, LONGEST - HASH_LENGTH) + end;
    }

    /** A text in ASCII. */
    static String text(Object value) {
        return markedText(value).replace(MARK, "").replace(MARK_END, "");
    }

    static String markedText(Object value) {
        return text(value, new ArrayList<Object>());
    }

    private static String text(Object boxed, List<Object> enclosing) {
        Object value = Containers.unbox(boxed, null);
        if (value == null) {
            return "";
        }
        String simple = simpleText(value);
        if (simple != null) {
            return simple;
        }
        for (Object outer : enclosing) {
            if (outer == value) {
                return "";
            }
        }
        if (enclosing.size() == DEEPEST) {
            return UNREAD;
        }
        enclosing.add(value);
        Object container = Containers.readable(value, null);
        String text = container != null ? containerText(container, enclosing) : objectText(value, enclosing);
        enclosing.remove(enclosing.size() - 1);
        return text;
    }

    private static String simpleText(Object value) {
        if (value instanceof String) {
            String text = (String) value;
            return text.contains(MARK) ? text : bytesText(text.getBytes(StandardCharsets.UTF_8));
        }
        if (value instanceof byte[]) {
            return bytesText((byte[]) value);
        }
        if (value instanceof Enum) {
            return ((Enum<?>) value).name();
        }
        if (value instanceof Long || value instanceof Double || value instanceof Float) {
            Number number = (Number) value;
            return number.doubleValue() == number.longValue() ? Long.toString(number.longValue()) : number.toString();
        }
        if (Fields.isJdk(value.getClass())) {
            return jdkText(value);
        }
        boolean isByteString = value.getClass().getName().contains(".protobuf.") && value instanceof Iterable &&
                               value.getClass().getName().endsWith("ByteString");
        return isByteString ? byteStringText(value) : null;
    }

    private static String jdkText(Object value) {
        Class<?> type = value.getClass();
        if (Words.isIn(Fields.simpleName(type), WITH_OWN_TEXT)) {
            return text(value.toString());
        }
        if (Words.isIn(Fields.simpleName(type), WITH_MARKED_TEXT) || type.getName().startsWith("java.time.")) {
            return MARK + text(value.toString()) + MARK_END;
        }
        if (value instanceof Date) { // Its own text has no milliseconds, and depends on the time zone.
            return MARK + ((Date) value).getTime() + MARK_END;
        }
        if (value instanceof InetSocketAddress) {
            InetSocketAddress address = (InetSocketAddress) value;
            return text(address.isUnresolved() ? address.getHostString() : address.getAddress()) + ":" +
                address.getPort();
        }
        if (value instanceof InetAddress) {
            return ((InetAddress) value).getHostAddress();
        }
        if (value instanceof ByteBuffer) { // A reader moves its position.
            byte[] bytes = new byte[((ByteBuffer) value).limit()];
            for (int at = 0; at < bytes.length; at++) {
                bytes[at] = ((ByteBuffer) value).get(at);
            }
            return bytesText(bytes);
        }
        return null;
    }

    /** Protobuf has several forms of its immutable ByteString, and turns it into a String when that is read. */
    private static String byteStringText(Object value) {
        try {
            return bytesText((byte[]) value.getClass().getMethod("toByteArray").invoke(value));
        } catch (ReflectiveOperationException e) {
            return null;
        }
    }

    private static String bytesText(byte[] bytes) {
        StringBuilder text = new StringBuilder(bytes.length);
        for (byte letter : bytes) {
            if (letter >= ' ' && letter <= '~') {
                text.append((char) letter);
            } else {
                text.append("\\x").append(Character.forDigit(letter >> 4 & 15, 16));
                text.append(Character.forDigit(letter & 15, 16));
            }
        }
        return text.toString();
    }

    private static String containerText(Object container, List<Object> enclosing) {
        List<String> parts = new ArrayList<>();
        if (container instanceof Map) {
            for (Map.Entry<?, ?> item : ((Map<?, ?>) container).entrySet()) {
                parts.add(text(item.getKey(), enclosing) + "=" + text(item.getValue(), enclosing));
            }
        } else {
            for (Object item : Containers.elements(container)) {
                parts.add(text(item, enclosing));
            }
        }
        if (container instanceof Map || container instanceof Set) {
            Collections.sort(parts);
        }
        return parts.isEmpty() ? "" : "[" + String.join(", ", parts) + "]";
    }

    /** Other objects of the JDK, such as futures and sockets, are not read. Nor are lambdas. */
    private static String objectText(Object value, List<Object> enclosing) {
        Class<?> type = value.getClass();
        if (Fields.isJdk(type) || type.isSynthetic()) {
            return UNREAD;
        }
        List<String> parts = new ArrayList<>();
        for (Field field : fieldsOf(type)) {
            parts.add(text(read(field, value), enclosing));
        }
        return Fields.simpleName(type) + "(" + String.join(", ", parts) + ")";
    }

    /** A field with a name such as `result` may change after the entry was sent, unless it is final or holds a text. */
    static Object read(Field field, Object holder) {
        Object value = Fields.read(field, holder);
        boolean isText = value instanceof String || value instanceof byte[];
        boolean isFixed = Modifier.isFinal(field.getModifiers()) && field.getType().isPrimitive();
        return isText || isFixed || !isLocal(field.getName()) ? value : UNREAD;
    }

    /** A field of an entry that says what one node has done with it. */
    static boolean isLocal(String name) {
        return Words.has(name, " commit committed commited applied executed ack acks acked replicated replication "
                                   + "result future callback ");
    }

    /** A field that generated code computes from the other fields. */
    private static boolean isCache(String name) {
        return Words.has(name, " memoized cached ") || Words.isIn(name, " unknownFields __isset_bitfield ") ||
            name.startsWith("bitField");
    }

    /** A class may keep its hash code in such a field. */
    private static boolean isHash(String name) {
        return Words.isIn(name, " hash hashCode ");
    }

    private static boolean cachesHashCode(Field field) {
        if (!isHash(field.getName()) || field.getType() != int.class &&field.getType() != Integer.class) {
            return false;
        }
        try {
            return field.getDeclaringClass().getMethod("hashCode").getDeclaringClass() != Object.class;
        } catch (NoSuchMethodException | LinkageError e) {
            return true;
        }
    }

    /** The fields that make up an object's value. */
    static List<Field> fieldsOf(Class<?> type) {
        List<Field> all = fields.get(type);
        if (all == null) {
            all = new ArrayList<>();
            for (Field field : Fields.of(type)) {
                boolean isOfValue = (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0;
                if (isOfValue && !field.isSynthetic() && !isCache(field.getName()) && !cachesHashCode(field)) {
                    all.add(field);
                }
            }
            fields.put(type, all);
        }
        return all;
    }

    /** Those of them that may be an id, a term or an index. */
    static List<Field> contentOf(Class<?> type) {
        List<Field> content = contents.get(type);
        if (content == null) {
            content = new ArrayList<>();
            for (Field field : fieldsOf(type)) {
                if (!isLocal(field.getName()) && !isHash(field.getName())) {
                    content.add(field);
                }
            }
            contents.put(type, content);
        }
        return content;
    }
}

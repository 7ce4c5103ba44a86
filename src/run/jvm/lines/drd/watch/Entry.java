package drd.watch;

import java.lang.reflect.Field;
import java.util.Collections;

/** An entry of a log, as the hook has last seen it. */
final class Entry {
    /** These may say what one node has done with the entry, but a command may use them too. */
    private static final String PROGRESS = " state status count votes replicas ";

    final Object object; // null in a log that only getters can read
    final long index, term;
    /** The candidates for the parts of its command, as the content of a JSON object. */
    final String parts;

    private Entry(Object object, long index, long term, String parts) {
        this.object = object;
        this.index = index;
        this.term = term;
        this.parts = parts;
    }

    /** Reads the element in `scope`. Returns null if it has no term. */
    static Entry read(Description description, Scope scope, long index) {
        Line line = description.entry;
        Long term = line.applies(scope) ? line.number(1, scope) : null;
        if (term == null) {
            return null;
        }
        StringBuilder parts = new StringBuilder();
        if (description.isGuess) {
            addFields(parts, scope.element);
        } else if (line.values.size() > 2) {
            addPart(parts, "command", Plain.part(line.value(2, scope)));
        }
        return new Entry(scope.element, index, term, parts.toString());
    }

    private static void addFields(StringBuilder parts, Object object) {
        for (Field field : Plain.fieldsOf(object.getClass())) {
            String name = field.getName();
            boolean isFlag = field.getType() == boolean.class || field.getType().getName().endsWith("Boolean");
            if (!Names.isEntryTerm(name) && !Names.isEntryIndex(name)) {
                String text = Plain.part(Plain.read(field, object));
                boolean isDoubted = isFlag || Plain.isLocal(name) || Words.has(name, PROGRESS);
                addPart(parts, "e." + name, isDoubted ? Collections.singletonList(text) : text);
            }
        }
    }

    private static void addPart(StringBuilder parts, String name, Object value) {
        Output.value(parts.append(parts.length() == 0 ? "" : ", "), name).append(": ");
        Output.value(parts, value);
    }

    boolean isLike(Entry other) {
        return term == other.term && parts.equals(other.parts);
    }

    /** The same content in another object. */
    Entry in(Object other) {
        return new Entry(other, index, term, parts);
    }
}

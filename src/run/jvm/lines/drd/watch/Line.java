package drd.watch;

import drd.watch.Expression.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** One line of a probe file: VALUE, ... [for [KEY,] NAME in LIST] [if CONDITION]. */
final class Line {
    final int number; // 0 in a guess
    final String text;
    final List<Expression> values;
    private final Expression list, condition;
    private boolean isReported;

    Line(int number, String text, Map<String, Expression> known, Set<String> members) {
        this.number = number;
        this.text = text;

        // The variables of `for` are used before they are declared.
        Map<String, Expression> variables = new HashMap<>(known);
        int loop = text.replace('\t', ' ').indexOf(" for ");
        Parser rest = loop < 0 ? null : new Parser(text.substring(loop + " for ".length()), variables, members);
        if (rest != null) {
            String name = rest.name();
            if (rest.take(",")) {
                variables.put(name, new Expression(Kind.INDEX, null, null));
                name = rest.name();
            }
            variables.put(name, new Expression(Kind.ELEMENT, null, null));
            rest.need("in");
        }
        list = rest == null ? null : rest.value();

        Parser start = new Parser(loop < 0 ? text : text.substring(0, loop), variables, members);
        values = start.list();
        if (rest != null) {
            start.needEnd();
        }
        rest = rest == null ? start : rest;
        condition = rest.take("if") ? rest.value() : null;
        rest.needEnd();
    }

    boolean uses(Kind kind) {
        for (Expression value : values) {
            if (value.uses(kind)) {
                return true;
            }
        }
        return list != null && list.uses(kind) || condition != null && condition.uses(kind);
    }

    /** A guess offers fields that only some objects have, so only the user's line has a problem. */
    void report(Misfit misfit) {
        if (number > 0 && !isReported) {
            Output.problem("line " + number + ": " + misfit.getMessage());
        }
        isReported = true;
    }

    boolean applies(Scope scope) {
        try {
            return condition == null || Boolean.TRUE.equals(condition.value(scope));
        } catch (Misfit misfit) {
            report(misfit);
            return false;
        }
    }

    /** Null if the line has no such value, or does not fit. */
    Object value(int position, Scope scope) {
        try {
            return position < values.size() ? values.get(position).value(scope) : null;
        } catch (Misfit misfit) {
            report(misfit);
            return null;
        }
    }

    Long number(int position, Scope scope) {
        try {
            return position < values.size() ? values.get(position).number(scope) : null;
        } catch (Misfit misfit) {
            report(misfit);
            return null;
        }
    }

    /** The ids of a line `members`, without those whose second value says that they do not vote. */
    List<Object> ids(Scope scope) {
        List<Object> ids = new ArrayList<>();
        try {
            Object container = list == null ? Collections.singletonList(null) : list.container(scope);
            if (container instanceof Map) {
                for (Map.Entry<?, ?> item : ((Map<?, ?>) container).entrySet()) {
                    addId(ids, scope, item.getKey(), item.getValue());
                }
            } else if (container != null) {
                long position = 0;
                for (Object element : Containers.elements(container)) {
                    addId(ids, scope, position++, element);
                }
            }
        } catch (Misfit misfit) {
            report(misfit);
        }
        return ids;
    }

    private void addId(List<Object> ids, Scope scope, Object key, Object element) {
        scope.index = key;
        scope.element = element;
        Object id = applies(scope) && !Boolean.FALSE.equals(value(1, scope)) ? Plain.id(value(0, scope)) : null;
        if (id != null) {
            ids.add(id);
        }
    }
}

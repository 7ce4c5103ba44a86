package drd.watch;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** One way to read a field of a node. */
final class Candidate {
    final Key key;
    Line line;
    private final Map<Line, String> roles = new LinkedHashMap<>(); // the lines leader, candidate and learner
    private String roleLines = "", quotedName;

    Candidate(Key key) {
        this.key = key;
    }

    void addRole(String role, Line values) {
        roles.put(values, role);
        roleLines += "\n" + role + " " + values.text;
    }

    /** The name as a JSON string. */
    String quotedName() {
        if (quotedName == null) {
            quotedName = Output.value(new StringBuilder(), line.text + roleLines).toString();
        }
        return quotedName;
    }

    /** A Long, a String, a list of those, or null. */
    Object read(Scope scope) {
        if (key == Key.MEMBERS) {
            List<Object> ids = line.ids(scope);
            return ids.isEmpty() ? null : ids;
        }
        if (!line.applies(scope)) {
            return null;
        }
        if (key == Key.TERM || key == Key.COMMIT) {
            return line.number(0, scope);
        }
        Object value = line.value(0, scope);
        if (value == null) {
            return null;
        }
        return key == Key.ROLE ? roleOf(value, scope) : Plain.id(value);
    }

    /** In a guess, DRD learns what a number or a text without the name of a role means. */
    private Object roleOf(Object value, Scope scope) {
        if (roles.isEmpty()) {
            if (line.number == 0 && (value instanceof Long || value instanceof String)) {
                String role = value instanceof String ? Names.roleOf((String) value) : null;
                return role != null ? role : Plain.id(value);
            }
            if (value instanceof Long || value instanceof Boolean) {
                line.report(new Misfit("this role has no name; add a line such as: leader " + value));
                return null;
            }
            String role = Names.roleOf(Expression.nameOf(value));
            return role == null ? "follower" : role;
        }
        for (Map.Entry<Line, String> role : roles.entrySet()) {
            for (int i = 0; i < role.getKey().values.size(); i++) {
                if (role.getKey().applies(scope) && Expression.areEqual(value, role.getKey().value(i, scope))) {
                    return role.getValue();
                }
            }
        }
        return "follower";
    }
}

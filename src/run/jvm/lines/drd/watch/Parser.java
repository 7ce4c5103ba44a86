package drd.watch;

import drd.watch.Expression.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Parses the values in one line of a probe file. */
final class Parser {
    /** From the loosest to the tightest. */
    private static final String[][] OPERATORS = {{"&&"}, {"==", "!="}, {"+", "-"}, {"*", "%"}};

    private final String text;
    private final Map<String, Expression> variables;
    private final Set<String> members; // gets the names after dots
    private int at;

    Parser(String text, Map<String, Expression> variables, Set<String> members) {
        this.text = text;
        this.variables = variables;
        this.members = members;
    }

    private char next() {
        while (at < text.length() && text.charAt(at) <= ' ') {
            at++;
        }
        return at < text.length() ? text.charAt(at) : '\0';
    }

    private Misfit expected(String what) {
        return new Misfit("expected " + what + (next() == '\0' ? " at the end" : " before " + text.substring(at)));
    }

    boolean take(String sign) {
        next();
        int end = at + sign.length();
        boolean splitsWord = Character.isLetter(sign.charAt(0)) && end < text.length() &&
                             Character.isJavaIdentifierPart(text.charAt(end));
        if (!text.startsWith(sign, at) || splitsWord) {
            return false;
        }
        at = end;
        return true;
    }

    void need(String sign) {
        if (!take(sign)) {
            throw expected(sign);
        }
    }

    void needEnd() {
        if (next() != '\0') {
            throw expected("the end of the line");
        }
    }

    String name() {
        if (next() == '\0' || !Character.isJavaIdentifierStart(next())) {
            throw expected("a name");
        }
        return word();
    }

    private String word() {
        int start = at;
        while (at < text.length() && Character.isJavaIdentifierPart(text.charAt(at))) {
            at++;
        }
        return text.substring(start, at);
    }

    List<Expression> list() {
        List<Expression> values = new ArrayList<>();
        do {
            values.add(value());
        } while (take(","));
        return values;
    }

    Expression value() {
        return operation(0);
    }

    private Expression operation(int level) {
        if (level == OPERATORS.length) {
            return path();
        }
        Expression left = operation(level + 1);
        for (String sign = operator(level); sign != null; sign = operator(level)) {
            left = new Expression(Kind.OPERATOR, sign, null, left, operation(level + 1));
        }
        return left;
    }

    private String operator(int level) {
        for (String sign : OPERATORS[level]) {
            if (take(sign)) {
                return sign;
            }
        }
        return null;
    }

    private Expression path() {
        Expression value = start();
        while (next() == '.' || next() == '[') {
            if (take("[")) {
                Kind kind = take(":") ? Kind.SLICE : Kind.ITEM;
                value = new Expression(kind, null, null, value, value());
                need("]");
                continue;
            }
            need(".");
            String member = name();
            members.add(member);
            value = take("(") ? new Expression(Kind.CALL, member, null, arguments(value))
                              : new Expression(Kind.FIELD, member, null, value);
        }
        return value;
    }

    private Expression[] arguments(Expression holder) {
        List<Expression> all = new ArrayList<>();
        if (holder != null) {
            all.add(holder);
        }
        if (!take(")")) {
            all.addAll(list());
            need(")");
        }
        return all.toArray(new Expression[0]);
    }

    private static Expression constant(Object value) {
        return new Expression(Kind.CONSTANT, null, value);
    }

    private Expression start() {
        if (take("(")) {
            Expression inner = value();
            need(")");
            return inner;
        }
        if (next() == '"' || next() == '\'') {
            int start = at + 1, end = text.indexOf(next(), start);
            if (end < 0) {
                throw new Misfit("a quote is not closed");
            }
            at = end + 1;
            return constant(text.substring(start, end));
        }
        if (next() == '-' || Character.isDigit(next())) {
            String digits = (take("-") ? "-" : "") + word();
            try {
                return constant(Long.parseLong(digits));
            } catch (NumberFormatException e) {
                throw new Misfit(digits + " is not a number");
            }
        }
        return named(name());
    }

    private Expression named(String name) {
        if (take("(")) {
            Expression[] arguments = arguments(null);
            if (!name.equals("join") && !(Words.isIn(name, " len type ") && arguments.length == 1)) {
                throw new Misfit("unknown function " + name + "; expected join(A, B), len(LIST) or type(OBJECT)");
            }
            return new Expression(Kind.FUNCTION, name, null, arguments);
        }
        if (Words.isIn(name, " true false null ")) {
            return constant(name.equals("null") ? null : Boolean.valueOf(name));
        }
        return variables.containsKey(name) ? variables.get(name) : new Expression(Kind.NAME, name, null);
    }
}

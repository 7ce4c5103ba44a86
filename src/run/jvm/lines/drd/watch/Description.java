package drd.watch;

import drd.watch.Expression.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A parsed probe file. A guess is text that is parsed in the same way, so the user can put each of its lines in a
 * file.
 */
final class Description {
    final boolean isGuess;
    String nodeClass;
    final List<Candidate> candidates = new ArrayList<>(); // those of one key are best first
    Line log, entry, snapshot;

    /** The lines without candidates, for the key `file`. */
    String fixedLines = "";
    final Set<String> names = new HashSet<>();
    boolean hasCalls;

    private final Map<String, Expression> variables = new HashMap<>();

    private Description(boolean isGuess) {
        this.isGuess = isGuess;
        variables.put("e", new Expression(Kind.ELEMENT, null, null));
        variables.put("i", new Expression(Kind.INDEX, null, null));
    }

    /** Each line of `text` is NUMBER KEYWORD REST. */
    static Description ofFile(String text) {
        Description file = new Description(false);
        for (String line : text.split("\n")) {
            String[] parts = line.trim().split(" ", 3);
            try {
                if (parts.length > 1) {
                    file.add(Integer.parseInt(parts[0]), parts[1], parts.length > 2 ? parts[2].trim() : "");
                }
            } catch (Misfit | NumberFormatException e) {
                Output.problem("line " + parts[0] + ": " + e.getMessage());
            }
        }
        file.dropIncomplete();
        return file;
    }

    /** Each line of `text` is KEYWORD REST. */
    static Description ofGuess(String text) {
        Description guess = new Description(true);
        for (String line : text.split("\n")) {
            int blank = line.indexOf(' ');
            guess.add(0, line.substring(0, blank), line.substring(blank + 1));
        }
        return guess;
    }

    private void dropIncomplete() {
        for (int i = candidates.size() - 1; i >= 0; i--) {
            if (candidates.get(i).line == null) {
                candidates.remove(i);
            }
        }
        if (entry == null) {
            log = null;
        }
    }

    private void add(int number, String keyword, String rest) {
        if (keyword.equals("node")) {
            addNode(rest);
        } else if (keyword.equals("let")) {
            Parser parser = new Parser(rest, variables, names);
            String name = parser.name();
            parser.need("=");
            variables.put(name, parser.value());
            parser.needEnd();
        } else {
            Line line = new Line(number, rest, variables, names);
            hasCalls |= line.uses(Kind.CALL);
            addValues(keyword, line);
        }
        if (Words.isIn(keyword, " node log entry snapshot ")) {
            fixedLines += (fixedLines.isEmpty() ? "" : "\n") + keyword + " " + rest;
        }
    }

    private void addNode(String rest) {
        String[] parts = rest.replace('\t', ' ').split(" ", 2);
        if (parts.length < 2 || parts[1].trim().contains(" ") || parts[1].contains("*")) {
            throw new Misfit("expected node NAME CLASS");
        }
        variables.put(parts[0], new Expression(Kind.NODE, null, null));
        nodeClass = parts[1].trim();
    }

    private void addValues(String keyword, Line line) {
        switch (keyword) {
        case "log": log = withValues(line, 2, 2, "log LIST, FIRST"); return;
        case "entry": entry = withValues(line, 2, 4, "entry INDEX, TERM, COMMAND"); return;
        case "snapshot": snapshot = withValues(line, 1, 2, "snapshot INDEX, TERM"); return;
        case "leader":
        case "candidate":
        case "learner": candidate(Key.ROLE, false).addRole(keyword, line); return;
        default: break;
        }
        for (Key key : Key.WITH_CANDIDATES) {
            if (key.word.equals(keyword)) {
                withValues(line, 1, key == Key.MEMBERS ? 2 : 1, "one value after " + keyword);
                candidate(key, isGuess).line = line;
                return;
            }
        }
        throw new Misfit("--watch-state cannot use the word " + keyword);
    }

    private static Line withValues(Line line, int least, int most, String form) {
        if (line.values.size() < least || line.values.size() > most) {
            throw new Misfit("expected " + form);
        }
        if (line.values.get(0).kind == Kind.NAME) {
            throw new Misfit("unknown name; a value starts with the node's name, a name from let, or a class");
        }
        return line;
    }

    private Candidate candidate(Key key, boolean isNew) {
        for (int i = candidates.size() - 1; i >= 0 && !isNew; i--) {
            if (candidates.get(i).key == key) {
                return candidates.get(i);
            }
        }
        candidates.add(new Candidate(key));
        return candidates.get(candidates.size() - 1);
    }
}

package drd.watch;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** What the name of a field suggests, by DRD's table. The file names.def explains the rows. */
public final class Names {
    static final int USUAL = 0, RARE = 1, VAGUE = 2, NEVER = 3;
    private static final String[] GRADES = {"USUAL", "RARE", "VAGUE", "NEVER"};
    private static final String[] ROLES = {"follower", "candidate", "leader", "learner"};
    private static final int LONGEST = 63; // A field called `state` may hold a text of any length.
    private static final String ROW = "\nFIELD(";

    private static final class Row {
        final int grade;
        final List<String[]> places = new ArrayList<>(); // An optional place has an empty word. Null is any text.

        Row(String grade, String pattern) {
            this.grade = Arrays.asList(GRADES).indexOf(grade);
            for (String place : pattern.split(" ")) {
                places.add(place.equals("*") ? null : place.replace("[", "").replace(']', '|').split("\\|", -1));
            }
        }

        boolean fits(String name, int at, int place) {
            if (place == places.size()) {
                return at == name.length();
            }
            String[] words = places.get(place);
            if (words == null) {
                return place + 1 == places.size() || fits(name, at, place + 1) ||
                    at < name.length() && fits(name, at + 1, place);
            }
            for (String word : words) {
                if (name.startsWith(word, at) && fits(name, at + word.length(), place + 1)) {
                    return true;
                }
            }
            return false;
        }
    }

    /** The rows of one meaning, and the grades that they have given. */
    private static final class Meaning {
        final List<Row> rows = new ArrayList<>();
        final Map<String, Integer> grades = new ConcurrentHashMap<>();
    }

    private static final Map<String, Meaning> meanings = new HashMap<>();

    static {
        String table = Agent.table();
        for (int at = table.indexOf(ROW); at >= 0; at = table.indexOf(ROW, at + 1)) {
            String[] parts = table.substring(at + ROW.length(), table.indexOf(')', at)).split("\"");
            String[] head = parts[0].split(",");
            StringBuilder pattern = new StringBuilder();
            for (int quoted = 1; quoted < parts.length; quoted += 2) {
                pattern.append(parts[quoted]);
            }
            String meaning = head[0].toLowerCase(Locale.ROOT);
            meanings.putIfAbsent(meaning, new Meaning());
            meanings.get(meaning).rows.add(new Row(head[1].trim(), pattern.toString()));
        }
    }

    private Names() {}

    private static String plain(String name) {
        boolean hasPrefix = name.length() > 1 && name.charAt(0) == 'm' &&
                            (name.charAt(1) == '_' || Character.isUpperCase(name.charAt(1)));
        StringBuilder plain = new StringBuilder();
        for (char letter : name.substring(hasPrefix ? 1 : 0).toCharArray()) {
            if (Character.isLetterOrDigit(letter)) {
                plain.append(Character.toLowerCase(letter));
            }
        }
        return plain.toString();
    }

    /** `meaning` is as in the table, in lower case. */
    static int grade(String name, String meaning) {
        Meaning wanted = meanings.get(meaning);
        Integer grade = wanted.grades.get(name);
        if (grade == null) {
            String plain = plain(name);
            int row = 0;
            while (row < wanted.rows.size() && !wanted.rows.get(row).fits(plain, 0, 0)) {
                row++;
            }
            grade = row < wanted.rows.size() ? wanted.rows.get(row).grade : NEVER;
            wanted.grades.put(name, grade);
        }
        return grade;
    }

    static boolean suggests(String name, String meaning) {
        return grade(name, meaning) != NEVER;
    }

    /** The grade of the name for a key that has candidates. */
    static int rank(Key key, String name) {
        int grade = grade(name, key.word);
        if (grade != NEVER) {
            return grade;
        }
        boolean isFlag = key == Key.ROLE && (suggests(name, "leads") || suggests(name, "stands"));
        return isFlag || key == Key.ID && suggests(name, "address") ? VAGUE : NEVER;
    }

    static boolean isEntryTerm(String name) {
        return grade(name, "entry_term") == USUAL || grade(name, "term") <= RARE;
    }

    static boolean isEntryIndex(String name) {
        return grade(name, "entry_index") == USUAL;
    }

    /** Can a write of this field be the first sign of a node? */
    public static boolean isCentral(String name) {
        return suggests(name, "term") || suggests(name, "vote") || suggests(name, "commit") ||
            rank(Key.ROLE, name) != NEVER;
    }

    /** The bits of the keys that the name suggests. */
    static int keysOf(String name) {
        int keys = 0;
        for (Key key : Key.WITH_CANDIDATES) {
            keys |= rank(key, name) != NEVER ? key.bit : 0;
        }
        return keys;
    }

    /** Can a static field with this name hold a part of a node? */
    public static boolean isOfNode(String name) {
        return keysOf(name) != 0 || suggests(name, "log") && !suggests(name, "queue") || suggests(name, "snapshot") ||
            Words.has(name, " raft instance config storage ");
    }

    /** Can the guess use a number or a text with this name? */
    public static boolean isCandidate(String name) {
        return isCentral(name) || rank(Key.ID, name) != NEVER || suggests(name, "base") || suggests(name, "snapshot") ||
            Words.has(name, " count size length len last index command cmd data value val number ");
    }

    /** As in FollowerState. Such an object lasts only as long as the role. */
    static boolean isRoleClass(String name) {
        String role = roleOf(name);
        return role != null && grade(name, role) == USUAL;
    }

    /** The role that a constant or a class with this name stands for, or null. */
    static String roleOf(String name) {
        for (String role : ROLES) {
            if (suggests(name.substring(0, Math.min(name.length(), LONGEST)), role)) {
                return role;
            }
        }
        return null;
    }
}

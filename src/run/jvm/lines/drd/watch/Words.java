package drd.watch;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The words in the names of Java's classes, methods and fields. */
public final class Words {
    private static final Map<String, Set<String>> sets = new ConcurrentHashMap<>();
    private static final Map<String, String[]> wordsOfName = new ConcurrentHashMap<>();

    private Words() {}

    /** "mVotedFor" and "VOTED_FOR_" both end with "voted" and "for". */
    static String[] of(String name) {
        String[] words = wordsOfName.get(name);
        if (words == null) {
            words = split(name);
            wordsOfName.put(name, words);
        }
        return words;
    }

    private static String[] split(String name) {
        List<String> words = new ArrayList<>();
        int start = 0;
        for (int at = 0; at <= name.length(); at++) {
            boolean isLetter = at < name.length() && Character.isLetter(name.charAt(at));
            if (!isLetter || at > 0 && startsWord(name, at)) {
                if (at > start) {
                    words.add(name.substring(start, at).toLowerCase(Locale.ROOT));
                }
                start = isLetter ? at : at + 1;
            }
        }
        return words.toArray(new String[0]);
    }

    private static boolean startsWord(String name, int at) {
        boolean isBeforeLower = at + 1 < name.length() && Character.isLowerCase(name.charAt(at + 1));
        return Character.isUpperCase(name.charAt(at)) && (Character.isLowerCase(name.charAt(at - 1)) || isBeforeLower);
    }

    /** Blanks separate the words of `list`. A cold JVM takes long to search a text, so each list becomes a set. */
    public static boolean isIn(String word, String list) {
        Set<String> set = sets.get(list);
        if (set == null) {
            set = new HashSet<>(Arrays.asList(list.split(" ")));
            sets.put(list, set);
        }
        return set.contains(word);
    }

    static boolean has(String name, String list) {
        for (String word : of(name)) {
            if (isIn(word, list)) {
                return true;
            }
        }
        return false;
    }
}

package drd.watch;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** What the name of a field suggests. A name is only a hint: types narrow it, and DRD confirms it by behaviour. */
public final class Names {
    static final int USUAL = 0, LIKELY = 1, POSSIBLE = 2, NONE = 3;

    private static final String OWN = " m my raft current curr cur this local self own ";
    private static final String NODE = " node server peer replica member process ";
    private static final String NUMBER = " index idx id number num no ";
    private static final String FOREIGN =
        " leader candidate voted vote client request req response reply remote other "
        + "target sender from to next match last prev previous cluster group log entry ";
    private static final String ADDRESS =
        " name port address addr url uri endpoint host hostname ip uuid identifier pid ";
    private static final String COMMIT = " commit committed commited ";
    private static final String WITH_COMMIT =
        COMMIT + NUMBER + " length len last latest log max highest entry position pos offset count seq up to known ";
    private static final String NOT_THE_LOG =
        COMMIT + " uncommitted pending applied buffer buffered cache cached queue batch unstable new temp tmp sent ";
    private static final String SNAPSHOT = " snapshot snapshotted snap included include compacted ";
    private static final Map<String, Set<String>> sets = new ConcurrentHashMap<>();
    private static final Map<String, String[]> wordsOfName = new ConcurrentHashMap<>();
    private static final Map<String, int[]> known = new ConcurrentHashMap<>();

    private Names() {}

    /** "mVotedFor" and "VOTED_FOR_" both end with "voted" and "for". */
    static String[] words(String name) {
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
        return setOf(list).contains(word);
    }

    private static Set<String> setOf(String list) {
        Set<String> set = sets.get(list);
        if (set == null) {
            set = new HashSet<>(Arrays.asList(list.split(" ")));
            sets.put(list, set);
        }
        return set;
    }

    private static int count(String[] words, String list) {
        Set<String> set = setOf(list);
        int count = 0;
        for (String word : words) {
            count += set.contains(word) ? 1 : 0;
        }
        return count;
    }

    static boolean has(String name, String list) {
        return count(words(name), list) > 0;
    }

    /** Has the name a word of `needed`, and otherwise only words of `allowed`? */
    private static boolean consistsOf(String[] words, String needed, String allowed) {
        if (count(words, needed) == 0) {
            return false;
        }
        for (String word : words) {
            if (!isIn(word, needed) && !isIn(word, allowed) && !isIn(word, OWN)) {
                return false;
            }
        }
        return true;
    }

    static int rank(Key key, String name) {
        int[] ranks = known.get(name);
        if (ranks == null) {
            String[] words = words(name);
            ranks = new int[] {id(words),     term(words),    vote(words),     role(words),
                               commit(words), members(words), snapshot(words), log(words)};
            known.put(name, ranks);
        }
        return ranks[key.ordinal()];
    }

    private static int id(String[] words) {
        if (consistsOf(words, " id me self myself nodeid serverid myid ", NODE)) {
            return USUAL;
        }
        if (consistsOf(words, ADDRESS, NODE) || consistsOf(words, NODE + " my self local ", NUMBER + " info ")) {
            return LIKELY;
        }
        return count(words, ADDRESS + " id self ") > 0 && count(words, FOREIGN) == 0 ? POSSIBLE : NONE;
    }

    private static int term(String[] words) {
        if (consistsOf(words, " term currentterm ", NODE + NUMBER)) {
            return words.length > 1 ? USUAL : LIKELY;
        }
        if (consistsOf(words, " epoch generation ", NUMBER)) {
            return POSSIBLE;
        }
        return count(words, " term ") > 0 && count(words, FOREIGN + SNAPSHOT + COMMIT) == 0 ? POSSIBLE : NONE;
    }

    private static int vote(String[] words) {
        if (count(words, " count counter num number votes total received timeout time timer request pre ") > 0) {
            return NONE;
        }
        if (count(words, " vote voted voting votedfor votefor ") == 0) {
            return NONE;
        }
        if (count(words, " for to votedfor votefor ") > 0) {
            return count(words, " term ") > 0 ? POSSIBLE : USUAL;
        }
        return consistsOf(words, " vote voted ", NODE + " id last candidate leader granted given cast ") ? LIKELY
                                                                                                         : NONE;
    }

    private static int role(String[] words) {
        if (consistsOf(words, " role state status ", NODE)) {
            return USUAL;
        }
        if (count(words, " role state status mode type identity ") > 0) {
            return count(words, FOREIGN + " old ") == 0 ? LIKELY : NONE;
        }
        return consistsOf(words, " leader leading ", " is am i ") ? POSSIBLE : NONE;
    }

    private static int commit(String[] words) {
        if (!consistsOf(words, COMMIT + " commitindex ", WITH_COMMIT)) {
            return NONE;
        }
        return consistsOf(words, " commit commitindex ", " index idx length ") ? USUAL : LIKELY;
    }

    private static int members(String[] words) {
        final String plural =
            " peers members nodes servers voters replicas others neighbors neighbours addresses addrs ports ";
        if (count(words, " vote votes voted granted alive active connected dead failed learners clients ") > 0) {
            return NONE;
        }
        if (count(words, plural + " ids cluster endpoints hosts urls ") > 0) {
            return USUAL;
        }
        return count(words, NODE) > 0 ? LIKELY : NONE;
    }

    private static int snapshot(String[] words) {
        return consistsOf(words, SNAPSHOT, NUMBER + " last latest log entry ") ? USUAL : NONE;
    }

    private static int log(String[] words) {
        if (count(words, NOT_THE_LOG) > 0) {
            return NONE;
        }
        return count(words, " log logs entries journal wal ") > 0 ? USUAL : POSSIBLE;
    }

    static boolean isSnapshotTerm(String name) {
        return has(name, SNAPSHOT) && has(name, " term ");
    }

    /** The index of a list's first element. */
    static boolean isFirstIndex(String name) {
        return consistsOf(words(name), " first start ", " index idx log entry ");
    }

    /** The number of entries that a list has dropped. */
    static boolean isOffset(String name) {
        return consistsOf(words(name), " offset base ", " index idx log entry ");
    }

    static boolean isCount(String name) {
        return consistsOf(words(name), " count size length len ", " log entry entries ");
    }

    static boolean isLastIndex(String name) {
        return consistsOf(words(name), " last ", " index idx log entry ");
    }

    static boolean isEntryIndex(String name) {
        return consistsOf(words(name), " index idx ", " log entry ");
    }

    static boolean isEntryTerm(String name) {
        return consistsOf(words(name), " term epoch ", NUMBER + " log entry leader received ");
    }

    /** A field of an entry that says what one node has done with it. */
    static boolean isLocal(String name) {
        return has(name, COMMIT + " applied executed ack acks acked replicated replication result future callback ");
    }

    /** The same, for names that a command may use too. */
    static boolean isProgress(String name) {
        return has(name, " state status count votes replicas ");
    }

    /** A field that generated code computes from the other fields. */
    static boolean isCache(String name) {
        return has(name, " memoized cached ") || isIn(name, " unknownFields __isset_bitfield ") ||
            name.startsWith("bitField");
    }

    /** A class may keep its hash code in such a field. */
    static boolean isHash(String name) {
        return isIn(name, " hash hashCode ");
    }

    /** A field whose object is another node, or a message. */
    static boolean leadsAway(String name) {
        return consistsOf(words(name), FOREIGN, NODE) && !has(name, " log cluster group ");
    }

    /** Can a write of this field be the first sign of a node? */
    public static boolean isCentral(String name) {
        return rank(Key.TERM, name) != NONE || rank(Key.VOTE, name) != NONE || rank(Key.ROLE, name) != NONE ||
            isCommit(name);
    }

    /** The bits of the keys that the name suggests. */
    static int keysOf(String name) {
        int keys = 0;
        for (Key key : Key.WITH_CANDIDATES) {
            keys |= rank(key, name) != NONE ? key.bit : 0;
        }
        return keys;
    }

    /** Can a static field with this name hold a part of a node? */
    public static boolean isOfNode(String name) {
        return keysOf(name) != 0 || rank(Key.LOG, name) == USUAL || rank(Key.SNAPSHOT, name) != NONE ||
            has(name, SNAPSHOT + " raft instance config storage ");
    }

    static boolean isCommit(String name) {
        return rank(Key.COMMIT, name) != NONE;
    }

    /** Can the guess use a number or a text with this name? */
    public static boolean isCandidate(String name) {
        if (isCentral(name) || rank(Key.ID, name) != NONE || rank(Key.SNAPSHOT, name) != NONE) {
            return true;
        }
        return has(
            name, SNAPSHOT +
                      " first start offset base count size length len last index command cmd data value val number ");
    }

    /** As in FollowerState. Such an object lasts only as long as the role. */
    static boolean isRoleClass(String name) {
        String[] words = words(name);
        String roles = " follower candidate leader ";
        return count(words, roles) == 1 && consistsOf(words, roles, NODE + " state role mode status impl behavior ");
    }

    /** The role that a constant or a class with this name stands for, or null. */
    static String roleOf(String name) {
        String lower = name.toLowerCase(Locale.ROOT);
        if (lower.contains("follow") || lower.equals("f") || lower.contains("pre") && lower.contains("candidate")) {
            return "follower"; // A pre-candidate has not raised its term, and has not voted.
        }
        if (lower.contains("candidat") || lower.equals("c")) {
            return "candidate";
        }
        if (lower.contains("leader") || lower.equals("leading") || lower.equals("l")) {
            return "leader";
        }
        return lower.contains("learner") ? "learner" : null;
    }
}

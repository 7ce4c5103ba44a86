package drd.watch;

/** Decides from its constant pool whether a class may be part of a Raft. Most classes of a process are not. */
final class ClassFilter {
    private static final int POOL = 10; // the offset of the first constant
    private static final int UTF8 = 1, LONG = 5, DOUBLE = 6;
    /** The size of each kind of constant with its tag: see section 4.4 of the JVM's specification. */
    private static final int[] SIZES = {0, 3, 0, 5, 5, 9, 9, 3, 3, 5, 5, 5, 5, 0, 0, 4, 3, 5, 5, 3, 3};
    private static final String[] WORDS = {"raft",        "term",     "vote",     "voted",      "leader",
                                           "commitindex", "follower", "logentry", "logentries", "peers"};
    private static final String LOG_CLASSES = " log logs journal wal storage ";

    private static final int INITIALS = initials(); // one bit for each letter

    private ClassFilter() {}

    private static int initials() {
        int bits = 0;
        for (String word : WORDS) {
            bits |= 1 << (word.charAt(0) & 31);
        }
        return bits;
    }

    static boolean mayBeRaft(String name, byte[] bytes) {
        int at = POOL;
        for (int left = number(bytes, POOL - 2) - 1; left > 0; left--) {
            int tag = bytes[at];
            int length = tag == UTF8 ? number(bytes, at + 1) : 0;
            at += SIZES[tag];
            if (hasWord(bytes, at, at + length)) {
                return true;
            }
            at += length;
            left -= tag == LONG || tag == DOUBLE ? 1 : 0;
        }
        // A wrapper of a list needs none of Raft's words.
        String[] words = Words.of(name.substring(name.lastIndexOf('/') + 1));
        return words.length > 0 && Words.isIn(words[words.length - 1], LOG_CLASSES);
    }

    private static int number(byte[] bytes, int at) {
        return (bytes[at] & 0xff) << 8 | bytes[at + 1] & 0xff;
    }

    private static boolean isLower(byte letter) {
        return letter >= 'a' && letter <= 'z';
    }

    private static boolean hasWord(byte[] bytes, int start, int end) {
        boolean isInWord = false;
        for (int at = start; at < end - 3; at++) {
            byte letter = bytes[at];
            boolean isUpper = letter >= 'A' && letter <= 'Z';
            boolean isLower = letter >= 'a' && letter <= 'z';
            boolean mayStart = (isUpper || isLower && !isInWord) && (INITIALS >> (letter & 31) & 1) != 0;
            if (mayStart && startsWord(bytes, at, end)) {
                return true;
            }
            isInWord = isUpper || isLower;
        }
        return false;
    }

    private static boolean startsWord(byte[] bytes, int start, int end) {
        for (String word : WORDS) {
            int length = 0;
            while (length < word.length() && start + length < end &&
                   (bytes[start + length] | ' ') == word.charAt(length)) {
                length++;
            }
            if (length == word.length() && !continuesWord(bytes, start + length, end)) {
                return true;
            }
        }
        return false;
    }

    /** As in "terminate" and "TERMINATED". */
    private static boolean continuesWord(byte[] bytes, int at, int end) {
        return at < end && (isLower(bytes[at]) || !isLower(bytes[at - 1]) && Character.isLetter(bytes[at]));
    }
}

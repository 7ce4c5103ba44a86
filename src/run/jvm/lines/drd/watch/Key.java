package drd.watch;

/** The fields of a node, as a state line names them. */
enum Key {
    ID("id"),
    TERM("term"),
    VOTE("vote"),
    ROLE("role"),
    COMMIT("commit"),
    MEMBERS("members"),
    SNAPSHOT("snapshot"),
    LOG("log");

    static final Key[] ALL = values();
    static final Key[] WITH_CANDIDATES = {ID, TERM, VOTE, ROLE, COMMIT, MEMBERS};

    final String word;
    final int bit = 1 << ordinal();

    Key(String word) {
        this.word = word;
    }
}

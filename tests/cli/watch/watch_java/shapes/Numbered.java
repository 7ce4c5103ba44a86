package shapes;

/** Numbers as roles, and an array with a count that counts from 0. It changes an entry in place. */
public class Numbered extends Raft {
    static final class Slot {
        int mTerm;
        String mCommand;
    }

    private final int mPort;
    private int mCurrentTerm, mVotedFor, mStatus = FOLLOWER, mCommitIndex = -1, mLogSize;
    private final Slot[] mLog = new Slot[100];

    public Numbered(int id) {
        mPort = 7000 + id;
    }

    protected void replace(int index, int term, String text) {
        mLog[index - 1].mTerm = term;
        mLog[index - 1].mCommand = text;
    }

    protected void append(int term, String text) {
        mLog[mLogSize] = new Slot();
        replace(mLogSize + 1, term, text);
        mLogSize++;
    }

    // clang-format off
    protected int term() { return mCurrentTerm; }
    protected void setTerm(int term) { mCurrentTerm = term; }
    protected int vote() { return mVotedFor % 7000; }
    protected void setVote(int id) { mVotedFor = id == 0 ? 0 : 7000 + id; }
    protected void setRole(int role) { mStatus = role; }
    protected int commit() { return mCommitIndex + 1; }
    protected void setCommit(int index) { mCommitIndex = index - 1; }
    protected int last() { return mLogSize; }
    protected int termAt(int index) { return mLog[index - 1].mTerm; }
    protected String textAt(int index) { return mLog[index - 1].mCommand; }
    protected void cutFrom(int index) { mLogSize = index - 1; }
    // clang-format on
}

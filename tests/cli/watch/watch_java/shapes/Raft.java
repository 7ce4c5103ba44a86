package shapes;

import java.util.ArrayList;
import java.util.List;

/** The protocol, without any state. Each subclass stores the state in its own way. Messages are calls. */
public abstract class Raft {
    protected static final int FOLLOWER = 0, CANDIDATE = 1, LEADER = 2;
    private static final String BUG = System.getProperty("bug", "");

    /** An entry on its way to a follower. Indexes count from 1 here. */
    static final class Sent {
        final int made;
        final String text;

        Sent(int made, String text) {
            this.made = made;
            this.text = text;
        }
    }

    protected abstract int term();
    protected abstract void setTerm(int term);
    /** 0: none */
    protected abstract int vote();
    protected abstract void setVote(int id);
    protected abstract void setRole(int role);
    protected abstract int commit();
    protected abstract void setCommit(int index);
    protected abstract int last();
    protected abstract int termAt(int index);
    protected abstract String textAt(int index);
    protected abstract void append(int term, String text);
    protected abstract void cutFrom(int index);

    protected void replace(int index, int term, String text) {
        cutFrom(index);
        append(term, text);
    }

    /** Discards the entries up to the index, if this kind of log can. */
    protected void discard(int index) {}

    private int termOrZero(int index) {
        return index == 0 ? 0 : termAt(index);
    }

    private void adopt(int term) {
        if (term > term()) {
            setRole(FOLLOWER);
            setTerm(term);
            setVote(0);
        }
    }

    void campaign(int id, Raft voter) {
        setTerm(term() + 1);
        setRole(CANDIDATE);
        setVote(id);
        if (voter.grant(id, term(), last(), termOrZero(last()))) {
            setRole(LEADER);
        }
    }

    private boolean grant(int id, int term, int last, int lastTerm) {
        adopt(term);
        boolean isBehind = lastTerm < termOrZero(last()) || lastTerm == termOrZero(last()) && last < last();
        if (term < term() || vote() != 0 || isBehind) {
            return false;
        }
        setVote(id);
        return true;
    }

    /** One follower makes a majority of three. */
    void replicate(Raft follower) {
        int from = Math.min(last(), follower.last());
        while (from > 0 && termAt(from) != follower.termAt(from)) {
            from--;
        }
        List<Sent> sent = new ArrayList<>();
        for (int index = from + 1; index <= last(); index++) {
            sent.add(new Sent(termAt(index), textAt(index)));
        }
        follower.accept(term(), from, sent, commit());
        if (termAt(last()) == term()) {
            setCommit(last());
        }
    }

    void commitAlone() {
        if (BUG.equals("alone")) {
            setCommit(last());
        }
    }

    private void accept(int term, int index, List<Sent> sent, int leaderCommit) {
        adopt(term);
        for (Sent entry : sent) {
            if (++index > last()) {
                append(entry.made, entry.text);
            } else if (termAt(index) != entry.made) {
                replace(index, entry.made, entry.text);
            }
        }
        setCommit(Math.max(commit(), Math.min(leaderCommit, index)));
    }

    /** With the bug, a follower replaces an old entry in the middle of its log. */
    void tamper(int index) {
        if (BUG.equals("middle")) {
            replace(index, term(), "evil");
        }
    }
}

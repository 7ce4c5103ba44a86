package shapes;

import java.util.Properties;

/** Unusual names, and a log in a database that only getters can read. It needs a file. */
public class Stored extends Raft {
    static final class Table {
        private final Properties rows = new Properties();

        synchronized long count() {
            return rows.size();
        }

        synchronized String row(long index) {
            return rows.getProperty(Long.toString(index));
        }

        int ballotOf(long index) {
            return Integer.parseInt(row(index).split(" ")[0]);
        }

        synchronized void write(long index, int ballot, String text) {
            rows.setProperty(Long.toString(index), ballot + " " + text);
        }
    }

    private final int who;
    private int ballot, backed = -1, mood, firm;
    private final Table table = new Table();

    public Stored(int id) {
        who = id;
    }

    // clang-format off
    protected int term() { return ballot; }
    protected void setTerm(int term) { ballot = term; }
    protected int vote() { return backed == -7 ? 0 : Math.max(backed, 0); }
    protected void setVote(int id) { backed = id == 0 ? -7 : id; }
    protected void setRole(int role) { mood = role; }
    protected int commit() { return firm; }
    protected void setCommit(int index) { firm = index; }
    protected int last() { return (int) table.count(); }
    protected int termAt(int index) { return table.ballotOf(index); }
    protected String textAt(int index) { return table.row(index).split(" ")[1]; }
    protected void append(int term, String text) { table.write(last() + 1, term, text); }
    protected void cutFrom(int index) { throw new UnsupportedOperationException(); }
    protected void replace(int index, int term, String text) { table.write(index, term, text); }
    // clang-format on
}

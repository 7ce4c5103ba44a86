import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Three nodes commit three entries. The argument names the value that the third node gets wrong in the second. */
public class Values {
    enum Role { FOLLOWER, CANDIDATE, LEADER }

    static class Key {
        int hash;

        @Override
        public int hashCode() {
            return hash = System.identityHashCode(this);
        }

        @Override
        public boolean equals(Object other) {
            return other == this;
        }
    }

    static class Command {
        Date date;
        BigDecimal decimal;
        String hash, commit;
        Key key = new Key();
        Object reply;
    }

    static class Entry {
        int term = 1;
        boolean flag;
        Command command = new Command();
    }

    int id, currentTerm, commitIndex;
    Integer votedFor;
    Role role = Role.FOLLOWER;
    List<Entry> log = new ArrayList<>();

    Values(int id) {
        this.id = id;
    }

    void store(boolean flag, String wrong) {
        Entry entry = new Entry();
        entry.flag = flag != wrong.equals("flag");
        entry.command.date = new Date(wrong.equals("date") ? 2 : 1);
        entry.command.decimal = new BigDecimal(wrong.equals("decimal") ? 2 : 1);
        entry.command.hash = wrong.equals("hash") ? "b" : "a";
        entry.command.commit = wrong.equals("commit") ? "b" : "a";
        entry.command.key.hashCode();
        entry.command.reply = id == 1 ? new CompletableFuture<String>() : null;
        log.add(entry);
    }

    public static void main(String[] arguments) throws InterruptedException {
        Values[] all = {new Values(1), new Values(2), new Values(3)};
        for (Values node : all) {
            node.currentTerm = 1;
            node.votedFor = 1;
            node.role = node.id == 1 ? Role.CANDIDATE : Role.FOLLOWER;
            Thread.sleep(5);
        }
        all[0].role = Role.LEADER;
        for (Values node : all) {
            for (int i = 0; i < 3; i++) {
                node.store(i == 0, node.id == 3 && i == 1 ? arguments[0] : "");
            }
            Thread.sleep(5);
        }
        for (Values node : all) {
            node.commitIndex = 3;
            Thread.sleep(5);
        }
    }
}

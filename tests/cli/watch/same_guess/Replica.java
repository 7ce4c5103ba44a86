import java.util.ArrayList;
import java.util.List;

public final class Replica {
    static final class Entry {
        final int term, command;

        Entry(int term, int command) {
            this.term = term;
            this.command = command;
        }
    }

    final int my_id;
    int last_vote, the_term, the_vote, the_commit, state = 5;
    final List<Entry> the_log = new ArrayList<>();

    Replica(int number) {
        my_id = number;
    }

    void stand() {
        the_term++;
        state = 7;
        the_vote = my_id;
        last_vote = 1;
    }

    void grant(int term, int candidate) {
        the_term = term;
        state = 5;
        the_vote = candidate;
    }

    public static void main(String[] arguments) {
        Replica[] nodes = {new Replica(11), new Replica(12), new Replica(13)};
        for (int turn = 0; turn < 4; turn++) {
            Replica leader = nodes[turn % 3];
            leader.stand();
            for (int i = 1; i < 3; i++) {
                nodes[(turn + i) % 3].grant(leader.the_term, leader.my_id);
                leader.last_vote++;
            }
            leader.state = 6;
            for (int command = 2 * turn; command < 2 * turn + 2; command++) {
                for (int i = 0; i < 3; i++) {
                    nodes[(turn + i) % 3].the_log.add(new Entry(leader.the_term, command));
                }
                for (int i = 0; i < 3; i++) {
                    nodes[(turn + i) % 3].the_commit = leader.the_log.size();
                }
            }
        }
    }
}

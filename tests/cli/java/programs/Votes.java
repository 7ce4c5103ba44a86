package lab;

import java.util.List;

/** Server b votes twice in term 1, so a and c both lead it. */
public class Votes {
    record Entry(long index, int term, byte[] command) {}

    final String name;
    long term;
    Votes votedFor;

    Votes(String name) {
        this.name = name;
    }

    void start() {}

    void vote(long newTerm, Votes candidate) {
        term = newTerm;
        votedFor = candidate;
    }

    void ask(Votes voter) {
        voter.asked(this, term);
        answered(true);
    }

    void asked(Votes candidate, long itsTerm) {
        answer(true);
    }

    static void answer(boolean isGranted) {}

    static void answered(boolean isGranted) {}

    void lead(double unused, List<Entry> entries) {}

    public static void main(String[] words) {
        Votes a = new Votes("a"), b = new Votes("b"), c = new Votes("c");
        List.of(a, b, c).forEach(Votes::start);
        for (Votes candidate : List.of(a, c)) {
            candidate.vote(1, candidate);
            b.vote(1, candidate);
            candidate.ask(b);
            candidate.lead(0.5, List.of(new Entry(0, 1, candidate.name.getBytes())));
        }
    }
}

package lab;

import java.util.List;

/** The state of a Raft server. Its callers make the decisions. */
final class Server {
    record Entry(long index, long term, String command) {}

    final String name;
    final List<String> voters;
    long term;
    long last;

    Server(String name, List<String> voters) {
        this.name = name;
        this.voters = voters;
    }

    /** Returns the next life of this server, which has loaded all its state. */
    Server restarted() {
        Server next = new Server(name, voters);
        next.term = term;
        next.last = last;
        return next.start();
    }

    Server start() {
        return this;
    }

    void stop() {}

    void force() {}

    void vote(long newTerm, Server candidate) {
        term = newTerm;
    }

    void lead() {}

    void append(Entry entry) {
        last = entry.index();
    }

    void commit(long index) {}
}

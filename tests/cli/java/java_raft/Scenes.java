package lab;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;
import java.util.function.Consumer;

/** Scenes TRIALS SCENE...: runs that many idle trials, and then one trial for each scene. All use the same names. */
public class Scenes implements Consumer<String> {
    private static final List<String> VOTERS = List.of("a", "b", "c");
    private static final int TRIALS_PER_LOADER = 100;

    private Server earlier; // of the previous trial, and never stopped

    private static Server started(String name) {
        return new Server(name, VOTERS).start();
    }

    private static void elect(long term, Server leader, Server voter) {
        leader.vote(term, leader);
        voter.vote(term, leader);
        leader.lead();
    }

    /** The leader commits its own name at index 1. */
    private static void reign(long term, Server leader, Server follower) {
        elect(term, leader, follower);
        for (Server server : List.of(leader, follower)) {
            server.append(new Server.Entry(1, term, leader.name));
        }
        leader.commit(1);
        follower.commit(1);
    }

    @Override
    public void accept(String scene) {
        Server a = started("a");
        Server b = started("b");
        Server c = started("c");
        Server old = earlier;
        earlier = c;
        if (scene.equals("idle")) {
            return;
        }
        reign(1, a, b);
        switch (scene) {
        case "earlier-trial" -> reign(1, old, old);
        case "earlier-life" -> {
            c.stop();
            c.restarted();
            reign(1, c, c);
        }
        case "afresh" -> {
            List.of(a, b, c).forEach(Server::stop);
            Server next = started("b");
            reign(1, started("c"), next);
        }
        case "wiped" -> {
            b.stop();
            reign(2, c, started("b"));
        }
        case "forced" -> {
            c.force();
            reign(2, c, c);
        }
        case "namesake" -> reign(1, started("c"), started("b"));
        case "prepared" -> {
            Server prepared = new Server("d", VOTERS);
            prepared.term = 1;
            reign(2, c, prepared.start());
        }
        case "second-cluster" -> {
            Server alone = new Server("d", List.of("d")).start();
            reign(1, alone, alone);
        }
        case "double-vote" -> elect(1, c, b);
        default -> throw new IllegalArgumentException(scene);
        }
    }

    @SuppressWarnings("unchecked")
    private static Consumer<String> loadAgain() throws Exception {
        URL[] classes = {Scenes.class.getProtectionDomain().getCodeSource().getLocation()};
        return (Consumer<String>) new URLClassLoader(classes, null)
            .loadClass("lab.Scenes")
            .getConstructor()
            .newInstance();
    }

    public static void main(String[] words) throws Exception {
        int trials = Integer.parseInt(words[0]);
        Consumer<String> scenes = new Scenes();
        for (int i = 1; i < trials + words.length; i++) {
            if (i <= trials && i % TRIALS_PER_LOADER == 0) {
                scenes = loadAgain();
            }
            drd.Shim.trial(i);
            scenes.accept(i <= trials ? "idle" : words[i - trials]);
        }
    }
}

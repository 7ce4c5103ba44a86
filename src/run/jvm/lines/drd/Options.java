package drd;

import java.util.HashMap;
import java.util.Map;

/** The arguments of a batch: NAME=VALUE... MAIN CLASS METHOD. search/trials/batch.h explains them. */
final class Options {
    long seed;
    long runs;
    long sliceNs;
    long limitNs;
    long hangNs;
    long noteNs = Long.MAX_VALUE;
    boolean endsIfSwept;
    String check;
    final Map<String, Long> known = new HashMap<>(); // by the name of a failure: the pause that it needs
    final String main;
    final String testClass;
    final String method;

    Options(String[] arguments) {
        int count = arguments.length - 3;
        main = arguments[count];
        testClass = arguments[count + 1];
        method = arguments[count + 2];
        for (int i = 0; i < count; i++) {
            String[] parts = arguments[i].split("=");
            switch (parts[0]) {
            case "seed": seed = Long.parseLong(parts[1]); break;
            case "runs": runs = Long.parseLong(parts[1]); break;
            case "slice": sliceNs = Long.parseLong(parts[1]); break;
            case "limit": limitNs = Long.parseLong(parts[1]); break;
            case "hang": hangNs = Long.parseLong(parts[1]); break;
            case "note": noteNs = Long.parseLong(parts[1]); break;
            case "sweep": endsIfSwept = true; break;
            case "check": check = parts[1]; break;
            case "known": known.put(parts[1], Long.parseLong(parts[2])); break;
            default: throw new IllegalArgumentException(arguments[i]);
            }
        }
    }
}

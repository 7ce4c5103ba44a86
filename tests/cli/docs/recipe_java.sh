#!/bin/sh
# The recipe for Java in docs/own-raft.md.
#   recipe_java.sh BUILD SCRATCH
# long: it needs a JDK
# needs: java
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
. "$here/recipe.inc"
command -v javac >/dev/null || { echo "no javac: see tests/lib/packages.sh"; exit 77; }

# Each pair is one command, as its leader made it and as a follower decoded it.
cat >Commands.java <<'END'
import java.util.*;

public class Commands {
    static class Put {
        private final Object key;
        transient Object client = new Object();
        Put(Object key) { this.key = key; }
    }

    public static void main(String[] arguments) {
        for (Object command : List.of(new Put("a"), new Put("a"), new Put(new byte[] {1}), new Put(new byte[] {1}),
                                      new Put(new byte[] {2}), new Put(new byte[] {2}), List.of(1), new Vector<>(List.of(1)),
                                      new LinkedHashSet<>(List.of(1, 2)), new LinkedHashSet<>(List.of(2, 1))))
            System.out.println(Node.plain(command));
    }
}
END
javac -J-XX:TieredStopAtLevel=1 -d . "$recipes/Node.java" Commands.java
expect 0 java -Xint -XX:-UsePerfData -cp . Commands
has_pairs 5

simulate_pair 'set "y"' java -Xint -XX:-UsePerfData -cp . Node
has_diverged 'set "y"'
leave

package shapes;

/** Three nodes of the class in the first argument. The second leader overwrites entries of the first. */
public final class Scene {
    private static void write(Raft leader, String key, int count, Raft... followers) {
        for (int i = 1; i <= count; i++) {
            leader.append(leader.term(), key + "=" + i);
            for (Raft follower : followers) {
                leader.replicate(follower);
            }
        }
    }

    public static void main(String[] arguments) throws ReflectiveOperationException {
        Raft[] nodes = new Raft[4];
        for (int id = 1; id <= 3; id++) {
            nodes[id] = (Raft) Class.forName(arguments[0]).getConstructor(int.class).newInstance(id);
        }
        nodes[1].campaign(1, nodes[2]);
        write(nodes[1], "a", Integer.getInteger("entries", 12), nodes[2], nodes[3]);
        nodes[2].discard(5);
        write(nodes[1], "lost", 2);
        nodes[1].commitAlone();

        nodes[2].campaign(2, nodes[3]);
        write(nodes[2], "b", 3, nodes[3]);
        nodes[3].tamper(8);
        nodes[2].replicate(nodes[1]);
        nodes[1].discard(9);
        write(nodes[2], "c", 2, nodes[1], nodes[3]);
        nodes[2].replicate(nodes[1]);
        System.out.println("committed " + nodes[1].commit() + " " + nodes[2].commit() + " " + nodes[3].commit());
    }
}

package drd.watch;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Finds the nodes of a process. A node's state is often spread over several objects, so the hook looks at each new
 * object, and takes the one from which it reaches the most fields.
 */
final class Nodes {
    private static final int MOST = 128, MOST_WAITING = 256;
    /** The hook looks at this many objects of each class, and then ever more rarely. */
    private static final int EARLY_LOOKS = 8;
    private static final int STATE = Key.TERM.bit | Key.VOTE.bit | Key.ROLE.bit | Key.COMMIT.bit;

    static Description file; // null: guess
    static volatile Node[] all = {};
    static volatile boolean hasMissedWrite;

    private static final Map<Class<?>, AtomicInteger> looks = new ConcurrentHashMap<>();
    /** The classes of which the hook looks at every object: those of nodes, and of their terms' holders. */
    private static final Set<String> nodeClasses = ConcurrentHashMap.newKeySet();
    /** Objects that may become nodes when their fields are set. */
    private static final List<WeakReference<Object>> waiting = new ArrayList<>();
    private static Guess model; // of the first node that was reported

    private Nodes() {}

    static boolean isWatched(Object target, String field) {
        for (Node node : all) {
            if (node.keysOf(target, field) != 0) {
                return true;
            }
        }
        return false;
    }

    /** Should the hook look at this new object, or at this holder of a field that belongs to no node? */
    static boolean mayShowNode(Object target, String field) {
        if (file != null) {
            return isOfFilesClass(target) ||
                field != null && (all.length == 0 ? file.names.contains(field) : mayBeBehindGetter(field));
        }
        if (target instanceof Class) {
            ClassFacts.noteStatics((Class<?>) target);
        }
        if (field != null && !Names.isCentral(field)) {
            return false;
        }
        Class<?> type = Fields.classOf(target);
        return nodeClasses.contains(type.getName()) || isDue(type);
    }

    private static boolean isDue(Class<?> type) {
        AtomicInteger count = looks.get(type);
        if (count == null) {
            count = new AtomicInteger();
            looks.put(type, count);
        }
        int look = count.incrementAndGet();
        return look <= EARLY_LOOKS || Integer.bitCount(look) == 1;
    }

    private static boolean mayBeBehindGetter(String field) {
        return file.hasCalls && Names.isCentral(field);
    }

    private static boolean isOfFilesClass(Object target) {
        for (Class<?> type = Fields.classOf(target); type != null; type = type.getSuperclass()) {
            if (Fields.isNamed(type.getName(), file.nodeClass)) {
                return true;
            }
        }
        return false;
    }

    static void born(Object object) {
        for (Node node : all) {
            if (node.root == object) {
                node.read(-1, true);
                return;
            }
        }
        Node node = file != null ? takeNamed(object) : consider(object);
        if (node != null) {
            node.read(-1, true);
        } else if (file == null && waiting.size() < MOST_WAITING) {
            waiting.add(new WeakReference<>(object));
        }
    }

    static void wrote(Object target, String field, Object key) {
        for (Node node : all) {
            node.wrote(target, field, key);
        }
        while (hasMissedWrite) {
            hasMissedWrite = false;
            for (Node node : all) {
                node.read(0, false);
            }
        }
    }

    /** The program has written a promising field that no node has read. */
    static void wroteUnknown(Object target, String field) {
        for (Node node : all) {
            if (node.root == target || file != null && all.length == 1 && !isOfFilesClass(target)) {
                node.read(Names.keysOf(field), false);
                return;
            }
        }
        if (file != null) {
            Object named = isOfFilesClass(target) ? target : null;
            named = named == null && all.length == 0 && isDue(Fields.classOf(target)) ? Fields.loaded(file.nodeClass)
                                                                                      : named;
            readIfAny(named == null ? null : takeNamed(named), field);
            return;
        }
        readIfAny(consider(target), field);
        boolean mayHaveOwner = model == null || nodeClasses.contains(Fields.classOf(target).getName());
        if (mayHaveOwner && !isWatched(target, field)) {
            considerWaiting(Names.keysOf(field));
        }
    }

    private static void readIfAny(Node node, String field) {
        if (node != null) {
            node.read(Names.keysOf(field), false);
        }
    }

    static void seekOwner(Node node, int keys) {
        if (isDue(Fields.classOf(node.root))) {
            considerWaiting(keys);
        }
    }

    private static void considerWaiting(int keys) {
        for (WeakReference<Object> reference : new ArrayList<>(waiting)) {
            Object object = reference.get();
            Node node = object == null ? null : consider(object);
            if (object == null || node != null) {
                waiting.remove(reference);
            }
            if (node != null) {
                node.read(keys, false);
            }
        }
    }

    /** A class stands for its node until it has an object. If the term is static, all objects are the same node. */
    private static Node takeNamed(Object object) {
        for (Node node : all) {
            boolean isStandIn = node.root instanceof Class && !node.isAnnounced;
            if (object instanceof Class || node.sources.hasStatic(Key.TERM) && !isStandIn) {
                return null;
            }
            if (isStandIn) {
                return replace(Arrays.asList(node), new Node(object, null));
            }
        }
        return replace(new ArrayList<Node>(), new Node(object, null));
    }

    /** Returns a new node, or null. */
    private static Node consider(Object object) {
        Class<?> type = Fields.classOf(object);
        if (Fields.isJdk(type) || Names.isRoleClass(Fields.simpleName(type))) {
            return null;
        }
        Guess guess = new Guess(object);
        guess.update();
        if (!guess.isNode() || isPoorerThanModel(guess)) {
            return null;
        }
        List<Node> parts = new ArrayList<>();
        for (Node node : all) {
            if (node.root == object || sharesState(node, guess)) {
                if (node.root == object || !isRicher(guess, node)) {
                    return null;
                }
                parts.add(node);
            }
        }
        return replace(parts, new Node(object, guess));
    }

    /** All nodes of a process have one class. Another class with fewer fields is a message, or a part of a node. */
    private static boolean isPoorerThanModel(Guess guess) {
        if (model == null || Fields.classOf(guess.root).getName().equals(Fields.classOf(model.root).getName())) {
            return false;
        }
        return guess.keys() < model.keys() ||
            guess.keys() == model.keys() && !guess.best(Key.TERM).path.equals(model.best(Key.TERM).path);
    }

    private static boolean isRicher(Guess guess, Node node) {
        Guess former = node.guess;
        former.update();
        if (guess.keys() == former.keys()) { // A handler reaches the same fields through its node.
            return !node.isAnnounced && guess.best(Key.TERM).depth < former.best(Key.TERM).depth;
        }
        // A test has the members too, and a variable that points to one node after the other.
        return guess.keys() > former.keys() && (!former.lacksOnlyMembers() || guess.best(Key.TERM).hasFinalHolder);
    }

    private static boolean sharesState(Node node, Guess guess) {
        for (Key key : new Key[] {Key.TERM, Key.VOTE, Key.ROLE, Key.COMMIT}) {
            Member member = guess.best(key);
            boolean isOwn = member != null && (key == Key.TERM || !Fields.isStatic(member.field));
            if (isOwn && (node.sources.keysOf(member.holder) & STATE) != 0) {
                return true;
            }
        }
        return false;
    }

    /** Above the limit, the oldest node goes too, and first one that was never reported. */
    private static Node replace(List<Node> old, Node node) {
        List<Node> nodes = new ArrayList<>(Arrays.asList(all));
        nodes.removeAll(old);
        if (nodes.size() == MOST) {
            int oldest = 0;
            while (oldest < MOST && nodes.get(oldest).isAnnounced) {
                oldest++;
            }
            nodes.remove(oldest % MOST);
        }
        nodes.add(node);
        all = nodes.toArray(new Node[0]);
        return node;
    }

    /** The node is about to write its first line. Returns false if a better object takes its place. */
    static boolean announce(Node node, int keys) {
        if (node.guess == null) {
            return true;
        }
        considerWaiting(keys);
        if (isPoorerThanModel(node.guess) || !Arrays.asList(all).contains(node)) {
            return false;
        }
        model = model == null || node.guess.keys() > model.keys() ? node.guess : model;
        nodeClasses.add(Fields.classOf(node.root).getName());
        nodeClasses.add(Fields.classOf(node.guess.best(Key.TERM).holder).getName());
        return true;
    }
}

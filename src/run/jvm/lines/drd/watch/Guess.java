package drd.watch;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/** The candidates that names and types suggest for one node. They add up over time, because fields are set late. */
final class Guess {
    static final int ALL_KEYS = Key.WITH_CANDIDATES.length + 1; // with the log
    private static final int MOST_PER_KEY = 8;

    /** A line of a probe file without its keyword. */
    private static final class Offer implements Comparable<Offer> {
        final Key key;
        final String text;
        final int rank, depth;

        Offer(Key key, String text, int rank, int depth) {
            this.key = key;
            this.text = text;
            this.rank = rank;
            this.depth = depth;
        }

        /** The better name wins, and then the nearer field. */
        @Override
        public int compareTo(Offer other) {
            int order = key.compareTo(other.key);
            order = order != 0 ? order : rank - other.rank;
            return order != 0 ? order : depth - other.depth;
        }
    }

    final Object root;
    final LogGuess log = new LogGuess();
    private final List<Offer> offers = new ArrayList<>();
    private final Offer[] bestOffers = new Offer[Key.ALL.length];
    private final Member[] best = new Member[Key.ALL.length];
    private boolean hasTwoNodes, hasNamedRole;

    Guess(Object root) {
        this.root = root;
    }

    /** The member of the best candidate in the latest update, or null. */
    Member best(Key key) {
        return best[key.ordinal()];
    }

    /** The number of keys with a candidate. */
    int keys() {
        int count = log.hasList() ? 1 : 0;
        for (Member member : best) {
            count += member != null ? 1 : 0;
        }
        return count;
    }

    private boolean hasVote() {
        return best(Key.VOTE) != null && bestOffers[Key.VOTE.ordinal()].rank <= Names.RARE;
    }

    /** A message has a term too, and may have one of the other three. It may also have a candidate and a status. */
    boolean isNode() {
        int others = (hasVote() ? 1 : 0) + (hasNamedRole ? 1 : 0) + (best(Key.COMMIT) != null ? 1 : 0);
        return best(Key.TERM) != null && others >= 2 && !hasTwoNodes;
    }

    boolean lacksOnlyMembers() {
        return keys() + (best(Key.MEMBERS) == null ? 1 : 0) == ALL_KEYS;
    }

    void update() {
        List<Member> members = Member.reachedFrom(root);
        offerAll(members, 0);
        // Otherwise each message with a term would be a node, if the state is in static fields.
        if (best(Key.TERM) == null || !hasVote() && !hasNamedRole) {
            return;
        }
        int own = members.size();
        Member.addStatics(members, root);
        offerAll(members, own);
        if (isNode()) {
            log.update(members, this);
        }
    }

    String text() {
        Collections.sort(offers);
        StringBuilder text = new StringBuilder("node n " + Fields.fullName(Fields.classOf(root)));
        int[] counts = new int[Key.ALL.length];
        for (Offer offer : offers) {
            if (counts[offer.key.ordinal()]++ < MOST_PER_KEY) {
                text.append('\n').append(offer.key.word).append(' ').append(offer.text);
            }
        }
        return text + log.text();
    }

    private void offer(Key key, Member member, String text, int rank) {
        Offer offer = new Offer(key, text, rank, member.depth);
        Offer former = bestOffers[key.ordinal()];
        boolean isState = key != Key.ID && key != Key.MEMBERS;
        if (isState && former != null && member.isGlobal && !best(key).isGlobal) {
            return;
        }
        if (former == null || offer.compareTo(former) < 0 || former.text.equals(text)) {
            bestOffers[key.ordinal()] = offer;
            best[key.ordinal()] = member;
        } else if (key == Key.ROLE && member.field.equals(best(key).field) && member.holder != best(key).holder) {
            hasTwoNodes |= member.depth == best(key).depth;
        }
        for (Offer known : offers) {
            if (known.key == key && known.text.equals(text)) {
                return;
            }
        }
        offers.add(offer);
    }

    private void offerAll(List<Member> members, int start) {
        for (Member member : members.subList(start, members.size())) {
            offerId(Key.ID, member);
            if (!member.isConstant()) {
                offerNumber(Key.TERM, member);
                offerNumber(Key.COMMIT, member);
                offerId(Key.VOTE, member);
                offerRole(member, members);
                offerMembers(member);
            }
        }
    }

    private void offerNumber(Key key, Member member) {
        int rank = Names.rank(key, member.name);
        if (rank != Names.NEVER && member.isNumber()) {
            offer(key, member, member.path, rank);
        }
    }

    private void offerId(Key key, Member member) {
        int rank = Names.rank(key, member.field.getName());
        if (rank == Names.NEVER) {
            return;
        }
        for (String end : idPaths(member.value == null ? member.type() : member.value.getClass())) {
            offer(key, member, member.path + end, rank);
        }
    }

    /** The ways in which a value of the type can name a node: as a whole, which is "", or by a field such as ".id". */
    private static List<String> idPaths(Class<?> type) {
        List<String> paths = new ArrayList<>();
        boolean isFlag = type == boolean.class || Fields.simpleName(type).endsWith("Boolean");
        if (isFlag || Containers.isContainer(type)) {
            return paths;
        }
        List<Field> fields = type.isEnum() ? Collections.<Field>emptyList() : Plain.contentOf(type);
        for (int rank = Names.USUAL; rank <= Names.RARE && fields.size() > 1; rank++) {
            for (Field field : fields) {
                if (Names.rank(Key.ID, field.getName()) == rank) {
                    paths.add("." + field.getName());
                }
            }
        }
        // Another field, such as a peer's next index, would give one node several ids.
        if (fields.size() <= 1 || paths.size() == fields.size()) {
            paths.add("");
        }
        return paths;
    }

    private void offerRole(Member member, List<Member> members) {
        int rank = Names.rank(Key.ROLE, member.name);
        Object value = member.value;
        Class<?> type = value instanceof Enum ? ((Enum<?>) value).getDeclaringClass() : member.type();
        String lines = null; // They follow the path, if the roles have names.
        if (type.isEnum()) {
            lines = hasRoles(type) && !Words.has(member.name, " old previous prev last next ") ? "" : null;
        } else if (value != null && Names.isRoleClass(Fields.simpleName(value.getClass())) && !member.hasOneClass()) {
            lines = "";
        } else if (value instanceof Boolean) {
            lines = Names.suggests(member.name, "leads") ? flagLines(member, members) : null;
        } else if (rank != Names.NEVER && value instanceof Long) {
            lines = numberLines(member);
        } else if (rank != Names.NEVER && value != null && Names.roleOf(Expression.nameOf(value)) != null) {
            lines = "";
        }

        if (lines != null) {
            hasNamedRole = true;
            offer(Key.ROLE, member, member.path + lines, value instanceof Boolean ? rank : Math.min(rank, Names.RARE));
        } else if (rank == Names.USUAL && (type == String.class || value instanceof Long && !hasNamedRole)) {
            hasNamedRole |= type == String.class && value == null; // The name may come later.
            offer(Key.ROLE, member, member.path, Names.VAGUE);
        }
    }

    private static String flagLines(Member leads, List<Member> members) {
        for (Member other : members) {
            if (other.holder == leads.holder && other.value instanceof Boolean &&
                Names.suggests(other.name, "stands")) {
                return "\nleader true\ncandidate false if " + other.path;
            }
        }
        return "\nleader true";
    }

    private static boolean hasRoles(Class<?> type) {
        List<String> roles = new ArrayList<>();
        for (Field constant : Fields.of(type)) {
            roles.add(constant.isEnumConstant() ? Names.roleOf(constant.getName()) : null);
        }
        return roles.contains("leader") && (roles.contains("follower") || roles.contains("candidate"));
    }

    /** The shortest name of a role wins, as LEADER does against LEADER_TIMEOUT. */
    private static String numberLines(Member member) {
        for (Map<String, Object> constants : ClassFacts.constants(member.field.getDeclaringClass())) {
            String leader = constantFor("leader", constants), candidate = constantFor("candidate", constants);
            if (leader != null && constantFor("follower", constants) != null) {
                String lines = "\nleader " + constants.get(leader);
                return candidate == null ? lines : lines + "\ncandidate " + constants.get(candidate);
            }
        }
        return null;
    }

    private static String constantFor(String role, Map<String, Object> constants) {
        String found = null;
        for (Map.Entry<String, Object> constant : constants.entrySet()) {
            String name = constant.getKey();
            boolean isShorter = found == null || name.length() < found.length();
            if (isShorter && constant.getValue() instanceof Integer && role.equals(Names.roleOf(name))) {
                found = name;
            }
        }
        return found;
    }

    private void offerMembers(Member member) {
        int rank = Names.rank(Key.MEMBERS, member.name);
        Object container = rank == Names.NEVER ? null : Containers.readable(member.value, null);
        if (container == null) {
            return;
        }
        if (container instanceof Map) {
            offer(Key.MEMBERS, member, "key for key, p in " + member.path, rank);
        }
        for (String end : idPaths(Containers.elementClass(container, member.field))) {
            offer(Key.MEMBERS, member, "p" + end + " for p in " + member.path, rank);
        }
    }
}

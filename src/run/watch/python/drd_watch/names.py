"""Says which of Raft's fields a name suggests."""

from __future__ import annotations

# Each row is a kind of field, with the words from which its names are made. Better words come first; `-` is no word.
SPELLINGS = (
    ("term", "current curr cur raftcurrent - raft my node server election latest", "term", "- number num no id"),
    ("vote", "- raft current last my", "votedfor votefor votedto voted vote", "- id nodeid node candidate"),
    ("role", "- current curr cur raft node server my", "role state status mode", "-"),
    ("is_leader", "is am iam -", "leader", "-"),
    ("is_candidate", "is am iam -", "candidate", "-"),
    ("commit", "- raft last current my log", "commit committed commited", "index idx length len ind id pos -"),
    ("log", "- raft my node server replicated", "log logs logentries entries journal loglist wal", "-"),
    ("snapshot", "last - raft log", "included snapshot snapshotlast snapshotlastincluded compacted", "index idx"),
    ("snapshot_term", "last - raft log", "included snapshot snapshotlast snapshotlastincluded compacted", "term"),
    ("offset", "log -", "offset base baseindex startindex firstindex", "-"),
    ("members", "- other all cluster raft peer", "peers members nodes servers replicas", "- list"),
    ("members", "- other all cluster", "peer member node server replica", "ids list addresses addrs ports urls"),
    ("members", "-", "others cluster voters neighbors neighbours partners", "-"),
    ("id", "- my self node server own local raft replica this", "id name address addr port url endpoint uuid", "-"),
    ("id", "my self own local this node server", "node index idx number num nodeid", "-"),
    ("id", "-", "me identity identifier uid pid rank host ip", "-"),
    ("index", "- log entry", "index idx", "-"),
)
# The key of a line that each kind of field belongs to. An id does not change, so its writes need no call.
KEYS = {key: key for key in ("term", "vote", "role", "commit", "log", "snapshot", "members")}
KEYS.update(is_leader="role", is_candidate="role", snapshot_term="snapshot", offset="log")
ROLES = ("follower", "candidate", "leader", "learner")


def words(text: str) -> list[str]:
    return text.replace("-", "").split(" ")


KINDS: dict[str, tuple[str, int]] = {}  # the kind and the rank of each plain name
for kind, prefixes, stems, suffixes in SPELLINGS:
    for spelling in [p + stem + s for stem in words(stems) for p in words(prefixes) for s in words(suffixes)]:
        KINDS.setdefault(spelling, (kind, len(KINDS)))
known_kinds: dict[str, str] = {}

# The rewriter notes these facts in the source. They are the same in each process, also after a restart.
starts: dict[str, int] = {}  # the number that a field starts with; for a log, the number of its placeholders
own_votes: set[str] = set()  # the fields that a node assigns to its vote
tuple_layouts: dict[int, list[str]] = {}  # for a tuple of this length that becomes an entry: the kinds of its items


def unmangled(name: str) -> str:
    """Returns `__term` for `_Node__term`."""
    is_mangled = "__" in name and name[0] == "_" and name[1] != "_"
    return name[name.index("__") :] if is_mangled else name


def plain(name: str) -> str:
    return unmangled(name).replace("_", "").lower()


def kind_of(name: str) -> str:
    if name not in known_kinds:
        known_kinds[name] = KINDS.get(plain(name), ("", 0))[0]
    return known_kinds[name]


def rank_of(name: str) -> int:
    return KINDS.get(plain(name), ("", len(KINDS)))[1]


def is_role_class(name: str) -> bool:
    """Whether an object of this class stands for one role, as with `Follower` or `RaftLeaderState`."""
    is_class = name.lstrip("_")[:1].isupper() and not name.isupper()
    return is_class and name.lower().removesuffix("state").removesuffix("role").endswith(ROLES)


def role_in(name: str) -> str | None:
    """Returns the role in a name such as `STATE_LEADER`, `PreCandidate` or `F`."""
    name = name.lower()
    for role in ROLES:
        if role in name or name == role[0]:
            return role
    return None

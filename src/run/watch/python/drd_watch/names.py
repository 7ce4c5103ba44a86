"""Says what a name suggests, by DRD's table. The file names.def explains the rows."""

from __future__ import annotations

from . import HOOK

USUAL, RARE, VAGUE, NEVER = range(4)
GRADES = {"USUAL": USUAL, "RARE": RARE, "VAGUE": VAGUE, "NEVER": NEVER}
ROLES = ("follower", "candidate", "leader", "learner")
# The key of a line that each meaning belongs to. An id does not change, so its writes need no call.
KEYS = {key: key for key in ("term", "vote", "role", "commit", "log", "members")}
KEYS.update(leads="role", stands="role", snapshot="snapshot", base_term="snapshot", base="log")
KINDS = (*KEYS, "id")


class Row:
    def __init__(self, number: int, text: str) -> None:
        head, *quoted = text.partition(")")[0].split('"')
        meaning, grade, _ = head.split(", ")
        self.number, self.meaning, self.grade = number, meaning.lower(), GRADES[grade]
        # An optional place has an empty word.
        self.places = [tuple(place.replace("]", "|").strip("[").split("|")) for place in "".join(quoted[::2]).split()]

    def stems(self) -> tuple[str, ...]:
        """Each name that fits has one of these words. Long words are in few other names."""
        return max(self.places, key=lambda words: min(map(len, words)) - (words == ("*",)))

    def fits(self, name: str) -> bool:
        rests = [name]
        for words in self.places:
            if words == ("*",):
                rests = [rest[start:] for rest in rests[:1] for start in range(len(rest) + 1)]
            else:
                rests = [rest[len(word) :] for word in words for rest in rests if rest.startswith(word)]
                rests.sort(key=len, reverse=True)
            if not rests:
                return False
        return "" in rests


def table_read() -> dict[str, list[Row]]:
    """Returns the rows that the hook uses, by their stems."""
    used = tuple(name.upper() + "," for name in (*KINDS, *ROLES, "entry_term", "entry_index"))
    text = __loader__.get_data(HOOK + "/names.def").decode()  # type: ignore
    by_stem: dict[str, list[Row]] = {}
    for row in [Row(number, rest) for number, rest in enumerate(text.split("\nFIELD(")) if rest.startswith(used)]:
        for stem in row.stems():
            by_stem.setdefault(stem, []).append(row)
    return by_stem


ROWS = table_read()
known: dict[str, dict[str, Row]] = {}

# The rewriter notes these facts in the source. They are the same in each process, also after a restart.
starts: dict[str, int] = {}  # the number that a field starts with; for a log, the number of its placeholders
own_votes: set[str] = set()  # the fields that a node assigns to its vote
tuple_layouts: dict[int, list[str]] = {}  # for a tuple of this length that becomes an entry: the kinds of its items


def unmangled(name: str) -> str:
    """Returns `__term` for `_Node__term`."""
    is_mangled = "__" in name and name[0] == "_" and name[1] != "_"
    return name[name.index("__") :] if is_mangled else name


def plain(name: str) -> str:
    name = unmangled(name)
    has_prefix = name[:1] == "m" and (name[1:2] == "_" or name[1:2].isupper())
    return "".join(filter(str.isalnum, name[has_prefix:])).lower()


def rows_of(name: str) -> dict[str, Row]:
    """Returns the first row that fits, for each meaning."""
    if name not in known:
        text = plain(name)
        rows = {row.number: row for stem in filter(text.__contains__, ROWS) for row in ROWS[stem]}
        known[name] = {row.meaning: row for _, row in sorted(rows.items(), reverse=True) if row.fits(text)}
    return known[name]


def grade_of(name: str, meaning: str) -> int:
    row = rows_of(name).get(meaning)
    return row.grade if row else NEVER


def rank_of(name: str, meaning: str) -> int:
    """Orders names more finely than their grades do."""
    row = rows_of(name).get(meaning)
    return row.number if row and row.grade != NEVER else 1 << 30


def kinds_of(name: str, worst: int = RARE) -> list[str]:
    """Returns the kinds of a node's field that the name suggests. The kind `snapshot` is a base with such a name."""
    kinds = [kind for kind, row in rows_of(name).items() if row.grade <= worst and kind in KINDS and kind != "snapshot"]
    return ["snapshot" if kind == "base" and "snapshot" in known[name] else kind for kind in kinds]


def entry_kind(name: str) -> str:
    """Returns "term", "index" or "commit" for such a part of an entry, and otherwise ""."""
    for kind, meaning in ("term", "entry_term"), ("index", "entry_index"), ("commit", "commit"):
        if grade_of(name, meaning) == USUAL:
            return kind
    return ""


def is_role_class(name: str) -> bool:
    """Whether an object of this class stands for one role, as with `Follower` or `RaftLeaderState`."""
    is_class = name.lstrip("_")[:1].isupper() and not name.isupper()
    return is_class and any(grade_of(name, role) <= RARE for role in ROLES)


def role_in(name: str) -> str | None:
    """Returns the role in a name such as `STATE_LEADER` or `F`."""
    return next((role for role in ROLES if grade_of(name, role) != NEVER), None)

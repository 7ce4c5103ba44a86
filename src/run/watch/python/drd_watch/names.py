"""Says what a name suggests, by DRD's table. The file names.def explains the rows."""

from __future__ import annotations

from . import HOOK

USUAL, RARE, VAGUE, NEVER = range(4)
GRADES = {"USUAL": USUAL, "RARE": RARE, "VAGUE": VAGUE, "NEVER": NEVER}
MAX_NAME = 63  # A field called `state` may hold a text of any length.
ROLES = ("follower", "candidate", "leader", "learner")
# The key of a line that each meaning belongs to. An id does not change, so its writes need no call.
KEYS = {key: key for key in ("term", "vote", "role", "commit", "log", "members")}
KEYS.update(leads="role", stands="role", snapshot="snapshot", base_term="snapshot", base="log")
KINDS = (*KEYS, "id")
WORST = dict.fromkeys(("term", "vote", "role", "log"), VAGUE)


class Row:
    def __init__(self, number: int, text: str) -> None:
        head, *quoted = text.partition(")")[0].split('"')
        meaning, grade, _ = head.split(", ")
        self.number, self.meaning, self.grade = number, meaning.lower(), GRADES[grade]
        # An optional place has an empty word.
        self.places = [tuple(place.replace("]", "|").strip("[").split("|")) for place in "".join(quoted[::2]).split()]

    def has_key(self) -> bool:
        return self.meaning in KEYS and self.meaning != "snapshot" and self.grade < VAGUE

    def stems(self) -> tuple[str, ...]:
        """Each name that fits has one of these words. Long words are in few other names."""
        return max(self.places, key=lambda words: min(map(len, words)) - (words == ("*",)))

    def fits(self, name: str, first: int = 0) -> bool:
        """Compares the name with the places from `first` on."""
        if first == len(self.places):
            return not name
        words = self.places[first]
        if words == ("*",) and first + 1 == len(self.places):
            return True
        if words == ("*",):
            starts = [start for start in range(len(name)) if name.startswith(self.places[first + 1], start)]
            return any(self.fits(name[start:], first + 1) for start in starts)
        if name.startswith(words):
            for word in filter(name.startswith, words):
                if self.fits(name[len(word) :], first + 1):
                    return True
        return False


def table_read() -> None:
    used = tuple(name.upper() + "," for name in (*KINDS, *ROLES, "entry_term", "entry_index", "foreign"))
    text = __loader__.get_data(HOOK + "/names.def").decode()  # type: ignore
    for row in [Row(number, rest) for number, rest in enumerate(text.split("\nFIELD(")) if rest.startswith(used)]:
        for stem in row.stems():
            (BY_NAME if len(row.places) == 1 else BY_STEM).setdefault(stem, []).append(row)


# A module has hundreds of names, so each is tried only with the few rows that these two find.
BY_NAME: dict[str, list[Row]] = {}
BY_STEM: dict[str, list[Row]] = {}
table_read()
KEY_STEMS = [stem for stem, rows in [*BY_NAME.items(), *BY_STEM.items()] if any(row.has_key() for row in rows)]
known: dict[str, dict[str, Row]] = {}
known_kinds: dict[str, dict[str, int]] = {}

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
        rows = {row for stem in filter(text.__contains__, BY_STEM) for row in BY_STEM[stem]}
        fitting = [row for row in rows if row.fits(text)] + BY_NAME.get(text, [])
        known[name] = {row.meaning: row for row in sorted(fitting, key=lambda row: -row.number)}
    return known[name]


def grade_of(name: str, meaning: str) -> int:
    row = rows_of(name).get(meaning)
    return row.grade if row else NEVER


def rank_of(name: str, meaning: str) -> int:
    """Orders names more finely than their grades do."""
    row = rows_of(name).get(meaning)
    return row.number if row and row.grade != NEVER else 1 << 30


def kinds_of(name: str) -> dict[str, int]:
    """Returns the kinds of a node's field that the name suggests, with their grades. Vague names do not count."""
    if name not in known_kinds:
        known_kinds[name] = {kind: grade for kind, grade in all_kinds_of(name).items() if grade < VAGUE}
    return known_kinds[name]


def keys_of(name: str) -> set[str]:
    """Returns the keys of a line that a write of this name may affect. Most names end at the first test."""
    if not any(map(name.replace("_", "").lower().__contains__, KEY_STEMS)):
        return set()
    return {KEYS[kind] for kind in kinds_of(name) if kind in KEYS}


def all_kinds_of(name: str) -> dict[str, int]:
    """A vague name counts if values can confirm it. The kind `snapshot` is a base with such a word in its name."""
    rows = rows_of(name)
    kinds = {kind: row.grade for kind, row in rows.items() if kind in KINDS and row.grade <= WORST.get(kind, RARE)}
    if kinds.pop("snapshot", NEVER) != NEVER and "base" in kinds:
        kinds["snapshot"] = kinds.pop("base")
    return kinds


def entry_kind(name: str) -> str:
    """Returns "term", "index" or "commit" for such a part of an entry, and otherwise ""."""
    if grade_of(name, "entry_term") == USUAL or "term" in kinds_of(name):
        return "term"
    if grade_of(name, "entry_index") == USUAL:
        return "index"
    return "commit" if grade_of(name, "commit") == USUAL else ""


def is_role_class(name: str) -> bool:
    """Whether an object of this class stands for one role, as with `Follower` or `RaftLeaderState`."""
    is_class = name.lstrip("_")[:1].isupper() and not name.isupper()
    return is_class and any(grade_of(name, role) <= RARE for role in ROLES)


def role_in(name: str) -> str | None:
    """Returns the role in a name such as `STATE_LEADER` or `F`."""
    return next((role for role in ROLES if grade_of(name[:MAX_NAME], role) != NEVER), None)

"""Follows one node's log, and finds what a write has changed without comparing the whole log."""

from __future__ import annotations

from _operator import eq, is_

from .guess_log import Unknown, is_placeholder, parts_of
from .objects import address, deque, is_a, number_of, text_of
from .output import as_object
from .shape import Shape

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    Entry = tuple[int, str]  # the term, and the whole entry in JSON

BASES: tuple[Any, ...] = (list, deque, dict, tuple)
PATIENCE = 5  # the writes that may lie between the two halves of a compaction


class Unsettled(Exception):
    """The node is in the middle of a change, and its entries have no consistent indexes."""


class View:
    """The program's log as a sequence. It copies only a container of the user's own class."""

    def __init__(self, log: Any, known_key: int, is_users: bool) -> None:
        self.key: int = 0  # of a dict's first entry
        self.is_dict = is_a(log, dict)
        base: Any = type(log) if type(log) in BASES else ([base for base in BASES if is_a(log, base)] or [None])[0]
        self.is_subclass = type(log) is not base
        if base is None:
            if not is_users:
                raise Unsettled
            log, base = list(log), list
        self.log, self.base = log, base
        self.length: int = base.__len__(log)
        if self.is_dict and self.length:
            is_same = dict.__contains__(log, known_key) and not dict.__contains__(log, known_key - 1)
            self.key = known_key if is_same else min(dict.keys(log))
            if not dict.__contains__(log, self.key + self.length - 1):
                raise Unsettled  # A loop that deletes entries leaves a hole for a while.

    def at(self, position: int) -> Any:
        return self.base.__getitem__(self.log, self.key + position)

    def rest(self, position: int) -> list[Any]:
        if self.base is list:
            return list.__getitem__(self.log, slice(position, None))
        return [self.at(later) for later in range(position, self.length)]


class Log:
    def __init__(self) -> None:
        self.objects: list[Any] = []  # The hook drops an entry right after the statement that removes it from the log.
        self.entries: list[Entry] = []  # as they were reported
        self.indexes: dict[int, int] = {}  # of the objects, by address
        self.first: int | None = None
        self.key = 0
        self.container = 0
        self.waits = 0
        self.has_had_entries = False

    def describe(self, shape: Shape, node: Any, entry: Any, index: int) -> Entry:
        term_line, *command = shape.entry[1:]
        term = None
        parts: dict[str, Any] = {}
        if term_line.number:
            try:
                term = number_of(term_line.read(node, entry, index))
                parts = {line.text: text_of(line.read(node, entry, index)) for line in command}
            except Exception:
                if index > 0:
                    raise
                term = 0  # A placeholder may be anything.
        else:
            for text, kind, value in parts_of(entry):
                if kind == "term" and term is None:
                    term = number_of(value)
                elif type(value) is bool:
                    if kind != "commit":
                        parts[text] = [text_of(value)]  # DRD decides whether this flag belongs to the command.
                elif kind != "index":
                    parts[text] = text_of(value)
        if term is None and not is_placeholder(entry):
            raise Unknown("an entry's term is not a number")
        return term or 0, "[%d, %s]" % (term or 0, as_object(parts, parts.values()))

    def first_index(self, shape: Shape, node: Any, view: View, commit: int) -> int:
        assert shape.first
        first = view.key if view.is_dict and view.length else number_of(shape.first.read(node))
        if first is None:
            raise Unknown("the log's first index is not a number")
        has_own_indexes = view.is_dict or shape.entry[0].text != "i"
        may_have_own_indexes = shape.is_first_constant and not shape.entry[0].number and not self.has_had_entries
        if view.length == 0 and (has_own_indexes or may_have_own_indexes):
            return max(first, commit + 1)  # Only a snapshot removes committed entries.
        if not has_own_indexes:
            return first
        if self.first is not None and len(self.objects) > 1 and view.at(0) is self.objects[0]:
            return self.first
        position = min(view.length - 1, 1)  # A placeholder may lack an index.
        try:
            index = number_of(shape.entry[0].read(node, view.at(position), first + position))
        except (AttributeError, LookupError, TypeError):
            if position or not is_placeholder(view.at(0)):
                raise
            return 0
        if index is None:
            raise Unknown("an entry's index is not a number")
        return index - position

    def await_compaction(self, shape: Shape, node: Any, view: View, first: int, same: int, commit: int) -> None:
        """A compaction removes entries in one statement, and changes the first index in another, or in none."""
        assert shape.log
        if view.is_dict or shape.entry[0].text != "i" or self.first is None:
            return
        last = first + view.length - 1
        has_moved = view.length > 0 and self.indexes.get(address(view.at(view.length - 1)), last) != last
        lost_committed = first == self.first and same < len(self.objects) and first + same <= commit
        is_shifted = has_moved and (self.first != first <= commit + 1 or lost_committed)
        if not shape.is_first_constant:
            is_open = is_shifted or lost_committed and view.length <= 1
        else:
            # A log of only committed entries is emptied by a compaction, or in order to be written again.
            is_open = lost_committed and last < 1 and first + len(self.objects) - 1 <= commit
            if self.waits and lost_committed:
                is_shifted |= (
                    same == view.length or self.describe(shape, node, view.at(same), first + same) != self.entries[same]
                )
        self.waits = self.waits + 1 if is_open else 0
        if 0 < self.waits <= PATIENCE:
            raise Unsettled
        if is_shifted and not shape.log.number:
            raise Unknown("it is unclear at which index %s starts after a compaction" % shape.log.text)

    def unchanged(self, view: View, touched: list[int]) -> int:
        """Returns how many entries at the start are still the same objects.

        Any method of a list moves one of its ends. Only an assignment does not, and that names its position.
        The methods of a subclass may do anything."""
        same = min(view.length, len(self.objects), *touched)
        is_same_container = address(view.log) == self.container and not view.is_subclass
        if same and not (is_same_container and view.at(same - 1) is self.objects[same - 1]):
            comparisons = [*map(is_, view.rest(0)[:same], self.objects), False]
            return comparisons.index(False)
        return same

    def positions(self, view: View, keys: list[Any], written: Any) -> list[int]:
        """Returns where a statement has assigned: by its subscripts, or by the entry whose field it wrote."""
        positions = [key - view.key if key >= 0 else max(len(self.objects) + key, 0) for key in keys]
        if address(written) in self.indexes and self.first is not None:
            positions.append(self.indexes[address(written)] - self.first)
        return [position for position in positions if position >= 0]

    def has_same_ends(self, log: Any) -> bool:
        is_same_list = type(log) is list and address(log) == self.container
        return is_same_list and 0 < len(log) == len(self.objects) and log[-1] is self.objects[-1]

    def update(self, shape: Shape, node: Any, commit: int, keys: list[Any], written: Any) -> int | None:
        """Returns the position of the first change, if there is any."""
        assert shape.log
        log = shape.log.read(node)
        if not keys and self.has_same_ends(log) and shape.is_first_constant and address(written) not in self.indexes:
            return None
        view = View(log, self.key, shape.log.number > 0)
        first = self.first_index(shape, node, view, commit)
        touched = self.positions(view, keys, written)
        same = self.unchanged(view, touched) if first == self.first else 0
        self.await_compaction(shape, node, view, first, same, commit)
        self.key, self.container = view.key, address(view.log)
        if first == self.first and same == view.length == len(self.objects):
            return None
        self.has_had_entries |= view.length > 0
        objects = view.rest(same)
        entries = []
        for position, entry in enumerate(objects, same):
            known = self.indexes.get(address(entry)) == first + position and position not in touched
            if known and self.first is not None:
                entries.append(self.entries[first + position - self.first])
            else:
                entries.append(self.describe(shape, node, entry, first + position))
        old = self.entries[same:]
        equal = [*map(eq, old, entries), False].index(False)
        is_moved = first != self.first
        for entry in self.objects[same:]:
            self.indexes.pop(address(entry), None)
        self.indexes.update(zip(map(address, objects), range(first + same, first + view.length)))
        self.objects[same:], self.entries[same:], self.first = objects, entries, first
        if is_moved:
            return 0
        return None if equal == len(old) == len(entries) else same + equal

    def keys_of_line(self, changed: int | None, snapshot: int | None) -> str:
        assert self.first is not None
        start = max((len(self.entries) if changed is None else changed) - 1, 0)
        if start == 0 and self.entries:
            is_no_entry = self.first <= 1 and self.entries[0][0] <= 0 and is_placeholder(self.objects[0])
            start = int(is_no_entry or self.first < 0 or self.first == snapshot)
        entries = ", ".join([text for _, text in self.entries[start:]])
        return '"first": %d, "log": [%s]' % (self.first + start, entries)

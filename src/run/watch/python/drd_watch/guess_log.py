"""Guesses the parts of an entry, and the index of a log's first entry."""

from __future__ import annotations

from . import names
from .guess import Found, Survey
from .objects import SCALARS, fields_of, is_a, items_of, layout_of, number_of
from .shape import Line, Shape

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

seen_starts: dict[str, int] = {}  # the first values of the commit index and the term


class Unknown(Exception):
    """The hook cannot read the log. The argument says why."""


def kinds_in_tuple(entry: Any, items: list[Any]) -> list[str]:
    for space in layout_of(entry).spaces:
        if "_fields" in space:
            return [names.entry_kind(name) for name in space["_fields"]]
    if len(items) in names.tuple_layouts:
        return names.tuple_layouts[len(items)]
    are_numbers = [number_of(item) is not None for item in items]
    return ["term" if is_number and sum(are_numbers) == 1 else "" for is_number in are_numbers]


def parts_of(entry: Any) -> list[tuple[str, str, Any]]:
    """Returns the expression, the kind and the value of each part."""
    if is_a(entry, (tuple, list)):
        items = items_of(entry)
        return list(zip(map("e[%d]".__mod__, range(len(items))), kinds_in_tuple(entry, items), items))
    fields = {} if is_a(entry, SCALARS) else fields_of(entry)
    return [
        ("e." + names.unmangled(name) if name.isidentifier() else "e[%r]" % name, names.entry_kind(name), value)
        for name, value in fields.items()
    ]


def part(entry: Any, kind: str) -> tuple[str, int] | None:
    numbers = [(text, number_of(value)) for text, its_kind, value in parts_of(entry) if its_kind == kind]
    return next(((text, number) for text, number in numbers if number is not None), None)


def is_placeholder(entry: Any) -> bool:
    term = part(entry, "term")
    return (
        term[1] <= seen_starts.get("term", 0) if term else not any(is_a(value, int) for _, _, value in parts_of(entry))
    )


def first_entries(log: Any) -> list[Any]:
    if is_a(log, dict):
        return [dict.__getitem__(log, key) for key in sorted(dict.keys(log))[:2]]
    return list(items_of(log))[:2]


def start_of(found: Found) -> int:
    return names.starts.get(names.plain(found.name), 0)


def start_of_commit(found: Found, entries: list[Any]) -> int:
    """The first value that the hook has seen counts most, because a message may have a field of the same name."""
    value = number_of(found.value)
    if value == -1 or value == 0 and not entries:
        seen_starts.setdefault("commit", value)
    return seen_starts.get("commit", start_of(found))


def rank_of_log(found: Found) -> int:
    """The list in `n.state.log` beats the one in `n.last_request.entries`, although it is further away."""
    return min(names.rank_of(name, "log") for name in found.path)


def choose_log(survey: Survey) -> Found | None:
    """Takes the best name whose entries have terms, as far as they can be seen yet. A vague name needs an entry."""
    logs = sorted(survey.found.get("log", []), key=rank_of_log)
    likely = [found for found in logs if any("log" in names.kinds_of(name) for name in found.path[-2:])]
    named = [found for found in likely if "log" in names.kinds_of(found.name) or len(likely) == 1]
    for found in logs:
        entries = first_entries(found.value)
        if (
            entries
            and part(entries[-1], "term")
            or found in named
            and len(entries) < 2
            and all(map(is_placeholder, entries))
        ):
            return found
    if named:
        raise Unknown("the entries of %s have no field that is surely their term" % named[0].text)
    return None


def guess_log(survey: Survey, shape: Shape) -> bool:
    """Fills in the log's lines. Returns whether they are final, which needs an entry to look at."""
    log = choose_log(survey)
    if not log:
        return False
    entries = first_entries(log.value)
    if not entries and any(number_of(found.value) == -1 for found in survey.found.get("term", [])[:1]):
        seen_starts["term"] = -1  # The first leader has term 0, so an entry of that term is real.
    counts_from_0 = any(start_of_commit(found, entries) < 0 for found in survey.found.get("commit", [])[:1])
    has_placeholder = bool(entries) and is_placeholder(entries[0])
    own_index = part(entries[-1], "index") if entries else None
    offsets = [found for found in survey.found.get("base", []) if found.holder is log.holder]
    snapshots = survey.found.get("snapshot", [])[:1]
    if own_index or is_a(log.value, dict):
        first = "1"
        index = own_index[0] if own_index else "i"
        lowest = own_index[1] - len(entries) + 1 if own_index else min(dict.keys(log.value), default=1)
        if lowest == 0 and not has_placeholder and not counts_from_0:
            index += " + 1"  # The commit index starts at 0, so it may be a count. A later commit is the safe reading.
        if not entries and counts_from_0:
            first = "0"
    else:
        index, origin = "i", 0 if counts_from_0 or has_placeholder else 1
        first = str(origin)
        for found in (snapshots + offsets)[:1]:
            if number_of(found.value) != start_of(found) and not counts_from_0:
                # After a restart, a placeholder looks like any entry.
                if names.plain(log.name) not in names.starts:
                    raise Unknown("it is unclear at which index %s starts after a snapshot" % log.text)
                origin = 0 if names.starts[names.plain(log.name)] else 1
            shift = origin - start_of(found)
            first = found.text + (" %s %d" % ("+" if shift > 0 else "-", abs(shift)) if shift else "")
    shape.log, shape.first, shape.is_first_constant = Line(log.text), Line(first), first.isdigit()
    term = part(entries[-1], "term") if entries else None
    shape.entry = [Line(index), Line(term[0] if term else "e.term")]
    terms = [found for found in survey.found.get("base_term", []) if snapshots and found.holder is snapshots[0].holder]
    shape.candidates["snapshot"] = [Line(found.text) for found in snapshots + terms[:1]]
    return len(entries) > has_placeholder

"""Finds the fields that may be Raft's, by their names and types."""

from __future__ import annotations

import sys

from . import names, package_of
from .objects import COLLECTIONS, DICTS, SCALARS, Module, deque
from .objects import address, fields_of, id_of, is_a, layout_of, number_of, role_of
from .shape import Line, Shape

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

MAX_DEPTH = 4  # as in n.state.storage.cache.term; the last step leads only into a dict
MAX_MEMBERS = 15
MAX_FIELDS = 200  # A larger dict holds data.
MAX_CANDIDATES = 6
NO_HELPERS = (*SCALARS, Module, type)

constants: dict[int, dict[int, str]] = {}  # the roles of numbers, by the address of the class that holds the role


class Found:
    """One field, and the way to it from the node."""

    def __init__(self, path: list[str], holder: Any, value: Any, grade: int = names.USUAL) -> None:
        self.path, self.holder, self.value, self.grade = path, holder, value, grade
        self.name = path[-1]
        self.text = ".".join(["n", *path])


def is_helper(value: Any) -> bool:
    """Whether the value may hold fields of a node."""
    if issubclass(type(value), NO_HELPERS):
        return False
    layout = layout_of(value)
    return is_a(value, dict) or layout.is_program and not (layout.is_enum or layout.is_protobuf)


def named_fields(thing: Any) -> dict[str, Any]:
    if is_a(thing, dict) and dict.__len__(thing) > MAX_FIELDS:
        return {}
    fields = {**layout_of(thing).defaults, **fields_of(thing)}
    return {names.unmangled(key): value for key, value in fields.items() if key.isidentifier() and key[-2:] != "__"}


def is_indexed(value: Any) -> bool:
    """Whether the value can be a log: a sequence, or a dict by index."""
    if is_a(value, dict):
        return all(type(key) is int for key, _ in zip(dict.keys(value), range(3)))
    return is_a(value, (list, deque))


def is_programs(value: Any) -> bool:
    """Whether the value is a class or a module, and not one of Python's own."""
    module = sys.modules.get(value.__module__) if is_a(value, type) else value
    return is_a(module, Module) and package_of(vars(module).get("__file__") or "<built in>") is not None


def role_constants(holder: Any) -> dict[int, str]:
    key = address(holder if is_a(holder, Module) else type(holder))
    if key not in constants:
        constants[key] = find_role_constants(holder)
    return constants[key]


def find_role_constants(holder: Any) -> dict[int, str]:
    """Looks for numbers with names such as LEADER: in the holder's classes, their modules, and one step further."""
    spaces: list[Any] = [vars(holder)] if is_a(holder, Module) else [*layout_of(holder).spaces]
    spaces += [vars(sys.modules[space["__module__"]]) for space in spaces if space.get("__module__") in sys.modules]
    spaces += [vars(value) for space in spaces for value in list(space.values()) if is_programs(value)]
    for space in spaces:
        numbers = [(name, number) for name, number in list(space.items()) if is_a(number, int) and len(name) > 1]
        # The shortest name wins, as LEADER does over LEADER_TIMEOUT.
        numbers.sort(key=lambda item: -len(item[0]))
        by_role = {names.role_in(name): int.__add__(number, 0) for name, number in numbers}
        roles = {number: role for role, number in by_role.items() if role}
        if {"leader", "follower"} <= set(roles.values()):
            return roles
    return {}


def has_role_names(found: Found) -> bool:
    """A vague name, such as `type`, may be that of a message's kind. A node begins as a follower."""
    if found.grade == names.VAGUE and not layout_of(found.value).is_enum:
        return role_of(found.value) == "follower"
    return bool(role_constants(found.holder)) if type(found.value) is int else role_of(found.value) is not None


def fits(kind: str, found: Found) -> bool:
    value = found.value
    if kind == "role":
        return has_role_names(found) or found.grade == names.USUAL and type(value) in (int, str)
    if kind in ("leads", "stands"):
        return type(value) is bool
    if kind == "vote":
        return value is None or is_a(value, (str, tuple, list)) or id_of(value) is not None
    if kind == "id":
        return id_of(value) is not None
    if kind == "members":
        return is_a(value, (*COLLECTIONS, *DICTS))
    return is_indexed(value) if kind == "log" else number_of(value) is not None


class Survey:
    """The candidates that can be reached from one object: the better names first, and then the nearer fields."""

    def __init__(self, root: Any) -> None:
        self.root = root
        self.found: dict[str, list[Found]] = {}
        level, seen = [Found([""], None, root)], [root]
        for depth in range(1, MAX_DEPTH + 1):
            fields = [field for holder in level for field in self.look_into(holder)]
            level = []
            for field in fields:
                is_other_node = type(field.value) is type(root)
                is_too_deep = depth == MAX_DEPTH - 1 and not is_a(field.value, dict)
                if not is_other_node and not is_too_deep and not any(field.value is other for other in seen):
                    seen.append(field.value)
                    level.append(field)
        for kind in self.found.keys() - {"members"}:  # A nearer list of members is better, whatever its name.
            self.found[kind].sort(key=lambda found: found.grade)
        if "role" in self.found and self.has_named_role():
            self.found["role"] = list(filter(has_role_names, self.found["role"]))
        for term in self.found.get("term", [])[:1]:
            if not self.has_named_role() and term.path[1:] and names.is_role_class(type(term.holder).__name__):
                self.found["role"] = [Found(term.path[:-1], root, term.holder)]

    def look_into(self, holder: Found) -> list[Found]:
        path = holder.path if holder.holder is not None else []
        is_in_log = bool(path) and names.grade_of(path[-1], "log") != names.NEVER and not is_a(holder.value, dict)
        helpers = []
        for name, value in named_fields(holder.value).items():
            grades = names.all_kinds_of(name) if names.rows_of(name) else {}
            if name in names.own_votes:
                grades = {"id": names.USUAL}
            elif "id" in grades and path and names.grade_of(path[-1], "foreign") != names.NEVER:
                del grades["id"]
            elif is_in_log and not names.kinds_of(name):
                grades["log"] = names.VAGUE  # The list in a wrapper may have any name.
            if type(value) not in SCALARS and layout_of(value).is_enum and role_of(value):
                grades.setdefault("role", names.VAGUE)  # So may a field whose value names a role.
            for kind, grade in grades.items():
                found = Found([*path, name], holder.value, value, grade)
                if fits(kind, found):
                    self.found.setdefault(kind, []).append(found)
            if is_helper(value) and not ("id" in grades and id_of(value) is not None):
                helpers.append(Found([*path, name], holder.value, value))
        return helpers

    def kinds(self) -> set[str]:
        kinds = {"role" if kind == "leads" else kind for kind in self.found}
        return kinds & {"id", "term", "vote", "role", "commit", "log", "members"}

    def has_named_role(self) -> bool:
        return "leads" in self.found or any(map(has_role_names, self.found.get("role", [])))

    def is_node(self) -> bool:
        """A message has a term too, and may have a commit index, a candidate and a status."""
        has_vote = any(found.grade <= names.RARE for found in self.found.get("vote", []))
        return "term" in self.found and has_vote + self.has_named_role() + ("commit" in self.found) >= 2

    def merit(self) -> tuple[int, int]:
        nearest = [found[0] for kind, found in self.found.items() if found and kind in self.kinds()]
        return len(self.kinds()), -sum(len(found.path) for found in nearest)

    def roles(self) -> list[Line]:
        lines = []
        for found in self.found.get("role", []):
            lines.append(Line(found.text))
            if type(found.value) is int and has_role_names(found):
                lines[-1].roles = [
                    item for item in sorted(role_constants(found.holder).items()) if item[1] != "follower"
                ]
                lines[-1].name += "".join("\n%s %d" % (role, number) for number, role in lines[-1].roles)
        for found in self.found.get("leads", []):
            others = [f'"candidate" if {other.text} else ' for other in self.found.get("stands", [])[:1]]
            lines.append(Line(f'"leader" if {found.text} else {"".join(others)}"follower"'))
        return lines

    def members(self) -> list[Line]:
        """Besides the usual names, any small collection may list the members: a field, or a constant of the module."""
        scope = scope_of(self.root)
        constants = {name: value for name, value in list(scope.items()) if name.isupper()}
        for name, module in [item for item in list(scope.items()) if is_a(item[1], Module) and is_programs(item[1])]:
            constants.update({name + "." + key: value for key, value in list(vars(module).items()) if key.isupper()})
        fields = {"n." + name: value for name, value in named_fields(self.root).items() if not names.kinds_of(name)}
        ids = [id_of(found.value) for found in self.found.get("id", [])]
        texts = [found.text for found in self.found.get("members", [])]
        texts += [text for text, value in {**constants, **fields}.items() if lists_one_of(value, ids)]
        lines = [Line("_items(%s)" % text, scope=scope) for text in texts]
        for line, text in zip(lines, texts):
            line.name = "p for p in " + text
        return lines

    def shape(self) -> Shape:
        shape = Shape(vars(self.root)["__name__"] if is_a(self.root, Module) else type(self.root).__name__)
        self.found.get("id", []).sort(key=lambda found: found.name not in names.own_votes)
        for key in "id", "term", "vote", "commit":
            shape.candidates[key] = [Line(found.text) for found in self.found.get(key, [])[:MAX_CANDIDATES]]
        shape.candidates["role"] = self.roles()
        shape.candidates["members"] = self.members()[:MAX_CANDIDATES]
        return shape

    def written_names(self) -> dict[str, set[str]]:
        """Returns the names of the best fields and of the dicts that hold them, with the keys that they affect.

        A program may also replace the object that holds the term, and with it the other fields of that object."""
        to_term = [name for term in self.found.get("term", [])[:1] for name in term.path[:-1]]
        wanted: dict[str, set[str]] = {}
        for kind, key in names.KEYS.items():
            for found in self.found.get(kind, [])[: 1 if kind == "members" else 2]:
                is_best = found is self.found[kind][0]
                if found.grade == names.VAGUE and not is_best and is_a(found.value, dict):
                    continue  # A wrapper's empty dict is seldom the log, and each new name costs a rewrite.
                own_names = found.path[-2:] if is_best and is_a(found.holder, dict) else [found.name]
                for name in own_names + [name for name in found.path if name in to_term]:
                    wanted.setdefault(name, set()).add(key)
        return wanted


def scope_of(node: Any) -> dict[str, Any]:
    """Returns the globals that the expressions about this node may name."""
    module = node if is_a(node, Module) else sys.modules.get(type(node).__module__)
    scope: dict[str, Any] = vars(module) if module else {}
    return scope


def lists_one_of(value: Any, ids: list[Any]) -> bool:
    if type(value) not in (list, tuple, set, frozenset, *DICTS) or not 1 < len(value) <= MAX_MEMBERS:
        return False
    members = [id_of(item) for item in list(value)]
    return None not in members and any(own in members for own in ids)


def best_survey(thing: Any, module: Any) -> Survey | None:
    """Looks for a node around the object of a write. An object for one role comes and goes, so it is never the node."""
    surveys = [Survey(thing)] if is_helper(thing) else []
    if surveys:
        fields, terms = named_fields(thing), surveys[0].found.get("term", [])
        surveys += [Survey(fields[name]) for name in dict.fromkeys(found.path[0] for found in terms if found.path[1:])]
    if module and (thing is None or any(thing is value for value in list(vars(module).values()))):
        surveys.append(Survey(module))
    surveys = [one for one in surveys if one.is_node() and not is_a(one.root, dict)]
    surveys = [one for one in surveys if not names.is_role_class(type(one.root).__name__)]
    return max(surveys, key=Survey.merit) if surveys else None

"""Reads one node after a write, and reports it if it has changed."""

from __future__ import annotations

from _weakref import ref

from .guess import Survey
from .guess_log import Unknown, guess_log
from .log import Log, Unsettled
from .objects import id_of, number_of
from .output import problem, stack_text, write_line
from .shape import Line, Shape, reason_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import FrameType
    from typing import Any, Callable

# A line of the user's file may fail while the node starts. It does not fit if it still fails at this many later writes.
FAILURES = 4


class Write:
    """What the hook knows about the statement that has just run."""

    def __init__(self, frame: FrameType, keys: list[str], root: Any, subscripts: list[int]) -> None:
        self.frame, self.keys, self.root, self.subscripts = frame, keys, root, subscripts

    def is_in_constructor(self) -> bool:
        frame: FrameType | None = self.frame
        while frame and frame.f_code.co_name != "__init__":
            frame = frame.f_back
        return frame is not None


def comes_from_program(error: BaseException) -> bool:
    """A guess runs no code of the program. So such an error comes from a signal handler, and the program must get it."""
    last = error.__traceback__
    while last and last.tb_next:
        last = last.tb_next
    path = last.tb_frame.f_code.co_filename if last else "<"
    return not path.startswith(("<", __file__.rpartition("/")[0]))


def value_of(key: str, line: Line, value: Any) -> Any:
    if key == "role":
        return line.role(value)
    if key == "members":
        ids = {id_of(member) for member in value} - {None}
        return sorted(ids, key=str) or None
    result = id_of(value) if key in ("id", "vote") else number_of(value)
    if result is None and value is not None and key != "vote" and line.number:
        raise TypeError("the value is a %s" % type(value).__name__)
    return result


class Node:
    def __init__(self, number: int, root: Any, shape: Shape, on_death: Callable[[Any], None]) -> None:
        self.number, self.shape = number, shape
        self.root: Callable[[], Any]
        try:
            self.root = ref(root, on_death)
        except TypeError:
            self.root = lambda: root  # A class with slots may allow no weak reference.
        self.log = Log()
        self.is_log_final = shape.log is not None
        self.values: dict[str, dict[str, Any]] = {}
        self.snapshot: list[int | None] = []
        self.file = ""
        self.known_names: set[str] = set()  # the fields whose writes cannot change the guess any more
        self.unknown_writes: dict[str, int] = {}
        self.failures: dict[int, int] = {}
        self.is_forked = False

    def adopt(self, survey: Survey) -> None:
        """Takes the candidates of a new survey, and keeps those of a role's object that is gone for now."""
        for key, lines in survey.shape().candidates.items():
            texts = {line.text for line in lines}
            self.shape.candidates[key] = lines + [
                old for old in self.shape.candidates.get(key, []) if old.text not in texts
            ]
        self.known_names.update(found.name for kind in survey.found.values() for found in kind)
        if not self.is_log_final:
            try:
                self.is_log_final = guess_log(survey, self.shape)
            except Unknown as unknown:
                self.drop_log(unknown.args[0])

    def awaits_entry(self) -> bool:
        return self.shape.log is not None and not self.is_log_final

    def drop_log(self, reason: str) -> None:
        if self.shape.log and self.shape.log.number:
            self.shape.log.refuse(reason)
        else:
            problem("DRD does not check the log, because %s; write the lines log and entry in a probe file" % reason)
        self.shape.log, self.shape.snapshot, self.is_log_final, self.log = None, [], True, Log()

    def failed(self, line: Line, error: Exception, write: Write) -> None:
        if not line.number and comes_from_program(error):
            raise error
        is_about_none = "'NoneType'" in reason_of(error)
        if line.number and not line.has_fitted and not is_about_none and not write.is_in_constructor():
            self.failures[line.number] = self.failures.get(line.number, 0) + 1
            if self.failures[line.number] == FAILURES:
                line.refuse(reason_of(error))

    def read(self, key: str, line: Line, root: Any, write: Write) -> Any:
        try:
            value = value_of(key, line, line.read(root))
            line.has_fitted = True
            return value
        except Exception as error:
            self.failed(line, error, write)
            return None

    def read_keys(self, keys: tuple[str, ...], root: Any, write: Write) -> dict[str, dict[str, Any]]:
        candidates = [(key, self.shape.candidates.get(key)) for key in keys]
        return {
            key: {line.name: self.read(key, line, root, write) for line in lines} for key, lines in candidates if lines
        }

    def read_log(self, root: Any, commit: int, write: Write) -> int | None:
        line = self.shape.log
        if not line:
            return None
        try:
            changed = self.log.update(self.shape, root, commit, write.subscripts, write.root)
            line.has_fitted = True
            return changed
        except Unknown as unknown:
            self.drop_log(unknown.args[0])
        except Unsettled:
            raise
        except Exception as error:
            self.failed(self.shape.entry[1] if is_in_entry(error) else line, error, write)
            if line.has_fitted and not line.number:
                raise Unsettled from None  # Another thread has changed the log meanwhile.
            self.log = Log()
        return None

    def file_text(self) -> str:
        shape = self.shape
        lines = ["node n " + shape.class_name]
        if shape.log and shape.first:
            lines.append("log %s, %s" % (shape.log.text, shape.first.text))
        if shape.log and self.is_log_final:
            lines.append("entry %s, %s" % (shape.entry[0].text, shape.entry[1].text))
        if shape.snapshot:
            lines.append("snapshot " + ", ".join(line.text for line in shape.snapshot))
        return "\n".join(lines)

    def poll(self, write: Write) -> bool:
        """Writes a line if the node has changed, and returns whether it has."""
        root = self.root()
        if root is None:
            return False
        values = self.read_keys(("term", "vote", "role", "commit"), root, write)
        commit = next(iter(values.get("commit", {}).values()), None)
        try:
            changed = self.read_log(root, -1 if commit is None else commit, write)
        except Unsettled:
            return False
        if self.awaits_entry() and commit and commit > 1 and "leader" in values.get("role", {}).values():
            self.drop_log("the list that it guessed stays empty while the leader commits")
        snapshot = [self.read("snapshot", line, root, write) for line in self.shape.snapshot]
        is_same = changed is None and snapshot == self.snapshot
        is_same = is_same and all(self.values.get(key) == value for key, value in values.items())
        if is_same and "members" not in write.keys:
            return False
        values.update(self.read_keys(("id", "members"), root, write))
        if is_same and values == self.values:
            return False
        if self.is_forked:
            self.is_forked, self.file, changed = False, "", 0  # The lines of a child must stand alone.
        self.values, self.snapshot = values, snapshot
        self.report(changed, write)
        return True

    def report(self, changed: int | None, write: Write) -> None:
        keys: dict[str, Any] = {"node": self.number, **self.values}
        index, term = [*self.snapshot, None, None][:2]
        has_snapshot = index is not None and index > 0
        if has_snapshot:
            keys["snapshot"] = "%s:%s" % (index, term) if term and term > 0 else str(index)
        if self.log.first is not None:
            keys.update(self.log.keys_of_line(changed, index if has_snapshot else None))
        if self.file != self.file_text():
            self.file = keys["file"] = self.file_text()
        write_line({**keys, "wrote": write.keys, "at": stack_text(write.frame)})


def is_in_entry(error: BaseException) -> bool:
    """Whether the line `entry` has failed, and not the line `log`."""
    step = error.__traceback__
    while step and step.tb_frame.f_code is not Log.describe.__code__:
        step = step.tb_next
    return step is not None

"""Reads one node after a write, and reports it if it has changed."""

from __future__ import annotations

from _weakref import ref

from .guess import Survey
from .guess_log import Unknown, guess_log
from .log import Log, Unsettled
from .objects import address, id_of, items_of, number_of
from .output import as_json, as_object, problem, stack_json, write_line
from .shape import Line, Shape, reason_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import FrameType
    from typing import Any, Callable

# A line of the user's file may fail while the node starts. It does not fit if it still fails at this many later writes.
FAILURES = 4
LOADING_WRITES = 16  # Each field gets a default, and then its saved value.
CHANGING = ("term", "vote", "role", "commit", "snapshot")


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
    """A guess runs none of the program's code. So such an error comes from a signal handler, and must get through."""
    last = error.__traceback__
    while last and last.tb_next:
        last = last.tb_next
    path = last.tb_frame.f_code.co_filename if last else "<"
    return not path.startswith(("<", __file__.rpartition("/")[0]))


def value_of(key: str, line: Line, value: Any) -> Any:
    if key == "role":
        return line.role(value)
    if value is None or type(value) is int:
        return value
    if key == "members":
        return sorted({id_of(member) for member in value} - {None}, key=str) or None
    result = id_of(value) if key in ("id", "vote") else number_of(value)
    if result is None and key != "vote" and line.number:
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
        self.loading_writes = LOADING_WRITES
        self.counters: set[str] = set()
        self.values: dict[str, list[Any]] = {}  # of each key's candidates
        self.texts: dict[str, str] = {}  # the same in JSON
        self.file = ""
        self.has_new_shape = True
        self.known_names: set[str] = set()  # the fields whose writes cannot change the guess any more
        self.unknown_writes: dict[str, int] = {}
        self.failures: dict[int, int] = {}
        self.is_pending = True  # A change has no line yet.
        self.is_forked = False  # The lines of a child process must stand alone.

    def adopt(self, survey: Survey) -> None:
        """Takes the candidates of a new survey, and keeps those of a role's object that is gone for now."""
        for key, lines in survey.shape().candidates.items():
            texts = {line.text for line in lines}
            self.shape.candidates[key] = lines + [
                old for old in self.shape.candidates.get(key, []) if old.text not in texts
            ]
        self.has_new_shape = True
        self.known_names.update(name for kind in survey.found.values() for found in kind for name in found.path)
        # A constructor may load the log before it creates the fields that tell how the log is counted.
        counters = survey.found.keys() & {"commit", "snapshot", "base"}
        if not self.is_log_final or self.shape.log and counters != self.counters:
            former = [line.text for line in (self.shape.log, self.shape.first) if line]
            try:
                self.is_log_final = guess_log(survey, self.shape)
            except Unknown as unknown:
                self.drop_log(unknown.args[0])
            if former != [line.text for line in (self.shape.log, self.shape.first) if line]:
                self.log = Log()
        self.counters = counters

    def awaits_entry(self) -> bool:
        """Whether the log has just got an entry, which may settle the guess."""
        try:
            log = self.shape.log and self.shape.log.read(self.root())
            return not self.is_log_final and len(items_of(log)) > len(self.log.objects)
        except (AttributeError, TypeError):
            return False

    def drop_log(self, reason: str) -> None:
        if self.shape.log and self.shape.log.number:
            self.shape.log.refuse(reason)
        else:
            problem("DRD does not check the log, because %s; write the lines log and entry in a probe file" % reason)
        self.shape.log, self.is_log_final, self.log = None, True, Log()

    def failed(self, line: Line, error: Exception, write: Write) -> None:
        if not line.number and comes_from_program(error):
            raise error
        is_about_none = "'NoneType'" in reason_of(error)
        if line.number and not line.has_fitted and not is_about_none and not write.is_in_constructor():
            self.failures[line.number] = self.failures.get(line.number, 0) + 1
            if self.failures[line.number] == FAILURES:
                line.refuse(reason_of(error))

    def read(self, key: str, root: Any, write: Write) -> bool:
        """Returns whether a candidate of the key has changed."""
        lines, values = self.shape.candidates.get(key, []), []
        for line in lines:
            try:
                values.append(value_of(key, line, line.read(root)))
                line.has_fitted = True
            except Exception as error:
                values.append(None)
                self.failed(line, error, write)
        former = self.values.get(key, [])
        is_changed = values != former
        if is_changed and len(values) > 1 and key in ("term", "commit") and not self.has_new_shape:
            if former[0] is not None and values[0] is not None and values[0] > former[0]:
                del lines[1:], values[1:]  # DRD takes the first candidate that rises.
        if is_changed or values and self.has_new_shape:
            self.values[key] = values
            text = snapshot_json(*values[:2]) if key == "snapshot" else as_object([line.name for line in lines], values)
            self.texts[key] = text and '"%s": %s, ' % (key, text)
        return is_changed

    def value(self, key: str) -> Any:
        """Returns the latest value of the best candidate."""
        return (self.values.get(key) or [None])[0]

    def read_log(self, root: Any, write: Write) -> int | None:
        line, commit = self.shape.log, self.value("commit")
        if not line:
            return None
        try:
            changed = self.log.update(self.shape, root, -1 if commit is None else commit, write.subscripts, write.root)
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

    def await_loading(self, write: Write) -> None:
        """A constructor may load the entries before the index at which they start. It may also run the server."""
        if self.loading_writes and not self.shape.is_first_constant:
            self.loading_writes = self.loading_writes - ("log" not in write.keys) if write.is_in_constructor() else 0
            if self.loading_writes:
                raise Unsettled

    def file_text(self) -> str:
        shape = self.shape
        lines = ["node n " + shape.class_name]
        if shape.log and shape.first:
            lines.append("log %s, %s" % (shape.log.text, shape.first.text))
        if shape.log and self.is_log_final:
            lines.append("entry %s, %s" % (shape.entry[0].text, shape.entry[1].text))
        if shape.candidates.get("snapshot"):
            lines.append("snapshot " + ", ".join(line.text for line in shape.candidates["snapshot"]))
        return "\n".join(lines)

    def poll(self, write: Write) -> bool:
        """Writes a line if the statement has changed the node, and returns whether it has."""
        root = self.root()
        if root is None:
            return False
        term = self.values.get("term")
        for key in write.keys:
            self.is_pending |= key != "log" and self.read(key, root, write)
        if not self.is_pending and "log" not in write.keys and address(write.root) not in self.log.indexes:
            return False
        try:
            self.await_loading(write)
            changed = self.read_log(root, write)
        except Unsettled:
            self.is_pending = True
            return False
        if not self.is_pending and changed is None:
            return False
        # Code that the hook has not rewritten may have changed other keys. Ids are read only in a new term.
        is_thorough = self.has_new_shape or not self.value("term") or term != self.values["term"] or self.failures
        for key in CHANGING + ("id", "members") if is_thorough else CHANGING:
            if key not in write.keys:
                self.read(key, root, write)
        self.report(0 if self.is_forked else changed, write)
        self.is_pending = self.is_forked = self.has_new_shape = False
        return True

    def report(self, changed: int | None, write: Write) -> None:
        text = '"node": %d, %s' % (self.number, "".join(self.texts.values()))
        if self.log.first is not None:
            text += self.log.keys_of_line(changed, self.value("snapshot") or None) + ", "
        if self.is_forked or self.has_new_shape and self.file != self.file_text():
            self.file = self.file_text()
            text += '"file": %s, ' % as_json(self.file)
        write_line('%s"wrote": %s, "at": %s' % (text, as_json(write.keys), stack_json(write.frame)))


def snapshot_json(index: int | None, term: int | None = None) -> str:
    if index is None or index <= 0:
        return ""
    return '"%d:%d"' % (index, term) if term and term > 0 else '"%d"' % index


def is_in_entry(error: BaseException) -> bool:
    """Whether the line `entry` has failed, and not the line `log`."""
    step = error.__traceback__
    while step and step.tb_frame.f_code is not Log.describe.__code__:
        step = step.tb_next
    return step is not None

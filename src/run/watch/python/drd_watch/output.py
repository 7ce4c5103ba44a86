"""Writes the lines that docs/dev/watch.md describes."""

from __future__ import annotations

from _json import encode_basestring_ascii as quoted  # type: ignore
from fcntl import F_DUPFD_CLOEXEC, fcntl
from posix import O_WRONLY, close, fstat, open as open_file, write

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import FrameType
    from typing import Any

HIGH_DESCRIPTOR = 900  # The program's own descriptors keep their numbers. The usual limit is 1024.
MAX_FRAMES = 8

descriptor = -1
identity = (0, 0)
problems: set[str] = set()


def as_json(value: Any) -> str:
    kind = type(value)
    if kind is str:
        return str(quoted(value))
    if kind is dict:
        return "{%s}" % ", ".join([quoted(key) + ": " + as_json(item) for key, item in value.items()])
    if kind is list or kind is tuple:
        return "[%s]" % ", ".join(map(as_json, value))
    return "null" if value is None else "%d" % value


def is_still_open() -> bool:
    """A daemon closes all descriptors, and may then get our number for a file of its own."""
    try:
        return fstat(descriptor)[1:3] == identity
    except OSError:
        return False


def write_line(keys: dict[str, Any]) -> None:
    global descriptor, identity
    if descriptor < 0 or not is_still_open():
        low = open_file("/dev/null", O_WRONLY)
        try:
            descriptor = fcntl(low, F_DUPFD_CLOEXEC, HIGH_DESCRIPTOR)
            close(low)
        except OSError:
            descriptor = low
        identity = fstat(descriptor)[1:3]
    write(descriptor, b"DRD state %s\n" % as_json({"hook": "python", **keys}).encode())


def problem(text: str) -> None:
    if text not in problems:
        problems.add(text)
        try:
            write_line({"problem": text})
        except OSError:
            problems.remove(text)  # The program has used up its descriptors.


def stack_text(frame: FrameType | None) -> str:
    """Formats the innermost frames like a traceback."""
    lines: list[str] = []
    while frame and len(lines) < MAX_FRAMES:
        code = frame.f_code
        lines.append('  File "%s", line %d, in %s\n' % (code.co_filename, frame.f_lineno or 0, code.co_name))
        frame = frame.f_back
    return "Traceback (most recent call last):\n" + "".join(reversed(lines))

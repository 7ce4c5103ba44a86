"""The hook of --watch-state for Python: docs/dev/watch-python.md.

Every process pays for this file, so it only looks for a package that may be a Raft. The other modules are imported
then. They use nothing but Python's C modules: importing `json` or `re` takes time, and would hide a module of the
program that has such a name."""

from __future__ import annotations

import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import CodeType as CodeType
    from typing import Any
else:
    CodeType = type((lambda: None).__code__)

SETTING = os.environ["DRD_WATCH_STATE"]
HOOK = os.path.dirname(__file__)
STANDARD_LIBRARY = os.path.dirname(os.__file__) + "/"
PROJECT = ""  # the package of all code that is not installed

waiting: dict[str, list[CodeType]] = {}  # the modules of each package that does not look like a Raft yet
missing_words: dict[str, set[str]] = {}


def package_of(path: str) -> str | None:
    """Returns None for Python's own code, and for the hook's."""
    _, is_installed, rest = path.rpartition("-packages/")
    if is_installed:
        return rest.partition("/")[0]
    return None if path.startswith(("<", STANDARD_LIBRARY, HOOK)) else PROJECT


def names_in(code: CodeType) -> set[str]:
    """Returns the attributes, globals and possible keys of dicts that the code and its functions use."""
    names = set(code.co_names)
    for constant in code.co_consts:
        if type(constant) is CodeType:
            names |= names_in(constant)
        elif type(constant) is str and constant.isidentifier():
            names.add(constant)
    return names


def words_of_raft() -> set[str]:
    """A package is watched if its names contain all these words. `a|b` is either of two."""
    for line in SETTING.split("\n"):
        words = line.split()
        if words[1:2] == ["node"] and not words[-1].startswith("__main__"):
            return {words[-1].rpartition(".")[2].lstrip("*").lower()}
    return {"term|epoch", "vot"}


def before_module(code: CodeType) -> None:
    package = package_of(code.co_filename)
    if package is None:
        return
    waiting.setdefault(package, []).append(code)
    if package not in missing_words:
        missing_words[package] = words_of_raft()
    if missing_words[package]:
        text = " ".join([*names_in(code), os.path.basename(code.co_filename)]).lower()
        missing_words[package] = {
            word for word in missing_words[package] if not any(map(text.__contains__, word.split("|")))
        }
    if not missing_words[package]:
        from .nodes import watch_modules

        watch_modules(waiting.pop(package))


def on_audit(event: str, arguments: tuple[Any, ...]) -> None:
    """Python raises `exec` for the main script and for each module, whichever loader has compiled it."""
    if event == "exec" and type(arguments[0]) is CodeType and arguments[0].co_name == "<module>":
        try:
            before_module(arguments[0])
        except ImportError as error:
            announce(', "problem": "the hook cannot load, because this Python lacks the module %s"' % error.name)


def announce(more: str = "") -> None:
    try:
        null = os.open(os.devnull, os.O_WRONLY)
        os.write(null, b'DRD state {"hook": "python"%s}\n' % more.encode())
        os.close(null)
    except OSError:
        pass  # Without /dev/null, DRD sees that the hook has not loaded.


announce()
sys.addaudithook(on_audit)

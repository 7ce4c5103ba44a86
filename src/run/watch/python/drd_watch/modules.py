"""Keeps the watched modules rewritten for the names that matter, which grow as the hook learns about the program."""

from __future__ import annotations

from . import CodeType, names, names_in
from .output import problem
from .rewrite import IS_FUNCTION, rewrite, update_functions
from .shape import reason_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

GETTER_DEPTH = 3
TELLING = {"term", "vote", "commit", "log"}


def functions_in(code: CodeType) -> list[CodeType]:
    inner = [constant for constant in code.co_consts if type(constant) is CodeType]
    return [code] * (code.co_flags & IS_FUNCTION) + [function for item in inner for function in functions_in(item)]


class WatchedModule:
    def __init__(self, code: CodeType) -> None:
        self.code = code
        self.names = {names.unmangled(name) for name in names_in(code)}
        self.rewritten_for: Any = {}, False
        self.has_run = True


class Modules:
    def __init__(self, named: dict[str, set[str]] | None, new_site: Callable[..., Any]) -> None:
        """`named` has the names in the user's file."""
        self.is_guess = named is None
        self.wanted = named or {}
        # Names such as `state` and `log` are everywhere. They alone get a module rewritten only once a node has them.
        self.telling: set[str] = set()
        self.new_site = new_site
        self.modules: list[WatchedModule] = []
        self.functions: dict[str, set[str]] = {}  # the names that the functions of each name use
        self.has_getters = False

    def add(self, codes: list[CodeType]) -> None:
        """Python is about to run the last of these modules, and has started the others."""
        added = [WatchedModule(code) for code in codes]
        self.modules += added
        for module in added:
            if self.is_guess:
                keys = {name: names.keys_of(name) for name in module.names if not name.isupper()}
                wanted = {name: its_keys for name, its_keys in keys.items() if its_keys}
                self.want(wanted)
                # The field that gets an object of such a class may have any name.
                role_classes = {name: {"role"} for name in module.names if names.is_role_class(name)}
                self.want(role_classes)
                self.telling.update(role_classes)
                self.telling.update(
                    name for name in wanted if TELLING.intersection(names.kinds_of(name)) and name.strip("_") != "log"
                )
            else:
                self.follow_getters(module)
        added[-1].has_run = False
        self.refresh()
        added[-1].has_run = True

    def want(self, wanted: dict[str, set[str]]) -> None:
        for name, keys in wanted.items():
            self.wanted[name] = self.wanted.get(name, set()) | keys

    def found(self, wanted: dict[str, set[str]]) -> None:
        """A node has fields with these names."""
        self.telling.update(wanted)
        self.want(wanted)
        self.refresh()

    def follow_getters(self, module: WatchedModule) -> None:
        """The value of a getter changes with the fields that it reads."""
        for function in functions_in(module.code):
            self.functions.setdefault(function.co_name, set()).update(map(names.unmangled, names_in(function)))
        for _ in range(GETTER_DEPTH):
            for getter in sorted(self.wanted.keys() & self.functions.keys()):
                self.has_getters = True
                self.want({name: self.wanted[getter] for name in self.functions[getter]})

    def refresh(self) -> None:
        replaced = {}
        for module in self.modules:
            wanted = {name: self.wanted[name] for name in module.names & self.wanted.keys()}
            is_needed = self.has_getters or bool(wanted.keys() & self.telling if self.is_guess else wanted)
            if is_needed and module.rewritten_for != (wanted, self.has_getters):
                module.rewritten_for = wanted, self.has_getters
                try:
                    functions = rewrite(module.code, wanted, self.has_getters, self.new_site)
                    replaced.update(functions if module.has_run else {})
                except (OSError, SyntaxError, ValueError, RecursionError) as error:
                    path = module.code.co_filename
                    problem("the hook needs the source of %s to see its writes (%s)" % (path, reason_of(error)))
        if replaced:
            update_functions(replaced)

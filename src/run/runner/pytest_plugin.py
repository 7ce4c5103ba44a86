"""A plugin for pytest that tells DRD which tests were collected, and how to start pytest again."""

import json
import os
import sys
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))


def own_environment() -> list[str]:
    """The environment without the path of this plugin."""
    variables = dict(os.environ)
    variables.pop("PYTEST_VERSION", None)
    rest = [part for part in variables.pop("PYTHONPATH", "").split(os.pathsep) if part and part != HERE]
    if rest:
        variables["PYTHONPATH"] = os.pathsep.join(rest)
    return [f"{name}={value}" for name, value in variables.items()]


ENVIRONMENT = own_environment()  # Taken at import, before conftest.py can change it.
SKIPPED: list[dict[str, str]] = []


def describe(nodeid: str, path: str) -> dict[str, str]:
    """`classname` and `name` are those of pytest's JUnit report."""
    address, bracket, parameters = nodeid.partition("[")
    file, *names = address.split("::")
    module = file.removesuffix(".py").replace("/", ".")
    return {
        "id": nodeid,
        "argument": "::".join([os.path.relpath(path), *names]) + bracket + parameters,
        "classname": ".".join([module, *names[:-1]]),
        "name": "".join(names[-1:]) + bracket + parameters,
    }


def pytest_collectreport(report: Any) -> None:
    """A module that skips itself, as with importorskip, has no items."""
    if report.skipped and isinstance(report.longrepr, tuple):
        path, _, reason = report.longrepr
        SKIPPED.append({**describe(report.nodeid, path), "skipped": reason.removeprefix("Skipped: ")})


def pytest_collection_finish(session: Any) -> None:
    option = session.config.option
    is_module = os.path.basename(sys.argv[0]) == "__main__.py"
    # These options may come from pytest.ini, so they are overridden. A test runs once, in one process.
    overrides = {"xmlpath": "--junitxml=", "numprocesses": "-n0", "reruns": "--reruns=0", "no_cov": "--no-cov"}
    overrides["reportchars"] = f"-r{getattr(option, 'reportchars', '')}sx"  # This prints the reason for a skip.
    items = [describe(item.nodeid, getattr(item, "path", None) or item.fspath) for item in session.items]
    result = {
        "command": [sys.executable, *(["-m", "pytest"] if is_module else sys.argv[:1])],
        "overrides": [flag for name, flag in overrides.items() if hasattr(option, name)],
        "is_seeded": hasattr(option, "randomly_seed"),
        "is_distributed": bool(getattr(option, "numprocesses", None)),
        "paths": option.file_or_dir,
        "environment": ENVIRONMENT,
        "tests": items + SKIPPED,
    }
    with open(os.path.join(HERE, "tests.json"), "w", encoding="utf-8", errors="replace") as out:
        json.dump(result, out, ensure_ascii=False)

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


def describe(item: Any) -> dict[str, str]:
    """`classname` and `name` are those of pytest's JUnit report."""
    address, bracket, parameters = item.nodeid.partition("[")
    file, *names = address.split("::")
    module = file.removesuffix(".py").replace("/", ".")
    path = os.path.relpath(getattr(item, "path", None) or item.fspath)
    return {
        "id": item.nodeid,
        "argument": "::".join([path, *names]) + bracket + parameters,
        "classname": ".".join([module, *names[:-1]]),
        "name": "".join(names[-1:]) + bracket + parameters,
    }


def pytest_collection_finish(session: Any) -> None:
    option = session.config.option
    is_module = os.path.basename(sys.argv[0]) == "__main__.py"
    # These options may come from pytest.ini, so they are overridden. A test runs once, in one process.
    overrides = {"xmlpath": "--junitxml=", "numprocesses": "-n0", "reruns": "--reruns=0", "no_cov": "--no-cov"}
    result = {
        "command": [sys.executable, *(["-m", "pytest"] if is_module else sys.argv[:1])],
        "overrides": [flag for name, flag in overrides.items() if hasattr(option, name)],
        "paths": option.file_or_dir,
        "environment": ENVIRONMENT,
        "tests": [describe(item) for item in session.items],
    }
    with open(os.path.join(HERE, "tests.json"), "w", encoding="utf-8", errors="replace") as out:
        json.dump(result, out, ensure_ascii=False)

"""What a seed chooses. The servers get each setting as an environment variable."""

import random

# Each bug, and its class in docs/classes.md.
BUGS = {
    "second-vote": "T01",
    "vote-for-shorter-log": "T04",
    "unverified-commit": "T08",
    "minority-commit": "T09",
    "kept-entry": "T10",
    "lost-log": "T14",
    "forgotten-vote": "T15",
    "unchecked-previous-term": "T17",
}

# The function that contains each bug.
FAULTY_FUNCTIONS = {
    "second-vote": "on_vote",
    "vote-for-shorter-log": "on_vote",
    "unverified-commit": "on_append",
    "minority-commit": "advance_commit",
    "kept-entry": "store_entries",
    "lost-log": "node_load",
    "forgotten-vote": "node_load",
    "unchecked-previous-term": "has_previous_entry",
}

# A value that is listed several times is chosen more often.
CLUSTER = {
    "bug": [*BUGS] + 4 * ["none"],
    "state": 4 * ["printed"] + 2 * ["none"] + ["some-print", "marks", "probe"],
    "encoding": ["json", "json", "msgpack", "struct"],  # DRD cannot read a struct, and then has only the state.
    "transport": ["tcp", "udp", "pipes"],
    "replies": ["same-connection", "own-connection"],
    "sends": ["direct", "direct", "queued"],
    "nodes": ["3", "3", "5"],
    "ids": ["from-0", "from-1", "words", "addresses"],
    "first": ["0", "1", "placeholder"],
    "snapshots": ["no", "yes"],
    "restarts": ["no", "yes", "yes"],
    "named": ["no", "yes"],  # by DRD_NODE
}
LINE = {
    "line": ["text", "json"],
    "output": 3 * ["stdout"] + 3 * ["file"] + ["stderr", "buffered"],
    "prefix": ["no", "yes"],
    "spelling": ["c", "python", "java", "go"],
    "extent": ["whole", "whole", "end"],
    "members": ["no", "yes"],
    "omit": 4 * ["nothing"] + ["vote", "role", "snapshot-term", "unchanged-log"],
    "prints": ["always", "always", "not-at-send"],
}

# With --shapes, these settings choose the server's source and its build.
SHAPE = {
    "language": ["c", "c++"],
    "optimize": ["O0", "O2"],
    "storage": ["global", "heap", "stack"],
    "parts": ["flat", "flat", "log", "nested", "pointers"],
    "names": ["paper", "paper", "short", "other"],
    "style": ["snake", "snake", "camel", "suffix", "prefix"],
    "numbers": ["int", "wide"],
    "roles": ["enum", "enum", "int"],
    "threads": ["no", "no", "yes"],
    "entry_index": ["no", "yes"],
    "first": CLUSTER["first"],
}
SHAPE_BY_LANGUAGE = {
    "c": {
        "node": ["struct", "struct", "globals"],
        "log": ["array", "pointer"],
        "elements": ["values", "values", "pointers"],
        "command": ["chars", "text", "buffer", "number", "struct"],
    },
    "c++": {
        "node": 3 * ["class"] + ["struct", "globals"],
        "log": ["vector", "vector", "deque", "map"],
        "elements": 3 * ["values"] + ["pointers", "shared", "unique"],
        "command": 3 * ["string"] + ["bytes", "number", "struct"],
    },
}
SEEDS_PER_SHAPE = 4  # A build takes longer than a run.
TABLES = [CLUSTER, LINE, SHAPE, *SHAPE_BY_LANGUAGE.values()]


def choose_from(table, seed, fixed):
    """Each setting has its own random numbers, so a new setting does not change the others."""
    return {name: fixed.get(name) or random.Random(f"{seed} {name}").choice(table[name]) for name in table}


def choose_shape(seed, fixed):
    shape = choose_from(SHAPE, seed // SEEDS_PER_SHAPE, fixed)
    shape |= choose_from(SHAPE_BY_LANGUAGE[shape["language"]], seed // SEEDS_PER_SHAPE, fixed)
    if shape["node"] == "globals":
        shape["storage"] = "global"
    return shape


def choose(seed, fixed):
    settings = choose_from(CLUSTER, seed, fixed)
    if settings["bug"] in ("lost-log", "forgotten-vote"):
        settings["restarts"] = "yes"
    if settings["state"] in ("printed", "some-print"):
        settings |= choose_from(LINE, seed, fixed)
        if settings["spelling"] == "go" and settings["ids"] == "from-0":
            settings["spelling"] = "c"  # Go's 0 for "no vote" would be a node.
    return settings


def all_nodes_report(settings):
    return len(reporting_nodes(settings)) == int(settings["nodes"])


def reporting_nodes(settings):
    """The nodes whose every state DRD gets in time."""
    if settings["state"] == "none" or settings.get("output") == "buffered":
        return set()
    return set(range(0, int(settings["nodes"]), 2 if settings["state"] == "some-print" else 1))

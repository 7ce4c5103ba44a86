"""Collects the lines of the hook inside the watched process, and keeps the state that they describe."""

import json

from drd_watch import output

lines = []
problems = []
nodes = {}


def collect(_, data):
    assert data.startswith(b'DRD state {"hook"') and data.count(b"\n") == 1
    line = json.loads(data[len("DRD state ") :])
    if "problem" in line:
        problems.append(line["problem"])
        return
    lines.append(line)
    node = nodes.setdefault(line["node"], {"entries": {}})
    node.update(line)
    if "log" in line:
        node["entries"] = {index: entry for index, entry in node["entries"].items() if index < line["first"]}
        node["entries"].update(enumerate(line["log"], line["first"]))


def best(node, key):
    """Returns the name and the value of the first candidate."""
    return next(iter(node[key].items()))


real_write, output.write = output.write, collect

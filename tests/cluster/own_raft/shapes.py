"""Rewrites the Raft's source into another shape of C or C++, and builds it.

The source reaches each field as `n->FIELD`, and passes `n` as the first argument. That makes it possible to rename and
move the fields, and to turn the functions into methods. Macros could do the same, but DRD also reads source lines, and
these should look like a programmer's.
"""

import hashlib
import os
import re
import subprocess
from pathlib import Path

HERE = Path(__file__).resolve().parent
SOURCES = {"log": "shaped/log.c", "node": "node.c", "raft": "raft.c", "main": "shaped/main.c"}

# The names that differ from those in the source.
NAMES = {
    "paper": {
        "node": "raft_node",
        "self": "id",
        "role": "state",
        "entries": "log",
        "count": "log_len",
        "snapshot_index": "last_included_index",
        "snapshot_term": "last_included_term",
    },
    "short": {
        "node": "raft",
        "self": "me",
        "current_term": "term",
        "voted_for": "vote",
        "commit_index": "commit",
        "count": "n_entries",
        "capacity": "cap",
        "snapshot_index": "snap_index",
        "snapshot_term": "snap_term",
        "next_index": "next",
        "match_index": "match",
    },
    "other": {
        "node": "replica",
        "self": "server_id",
        "current_term": "cur_term",
        "role": "status",
        "commit_index": "committed_idx",
        "entries": "records",
        "count": "used",
        "capacity": "allocated",
        "snapshot_index": "base_idx",
        "snapshot_term": "base_term",
    },
}
ELEMENTS = {
    "values": "struct log_record",
    "pointers": "struct log_record *",
    "shared": "std::shared_ptr<log_record>",
    "unique": "std::unique_ptr<log_record>",
}
CONTAINERS = {
    "array": {"entries": "ELEMENT {}[LOG_MOST + 1]", "count": "index_t {}"},
    "pointer": {"entries": "ELEMENT *{}", "capacity": "index_t {}", "count": "index_t {}"},
    "vector": {"entries": "std::vector<ELEMENT> {}"},
    "deque": {"entries": "std::deque<ELEMENT> {}"},
    "map": {"entries": "std::map<index_t, ELEMENT> {}"},
}
LOG_PART = {"store": ["snapshot_index", "snapshot_term", "entries", "capacity", "count"]}
ALL_PARTS = LOG_PART | {"persistent": ["current_term", "voted_for"], "soft": ["role", "commit_index"]}
PARTS = {"flat": {}, "log": LOG_PART, "nested": ALL_PARTS, "pointers": ALL_PARTS}

# The head of a function whose first parameter is the node.
HEAD = re.compile(
    r"^(?:static )?(?P<type>\w[\w ]*) (?P<name>\w+)\((?:const )?struct node \*n(?:, )?(?P<rest>.*)\)$", re.M
)


def fields(shape):
    """Each field's declaration, with {} for its name."""
    mutex = "pthread_mutex_t {}" if shape["language"] == "c" else "std::mutex {}"
    return {
        **({"mutex": mutex} if shape["threads"] == "yes" else {}),
        "self": "int {}",
        "current_term": "term_t {}",
        "voted_for": "int {}",
        "snapshot_index": "index_t {}",
        "snapshot_term": "term_t {}",
        **CONTAINERS[shape["log"]],
        "role": "enum role {}" if shape["roles"] == "enum" else "int {}",
        "commit_index": "index_t {}",
        "votes": "unsigned {}",
        "next_index": "index_t {}[NODES_MOST]",
        "match_index": "index_t {}[NODES_MOST]",
        "election_due": "long {}",
        "heartbeat_due": "long {}",
    }


def capitalized(name):
    return name.title().replace("_", "")


def field_name(shape, field):
    name = NAMES[shape["names"]].get(field, field)
    camel = name[0] + capitalized(name)[1:]
    prefix = "g_" if shape["node"] == "globals" else "m_"
    return {"snake": name, "camel": camel, "suffix": name + "_", "prefix": prefix + camel}[shape["style"]]


def node_type(shape):
    name = NAMES[shape["names"]]["node"]
    return f"struct {name}" if shape["language"] == "c" else capitalized(name)


def part_of(shape, field):
    return next((part for part, members in PARTS[shape["parts"]].items() if field in members), None)


def field_expression(shape, field):
    path = "n->" if shape["node"] == "struct" else ""
    if part := part_of(shape, field):
        path += field_name(shape, part) + ("->" if shape["parts"] == "pointers" else ".")
    return path + field_name(shape, field)


def declarations(shape, part):
    """The fields of one part, or the node's own fields if the part is None."""
    chosen = (item for item in fields(shape).items() if part_of(shape, item[0]) == part)
    return [declaration.format(field_name(shape, field)) for field, declaration in chosen]


def statements(lines, prefix="    "):
    return "".join(f"{prefix}{line};\n" for line in lines)


def allocate_parts(shape):
    parts = ALL_PARTS if shape["parts"] == "pointers" else []
    line = "n->{0} = calloc(1, sizeof *n->{0})" if shape["language"] == "c" else "n->{0} = new {0}_part()"
    return f"\nvoid allocate_parts(struct node *n)\n{{\n{statements(map(line.format, parts))}}}\n"


def function_head(shape, head, scope=""):
    if shape["node"] == "struct":
        return head[0]
    linkage = "static " if shape["node"] == "globals" and head[0].startswith("static") else ""
    return f"{linkage}{head['type']} {scope}{head['name']}({head['rest'] or 'void'})"


def declare_node(shape, heads):
    text = ""
    members = declarations(shape, None)
    for part in PARTS[shape["parts"]]:
        text += f"struct {part}_part {{\n{statements(declarations(shape, part))}}};\n\n"
        members.append(f"struct {part}_part {'*' if shape['parts'] == 'pointers' else ''}{field_name(shape, part)}")

    functions = [function_head(shape, head) for head in heads]
    name = node_type(shape).removeprefix("struct ")
    if shape["node"] == "class":
        return f"{text}class {name} {{\npublic:\n{statements(functions)}\nprivate:\n{statements(members)}}};\n"
    if shape["node"] == "struct":
        return f"{text}struct {name} {{\n{statements(members)}}};\n\n{statements(functions, '')}"
    return f"{text}{statements(members, 'static ')}\n{statements(functions, '')}"


def count_from_zero(text):
    """The code still counts from 1, but the node stores one less."""
    index = r"(n->(?:commit|snapshot)_index)"
    text = re.sub(index + r"(?! = )", r"(\1 + 1)", text)
    return re.sub(index + r" = (.*);", r"\1 = \2 - 1;", text)


def rewrite_code(shape, text):
    text = re.sub(r'#include ".*"', "", text).replace("&n->log", "n")
    if shape["first"] == "0":
        text = count_from_zero(text)
    scope = node_type(shape) + "::" if shape["node"] == "class" else ""
    text = HEAD.sub(lambda head: function_head(shape, head, scope), text)
    if shape["node"] != "struct":
        text = re.sub(r"\(n(, |(?=\)))", "(", text)
    return re.sub(r"\bn->(\w+)", lambda match: field_expression(shape, match[1]), text)


def rewrite_types(shape, text):
    text = re.sub(r"\bELEMENT\b", ELEMENTS[shape["elements"]], text)
    return re.sub(r"\bstruct node\b", node_type(shape), text)


def generate(shape, suffix):
    """Returns the text of each file. The file `server` includes the others, since C++'s headers compile slowly."""
    code = {name + suffix: (HERE / path).read_text() for name, path in SOURCES.items()}
    code["node" + suffix] += allocate_parts(shape)
    files = {
        "types.h": (HERE / "shaped/types.h").read_text(),
        "node.h": declare_node(shape, HEAD.finditer("".join(code.values()))),
        **{name: rewrite_code(shape, text) for name, text in code.items()},
    }
    macros = (f"{name}_{value}".upper().replace("+", "X") for name, value in shape.items())
    lines = [f"#define {macro} 1\n" for macro in macros] + [f'#include "{name}"\n' for name in files]
    files["server" + suffix] = "".join(lines)
    return {name: rewrite_types(shape, text) for name, text in files.items()}


def build(shape, programs):
    """Returns the server's path. The directory `programs` keeps each build under a digest of its input."""
    if shape["language"] == "c":
        suffix, compiler = ".c", ["gcc", "-std=gnu11"]
    else:
        suffix, compiler = ".cc", ["g++", "-std=gnu++17", "-Wno-narrowing"]
    # A local variable must not hide a renamed field.
    compiler += ["-g", "-" + shape["optimize"], "-pthread", "-fno-builtin-log", "-Werror=shadow"]
    files, base = generate(shape, suffix), programs / "libown_raft_base.a"
    digest = hashlib.sha256(repr((files, compiler)).encode() + base.read_bytes()).hexdigest()[:12]
    directory = programs / "own_raft_shapes" / digest
    server = directory / "server"
    if server.exists():
        return server

    directory.mkdir(parents=True, exist_ok=True)
    for name, text in files.items():
        (directory / name).write_text(text)
    libraries = (programs / "own_raft_libraries").read_text().split(";")
    unfinished = directory / f"server.{os.getpid()}"
    command = [*compiler, "-I", HERE, "server" + suffix, base, *libraries, "-o", unfinished]
    subprocess.run(command, cwd=directory, check=True)
    return unfinished.rename(server)

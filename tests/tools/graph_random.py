"""graph_random.py BUILD LANGUAGE SEED COMPILER...

Writes a random program into the current directory, builds and records it, and compares its graph with a model.
The program reads a struct, changes a second struct in steps, and prints that after each step. For each field that a
step writes, the model knows the value, the input fields on which it depends, and those on which its guard depends.
"""
import random
import re
import subprocess
import sys
from pathlib import Path

STEPS = 60
SIZES = [8] * 8 + [4] * 4 + [2] * 4 + [1] * 8
OFFSETS = [sum(SIZES[:i]) for i in range(len(SIZES))]
FIELD_AT = [i for i, size in enumerate(SIZES) for _ in range(size)]

C = {"type": "uint{}_t", "field": "{type} {name};", "cast": "({type})({value})", "member": "->",
     "step": "__attribute__((noipa)) static void {}(struct state *s, const struct state *given) {{"}
SYNTAX = {
    "c": C,
    "cc": C,
    "go": {"type": "uint{}", "field": "{name} {type}", "cast": "{type}({value})", "member": ".",
           "step": "//go:noinline\nfunc {}(s, given *state) {{"},
    "rs": {"type": "u{}", "field": "{name}: {type},", "cast": "(({value}) as {type})", "member": ".",
           "step": "#[inline(never)] fn {}(s: &mut State, given: &State) {{"},
}
FORMULAS = {
    "{} + {}": lambda a, b: a + b,
    "{} - {}": lambda a, b: a - b,
    "{} ^ {}": lambda a, b: a ^ b,
    "{} * 5 + {}": lambda a, b: a * 5 + b,
    "({} | 0x100000000) % ({} | 1)": lambda a, b: (a | 0x100000000) % (b | 1),
    "({} >> 3) + ({} << 2)": lambda a, b: (a >> 3) + (b << 2),
}
Value = tuple[int, frozenset[int]]


class Program:
    def __init__(self, language: str, seed: int) -> None:
        self.random = random.Random(seed)
        self.syntax = SYNTAX[language]
        self.template = (Path(__file__).parent / f"../nodes/flows/flows.{language}.in").read_text()
        self.ways = sorted(set(re.findall(r"\bvia_\w+", self.template)))
        self.given = [(self.random.getrandbits(self.random.choice([6, 8 * size])) or 1, frozenset([i]))
                      for i, size in enumerate(SIZES)]
        self.state: list[Value] = list(self.given)
        self.expected: list[dict[int, tuple[Value, frozenset[int], str]]] = []
        self.lines: list[str] = []
        for number in range(STEPS):
            self.expected.append({})
            self.lines.append(self.syntax["step"].format(f"step{number}"))
            if number < 2 * len(self.ways):
                kind = self.library if number % 2 else self.neighbours
            else:
                kind = self.random.choice([self.neighbours, self.neighbours, self.formula, self.guarded])
            kind()
            self.lines.append("}")

    def cast(self, value: str, size: int) -> str:
        return self.syntax["cast"].format(type=self.syntax["type"].format(8 * size), value=value)

    def read(self, field: int, struct: str = "s") -> str:
        return self.cast(f"{struct}{self.syntax['member']}f{field}", 8)

    def write(self, field: int, text: str, value: Value | None, guard: frozenset[int] = frozenset()) -> None:
        self.lines.append(f"s{self.syntax['member']}f{field} = {self.cast(text, SIZES[field])};")
        if value:
            self.state[field] = (value[0] % 256 ** SIZES[field], value[1])
            self.expected[-1][field] = (self.state[field], guard, self.lines[-1])

    def neighbours(self) -> None:
        """Compilers join these statements into wide moves and vector instructions."""
        size = self.random.choice(SIZES)
        group = [i for i in range(len(SIZES)) if SIZES[i] == size]
        targets, sources = self.random.sample([group[:len(group) // 2], group[len(group) // 2:]], 2)
        kind = self.random.choice(["given", "next", "next", "copy", "shuffle", "add"])
        if kind == "shuffle" and size > 1:  # gcc joins bytes by shifts, and each then depends on all
            self.random.shuffle(sources)
        for to, source in zip(targets, sources):
            a, b = self.state[source], self.state[to]
            if kind == "given":
                self.write(to, self.read(source, "given"), self.given[source])
            elif kind == "next":
                self.write(to, self.read(source, "given") + " + 1", (self.given[source][0] + 1, self.given[source][1]))
            elif kind == "add":
                self.write(to, f"{self.read(source)} + {self.read(to)}", (a[0] + b[0], a[1] | b[1]))
            else:
                self.write(to, self.read(source), a)

    def formula(self) -> None:
        text, function = self.random.choice(list(FORMULAS.items()))
        first, second, other = self.random.sample(range(len(SIZES)), 3)
        a, b = self.state[first], self.state[second]
        self.write(self.random.choice([first, other]), text.format(self.read(first), self.read(second)),
                   (function(a[0], b[0]), a[1] | b[1]))

    def guarded(self) -> None:
        first, second, source, inside, after = self.random.sample(range(len(SIZES)), 5)
        a, b = self.state[first], self.state[second]
        self.lines.append(f"if ({self.read(first)} <= {self.read(second)}) {{ barrier();")
        self.write(inside, self.read(source), self.state[source] if a[0] <= b[0] else None, a[1] | b[1])
        self.lines.append("}")
        self.lines.append("barrier(); barrier(); barrier(); barrier();")  # too much to copy into both ways
        self.write(after, self.read(source), self.state[source])

    def library(self) -> None:
        """Two values go through a library, and the first comes back."""
        way = self.ways[len(self.expected) // 2 - 1]
        source, decoy, to = self.random.sample(range(len(SIZES)), 3)
        self.write(to, f"{way}({self.read(source)}, {self.read(decoy)})", self.state[source])

    def source(self) -> str:
        fields = [self.syntax["field"].format(name=f"f{i}", type=self.syntax["type"].format(8 * size))
                  for i, size in enumerate(SIZES)]
        calls = [f"step{number}(s, given); show(s);" for number in range(STEPS)]
        text = self.template
        for name, lines in ("@FIELDS@", fields), ("@STEPS@", self.lines), ("@CALLS@", calls):
            text = text.replace(name, "\n".join(lines))
        return text


class Graph:
    """The output of tests/tools/graph."""

    def __init__(self, text: str) -> None:
        self.ops = [""] + [line for line in text.splitlines() if line[0].isdigit()]
        self.shown = re.findall(r"^- @\d+ write (?:control=\d+ )?0x1 .*", text, re.M)

    def number(self, op: int, name: str) -> int:
        found = re.search(rf" {name}=[~?]?(\w+)", self.ops[op])
        return int(found[1], 0) if found else 0

    def kind(self, op: int) -> str:
        return self.ops[op].split()[3][:-1] if op else ""

    def is_raw(self, op: int) -> bool:
        while self.kind(op) in ("move", "copy") and " a=~" not in self.ops[op]:
            op = self.number(op, "a")
        return self.kind(op) == "input"

    def label(self, step: int, field: int) -> int:
        runs = re.findall(r" \+(\d+)(?: [~?]?(\d+))?", self.shown[step])
        return [int(label or 0) for offset, label in runs if int(offset) <= OFFSETS[field]][-1]

    def inputs(self, start: int) -> set[int]:
        found, seen, left = set(), {0}, [start]
        while left:
            op = left.pop()
            if op in seen:
                continue
            seen.add(op)
            if self.kind(op) == "input":
                found.add(FIELD_AT[self.number(op, "other")])
            left.append(self.number(op, "a"))
            if self.kind(op) in ("compute", "compare"):
                left.append(self.number(op, "b"))
        return found

    def guards(self, op: int) -> set[int]:
        control = self.number(op, "control")
        return self.inputs(control) | self.guards(control) if self.kind(control) == "branch" else set()


def errors(program: Program, graph: Graph) -> list[str]:
    found = []
    for step, fields in enumerate(program.expected):
        for field, ((value, inputs), guard, text) in fields.items():
            op = graph.label(step, field)
            stored = int(graph.ops[op].split()[4], 0) if " stores" in graph.ops[op] else None
            if graph.is_raw(op):  # A wide move of input labels only its first byte, so the others miss that store.
                stored, value = int(graph.ops[op].split()[4], 0) % 256, value % 256
                if not graph.ops[op].endswith(f"step{step}"):
                    guard = frozenset(graph.guards(op))
            seen = (stored, graph.inputs(op), graph.guards(op))
            if seen != (value, inputs, guard):
                found.append(f"step{step}: {text} wants {(value, set(inputs), set(guard))}, has {seen} at {op}")
    return found


def main(build: str, language: str, seed: str, *compiler: str) -> int:
    program = Program(language, int(seed))
    Path(f"flows.{language}").write_text(program.source())
    Path("given").write_bytes(b"".join(value.to_bytes(size, "little") for (value, _), size in zip(program.given, SIZES)))
    Path("flows.drd").unlink(missing_ok=True)
    subprocess.run([*compiler, "-o", "flows", f"flows.{language}"], check=True)
    subprocess.run([f"{build}/drd", "record", "-o", "flows.drd", "--", "./flows"], check=True, capture_output=True)
    text = subprocess.check_output([f"{build}/tests/tools/graph", "flows.drd", "1"], text=True)
    Path("flows.txt").write_text(text)

    found = errors(program, Graph(text))
    if not text.endswith(" 0 resumed, 0 differ, 0 gaps\n"):
        found.append(text.splitlines()[-1])
    print(*found[:3], f"{len(found)} errors in {sum(map(len, program.expected))} stores", sep="\n")
    return bool(found)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))

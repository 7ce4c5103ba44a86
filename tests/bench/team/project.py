"""The example cluster as a team's project: its bugs, its harmless edits, and its git history."""

import dataclasses
import pathlib
import shutil
import subprocess

EXAMPLE = pathlib.Path(__file__).resolve().parents[3] / "docs/examples/cluster"


@dataclasses.dataclass(frozen=True)
class Crash:
    """A statement that kills its node. It is put before the line `anchor`, and runs if `condition` holds."""

    name: str
    anchor: str
    condition: str
    statement: str  # {table} is the name of a null pointer.
    is_flaky: bool


@dataclasses.dataclass(frozen=True)
class Mistake:
    """A wrong expression of Raft, after which the test misses the command b."""

    name: str
    right: str
    wrong: str
    is_flaky: bool


ADD = "    struct entry *entry = &r->log[++r->last_index];"
STORE = "        r->log[index] = m->entries[i];"

# Node 3 is down for b, and node 1 is down for c. So each of these deaths leaves the cluster without a majority.
CRASHES = [
    Crash("leader_fault", ADD, "r->id == 1 && *m->command == 'b'", "{table}[r->id] = r->current_term;", True),
    Crash("leader_assertion", ADD, "r->id == 2 && *m->command == 'b'", "assert(r->role == FOLLOWER);", True),
    Crash("follower_fault", STORE, "r->id == 1 && *m->entries[i].command == 'b'", "r->voted_for += *{table};", True),
    Crash("late_fault", ADD, "*m->command == 'c'", "{table}[r->last_index]++;", False),
    Crash("late_assertion", STORE, "*m->entries[i].command == 'c'", "assert(r->commit_index > 7);", False),
]
MISTAKES = [Mistake("vote", "m->last_log_index >= r->last_index", "m->last_log_index >= r->commit_index", True)]
BUGS = {bug.name: bug for bug in CRASHES + MISTAKES}
HIDES = {"leader_assertion": "follower_fault"}  # Node 1 gets b only from node 2, which has died before.

# A node writes the name of each crash into a file, so that the control knows the truth without DRD.
NOTE = """static void note(const char *name)
{
    FILE *truth = getenv("TRUTH") ? fopen(getenv("TRUTH"), "a") : NULL;
    if (truth) {
        fprintf(truth, "%s\\n", name);
        fclose(truth);
    }
}
"""


def replace_once(text, old, new):
    assert text.count(old) == 1, old
    return text.replace(old, new)


class Project:
    """Each commit writes the whole source from this state."""

    def __init__(self, folder, patience_ms):
        self.folder = folder
        self.bugs = set()
        self.helper = {}  # the function that has a crash's statement, if it has one of its own
        self.known = {}  # the lines of known.txt for each bug
        self.table = "table"
        self.comments = 0
        self.unused = 0
        self.edits = 0
        shutil.copytree(EXAMPLE, folder, ignore=shutil.ignore_patterns("raft", ".drd", "*.bug"))
        main = folder / "main.c"
        main.write_text(replace_once(main.read_text(), "GIVE_UP_MS = 30000", f"GIVE_UP_MS = {patience_ms}"))
        (folder / ".gitignore").write_text("raft\n.drd\n")
        self.git("init", "-q", "-b", "main")

    def git(self, *words):
        author = ["-c", "user.name=A team", "-c", "user.email=team@drd.example"]
        done = subprocess.run(["git", *author, *words], cwd=self.folder, check=True, text=True, capture_output=True)
        return done.stdout.strip()

    def source(self):
        text = (EXAMPLE / "raft.c").read_text()
        for mistake in MISTAKES:
            if mistake.name not in self.bugs:
                text = replace_once(text, mistake.wrong, mistake.right)

        top = "#include <stdio.h>\n#include <stdlib.h>\n" + "/* A comment. */\n" * self.comments
        top += f"int *{self.table};\n\n__attribute__((unused)) " + NOTE
        for number in range(self.unused):
            top += f"\nint quorum_{number}(void)\n{{\n    return NODES / 2 + {number};\n}}\n"
        for crash in CRASHES:
            if crash.name not in self.bugs:
                continue
            statement = crash.statement.format(table=self.table)
            if crash.name in self.helper:
                top += f"\nstatic void {self.helper[crash.name]}(struct raft *r)\n{{\n    {statement}\n}}\n"
                statement = f"{self.helper[crash.name]}(r);"
            block = f'    if ({crash.condition}) {{\n        note("{crash.name}");\n        {statement}\n    }}\n'
            text = replace_once(text, crash.anchor, block + crash.anchor)
        return replace_once(text, "enum { HEARTBEAT_MS", top + "\nenum { HEARTBEAT_MS")

    def commit(self, message):
        (self.folder / "raft.c").write_text(self.source())
        (self.folder / "known.txt").write_text("".join(self.known.values()))
        self.git("add", "-A")
        self.git("commit", "-q", "--allow-empty", "-m", message)
        return self.git("rev-parse", "HEAD")

    def edit(self, kind):
        """Makes a harmless commit."""
        self.edits += 1
        if kind == "comment":
            self.comments += 1
        elif kind == "function":
            self.unused += 1
        elif kind == "rename":
            self.table = f"table_{self.edits}"
        else:
            assert kind == "move"
            self.helper = {name: f"step_{self.edits}_{name}" for name in self.bugs}
        return self.commit(f"Harmless: {kind}")

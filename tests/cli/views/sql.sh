#!/bin/sh
# A run in SQL: what docs/sql.md answers, from `drd sql`, the sqlite3 shell and Python; and that nothing is written.
#   sql.sh BUILD SCRATCH
# needs: sqlite3
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
command -v sqlite3 >/dev/null && command -v python3 >/dev/null || { echo "no sqlite3, no python3"; exit 77; }
export DRD_STORE="$scratch/store" DRD_PAGER=

# The questions of the page, as it answers them: text from drd sql; the same values from SQLite alone.
cat >questions.py <<'END'
import json, re, sqlite3, subprocess, sys

drd, docs = sys.argv[1:]
page = open(docs + "/sql.md").read() + open(docs + "/../tests/cli/views/sql_questions.md").read()
questions = re.findall(r"```sql\n-- (\S+)\n(.*?)```\n\n```text\n(.*?)```\n", page, re.S)
assert len(questions) == 10, len(questions)

def same(a, b):
    return abs(a - b) < 1e-9 if isinstance(a, float) and isinstance(b, float) else a == b

def check(who, query, rows, wanted):
    assert len(rows) == len(wanted) and all(same(a, b) for x, y in zip(rows, wanted) for a, b in zip(x, y)), (who, query, rows, wanted)

for run, query, answer in questions:
    run = docs + "/../" + run
    said = subprocess.run([drd, "sql", run, query], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert said.stdout == answer, (query, said.stdout, said.stderr)
    said = subprocess.run([drd, "sql", "--json", run, query], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    wanted = [list(row.values()) for row in json.loads(said.stdout)["rows"]]
    with sqlite3.connect("file:" + run + "?mode=ro", uri=True) as plain:
        check("python", query, plain.execute(query).fetchall(), wanted)
    said = subprocess.run(["sqlite3", "-readonly", "-json", run, query], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    check("sqlite3", query, [list(row.values()) for row in json.loads(said.stdout)], wanted)
END
expect 0 python3 questions.py "$drd" "$here/../../../docs"

# A run as it comes from record: its rows are there for everybody.
expect 0 "$drd" record -o new.drd -- python3 -c '
import os, socket
f = os.open("data", os.O_CREAT | os.O_WRONLY)
os.write(f, b"x")
os.fsync(f)
a, b = socket.socketpair()
server = socket.create_server(("127.0.0.1", 0))
client = socket.create_connection(server.getsockname())
client.send(b"hello")
server.accept()[0].recv(9)'
before=$(cksum <new.drd)
expect 0 sqlite3 -readonly new.drd "SELECT length, type, received_event IS NOT NULL FROM message; SELECT call, lasted > 0, result FROM sync;
    SELECT path LIKE '%/data', length, sync_time >= time FROM durable_write"
[ "$(cat out)" = "5|data|1
fsync|1|0
1|1|1" ] || wrong "what one message and one fsync leave"
expect 0 sqlite3 -readonly new.drd "SELECT event FROM message"
expect 0 "$drd" show "new.drd@$(cat out)"

# Only read, whatever is asked.
for query in "DELETE FROM fact" "CREATE TABLE t(a)" "PRAGMA query_only=0" "PRAGMA user_version=7" "ATTACH 'other' AS other" "VACUUM INTO 'other'" \
    "SELECT load_extension('x')" "BEGIN IMMEDIATE"; do
    expect 129 "$drd" sql new.drd "$query"
    [ "$(wc -l <err)" -eq 1 ] || wrong "$query: not one line"
done
[ ! -e other ] || wrong "another file was made"
[ "$(cksum <new.drd)" = "$before" ] || wrong "the run was changed"

# Queries as people give them.
printf '\357\273\277SELECT 1 AS one;\r\n\r\nSELECT 2 AS two;\r\n' >query.sql
"$drd" sql new.drd <query.sql >out 2>err || wrong "a file of Windows"
[ "$(tr '\n' ' ' <out)" = "one   1  two   2 " ] || wrong "two statements from a file"
expect 0 "$drd" sql new.drd
grep -q '^message .*log_index' out || wrong "the tables are not listed"
expect 129 "$drd" sql new.drd "SELECT * FROM messages"
grep -q "no such table: messages" err || wrong "an unknown table"
expect 129 "$drd" sql new.drd "SELEC 1"
expect 128 "$drd" sql missing.drd "SELECT 1"
expect 0 "$drd" sql new.drd "SELECT 1 WHERE 0"

# Text stays text: in a terminal, in a spreadsheet.
expect 0 "$drd" sql --csv new.drd "SELECT '=1+1' AS a, -2 AS b, '-2' AS c, '@x,y' AS d, 'say \"no\"' AS e, NULL AS f, x'0aff' AS g"
[ "$(tr -d '\r' <out)" = "a,b,c,d,e,f,g
\"'=1+1\",-2,\"'-2\",\"'@x,y\",\"say \"\"no\"\"\",,0aff" ] || wrong "CSV"
expect 0 "$drd" sql new.drd "SELECT char(27) || '[2J' || char(155, 8238) AS a"
[ "$(tail -n 1 out)" = '\x1b[2J\x9b\u202e' ] || wrong "control characters"

# A run without rows gets them when it is asked; one that is not to be written keeps its bytes.
expect 0 "$drd" simulate --seed 1 --no-rows -o bare.drd -- sh -c 'true'
expect 1 sqlite3 -readonly bare.drd "SELECT count(*) FROM message"
cp bare.drd kept.drd
chmod 400 kept.drd
if [ "$(id -u)" != 0 ]; then
    before=$(cksum <kept.drd)
    expect 0 "$drd" sql kept.drd "SELECT count(*) FROM draw"
    [ "$(cksum <kept.drd)" = "$before" ] || wrong "a run that is read-only was changed"
fi
expect 0 "$drd" sql bare.drd "SELECT count(*) FROM draw"
expect 0 sqlite3 -readonly bare.drd "SELECT count(*) FROM message"

# A redacted pack of version 0.1.0 has its rows in blocks.
cp "$here/../../lib/redacted-0.1.0.drd" old.drd
before=$(cksum <old.drd)
expect 0 "$drd" sql --csv old.drd "SELECT count(*), count(sender), min(type) FROM message WHERE type LIKE 'Append%'"
[ "$(tail -n 1 out | tr -d '\r')" = "23,23,AppendEntries" ] || wrong "a redacted pack of 0.1.0: $(tail -n 1 out)"
[ "$(cksum <old.drd)" = "$before" ] || wrong "the pack was changed"

# A node's protocol shows its clients' requests.
cp "$here/../../../traces/T24.drd" clients.drd
expect 0 "$drd" sql --csv clients.drd "SELECT node, kind, key, value, outcome, log_index, source FROM operation"
[ "$(tail -n 1 out | tr -d '\r')" = "n1,put,x,A,done,3,node" ] || wrong "operations: $(tail -n 1 out)"

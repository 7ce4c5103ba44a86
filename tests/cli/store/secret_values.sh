#!/bin/sh
# No output has a secret from a program's memory, and an ordinary key stays visible.
#   secret_values.sh BUILD SCRATCH
# long: it needs Go
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ -x "${drd%/*}/drd_machine" ] && command -v go >/dev/null || exit 77
export DRD_STORE="$scratch/store" API_TOKEN=madeZq7-upZq7-valueZq7-Zq7
mkdir .git
echo 'Zq7-first Zq7-other' >words

# The letters of the secrets, as text and as numbers. Base64 has no hyphen, so packed data cannot match by chance.
is_clean() { ! grep -a -o '.\{0,40\}\(Zq7-\|90 113 55\|5a71372d\)' "$1"; }

# hides WORD...: drd WORD... prints something, and no secret.
hides() {
    "$drd" "$@" >out 2>&1 || [ $? -le 2 ] || wrong "drd $* failed"
    is_clean out || wrong "drd $* shows a secret"
}

shows() { grep -qF "$1" out || wrong "no $1"; }

report_check() {
    expect 0 "$drd" report -o page.html
    sh "$here/../../tools/page_data.sh" page.html tojson >data
    grep -qF '(masked)' page.html && [ -s data ] || wrong "the report has no values"
    is_clean page.html && is_clean data || wrong "the report has a secret"
}

cp "$here/../explain/source/vault.go" .
go build -o vault vault.go
expect 2 "$drd" record -- ./vault
event=$("$drd" log | awk '/filled/ { print $1; exit }')
for format in --json --color=never; do
    hides explain $format
    shows '(masked)'
    hides why $format
    hides probe $format 'check v, v.signingKey, v.tail, v.url'
    shows ordinary
    hides show "$event" $format --fields 'fill v'
    shows ordinary
done
hides show "$event" --fields 'fill v.secrets'
shows '(masked)'
for field in ACCESS_KEY credentials 'secrets[0].user' settings boxed url tail signingKey; do
    hides why --all --json "fill v.$field"
done
jq -e '[.history.rows[].change | values] == ["= (masked)", "= (masked)"]' out >/dev/null || wrong "a change is missing"
report_check

# The nodes of a Raft differ in a password, so each cell has a history. A command in their logs has one too.
cp -r "$here/../../../docs/examples/raft" raft
sed -i 's|^type Raft struct {|& password string|; s|^\t"sync"|\t"os"; "sync"|
    s|^\treturn r$|\ttext, _ := os.ReadFile("words"); r.password = string(text[:5+me]); return r|' raft/raft.go
sed -i 's|"\([xy]\)")|"\1 pwd=" + nodes[0].password)|; s|t.Fatalf(.the committed.*|t.Fatal("lost")|' raft/raft_test.go
(cd raft && go test -vet=off -c -o ../raft.test)
for seed in $(seq 100); do
    "$drd" simulate --seed "$seed" -- ./raft.test >out 2>err || break
done
hides log
hides explain --json
shows 'x pwd=***'
report_check
grep -q 'Raft.password' page.html || wrong "the report has no history of the password"
for format in shiviz chrome dot markdown tla; do
    hides export --format $format
done
leave

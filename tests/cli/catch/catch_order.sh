#!/bin/sh
# drd catch --failed with Go tests that fail only after other tests.
#   catch_order.sh BUILD SCRATCH
# long: it builds Go tests, and searches them several times
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
. "$here/projects/lib.sh"
export GOFLAGS='' GOTOOLCHAIN=local CGO_ENABLED=0
project order

{
    printf 'package shop\n\nimport "testing"\n\n'
    for i in $(seq 200); do echo "func TestVisit$i(t *testing.T) { visit(t, $i) }"; done
} >many_test.go
SHOP_CI=1 go test -json >all.json || true
rm receipt till.lock

# report TEST...: only these have failed.
report() {
    jq -c --arg wanted " $* " '(.Test // "" | split("/")[0]) as $name
        | select(.Action != "fail" or ($wanted | contains(" \($name) ")))' all.json >ci.json
}
order_holds() { holds ".tests[] | select(.name == \"$1\") | .. | .order? // empty | $2"; }

report TestPrice TestOpen TestTill TestDelivery TestShelves
expect 1 "$drd" catch --runs 1 --json --failed ci.json -- go test
order_holds TestPrice '.kind == "after" and .tests == ["TestVisit23"] and .with.failures >= 3 and .alone.failures == 0'
order_holds TestOpen '.tests == ["TestVisit120"]' # A later test repairs what TestVisit40 does.
order_holds TestDelivery '.kind == "unfinished" and .set_aside == 1 and .tests == [] and .state == null'
order_holds TestShelves '.tests == ["TestShelves/fill(2)"]'
if [ "$(uname -m)" = x86_64 ]; then
    order_holds TestPrice '.state | .kind == "variable" and .name == "shop.prices" and (.after | test(":4"))'
    order_holds TestOpen '.state == {kind: "variable", name: "shop.isClosed", before: "false", after: "true"}'
fi

# The file of one run must not fail the later runs, with overlays or in a copy of the directory.
till_check() {
    order_holds TestTill '.tests == ["TestVisit95"] and .state.kind == "file" and .state.name == "till.lock"'
    [ ! -e receipt ] || wrong "a run left a file in the project"
}
till_check

paste=$(jq -r '.tests[] | select(.name == "TestPrice") | .. | .order?.command // empty' out)
expect 1 sh -c "$paste"
has 'a pear costs too much'

no_mounts='echo 0 >/proc/sys/user/max_mnt_namespaces'
if unshare -r sh -c "$no_mounts" 2>/dev/null; then
    report TestTill
    expect 1 unshare -r sh -c "$no_mounts"' && exec "$@"' sh "$drd" catch --runs 1 --json --failed ci.json -- go test
    till_check
fi
leave

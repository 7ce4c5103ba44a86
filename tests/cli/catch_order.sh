#!/bin/sh
# drd catch --failed with Go tests that fail only after other tests.
#   catch_order.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
GOCACHE=$(go env GOCACHE) # before lib.sh moves the caches
. "$here/catch/lib.sh"
export GOCACHE GOFLAGS='' GOTOOLCHAIN=local CGO_ENABLED=0
project order

{
    printf 'package shop\n\nimport "testing"\n\n'
    for i in $(seq 200); do echo "func TestVisit$i(t *testing.T) { visit(t, $i) }"; done
} >many_test.go
SHOP_CI=1 go test -json >all.json || true
rm receipt till.lock

# Without mount namespaces, the file of one run spoils the next.
unshare -rm mount -t overlay -o "lowerdir=$here:$PWD" overlay "$PWD" 2>/dev/null && has_overlays=true || has_overlays=false

# search TEST...: only these have failed.
search() {
    jq -c --arg wanted " $* " '(.Test // "" | split("/")[0]) as $name
        | select(.Action != "fail" or ($wanted | contains(" \($name) ")))' all.json >ci.json
    "$drd" catch --runs 1 --json --failed ci.json -- go test >out 2>err || true
}
order_holds() { holds ".tests[] | select(.name == \"$1\") | .. | .order? // empty | $2"; }

search TestPrice TestOpen TestDelivery TestShelves
order_holds TestPrice '.kind == "after" and .tests == ["TestVisit23"] and .with.failures >= 3 and .alone.failures == 0'
order_holds TestOpen '.tests == ["TestVisit120"]' # A later test repairs what TestVisit40 does.
order_holds TestDelivery '.kind == "unfinished" and .set_aside == 1 and .tests == [] and .state == null'
order_holds TestShelves '.tests == ["TestShelves/fill(2)"]'
if [ "$(uname -m)" = x86_64 ]; then
    order_holds TestPrice '.state | .kind == "variable" and .name == "shop.prices" and (.after | test(":4"))'
    order_holds TestOpen '.state == {kind: "variable", name: "shop.isClosed", before: "false", after: "true"}'
fi

paste=$(jq -r '.tests[] | select(.name == "TestPrice") | .. | .order?.command // empty' out)
expect 1 sh -c "$paste"
has 'a pear costs too much'

if $has_overlays; then
    search TestTill
    order_holds TestTill '.tests == ["TestVisit95"] and .state.kind == "file" and .state.name == "till.lock"'
    [ ! -e receipt ] || wrong "a run left a file in the project"
fi
leave

#!/bin/sh
# drd report in Chromium: opens without an error or a request, lands on the divergence, keys, links, search, filters, two runs side by
# side, dark, narrow, print, without JavaScript, hostile payloads, accessibility. Screenshots stay in the scratch directory.
#   report.sh BUILD SCRATCH
# long: a browser looks at dozens of pages
root=$(cd "$(dirname "$0")/../.." && pwd)
build=$1
. "$root/tests/cli/lib.sh"

chromium=$(command -v chromium || true) driver=$(command -v chromedriver || true)
python=/usr/bin/python3
if [ -z "$chromium" ] || [ -z "$driver" ] || [ ! -x $python ]; then
    echo "skipped: chromium, chromium-driver or python3 is not installed"
    exit 77
fi

mkdir pages shots
cp "$root"/traces/T*.drd . # drd report stores its answers in the run
for run in T*.drd; do
    expect 0 "$drd" report -o "pages/$(basename "$run" .drd).html" "$run"
done
expect 0 "$drd" report -o pages/two.html T05.drd T09.drd
expect 0 "$drd" record -o hostile.drd -- "$build/tests/nodes/hostile"
cp hostile.drd 'a"><script>hostile=7<!--.drd'
expect 0 "$drd" report -o pages/hostile.html 'a"><script>hostile=7<!--.drd'
expect 0 "$drd" report -o pages/hostile-two.html hostile.drd 'a"><script>hostile=7<!--.drd'

# Servers without Raft, one of which logs markup.
cat >plain.sh <<'EOT'
DRD_NODE=n1 "$1" listen 7001 serve 500 &
DRD_NODE=n2 "$1" listen 7002 sleep 4000 get 7001 log ERROR '</title></svg><script>hostile=8</script>' serve 200 &
sleep 5; kill -9 $!; sleep 1
echo "FAIL: 190 orders, want 200" >&2; exit 1
EOT
expect 1 "$drd" simulate -o plain.drd -- sh plain.sh "$build/tests/nodes/plain_server"
expect 0 "$drd" report -o pages/plain.html plain.drd

# A race, whose source and values are markup.
if [ "$(uname -m)" = x86_64 ]; then
    cp "$root/tests/cli/report/race.c" .
    cc -g -pthread -o race race.c
    echo "sleep race.c:$(grep -n 'has_replied = 1' race.c | cut -d : -f 1) 1 0.1" >plan
    expect 134 "$drd" simulate --plan plan -o delayed.drd -- ./race
    expect 0 "$drd" shrink --jobs 1 -o race.drd delayed.drd
    expect 0 "$drd" report -o pages/race.html race.drd
fi

# axe-core is no Debian package: from the registry of npm, where there is one
axe=
if command -v npm >/dev/null && timeout 20 npm pack --silent --fetch-retries 0 axe-core@4.10.2 >out 2>err && tar -xzf axe-core-*.tgz package/axe.min.js; then
    axe=$PWD/package/axe.min.js
else
    echo "not checked with axe-core: the registry of npm cannot be reached"
fi
# shellcheck disable=SC2086
PYTHONDONTWRITEBYTECODE=1 "$python" "$root/tests/browser/report.py" "$driver" "$chromium" "$PWD/pages" "$PWD/shots" $axe >out 2>err || wrong "in the browser"
cat out
find tmp spool -mindepth 1 -delete 2>/dev/null || true
exit $failed

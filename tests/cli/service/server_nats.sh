#!/bin/sh
# The workload for nats-server checks Debian's release, and reports lost data and a failed set-up. That release has
# bugs, and runs differ between machines. So only a single server without faults must pass.
# long: it runs clusters of real servers
# needs: nats
[ "$(uname -m)" = x86_64 ] || exit 77
PATH=$PATH:/usr/sbin
server=$(command -v nats-server) || exit 77
build=$1
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store"

# simulate PLAN PROGRAM OPTION...: leaves all output in `out`.
simulate() {
    printf '%b' "$1" >plan
    program=$2
    shift 2
    "$drd" simulate --seed 1 --plan plan --limit 900 -- "$build/drd_workload" nats-server --server "$program" "$@" \
        >out 2>&1 || true
    : >err
}

prints() { grep -q -e "$1" out || wrong "no line '$1', but: $(grep '^DRD [bu]' out)"; }

echo 'max_payload: 65432' >own.conf
simulate 'workload\n' "$server" --nodes 1 --actions stream-update -- -c own.conf
prints '^DRD done stream-update'
prints '^All promises were kept'

echo 'max_payload: 10' >own.conf
simulate 'workload\n' "$server" --nodes 1 -- -c own.conf
prints '^DRD unchecked: the set-up failed: .*Maximum Payload'

simulate 'workload\n' "$server" --nodes 1 -- --no-such-flag
prints '^DRD unchecked: .*no-such-flag'

# The set-up may restart the server too, so only a later start loses the data.
cat >forgetful <<END
#!/bin/sh
for word; do
    [ "\$previous" != -sd ] || [ "\$(date +%s)" -lt 1700000012 ] || rm -rf "\$word"
    previous=\$word
done
exec "$server" "\$@"
END
chmod +x forgetful
simulate 'workload\nat 15s kill n1\nat 16s restart n1\n' "$PWD/forgetful" --nodes 1 --actions none
prints '^DRD broken stream-lost data=message-[0-9]* age=[0-9.]*: stream LOG is gone'

status=0
"$drd" explore --server "$server" --nodes 3 --runs 2 --jobs 1 --json >out 2>err || status=$?
[ $status -le 1 ] || wrong "drd explore --server: status $status"
python3 -c 'import json; d = json.load(open("out")); assert d["runs"] == 2 and not d["counts"]["broken"], d["counts"]' ||
    wrong "drd explore --server did not judge its runs"
leave

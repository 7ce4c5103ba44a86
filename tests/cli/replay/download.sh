#!/bin/sh
# From a red CI job to a debugger: one user records a C, a Go and a Python cluster. Only the run files survive. Another user,
# with another copy of DRD, triages, explains, replays, and runs the REPRODUCE commands of the job's log.
# long: three clusters, each packed and replayed
# needs: gdb hashicorp pysyncobj go_hashicorp_kv kv_client kv_probe raftkv
build=$1
tests=$(cd "$(dirname "$0")/../.." && pwd)
. "$(dirname "$0")/../lib.sh"
top=$(mktemp -d /var/tmp/drd-download.XXXXXX)
trap 'rm -rf "$top"' EXIT
chmod 755 "$top"
token=made-up-token-0123456789

# as UID DIRECTORY COMMAND...: with a clean environment. Without root, both users are the current one.
as() {
    uid=$1 home=$2
    shift 2
    if [ "$(id -u)" -eq 0 ]; then
        chown -R "$uid:$uid" "$home"
        set -- setpriv --reuid "$uid" --regid "$uid" --clear-groups "$@"
    fi
    env -i -C "$home" HOME="$home" PATH="$home/bin:/usr/bin:/bin" "$@"
}

install_drd() {
    mkdir -p "$1/bin"
    cp "$build/drd" "$build/drd_loader" "$build/libdrd_shim.so" "$1/bin"
}

job=$top/job
install_drd "$job"
mkdir -p "$job/bin/tests/nodes"
for program in raftkv kv_client hashicorp_kv; do cp "$build/tests/nodes/$program" "$job/bin/tests/nodes"; done
cp -r "$tests/cluster" "$tests/nodes" "$job"
for name in raftkv hashicorp pysyncobj; do
    echo "sh cluster/workload/$name.sh || exit 9; echo \"FAIL: $name lost an order, see \$CI_JOB_TOKEN\" >&2; exit 1" >"$job/$name.sh"
    expect 1 as 61001 "$job" env CI_JOB_TOKEN=$token DRD_BUILD="$job/bin" DRD_STORE="$job/drd-runs" COMMANDS=20 RATE=0 KILL=no \
        drd record --keep failure -- sh $name.sh
    ! grep 'drd: warning' err || wrong "$name: a warning"
done
expect 1 as 61001 "$job" drd triage --no-cache drd-runs
cp out log
expect 1 as 61001 "$job" drd triage --no-cache --json drd-runs
jq -r '.groups[].fingerprint.value' out | sort >fingerprints
[ "$(wc -l <fingerprints)" -eq 3 ] || wrong "not three failures"

laptop=$top/laptop
install_drd "$laptop"
mkdir -p "$laptop/artifact"
cp "$job"/drd-runs/runs/*.drd "$laptop/artifact"
rm -rf "$job"

expect 1 as 61002 "$laptop" drd triage --no-cache --json .
jq -r '.groups[].fingerprint.value' out | sort | cmp -s - fingerprints || wrong "the fingerprints differ after the download"
for run in "$laptop"/artifact/*.drd; do
    expect 0 as 61002 "$laptop" drd explain "$run"
    grep -q '^FAILED .*lost an order, see MASK' out || wrong "$run: not its failure"
    expect 0 as 61002 "$laptop" drd replay "$run"
    expect 0 as 61002 "$laptop" drd log --all "$run"
    ! grep -q $token out || wrong "$run has the token"

    expect 0 as 61002 "$laptop" drd log --node n1 --kind listen "$run"
    expect 0 as 61002 "$laptop" drd replay "$run" --until "$(awk '{ print $1; exit }' out)" --gdb --gdb-args '-batch -ex bt'
    grep -q '^#[0-9].* \(main\|main\.main\|Py[A-Za-z_]*\) (' out || wrong "$run: gdb does not show the node's stack"
done

sed -n 's/^ *REPRODUCE *//p' log >commands
[ "$(wc -l <commands)" -eq 3 ] || wrong "not three commands in the job's log"
while read -r command; do
    expect 0 as 61002 "$laptop" sh -c "$command --gdb-args '-batch -ex bt'"
    grep -q '^#[0-9].* write\|^#[0-9].*_write (' out || wrong "$command does not stop in gdb"
done <commands
leave

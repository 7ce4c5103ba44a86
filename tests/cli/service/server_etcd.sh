#!/bin/sh
# drd explore --server on Debian's etcd. Seeds give other runs on other machines, so no check depends on one seed.
# long: it runs clusters of real servers
# needs: etcd
. "$(dirname "$0")/../lib.sh"

etcd=$(command -v etcd) || {
    echo "needs etcd (Debian's etcd-server)"
    exit 77
}
build=$1

# calm OPTION...: one run without faults. Debian's releases have bugs in their watches, which a run may meet.
calm() {
    printf 'from ready 100s\nuntil 101s\n' >calm.model
    "$drd" simulate --seed 1 --model calm.model -- "$build/drd_workload" etcd --server "$etcd" "$@" >out 2>err </dev/null || :
}
said() { cat out err | grep -aq "$1" || wrong "no line has: $1"; }

# The workload replaces the keys of the cluster, and keeps the others.
cat >etcd.yaml <<'END'
name: mine
listen-client-urls: http://127.0.0.1:1
snapshot-count: 7
log-level: info
END
calm --nodes 3 --actions replace,compact -- --config-file "$PWD/etcd.yaml"
said '^DRD ready'
said '"snapshot-count":7,'
said '^Checked [0-9]* revisions on 3 of 3 members\|^DRD broken watch_'

# A set-up that fails checks nothing.
calm --nodes 1 -- --no-such-flag
said '^DRD unchecked: n1 accepted no write'
calm --nodes 1 -- --data-dir elsewhere
said '^DRD unchecked: the workload decides --data-dir'

# A disk that ignores syncs loses the end of the log. In a few runs a torn page keeps etcd from starting instead.
printf 'workload\nat 3.5 disk n1 lie\nat 4.5 crash n1\nat 4.6 restart n1\n' >lie.plan
lost='^DRD broken lost_write node=n1 data=value-[0-9]*; age=[0-9.]*: n1 lost the write of "k[0-7]" at revision'
for seed in $(seq 60); do
    "$drd" simulate --seed "$seed" --plan lie.plan -- "$build/drd_workload" etcd --server "$etcd" --profile power --nodes 1 \
        --actions write -- --backend-batch-interval 1h --backend-batch-limit 10000 --snapshot-count 10000 >out 2>err </dev/null || :
    ! grep -aq "$lost" out || break
done
said "$lost"

# A quarter of the runs ask for progress notifications, which overtake events in etcd 3.4.23.
if "$etcd" --version | grep -q 'Version: 3\.4\.23$'; then
    for first in $(seq 1 100 3000); do
        "$drd" explore --server "$etcd" --nodes 1 --jobs 1 --runs 4 --first "$first" --until failure >out 2>err </dev/null || :
        ! grep -q 'broken promise: watch_' out || break
    done
    said ': a \(watch\|progress notification\) '
else
    "$drd" explore --server "$etcd" --nodes 1 --jobs 1 --runs 2 >out 2>err </dev/null || [ $? = 1 ] || wrong "no run was checked"
    said '^2 runs'
fi

leave

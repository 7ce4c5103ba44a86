#!/bin/sh
# drd autopsy compares the members in etcd's databases with the log and with each other. Real servers go through the
# changes that must raise no alarm. Copies of their databases are then edited.
#   autopsy_members.sh BUILD SCRATCH
# long: it runs clusters of real servers
# needs: etcd
. "$(dirname "$0")/../lib.sh"
command -v etcd >/dev/null || exit 77
export DRD_STORE="$scratch/store" ETCDCTL_API=3
trap 'stop n1 n2 n3' EXIT

# The servers listen on Unix sockets in this directory.
url() { echo "unix://$1:2380"; }
ctl() { etcdctl --endpoints unix://n1:2379 --command-timeout 20s "$@"; }
id_of() { ctl member list | grep "$(url "$1")" | cut -d , -f 1; }

# start NODE OPTION...
start() {
    node=$1 && shift
    etcd --name "$node" --data-dir "$node" --listen-peer-urls "$(url "$node")" --initial-advertise-peer-urls "$(url "$node")" \
        --listen-client-urls "unix://$node:2379" --advertise-client-urls "unix://$node:2379" --strict-reconfig-check=false \
        --enable-grpc-gateway=false "$@" >>"$node.txt" 2>&1 &
    echo $! >"$node.pid"
}

stop() {
    for node; do
        [ -e "$node.pid" ] || continue
        kill "$(cat "$node.pid")" 2>/dev/null || true
        wait "$(cat "$node.pid")" 2>/dev/null || true
        rm "$node.pid"
    done
}

# settle NODE...: each node applies all changes, and stores its applied index.
settle() {
    wait_for ctl put key value
    for node; do wait_for etcdctl --endpoints "unix://$node:2379" get key; done
}

keep() { name=$1 && shift && mkdir "$name" && cp -a --sparse=always "$@" "$name"; }

# kinds STATUS KINDS PATH...: the problems, as "kind:node"
kinds() {
    status=$1 wanted=$2 && shift 2
    expect "$status" "$drd" autopsy --json "$@"
    got=$(jq -r '[.findings[] | select(.problem) | "\(.kind):\(.node)"] | sort | join(" ")' out)
    [ "$got" = "$wanted" ] || wrong "$*: found '$got', wanted '$wanted'"
}
healthy() { kinds 0 '' "$@"; }

# agree PATH...: copies of different times may be reported as old, but their members fit.
agree() {
    "$drd" autopsy --json "$@" >out || true
    jq -e 'all(.findings[]; .kind != "members_differ")' out >/dev/null || wrong "$*: the members differ"
}

# edit COPY OLD NEW NODE...: copies the nodes of COPY to x, and replaces a text of the same length in some databases.
edit() {
    rm -rf x && cp -a --sparse=always "$1" x
    old=$2 new=$3 && shift 3
    for node; do
        grep -qa "$old" "x/$node/member/snap/db" || wrong "$node has no '$old'"
        LC_ALL=C sed -i "s|$old|$new|g" "x/$node/member/snap/db"
    done
}

# n3 joins as a learner. The server refuses a second learner, and a URL that is in use, after they are in the log.
two="n1=$(url n1),n2=$(url n2)"
start n1 --initial-cluster "$two"
start n2 --initial-cluster "$two"
settle n1 n2
stop n2 && keep early n2 && start n2 && settle n2
expect 0 ctl member add n3 --learner --peer-urls "$(url n3)"
expect 1 ctl member add n4 --peer-urls "$(url n1)"
n3=$(id_of n3)
start n3 --initial-cluster "$two,n3=$(url n3)" --initial-cluster-state existing
wait_for etcdctl --endpoints unix://n3:2379 get key --consistency s
settle n1 n2
stop n1 n2 n3 && keep learner n1 n2 n3
healthy learner/n1 learner/n2 learner/n3
agree learner/n1 early/n2 learner/n3

# n3 is promoted. Another member comes, moves and goes. No key is written, so etcd 3.4 stores no new applied index.
for node in n1 n2 n3; do start $node; done
wait_for ctl member promote "$n3"
expect 0 ctl member add n4 --peer-urls "$(url n4)"
n4=$(id_of n4)
expect 0 ctl member update "$n4" --peer-urls "$(url n5)"
stop n1 n2 n3 && keep moved n1 n2 n3
healthy moved/n1 moved/n2 moved/n3
healthy moved/n1/member/snap/db n2=learner/n2/member/snap/db
for node in n1 n2 n3; do start $node; done
wait_for ctl member remove "$n4"
settle n1 n2 n3
stop n1 n2 n3 && keep final n1 n2 n3
healthy final/n1 final/n2 final/n3
agree final/n1 moved/n2 learner/n3

# The database commits later than the log.
rm -rf x && cp -a --sparse=always final x && cp learner/n2/member/snap/db x/n2/member/snap
healthy x/n1 x/n2 x/n3

# A promotion that no database has stored, a wrong URL, a removal that is not stored, and a stranger.
attributes='"name":"n3","clientURLs":\["unix://n3:2379"\]'
as_learner='"name":"n3","isLearner":true,"padding":"xx"'
edit final "$attributes" "$as_learner" n2
kinds 1 members_differ:n2 x/n1 x/n2 x/n3
expect 1 "$drd" autopsy x/n1 x/n2 x/n3
says "the database of n2 has different members"
says "In the database of n2, $n3 \(n3\) is a learner at unix://n3:2380\. By its log up to index [0-9]+, it is a voter at"
edit final "$attributes" "$as_learner" n1 n2 n3
kinds 1 'members_differ:n1 members_differ:n2 members_differ:n3' x/n1 x/n2 x/n3
edit learner '"isLearner":true' '"isLearnex":true' n1
kinds 1 members_differ:n1 x/n1 x/n2 x/n3
edit final n1:2380 n7:2380 n3
kinds 1 members_differ:n3 x/n1 x/n2 x/n3
edit final "${n4}removed" "${n4%?}xremoved" n1
kinds 1 members_differ:n1 x/n1 x/n2 x/n3
edit final "$n3{" "${n3%?}x{" n1
kinds 1 members_differ:n1 x/n1 x/n2 x/n3

# Snapshots replace the log. They have the members' URLs, so DRD still knows which change the server refuses.
for node in n1 n2 n3; do start $node --snapshot-count 5; done
settle n1 n2 n3
stop n1 n2 n3
for node in n1 n2 n3; do start $node; done
settle n1
expect 1 ctl member add n6 --peer-urls "$(url n2)"
expect 0 ctl member add n6 --learner --peer-urls "$(url n6)"
ctl member add n7 --learner --peer-urls "$(url n7)" >out 2>&1 || true
settle n1 n2 n3
expect 0 ctl snapshot save backup.db
stop n1 n2 n3 && keep compacted n1 n2 n3
ls n1/member/snap/*.snap >out || wrong "no snapshot"
healthy n1 n2 n3
edit compacted "$attributes" "$as_learner" n1 n2 n3
kinds 1 'members_differ:n1 members_differ:n2 members_differ:n3' x/n1 x/n2 x/n3
edit compacted n1:2380 n7:2380 n3
kinds 1 members_differ:n3 x/n1 x/n2 x/n3

# Databases without logs are compared with each other, if their version stores an exact applied index.
LC_ALL=C sed -i 's/clusterVersion3\.4/clusterVersion3.5/g' x/*/member/snap/db
kinds 1 members_differ:n3 n1=x/n1/member/snap/db n2=x/n2/member/snap/db n3=x/n3/member/snap/db
says 'In the database of n3, [0-9a-f]+ is a voter at unix://n7:2380\. In the database of n1, it is a voter at unix://n1:2380\.'

start n1 --force-new-cluster
settle n1
stop n1
healthy n1

# A restored cluster with other ids, before its first start, and when two of its three members have started.
rm -r n1 n2 n3
for node in n1 n2 n3; do
    expect 0 etcdctl snapshot restore backup.db --name $node --data-dir $node --initial-cluster "$two,n3=$(url n3)" \
        --initial-cluster-token restored --initial-advertise-peer-urls "$(url $node)"
done
healthy n1 n2 n3
start n1 --snapshot-count 2 && start n2 && settle n1 n2 && settle n1 n2
stop n1 n2
healthy n1 n2 n3
rm -rf n1 n2 n3 x early learner moved final compacted
leave

#!/bin/sh
# Stands in for a container runtime and a firewall, in the namespaces of ../hosts.sh.
#   host.sh run COMMAND...       record node $DRD_NODE (s0, s1, s2) with the recorder as PID 1, into $RUNS
#   host.sh fault cut|heal NODE...   as `drd fault`
set -eu
case $1 in
run)
    shift
    n=${DRD_NODE#s}
    mkdir -p "$RUNS/data" "$RUNS/volume$n"
    # Every host sees its own volume at the same path.
    for word; do
        shift
        case $word in "${TMPDIR:-/tmp}"/cluster.*/s?) word=$RUNS/data/raft ;; esac
        set -- "$@" "$word"
    done
    ip netns exec "$DRD_NODE" unshare --pid --fork --mount-proc --uts --time --monotonic $((n * 1000)) sh -c \
        'hostname "host-$DRD_NODE" && mount --bind "$0" "$RUNS/data" && exec "$@"' "$RUNS/volume$n" \
        "$DRD_BUILD/drd" record -o "$RUNS/$DRD_NODE.drd" -- "$@" &
    trap 'pkill -TERM -P $!; wait $! || [ $? -eq 143 ] && exit 0; exit 1' TERM
    wait $!
    ;;
fault)
    [ "$2" = cut ] && verb=add || verb=delete
    shift 2
    pairs=
    for a; do
        for b; do
            [ "$a" = "$b" ] || pairs="$pairs 10.9.${a#s}.2 . 10.9.${b#s}.2,"
        done
    done
    nft "add element ip router cut {$pairs}; $verb element ip router cut {$pairs}"
    ;;
esac

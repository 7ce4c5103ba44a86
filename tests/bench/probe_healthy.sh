#!/bin/sh
# Applies a probe file to healthy runs, and lists those in which a node is accused. Exits with 1 if there is one.
#
#   sh tests/bench/probe_healthy.sh DRD FILE DIRECTORY RUN...
#
# The runs are copied to DIRECTORY. A copy that is there already is only checked again, so the script can be resumed.
# explore_healthy.sh makes such runs for etcd and hashicorp/raft, and mature.sh for nats-server.
[ $# -ge 4 ] || { sed -n '2,7s/^# \{0,1\}//p' "$0" >&2; exit 2; }
drd=$1 file=$2 directory=$3
shift 3
mkdir -p "$directory" || exit 2
checked=0 unknown=0 accused=0 unprobed=0
for run; do
    copy=$directory/${run##*/}
    if [ ! -e "$copy" ]; then
        cp "$run" "$copy.part" || exit 2
        if ! said=$("$drd" probe --file "$file" "$copy.part" 2>&1); then
            echo "${run##*/}: $said"
            unprobed=$((unprobed + 1))
            rm "$copy.part"
            continue
        fi
        mv "$copy.part" "$copy"
    fi
    found=$("$drd" explain --json --no-source --no-passing "$copy" |
        jq -r '[.verdict.status, .verdict.property, .cause.class, .cause.text] | map(values) | join(" ")')
    checked=$((checked + 1))
    case $found in
    none) ;;
    unknown) unknown=$((unknown + 1)) ;;
    *) echo "${run##*/}: $found"; accused=$((accused + 1)) ;;
    esac
done
echo "$checked runs checked: $accused accuse a node, $unknown have no verdict; $unprobed more could not be probed"
[ $accused = 0 ]

#!/bin/sh
# docs/examples/explore-slurm.sh on three Slurm workers, one of which is killed, compared with one drd explore.
#   explore_slurm.sh [BUILD]    SEEDS (default: 3000), SHARDS (default: 12)
# Needs root, and slurmctld, slurmd, slurm-client and munge. They run in a network namespace with only a loopback.
set -eu
if [ -z "${IN_NAMESPACE:-}" ]; then
    # Slurm resolves no address while 127.0.0.1 is the only one.
    IN_NAMESPACE=yes exec unshare --net sh -c 'ip link set lo up && ip address add 127.0.0.2/8 dev lo && exec sh "$@"' - "$0" "$@"
fi
. "$(dirname "$0")/lib.sh"
seeds=${SEEDS:-3000} shards=${SHARDS:-12} host=$(hostname -s)
export PATH="$build:$PATH:/usr/sbin" SLURM_CONF="$scratch/slurm.conf" DRD_STORE="$scratch/store"
cd "$scratch"
chmod 755 .
daemons=
trap 'set +e; scancel --user=root; kill $daemons 2>/dev/null; wait; rm -rf "$scratch"' EXIT

# await COMMAND...: ten minutes at most.
await() {
    for _ in $(seq 1200); do
        if "$@"; then return; fi
        sleep 0.5
    done
    echo "timeout: $*" >&2
    exit 1
}

cat >slurm.conf <<EOF
ClusterName=bench
SlurmctldHost=$host(127.0.0.1)
SlurmUser=root
AuthInfo=socket=$scratch/munge.socket,cred_expire=5
StateSaveLocation=$scratch/state
SlurmdSpoolDir=$scratch/%n
SlurmctldPidFile=$scratch/slurmctld.pid
SlurmdPidFile=$scratch/%n.pid
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SchedulerParameters=batch_sched_delay=0,sched_interval=2
SlurmdTimeout=10
MailProg=/bin/true
PartitionName=all Nodes=ALL Default=YES
EOF
for i in 1 2 3; do
    echo "NodeName=w$i NodeHostname=$host NodeAddr=127.0.0.1 Port=$((7100 + i)) CPUs=1" >>slurm.conf
done
mkdir state w1 w2 w3 work
mungekey --keyfile=munge.key
munged --foreground --key-file="$scratch/munge.key" --socket="$scratch/munge.socket" --pid-file="$scratch/munge.pid" \
    --seed-file="$scratch/munge.seed" 2>munge.log &
daemons=$!
await test -S munge.socket
slurmctld -D 2>slurmctld.log &
daemons="$daemons $!"
for i in 1 2 3; do
    slurmd -D -N w$i 2>w$i.log &
    daemons="$daemons $!" victim=$!
done

# The program fails in three ways, each for one seed in 256.
cd work
cc -O1 -static -x c -o lottery - <<'EOF'
#include <stdio.h>
#include <sys/random.h>
int main(void)
{
    const char *errors[] = {"the leader is lost", "the logs differ", "a read is stale"};
    unsigned char byte = 255;
    if (getrandom(&byte, 1, 0) != 1 || byte > 2)
        return 0;
    fprintf(stderr, "%s\n", errors[byte]);
    return 1;
}
EOF

# shellcheck disable=SC2317 # called by await
is_victim_busy() {
    index=$(squeue -h -r -t running -w w3 -o %K)
    [ -n "$index" ] && [ -n "$(find out -path "out/.$index-of-*/journal" -size +1)" ]
}

# descendants PID
descendants() {
    for child in $(pgrep -P "$1"); do
        echo "$child"
        descendants "$child"
    done
}

machine
sh "$bench/../../docs/examples/explore-slurm.sh" "$shards" out --seeds "1..$seeds" -- ./lottery >slurm.txt &
search=$!
await is_victim_busy
# slurmstepd leaves its slurmd, so it is found by the script that it runs from this cluster's spool.
step=$(ps -o ppid= -p "$(pgrep -o -f "^/bin/sh $scratch/w3/job")" | tr -d ' ')
# shellcheck disable=SC2046
kill -9 "$victim" "$step" $(descendants "$step") 2>/dev/null || true
echo "killed worker w3 while it ran shard $index"
wait $search || [ $? -eq 1 ]
tail -n 1 slurm.txt

summary='[.runs, .counts, (.groups[] | [.fingerprint, .count, .seed])]'
drd explore --merge out --json | jq -c "$summary" | tee merged
DRD_STORE=$scratch/single drd explore --seeds "1..$seeds" --jobs 1 --json -- ./lottery | jq -c "$summary" | tee single
cmp merged single
[ "$(cat out/*-of-*/journal | jq .seed | sort -n)" = "$(seq "$seeds")" ]
echo "the same failures; each of the $seeds seeds counted once"

echo "overhead: 20 shards of one passing run each, then 20 plain searches of that run (user and system time)"
bash -c 'TIMEFORMAT="%U %S"
time for i in $(seq 20); do drd explore --shard 1/1 -o "overhead$i" --runs 1 -- true >/dev/null; done
time for i in $(seq 20); do drd explore --runs 1 -- true >/dev/null; done'
echo "the same for one failing run, which the shard packs"
bash -c 'TIMEFORMAT="%U %S"
time drd explore --shard 1/1 -o overhead --runs 1 -- false >/dev/null
time drd explore --runs 1 -- false >/dev/null' || [ $? -eq 1 ]

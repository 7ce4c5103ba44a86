#!/bin/sh
# A failed sync loses its pages unless the program writes them again, and DRD does not call them synced.
# needs: unsynced
node=$(cd "$1" && pwd)/tests/nodes/unsynced
. "$(dirname "$0")/../lib.sh"

# The scenes are in tests/nodes/unsynced.c. An underscore stands for zeros.
cat >wanted <<'END'
gives_up [old]
mapped_again [new]
restarts [new]
retry [old]
retry_aio [old]
retry_append [old_end]
retry_mapped [old]
retry_reopened [old]
retry_syncfs [old]
same_page [newer]
stored_again [Old]
two_files [old]
written_again [new]
END
scenes=$(cut -d ' ' -f 1 wanted)

cat >scenes.sh <<'END'
mkdir data
for scene in $2; do
    DRD_NODE=$scene sh -c '"$0" "$@" || "$0" "$@"' "$1" "$scene" "data/$scene" &
done
wait
"$1" show data/*
END

# play RUN SEED SCENES
play() {
    : >plan
    for scene in $3; do
        printf '%s\n' "at 0.5 disk $scene fail EIO" "at 1.5 disk $scene well" "at 3 crash $scene" >>plan
    done
    expect 0 "$drd" simulate --seed "$2" --plan plan -o "$1" -- sh scenes.sh "$node" "$3"
}

for seed in 1 2 3; do
    play "$seed.drd" $seed "$scenes"
    ! grep Assertion err || wrong "a call had another result"
    LC_ALL=C sort out | diff wanted - || wrong "seed $seed left other contents"
done
expect 0 "$drd" replay 1.drd

# durable SCENE: the content that drd checkout takes for synced, just before the power failure.
durable() {
    event=$("$drd" log --kind '*sync*' --kind pwritev2 --kind io_getevents --node "$1" 1.drd | awk 'END { print $1 }')
    expect 0 "$drd" checkout --durable "1.drd@$event" "$1"
    "$node" show "$(find "$1" -type f -name "$1")" >out
}
for scene in retry retry_aio retry_append retry_reopened retry_syncfs written_again; do
    durable $scene
    grep -qxFf out wanted || wrong "checkout has $(cat out)"
done

# durable_writes SCENE COUNT: the first write is that of the old content.
durable_writes() {
    expect 0 "$drd" sql 1.drd "select count(*) from durable_write where path like '%/$1'"
    has "^ *$2\$"
}
durable_writes retry 1
durable_writes written_again 3

# A step of a plan fails one sync. An interrupted sync has lost nothing.
cat >retry.sh <<'END'
printf old >file
sync file
printf new | dd of=file conv=notrunc status=none
sync -d file || sync -d file
sleep 2
END
# step_leaves ERRNO CONTENT
step_leaves() {
    printf '%s\n' 'at 1 crash n' ${event:+"event $event fail $1"} >plan
    expect 0 "$drd" simulate --seed 1 --plan plan -o "step$1.drd" -- sh -c 'DRD_NODE=n sh retry.sh; cat file'
    has "^$2\$"
}
event=
step_leaves 0 new
event=$("$drd" sql step0.drd "select process || '@' || sequence from sync where call = 'fdatasync'" | awk 'END { print $1 }')
step_leaves 5 old
step_leaves 4 new
leave

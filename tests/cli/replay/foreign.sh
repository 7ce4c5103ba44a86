#!/bin/sh
# A run that was copied or downloaded is untrusted. Its code runs confined, or not at all if the user only asked to read it.
# long: it makes and replays several packs
# needs: gdb strace
. "$(dirname "$0")/../lib.sh"

# no_landlock COMMAND...: as on an old kernel.
cat >no_landlock.c <<'END'
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
int main(int count, char **word)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0), BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_landlock_create_ruleset, 0, 1),
        BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | ENOSYS), BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW)};
    struct sock_fprog program = {4, code};
    if (count > 1 && !prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) && !prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program))
        execvp(word[1], word + 1);
    return 99;
}
END
cc -o no_landlock no_landlock.c
printf '#include <unistd.h>\nint main(void)\n{\n    return write(1, "up\\n", 3) != 3;\n}\n' >node.c
cc -g -o node node.c
expect 0 "$drd" record -o own.drd -- ./node
cp own.drd copy.drd
expect 0 "$drd" log --kind write own.drd
event=$(awk '{ print $1; exit }' out)

./no_landlock "$drd" show --frames "copy.drd@$event" >out 2>err || true
grep -q 'cannot fully sandbox' out err || wrong "it does not say what it left out"
! grep -q 'node.c:4' out || wrong "an unconfined copy was executed"
expect 0 ./no_landlock "$drd" replay copy.drd
grep -q 'warning: .*cannot fully sandbox' err || wrong "replay does not warn"
expect 0 ./no_landlock "$drd" show --frames "own.drd@$event"
grep -q 'node.c:4' out || wrong "the user's own run has no stack"

# Every replay asks for confinement, also where the programs are installed.
expect 0 strace -f -qq -o calls -e trace=landlock_create_ruleset,seccomp "$drd" replay own.drd
grep -q 'seccomp(SECCOMP_SET_MODE_FILTER' calls && grep -q 'landlock_create_ruleset({' calls || wrong "a replay is not confined"

# A copy that is simulated again runs under Landlock, and still fails in the same way. The user's own run is not confined.
confinements() {
    expect 0 strace -f -qq -o calls -e trace=landlock_restrict_self "$drd" shrink -o "small-$1" "$1"
    confined=$(grep -c 'landlock_restrict_self(' calls || true)
}
expect 1 "$drd" simulate -o world.drd -- sh -c './node >file; grep down file'
cp world.drd world-copy.drd
confinements world.drd
own=$confined
confinements world-copy.drd
[ "$confined" -gt "$own" ] || wrong "a copy is shrunk unconfined"

# What is made from a copy is still somebody else's. Without Landlock, each command that executes it warns once.
warnings() {
    wanted=$1
    shift
    ./no_landlock "$drd" "$@" >out 2>err || true
    [ "$(grep -c 'warning: .*cannot fully sandbox' err)" -eq "$wanted" ] || wrong "$*: not $wanted warnings"
}
warnings 0 whatif small-world.drd --from 'sh#1@1' --seeds 1
mkdir kept
warnings 1 whatif small-world-copy.drd --from 'sh#1@1' --seeds 1 -o kept
warnings 1 replay kept/*.drd
warnings 1 shrink --jobs 1 -o old-kernel.drd world-copy.drd
warnings 1 replay old-kernel.drd
warnings 1 probe copy.drd main
expect 1 "$drd" simulate --keep failure --environment world-copy.drd -o like.drd -- false
warnings 1 replay like.drd

# The variables of a run from elsewhere can name any code, so their simulation is confined.
expect 0 "$drd" simulate --environment world-copy.drd -o like.drd -- true
warnings 1 simulate --environment world-copy.drd -o like.drd -- true
warnings 0 simulate --environment world.drd -o like.drd -- true
[ -z "$(find . -name 'like.drd-*')" ] || wrong "the sandbox's directory is left"

# A program without a build id is known by its contents.
cc -g -Wl,--build-id=none -o unnamed node.c
expect 0 "$drd" record -o unnamed.drd -- ./unnamed
expect 0 "$drd" pack -o pack.drd unnamed.drd
cc -Wl,--build-id=none -o unnamed no_landlock.c
rm -r cache
expect 0 "$drd" replay pack.drd
refuse 125 "drd: *unnamed has changed since the recording*" "$drd" replay unnamed.drd
refuse 125 "drd: *unnamed has changed since the recording*" "$drd" replay unnamed.drd --until "unnamed#1@1" --gdb
leave

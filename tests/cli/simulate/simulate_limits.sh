#!/bin/sh
# drd simulate: the plan settings `memory` and `permissions`.
#   simulate_limits.sh BUILD SCRATCH
# long: its programs fill their memory
# needs: hungry same
build=$(cd "$1" && pwd)
. "$(dirname "$0")/../lib.sh"
hungry=$build/tests/nodes/hungry

# limited STATUS RUN COMMAND: by `plan`
limited() { expect "$1" "$drd" simulate --no-rows --plan plan -o "$2" -- sh -c "$3"; }

# A process that grows ends at the same call each time. So does one that uses a huge allocation without a call.
echo 'memory 32M' >plan
for how in "grow 500" "once 500"; do
    rm -f ./*.drd
    limited 1 one.drd "DRD_NODE=n1 $hungry $how"
    limited 1 two.drd "DRD_NODE=n1 $hungry $how"
    grep -q '^drd: node n1 (hungry, process [0-9]*) exceeded the memory limit of 32' err || wrong "$how: the process is not named"
    [ ! -s out ] || wrong "$how: it went on"
    expect 0 "$build/tests/tools/same" one.drd two.drd
done
[ "$(run_fact one.drd world_end)" = memory ] || wrong "the run does not say how it ended"
run_fact one.drd memory_reached | grep -q '^[1-9][0-9]* 5[0-9]\{8\} 33554432$' || wrong "the run lacks the sizes"
expect 0 "$drd" replay one.drd

# Memory that is reserved, unused or freed does not count. Neither do holes and deleted files.
limited 0 new.drd "$hungry reserve 100000 && $hungry unused 200 && $hungry reuse 100"
limited 0 new.drd 'truncate -s 200M hole; for i in 1 2 3; do dd if=hole of=f bs=1M count=20 && rm f; done'
limited 1 new.drd 'dd if=/dev/zero of=f bs=1M count=100'
grep -q 'the simulated files, last written by dd .* exceeded the memory limit' err || wrong "the files have no limit"

# With `permissions`, the simulator refuses what the kernel refuses to an ordinary user.
cat >tries.sh <<'END'
try() { if (eval "$1") >/dev/null 2>&1; then echo "ok: $1"; else echo "refused: $1"; fi; }
cd "$(mktemp -d -p /tmp)" || exit
mkdir shut fixed unlisted
touch shut/f fixed/f unlisted/f secret constant
printf '#!/bin/sh\n' >script
chmod 000 shut secret; chmod 555 fixed; chmod 333 unlisted; chmod 444 constant; chmod 611 script
for command in '[ $(id -u) = 0 ]' 'mkdir shut/d' 'cd shut' 'stat shut/f' 'stat shut' ': >fixed/g' ': >fixed/f' 'rm -f fixed/f' \
    'mv fixed/f g' 'mv constant fixed' 'ln -s x fixed/l' 'ln constant fixed/l' 'ls unlisted' 'cat unlisted/f' 'cat secret' \
    ': >>constant' 'cat constant' '[ -w constant ]' '[ -r constant ]' '[ -O constant ]' ./script 'chown 0 constant' \
    'rm -f constant' '(umask 777; echo x >new)' 'mkdir /drd-no-such-directory' '[ -w /etc/passwd ]' 'cat /etc/passwd' \
    'echo x >/dev/null' '[ -w /dev/shm ]'; do
    try "$command"
done
chmod -R u+rwx . && rm -r "$PWD"
END
if [ "$(id -u)" -ne 0 ]; then
    sh <tries.sh >native
else
    setpriv --reuid 65534 --regid 65534 --clear-groups sh <tries.sh >native
fi
echo permissions >plan
limited 0 new.drd 'sh tries.sh'
diff native out >err || wrong "the simulator differs from the kernel"
echo 'permissions 1234' >plan
limited 0 new.drd '[ "$(id -u) $(stat -c %u tries.sh)" = "1234 1234" ] && echo more >>tries.sh'
: >plan
limited 0 new.drd 'mkdir -m 0 shut && mkdir shut/d && [ $(id -u) = 0 ]'
leave

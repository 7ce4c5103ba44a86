#!/bin/sh
# The simulator never waits for a thread or process that cannot start.
# long: it starts 8,000 threads and processes
# needs: gdb
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
${CC:-cc} -D_GNU_SOURCE -O1 -pthread -o births "$here/births/births.c"

simulate() {
    timeout -k 5 300 "$drd" simulate -o "$1.drd" -- ./births "$1"
}

for scene in turns refused orphans deaths; do
    ./births $scene >native
    expect 0 simulate $scene
    cmp -s native out || wrong "$scene: the output differs from the native one"
done
expect 0 "$drd" replay turns.drd
expect 0 "$drd" replay refused.drd
expect 0 "$drd" replay orphans.drd

expect 0 simulate many
expect 125 simulate crowd
grep -q '^drd: cannot simulate more than 4096 threads at once' err || wrong "the limit of threads is not named"

# The simulator is preempted just after it has told the first process where to ask. That question must not get lost.
cat >preempted.gdb <<'END'
break machine_start
run
set $mail = &m->box->mail[0]
watch -location $mail->pid
continue
while $mail->state != MAIL_ASKS
    shell sleep 0.05
end
echo it asks\n
delete
continue
END
if gdb -q -batch -nx -ex 'ptype struct mail' "$drd" >/dev/null 2>&1; then # It needs a build with -g.
    expect 0 timeout -k 5 120 gdb -q -batch -nx -x preempted.gdb --args "$drd" simulate -o first.drd -- true
    grep -q '^it asks' out && grep -q 'exited normally' out || wrong "the first question was lost"
fi
leave

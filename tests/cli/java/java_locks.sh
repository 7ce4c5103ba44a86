#!/bin/sh
# At a failed assertion, a simulated JVM shows who holds the lock for which a thread waits.
#   java_locks.sh BUILD SCRATCH
# long: it needs a JDK
# needs: java
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
command -v javac >/dev/null && [ -e "${drd%/*}/libdrd_jvm.so" ] && [ "$(uname -m)" = x86_64 ] || exit 77
cp "$here/../explain/source/HeldLock.java" .
javac -J-XX:TieredStopAtLevel=1 HeldLock.java

# explained KIND OPTION...
explained() {
    kind=$1
    shift
    rm -f run.drd
    expect 1 "$drd" simulate --jvm "$@" -o run.drd -- java -Xint -XX:+UseSerialGC HeldLock "$kind"
    "$drd" explain run.drd >out 2>err || true
    grep -q 'the worker did not finish' out || wrong "$kind: $(cat out err)"
}

for kind in lock monitor; do
    explained $kind
    says 'thread "worker" waits for a mutex .* its holder, thread "main", is running +HeldLock.java:27'
done
explained idle
! grep -q 'its holder' out || wrong "nobody holds a semaphore: $(cat out)"
leave

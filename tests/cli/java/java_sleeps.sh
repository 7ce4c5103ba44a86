#!/bin/sh
# A sleep at a Java line: shrink proves it, explain shows its source in another module, and verify follows it through edits.
#   java_sleeps.sh BUILD SCRATCH
# long: it needs a JDK, and starts about twenty JVMs
# needs: java
here=$(cd "$(dirname "$0")" && pwd)
command -v javac >/dev/null && [ -e "$1/drd_lines.jar" ] || { echo "no JDK or ASM: see tests/lib/packages.sh"; exit 77; }
. "$here/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77
export DRD_STORE="$scratch/store" DRD_PAGER= DEBUGINFOD_URLS=
enter_project
cp -R "$here/java_sleeps/." .
touch settings.gradle
mkdir .git # DRD looks for modules from here on, and so does not find the originals in its own checkout.
cd app
worker=../core/src/main/java/org/example/core/Worker.java
jar=$scratch/project/core/build/libs/core.jar
test=src/test/java/org/example/app/WorkerTest.java
has() { grep -q -- "$1" "${2:-out}" || wrong "no '$1'"; }
build() { javac -J-XX:TieredStopAtLevel=1 -d classes $worker $test; }

# simulate STATUS RUN PLAN
simulate() {
    printf '%b\n' "$3" >plan
    expect "$1" "$drd" simulate --plan plan -o "$2" -- \
        java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -cp $jar:classes org.example.app.WorkerTest
}

# The worker is in a jar, as Gradle gives it to another module.
build
mkdir -p ../core/build/libs
jar -J-XX:TieredStopAtLevel=1 cf $jar -C classes org/example/core
simulate 1 first.drd 'random 77\nsleep Worker.java:16+1 1..20 0.01\nsleep WorkerTest.java:7 1 0.02'
expect 2 "$drd" explain first.drd
has '^FAULTS  *DRD delayed threads 2 times'
! grep '^proved' out || wrong "a proof without a rerun"

# As drd catch calls it: two reruns drop the needless sleep, one keeps the other, and 14 prove it.
expect 0 "$drd" shrink --jobs 1 --newest-file 9000000000000000000 -o small.drd first.drd
has ' 17 runs in '
has '^random 77'
! grep 'sleep WorkerTest' out || wrong "a needless sleep is kept"
expect 2 "$drd" explain small.drd
has '^error: the program fails if a thread pauses inside this line'
has '--> Worker.java:16, in Worker.finish'
has '> 16 | results.set(results.get() + 1);'
has '^proved: 7 of 7 new runs failed with the pause, and 0 of 7 without it'
has 'the paused thread is "worker-1"'
has 'the program had reached WorkerTest.java:9'

# The build overwrites the old test, which verify takes from the run. The worker's line moves.
sed -i 's/Thread.sleep(5);/while (worker.results.get() == 0) { Thread.sleep(5); }/' $test
build
expect 0 "$drd" verify --runs 2 --save small.verify small.drd
has 'before: failed 2 of 2   now: failed 0 of 2'
rm $jar
sed -i 's|^public final class|// One more line.\n&|' $worker
build
expect 0 "$drd" verify --runs 2 small.verify
has '^DELAY .* at Worker.java:17+1, moved from Worker.java:16'
has '^CURED'

# The line stays, but it no longer runs.
sed -i 's/() -> finish()/() -> { results.set(1); done.countDown(); }/' $worker
build
expect 2 "$drd" verify --runs 1 small.verify
has 'The delayed line is no longer reached'
rm -rf "$scratch"/tmp/hsperfdata_*
leave

#!/bin/sh
# drd catch with Gradle: several projects, JUnit 6, the settings of a test task, and a console log.
#   catch_gradle.sh BUILD SCRATCH
# long: it installs Gradle, which downloads JUnit
# needs: java
here=$(cd "$(dirname "$0")" && pwd)
command -v javac >/dev/null || { echo "no JDK: see tests/lib/packages.sh"; exit 77; }
PATH=$1/tests/gradle/bin:$PATH
if ! command -v gradle >/dev/null && command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$1/tests/gradle" -c conda-forge --no-deps gradle
fi
command -v gradle >/dev/null || { echo "no Gradle"; exit 77; }
. "$here/projects/lib.sh"
export GRADLE_USER_HOME="$shared_cache/gradle" GRADLE_OPTS=-XX:TieredStopAtLevel=1
project maven

cat >ci.log <<'END'
> Task :log:test FAILED
The log > hasSettings(int) > [2] 2 FAILED
    org.opentest4j.AssertionFailedError at LogTest.java:29
The log > slow() FAILED
    org.opentest4j.AssertionFailedError at LogTest.java:38
VoteTest > starts FAILED
    java.lang.AssertionError at VoteTest.java:14
END
"$drd" catch --failed ci.log --runs 1 --json -- gradle --daemon :log:test :vote:test --tests '*AtOne' >out 2>err
if grep -q 'Could not resolve' err; then
    echo "Gradle cannot download what it needs: $(cat err)"
    exit 77
fi
outcomes 'LogTest.hasSettings=passed slow()=not_checked starts=not_checked'
[ ! -e log/build/test-results ] || wrong "the test task ran, so Gradle's next build may skip it"
leave

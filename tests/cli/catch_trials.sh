#!/bin/sh
# drd catch searches a Java test in many trials of one JVM, and reports only what fails again in a new JVM.
#   catch_trials.sh BUILD SCRATCH
# long: Maven downloads its plugins, JUnit and Mockito
here=$(cd "$(dirname "$0")" && pwd)
command -v mvn >/dev/null && [ -e "$1/drd_lines.jar" ] || { echo "no Maven, JDK or ASM: see tests/lib/packages.sh"; exit 77; }
. "$here/catch/lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77
export MAVEN_OPTS="${MAVEN_OPTS-} -XX:TieredStopAtLevel=1"
project trials

"$drd" catch --runs 60 --json -- mvn test >out 2>err
status=$?
if grep -q 'ould not be resolved\|ould not transfer' err; then
    echo "Maven cannot download what it needs: $(cat err)"
    exit 77
fi
[ $status = 1 ] || wrong "exit status $status"
outcomes 'TillTest.draws=failed TillTest.failsInTenthTrial=passed TillTest.hasDeadline=failed TillTest.needsFreshStatics=passed TillTest.polls=passed TillTest.races=failed'
leave

#!/bin/sh
# Gradle inside a recording must run its tests there, or DRD says that it did not. A script stands in for Gradle.
#   record_gradle.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../catch/projects/lib.sh"
enter_project
touch build.gradle
cp /bin/true java
cat >gradlew <<'END'
#!/bin/sh
echo "$GRADLE_OPTS $*" >seen
[ -e passed ] || ./java GradleWorkerMain "'Gradle Test Executor 1'"
touch passed
exec ./java -Dorg.gradle.appname=gradlew -jar gradle-wrapper.jar "$@"
END
chmod +x gradlew

expect 0 "$drd" record -- ./gradlew --daemon test
has '--no-daemon .*--init-script=.*rerun.gradle test$' seen
! grep -q 'no test' err || wrong "a warning, though the tests ran"

expect 0 "$drd" record -- sh -c './gradlew test'
has 'daemon=false .*caching=false test$' seen
has 'Gradle ran no test' err

expect 0 "$drd" record -- sh -c './gradlew assemble'
! grep -q 'no test' err || wrong "a warning, though no test was asked for"

rm passed
expect 0 "$drd" record -- sh -c './gradlew test; echo "> Task :log:test UP-TO-DATE"'
has 'Gradle skipped test tasks' err

rm passed
expect 5 "$drd" record --runs 2 -- sh -c './gradlew test'
has 'Gradle ran no test' err
leave

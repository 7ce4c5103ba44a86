#!/bin/sh
# drd catch and drd record with gotestsum, which retries a failed test.
#   catch_gotestsum.sh BUILD SCRATCH
# long: it records Go's linker
# needs: go gotestsum
here=$(cd "$(dirname "$0")" && pwd)
command -v gotestsum >/dev/null || { echo "no gotestsum: see tests/lib/packages.sh"; exit 77; }
. "$here/projects/lib.sh"
export GOFLAGS='' GOTOOLCHAIN=local CGO_ENABLED=0
project go
cat >store/once_test.go <<'END'
package store

import (
	"os"
	"testing"
)

func TestSecondTry(t *testing.T) {
	if os.Mkdir("tried", 0o700) == nil {
		t.Fatal("the first try")
	}
}
END
set -- gotestsum --rerun-fails=1 --junitfile report.xml --packages ./store -- -vet=off -run 'Second|Meets'

expect 0 "$drd" catch --runs 1 --json -- gotestsum --format dots -- ./store -run Meets
outcomes TestBuyerMeetsSeller=passed

expect 1 "$drd" record --keep failure --no-pack -- "$@"
has 'exited with 0, but the run failed' err
expect 1 "$drd" explain --exit-code --no-source
has '^FAILED  *TestSecondTry: once_test.go:10: the first try'
if grep -q counter out; then wrong "parallel tests did not meet"; fi

expect 0 "$drd" catch --runs 1 --failed report.xml --json -- "$@"
outcomes TestSecondTry=passed
leave

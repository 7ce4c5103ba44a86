#!/bin/sh
# The recipes of docs/ci.md, word for word, and the script of the GitHub action, with a test that fails.
#   ci.sh BUILD SCRATCH
root=$(cd "$(dirname "$0")/../.." && pwd)
for tool in go xmllint; do command -v $tool >/dev/null || { echo "no $tool: see tests/lib/packages.sh"; exit 77; }; done
/usr/bin/python3 -c 'import yaml' 2>/dev/null || { echo "no python3-yaml: see tests/lib/packages.sh"; exit 77; }
GOCACHE=$(go env GOCACHE) # before lib.sh moves the caches
. "$(dirname "$0")/lib.sh"
unset DRD_STORE GITHUB_ACTIONS GITHUB_STEP_SUMMARY GITHUB_WORKSPACE
export GOCACHE GOFLAGS='' GOTOOLCHAIN=local CGO_ENABLED=0

# An archive whose drd starts the one of this build. archive.sh tests the real archive.
name=drd-0.1.0-linux-$(uname -m)
release=server/me/drd/releases/download/v0.1.0
mkdir -p "$name/bin" $release
printf '#!/bin/sh\nexec "%s" "$@"\n' "$drd" >"$name/bin/drd"
chmod +x "$name/bin/drd"
cp "$root/src/show/packaging/drd-ci" "$name/bin/"
tar -czf "$release/$name.tar.gz" "$name"
sha256sum "$release/$name.tar.gz" >"$release/$name.tar.gz.sha256"

# recipe HEADING: its code, without the indentation.
recipe() {
    sed -n "/^## $1\$/,/^## /s/^    //p" "$root/docs/ci.md"
}

# yaml FILE EXPRESSION: `value` is the file's content.
yaml() {
    /usr/bin/python3 -c 'import sys, yaml; print(eval(sys.argv[2], {"value": yaml.safe_load(open(sys.argv[1]))}))' "$@"
}

# run STATUS SCRIPT: as a runner does.
run() {
    expect "$1" env -C job sh -ec "$2"
}

has_report() {
    xmllint --noout --schema "$root/tests/lib/junit.xsd" job/drd.xml 2>xml || wrong "$(cat xml)"
    rm -f job/drd.xml
}

mkdir job temp
printf 'module example.com/job\n\ngo 1.19\n' >job/go.mod
cat >job/job_test.go <<'END'
package job

import "testing"

func TestSound(t *testing.T) {}

func TestBroken(t *testing.T) {
	t.Fatal("lost key k17")
}
END

# GitHub gives the action's script its inputs, or their defaults, in the variables that action.yml names.
recipe 'GitHub Actions' >steps.yml
action=$root/$(yaml steps.yml 'value[2]["uses"].partition("OWNER/drd/")[2].partition("@")[0]')
run 1 "$(yaml steps.yml 'value[1]["run"]')"
/usr/bin/python3 - "$action/action.yml" steps.yml >variables <<'END'
import shlex, sys, yaml
action, step = yaml.safe_load(open(sys.argv[1])), yaml.safe_load(open(sys.argv[2]))[2]
assert set(step["with"]) <= set(action["inputs"])
context = {"inputs." + name: step["with"].get(name, row["default"]) for name, row in action["inputs"].items()}
context.update({"github.action_repository": "me/drd", "github.action_ref": step["uses"].partition("@")[2]})
for name, value in action["runs"]["steps"][0]["env"].items():
    print(f"export {name}={shlex.quote(context[value.strip('${} ')])}")
END
cat >>variables <<END
export GITHUB_ACTIONS=true GITHUB_ACTION_PATH='$action' GITHUB_SERVER_URL='file://$scratch/server' RUNNER_TEMP='$scratch/temp'
export GITHUB_OUTPUT='$scratch/outputs' GITHUB_PATH='$scratch/path' GITHUB_STEP_SUMMARY='$scratch/summary.md' GITHUB_WORKSPACE='$scratch/job'
END
step=$(yaml "$action/action.yml" 'value["runs"]["steps"][0]["run"]')
run 0 ". ../variables; $step"
grep -qx status=1 outputs || wrong "the action's status"
grep -q '^::error .*lost key k17' out || wrong "no annotation"
grep -q '^### TestBroken (new)' summary.md || wrong "no job summary"
[ "$(find "$(sed -n 's/^runs=//p' outputs)" -name '*.drd' | wc -l)" = 1 ] || wrong "not one run to upload"
has_report
run 5 ". ../variables; INPUT_REPORT= INPUT_COMMAND='go test ./... -run \"No Such\"'; $step"

PATH=$(cat path):$PATH
run 1 "$(recipe 'GitLab, Jenkins and others')"
[ "$(find job/drd-runs/runs -name '*.drd' | wc -l)" = 1 ] || wrong "drd-ci: not one run"
has_report
sed -n 's/^KEPT .*fingerprint \([^;]*\);.*/\1/p' out >job/known.txt
run 0 'drd-ci --failed report.json --runs 1'
grep -q '^KNOWN' out || wrong "drd-ci: known.txt is not read"

rm -r job/drd-runs
printf 'echo "lost key k18" >&2\nexit 3\n' >job/test.sh
run 1 "$(recipe 'Record the test itself')"
has_report
sed -n 's/^NEW *\([^ ]*\).*/\1/p' out >job/known.txt
run 0 "$(recipe 'Record the test itself')"
grep -q '^KNOWN .*2 of 2 runs' out || wrong "the second run is not known"

# The artifact's run has another id and another event than the page's.
here=$root/tests/cli
. "$here/guide.inc"
run=$(sed -n 's/^ *REPRODUCE *drd replay \([^ ]*\).*/\1/p' out)
cd job/drd-runs
follow 'docs/ci.md#After the download' "7f3a9c1=>$run" '--node n2 --until n2@4711=>--until sh#1@1'
cd "$scratch"
leave

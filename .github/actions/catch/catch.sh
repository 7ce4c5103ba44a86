#!/bin/sh
# The step of action.yml: installs DRD and runs drd-ci. A caught failure does not fail the step, because the test step
# decides whether the job passes.
set -eu
tree=$(cd "$GITHUB_ACTION_PATH/../../.." && pwd)
prefix=$RUNNER_TEMP/drd

source=${INPUT_SOURCE:-$tree}
if [ -z "$INPUT_SOURCE" ] && [ -n "$ACTION_REPOSITORY" ]; then
    case $ACTION_REF in
    v[0-9]*.*.*) source=$GITHUB_SERVER_URL/$ACTION_REPOSITORY/releases/download/$ACTION_REF/drd-${ACTION_REF#v}-linux-$(uname -m).tar.gz ;;
    esac
fi
export PATH="$prefix/bin:$PATH"
if [ ! -x "$prefix/bin/drd" ]; then # An earlier step of this job may have installed it.
    sh "$tree/docs/install.sh" --prefix "$prefix" ${INPUT_SHA256:+--sha256 "$INPUT_SHA256"} "$source"
    echo "$prefix/bin" >>"$GITHUB_PATH"
fi

# The store is new, so that a runner that keeps its workspace does not upload old runs.
DRD_STORE=$(mktemp -d "$RUNNER_TEMP/drd-runs.XXXXXX")
export DRD_STORE
echo "runs=$DRD_STORE/runs" >>"$GITHUB_OUTPUT"

# The command is the workflow author's shell text, as in a `run` step.
[ -z "$INPUT_COMMAND" ] || eval "set -- -- $INPUT_COMMAND"
status=0
drd-ci --for "$INPUT_FOR" ${INPUT_REPORT:+--failed "$INPUT_REPORT"} ${INPUT_KNOWN:+--known "$INPUT_KNOWN"} "$@" || status=$?
[ "$status" -le 1 ] || exit "$status"
echo "status=$status" >>"$GITHUB_OUTPUT"

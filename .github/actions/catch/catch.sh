#!/bin/sh
# The step of action.yml: installs DRD and runs drd-ci. The step never fails, because the test step decides whether the
# job passes.
set -eu
status=0
finish() {
    code=$?
    [ "$code" = 0 ] || echo "::warning title=DRD::The search ended with an error (status $code). The log of this step says why."
    echo "status=$status" >>"$GITHUB_OUTPUT"
    exit 0
}
trap finish EXIT

tree=$(cd "$GITHUB_ACTION_PATH/../../.." && pwd)
prefix=$RUNNER_TEMP/drd
token=${INPUT_TOKEN-}
unset INPUT_TOKEN

install_from() {
    sh "$tree/docs/install.sh" --prefix "$prefix" ${INPUT_SHA256:+--sha256 "$INPUT_SHA256"} "$1"
}

# Only GitHub's API serves the archive of a private repository.
release_install() {
    case $ACTION_REPOSITORY@$ACTION_REF in
    ?*@v[0-9]*.*.*) archive=drd-${ACTION_REF#v}-linux-$(uname -m).tar.gz ;;
    *) return 1 ;;
    esac
    repository=$GITHUB_SERVER_URL/$ACTION_REPOSITORY
    install_from "$repository/releases/download/$ACTION_REF/$archive" && return
    [ -n "$token" ] && command -v gh >/dev/null && download=$(mktemp -d "$RUNNER_TEMP/drd-release.XXXXXX") &&
        GH_TOKEN=$token GH_ENTERPRISE_TOKEN=$token \
            gh release download "$ACTION_REF" --repo "$repository" --pattern "$archive*" --dir "$download" &&
        install_from "$download/$archive"
}

# reports_list PATTERN: prints the matches, or else the pattern, so that DRD reports it.
reports_list() (
    if [ ! -e "$1" ] && [ "${1#*\*\*/}" != "$1" ]; then
        start=./${1%%\*\**}
        case $1 in /*) start=${1%%\*\**} ;; esac
        # shellcheck disable=SC2086
        find $start -path "*/${1##*\*\*/}" -prune -print | sort | grep . && return
    fi
    # shellcheck disable=SC2086
    if [ -e "$1" ]; then printf '%s\n' "$1"; else printf '%s\n' $1; fi
)

export PATH="$prefix/bin:$PATH"
if [ ! -x "$prefix/bin/drd" ]; then # An earlier step of this job may have installed it.
    if [ -n "$INPUT_SOURCE" ]; then
        install_from "$INPUT_SOURCE"
    else
        release_install || sh "$tree/docs/install.sh" --prefix "$prefix" "$tree"
    fi
    echo "$prefix/bin" >>"$GITHUB_PATH"
fi

# The store is new, so that a runner that keeps its workspace does not upload old runs.
DRD_STORE=$(mktemp -d "$RUNNER_TEMP/drd-runs.XXXXXX")
export DRD_STORE
echo "runs=$DRD_STORE/runs" >>"$GITHUB_OUTPUT"

# The command is the workflow author's shell text, as in a `run` step. DRD can select tests only in a single command.
if command=$(printf '%s\n' "$INPUT_COMMAND" | awk -f "$GITHUB_ACTION_PATH/command.awk"); then
    set +u
    eval "set -- $command"
    set -u
    case ${1-} in *=*) set -- env "$@" ;; esac
elif [ $? = 3 ] && command -v bash >/dev/null; then
    set -- bash -o pipefail -ec "$INPUT_COMMAND" # The last command must not hide a failed test.
else
    set -- "$(command -v bash >/dev/null && echo bash || echo sh)" -ec "$INPUT_COMMAND"
fi
[ $# = 0 ] || set -- -- "$@"

IFS='
'
reports=$(printf '%s\n' "$INPUT_REPORT" | while read -r pattern; do [ -z "$pattern" ] || reports_list "$pattern"; done)
set -f
for report in $(printf '%s\n' "$reports" | tac); do
    set -- --failed "$report" "$@"
done

drd-ci --for "$INPUT_FOR" ${INPUT_KNOWN:+--known "$INPUT_KNOWN"} "$@" || {
    code=$?
    [ $code = 1 ] || exit $code
    status=1
}

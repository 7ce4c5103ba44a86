# shellcheck shell=sh
# Makes a script fail if one of its checks failed, whatever the script does afterwards. cli/lib.sh and cluster/lib.sh
# source this file for a script that is called as SCRIPT BUILD SCRATCH.
#
# A variable is lost in a subshell, and a script can replace a trap. So a failed check is written to a file, and the
# script runs again as a child of this shell, which reads the file at the end. The lines of the script that come before
# its lib.sh therefore run twice.
[ -z "${failed_checks-}" ] || return 0 # The script sources both files.
failed_checks=${2:?usage: SCRIPT BUILD SCRATCH}.failed

if [ -z "${GUARDED-}" ]; then
    mkdir -p "$(dirname "$failed_checks")"
    rm -f "$failed_checks"
    script_status=0
    GUARDED=yes sh "$0" "$@" || script_status=$?
    [ -e "$failed_checks" ] || exit $script_status

    echo "Failed checks of ${0##*/}:"
    sed 's/^/    /' "$failed_checks"
    exit 1
fi
# A test that this script starts needs a guard of its own.
unset GUARDED

note_failed_check() {
    printf '%s\n' "$*" >>"$failed_checks"
}

# jq 1.6 exits with 0 under -e if its input is empty. A drd that printed nothing would pass every such check.
jq() (
    case $1 in
    -e | -?e) ;;
    *) exec jq "$@" ;;
    esac
    status=0
    results=$(command jq "$@") || status=$?
    [ -n "$results" ] || exit $((status ? status : 4))
    printf '%s\n' "$results"
    exit $status
)

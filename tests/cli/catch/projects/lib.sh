# shellcheck shell=sh
# What the tests of drd catch share. They set `here`, and then source this in place of lib.sh.
. "$here/../lib.sh"
export DRD_STORE="$scratch/kept" DEBUGINFOD_URLS=''

project() {
    enter_project
    cp -r "$here/../catch/projects/$1/." .
}
has() { grep -q -- "$1" "${2-out}" || wrong "no '$1' in ${2-out}"; }
holds() { jq -e "$1" out >/dev/null || wrong "not true: $1"; }

# outcomes 'NAME=OUTCOME...': of all tests in the JSON, sorted by name.
outcomes() {
    got=$(jq -r '[.tests[] | .name + "=" + .outcome] | sort | join(" ")' out)
    [ "$got" = "$1" ] || wrong "outcomes: $got; wanted $1"
}

# shellcheck shell=sh
# What the tests of the list of changed code share.
export DRD_STORE="$scratch/store" GIT_CONFIG_GLOBAL=/dev/null

# commit PATH...: prints the new commit.
commit() {
    [ $# -eq 0 ] || git add -- "$@"
    git -c user.name=test -c user.email=test@localhost commit -q --allow-empty -m change
    git rev-parse HEAD
}

short() { printf %.7s "$1"; }

# lists 'FUNCTION...' A B: drd diff lists exactly these functions, in this order.
lists() {
    expect 1 "$drd" diff --json "$2" "$3"
    listed=$(jq -r '[(.changes // .).ran[].function] | join(" ")' out)
    [ "$listed" = "$1" ] || wrong "$2 $3: listed '$listed', and not '$1'"
}

# json FILTER: it holds for the latest list.
json() { jq -e "(.changes // .) | $1" out >/dev/null || wrong "not true: $1"; }

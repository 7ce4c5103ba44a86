# shellcheck shell=sh
# What the scripts flaky*.sh share. They set `source` to the file of their tests.
export DRD_STORE="$scratch/store" DRD_PAGER= DEBUGINFOD_URLS=

line() {
    grep -n "at: $1\b" "$source" | cut -d: -f1
}

at() {
    echo "$source:$(line "$1")"
}

says() {
    grep -q -- "$1" out || wrong "$case: does not say '$1'"
}

lacks() {
    ! grep -q -- "$1" out || wrong "$case: says '$1'"
}

# Leaves the explanation of the latest run, after drd shrink, in out.
diagnose() {
    expect 0 "$drd" shrink --jobs 1
    expect 2 "$drd" explain
}

# with_plan PLAN COMMAND...
with_plan() {
    echo "$1" >plan
    shift
    case=$*
    ! "$drd" simulate --seed 1 --plan plan -- "$@" >out 2>err || wrong "$case: passes with $(cat plan)"
    diagnose
}

# with_search COMMAND...
with_search() {
    case=$*
    expect 1 "$drd" explore --runs 100 --jobs 1 --chaos none --until failure -- "$@"
    diagnose
}

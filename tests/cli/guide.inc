# shellcheck shell=sh
# For tests that run the commands of a guide. They set `here`, and source this after lib.sh.
root=$here/../..

# follow PAGE[#HEADING] [--prompted] ['OLD=>NEW']...: see tests/tools/pages_check.py.
follow() {
    /usr/bin/python3 "$root/tests/tools/pages_check.py" "$root" "$drd" "$@" || { echo "in $1"; failed=1; }
}

# A new copy of the examples, at the path that the guides use.
examples() {
    rm -rf docs
    mkdir docs
    cp -R "$root/docs/examples" docs/
}

# follow_readme [MANUAL DRD]: the worked example. Its search counts runs, because a time limit would depend on the machine's load.
follow_readme() {
    /usr/bin/python3 "$root/tests/tools/pages_check.py" "${1:-$root}" "${2:-$drd}" 'README.md#One bug, from failure to fix' \
        "drd record=>sh '$root/tests/tools/usual_runs.sh' drd record" 'drd catch=>drd catch --jobs 1 --runs 1000' ||
        { echo "in README.md"; failed=1; }
}

# shellcheck shell=sh
# For tests that run the commands of a guide. They set `here`, and source this after lib.sh.
root=$here/../..

# follow PAGE[#HEADING] [--headings] ['OLD=>NEW']...: see tests/tools/pages_check.py.
follow() {
    /usr/bin/python3 "$root/tests/tools/pages_check.py" "$root" "$drd" "$@" || { echo "in $1"; failed=1; }
}

# A new copy of the examples, at the path that the guides use.
examples() {
    rm -rf docs
    mkdir docs
    cp -R "$root/docs/examples" docs/
}

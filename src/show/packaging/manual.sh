#!/bin/sh
# Fits the installed pages to a machine without DRD's source tree:
# - Lines from "<!-- source tree -->" to "<!-- end of source tree -->" are removed.
# - A link to a file that is not installed becomes its text.
#   manual.sh INSTALLED_FOLDER
set -eu
cd "$1"
find . -name '*.md' | while read -r page; do
    sed '/^<!-- source tree -->$/,/^<!-- end of source tree -->$/d' "$page" |
        awk -v folder="${page%/*}" '
        function is_installed(target) {
            sub(/#.*/, "", target)
            return target == "" || target ~ /^[a-z]+:/ || system("test -e \047" folder "/" target "\047") == 0
        }
        {
            done = ""
            while (match($0, /\[[^][]*\]\([^() ]*\)/)) {
                link = substr($0, RSTART, RLENGTH)
                middle = index(link, "](")
                if (!is_installed(substr(link, middle + 2, length(link) - middle - 2)))
                    link = substr(link, 2, middle - 2) " (in the source tree)"
                done = done substr($0, 1, RSTART - 1) link
                $0 = substr($0, RSTART + RLENGTH)
            }
            print done $0
        }' >"$page.new"
    cat -s "$page.new" >"$page"
    rm "$page.new"
done

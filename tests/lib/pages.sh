# shellcheck shell=sh
# Parts of pages that programs write. Sourced, with the root of the sources as the current directory.
#   <!-- classes -->          followed by the table of root causes
#   <!-- traces -->           followed by the table of the runs in traces/
PAGES="docs/classes.md traces/README.md"

# traces_table: a row for each run of traces.list.
traces_table() {
    echo "| run | class of bug | recorded script | \`drd explain\` says |"
    echo "| --- | --- | --- | --- |"
    while read -r name _ _ script; do
        [ "$name" != "#" ] || continue
        verdict=$(sed -n 's/^VERDICT *none found: \(.*\)/\1/p; s/^VERDICT *\([^:]*\):.*/\1/p' "traces/$name.txt" | head -n 1)
        cause=$(sed -n 's/^\(CAUSE\|RULE\) *\(.*[^ ]\)   *[^ ]*   \[.*\]$/\2/p' "traces/$name.txt" | head -n 1)
        echo "| [$name](${name}.txt) | $(title "$name") | [$(basename "$script")](../$script) | $verdict: $cause |"
    done <tests/tools/traces.list
}

# title CLASS: its words.
title() {
    "$classes" | sed -n "s/^| $1 | \([^|]*\) |.*/\1/p"
}

# page_fill PAGE: the page as it ought to be. $classes is the program that prints that table.
page_fill() {
    "$classes" >"$scratch/part.classes"
    traces_table >"$scratch/part.traces"
    awk -v scratch="$scratch" '
        function copy(file,   line) { while ((getline line <file) > 0) print line; close(file) }
        skipping == "table" && /^\|/ { next }
        { skipping = ""; print }
        /^<!-- (classes|traces) -->$/ { copy(scratch "/part." $2); skipping = "table" }
    ' "$1"
}

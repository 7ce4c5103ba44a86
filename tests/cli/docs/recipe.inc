# shellcheck shell=sh disable=SC2154
# For the tests of docs/own-raft.md. They set `here`, and source this after lib.sh.
recipes=$here/../../../docs/examples/state

# block_of FILE: prints the page's block of code from that file.
block_of() {
    sed -n "\\|^<!-- docs/examples/state/$1 -->|,/^\`\`\`\$/p" "$recipes/../../own-raft.md" | sed '1,2d; $d'
}

# is_shown FILE: the block is part of that file, except for its indentation.
is_shown() {
    shown=$(block_of "$1" | sed 's/^ *//')
    case $(sed 's/^ *//' "$recipes/$1") in
    *"${shown:?the page does not show $1}"*) ;;
    *) wrong "the page differs from $1" ;;
    esac
}

# simulate_pair TEXT COMMAND...: node 1 commits "set x", and node 2 commits TEXT in a later term.
# In the simulator, their lives overlap however busy the machine is.
simulate_pair() {
    expect 0 "$drd" simulate --seed 1 -o pair.drd -- sh -c '"$@" 1 1 "set x" & "$@" 2 2 "$0" && wait $!' "$@"
}

# has_diverged TEXT: DRD saw both entries of that run.
has_diverged() {
    expect 1 "$drd" explain --json --no-source pair.drd
    jq -e --arg text "$1" '.verdict | .property == "State Machine Safety" and .index == 1 and .seen and
        ([.entries[] | [.term, .text]] | sort) == [[1, "set x"], [2, $text]]' out >/dev/null ||
        wrong "wanted a divergence with $1: $(jq -c .verdict out)"
}

# has_pairs COUNT: the file `out` has that many pairs of equal lines, and no two pairs are equal.
has_pairs() {
    [ "$(uniq -c out | grep -c '^ *2 ')" = "$1" ] && [ "$(sort -u out | wc -l)" = "$1" ] ||
        wrong "wanted $1 different pairs of equal commands: $(cat out)"
}

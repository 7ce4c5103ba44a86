# shellcheck shell=sh
# Sourced by the scripts that drive gdb, after lib.sh. `source` is the file that `line` looks at.
command -v gdb >/dev/null || { echo "no gdb: see tests/lib/packages.sh"; exit 77; }
gdb -batch -ex 'python 1' 2>&1 | grep -q . && { echo "this gdb has no Python"; exit 77; }

# line COMMENT: where it stands.
line() {
    grep -n -e "/[*] $1 [*]/\$" "$source" | cut -d : -f 1
}

# debug RUN COMMAND...: gdb's commands; leaves all that was said in `out`.
debug() {
    run=$1 words=-batch
    shift
    for command; do words="$words -ex '$command'"; done
    timeout 120 "$drd" replay "$run" --gdb --gdb-args "$words" >out 2>&1 </dev/null ||
        wrong "drd replay --gdb: status $?: $(cat out)"
    run="gdb $*"
}

# in_editor TYPE RUN EVENT ACTION...: see editor.py; leaves what the editor shows in `out`.
in_editor() {
    run="editor $*"
    python3 "$here/../debugger/editor.py" "$drd" "$@" >out 2>&1 </dev/null || wrong "$run: status $?: $(cat out)"
}

# says WORDS...: lines that fit these regular expressions, in this order, others between them.
says() {
    cp out rest
    for words; do
        at=$(grep -n -m 1 -e "$words" rest | cut -d : -f 1)
        if [ -z "$at" ]; then
            wrong "$run: nobody said '$words' there"
            cat out
            return
        fi
        tail -n +$((at + 1)) rest >next
        mv next rest
    done
}

never() {
    ! grep -q -e "$1" out || wrong "$run: '$1' was said"
}

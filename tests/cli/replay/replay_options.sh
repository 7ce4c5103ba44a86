#!/bin/sh
# The options of drd replay, each on a small recording.
#   replay_options.sh BUILD SCRATCH
# needs: gdb flip
. "$(dirname "$0")/../lib.sh"
tools=$1/tests/tools

# says STATUS WORDS COMMAND...: WORDS is a regular expression that a line of stdout or stderr fits; a "!" in front: none does.
says() {
    status=$1 words=$2
    shift 2
    got=0
    "$@" >said 2>&1 </dev/null || got=$?
    found=yes
    grep -q -e "${words#!}" said || found=no
    case $words in
    !*) [ $found = no ] && found=yes || found=no ;;
    esac
    if [ "$got" -ne "$status" ] || [ $found = no ]; then
        wrong "$*: status $got (wanted $status), wanted '$words':"
        tail -n 20 said
    fi
}

# a parent, a forked child that writes, and a program it starts
"$drd" record -o run.drd -- /bin/sh -c 'echo first; (echo second; /bin/echo third); exit 7' >recorded 2>err || true
says 0 "^3 processes, .* events: identical to the end (.*; recorded .*)" "$drd" replay run.drd
says 0 "^sh#2, process 2: .* events, identical to the end" "$drd" replay -v run.drd
says 0 "^3 processes" "$drd" replay run.drd --jobs 1

# what a replay does is what was done
says 0 "identical to the end" "$drd" replay run.drd --echo --jobs 1
grep -x -e first -e second -e third said | cmp - recorded || wrong "--echo shows something else"
"$drd" record -o open.drd -- printf 'no line' >/dev/null 2>err || true
says 0 "identical to the end" "$drd" replay open.drd --echo
grep -qx "no line" said || wrong "the last words that were echoed run into what drd says"

# what the command printed, and not what went from one process to another, or into a file
cat >prints.sh <<'END'
echo one | tr a-z A-Z
x=$(/bin/echo captured)
echo "$x" >file
cat file
exec 3>&1
/bin/echo two >&3 2>/dev/null
(echo three) >/dev/stdout
DRD_NODE=n1 /bin/echo logged >n1.log
END
"$drd" record -o prints.drd -- sh prints.sh 2>err | sort >recorded
"$drd" replay --echo -j 1 prints.drd | grep -v -e identical -e logged | sort | cmp - recorded || wrong "--echo shows something else"
says 0 "^logged" "$drd" replay --echo prints.drd # a node's own log

# the child alone brings its parent up to the fork, and does not speak of it
says 0 "^1 process," "$drd" replay run.drd --node sh#2
says 0 "!sh#1" "$drd" replay -v run.drd --node sh#2
says 0 "^2 processes," "$drd" replay run.drd --node sh#2 --node echo#1
says 0 "^1 process," "$drd" replay run.drd:sh#2
says 128 "no such node: nobody" "$drd" replay run.drd:nobody

# up to an event, by option and behind the run's name
says 0 "^sh#1, process 1: identical up to sh#1@20, stopped there" "$drd" replay run.drd --until sh#1@20
says 0 "^sh#2, process 2: identical up to sh#2@1, stopped there" "$drd" replay run.drd@sh#2@1

says 0 '^{"schema":"drd.replay/1","run":"run.drd","verdict":"identical","nodes":0,"helpers":3,' "$drd" replay --json run.drd
if command -v python3 >/dev/null; then
    python3 -m json.tool said >/dev/null || wrong "--json is no JSON"
fi

# gdb stands in the call of the event; without gdb the error says so
event=$("$drd" log run.drd --node sh#1 --grep first | sed -n 's/^\(sh#1@[0-9]*\) .*/\1/p')
says 125 "cannot start gdb" env PATH=/nonexistent "$drd" replay run.drd --until "$event" --gdb
if command -v gdb >/dev/null; then
    says 0 "^$event  write 1, 6 bytes" "$drd" replay run.drd --until "$event" --gdb --gdb-args '-batch -ex bt'
    says 0 "^$event  write 1, 6 bytes" "$drd" replay run.drd:"$event" --gdb --gdb-args '-batch -ex bt'
    says 0 "^#[0-9]* *0x" "$drd" replay run.drd --until "$event" --gdb --gdb-args '-batch -ex bt'
    says 0 "^the recording of sh#1 ends here" "$drd" replay run.drd --until "$event" --gdb --gdb-args '-batch -ex continue'
    says 0 "^echo#1@1  " "$drd" replay run.drd --node echo#1 --gdb --gdb-args '-batch -ex bt'
    says 0 "^echo#1@1  " "$drd" replay run.drd:echo#1 --gdb --gdb-args '-batch -ex bt'
fi
says 129 "one process" "$drd" replay run.drd --gdb
says 129 "gdb-args" "$drd" replay run.drd --until "$event" --gdb --gdb-args '"open'

# another build of a program, against its will: here only its build-id is another, in the note of 20 bytes, type 3
cp /bin/echo program
"$drd" record -o changed.drd -- ./program one >/dev/null 2>err
at=$(LC_ALL=C grep -obUaP '\x14\x00\x00\x00\x03\x00\x00\x00GNU\x00' program | head -n 1 | cut -d : -f 1)
"$tools/flip" program $((at + 12)) >/dev/null
says 0 "identical to the end" "$drd" replay changed.drd # a copy of the recorded one is kept
rm -r cache/drd/files
says 125 "^drd: program#1: .*a different build: recorded build-id [0-9a-f]*, present [0-9a-f]*;" "$drd" replay changed.drd
says 0 "^drd: warning: program#1: .*a different build" "$drd" replay --force changed.drd
rm program
says 125 "program is missing" "$drd" replay changed.drd

leave

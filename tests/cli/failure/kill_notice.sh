#!/bin/sh
# A shell's notice that the test has killed its server is not the failure.
#   kill_notice.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"

mkfifo ready never
echo 'echo $$ >pid; echo >ready; read -r _ <never' >server.sh
cat >test.sh <<'END'
echo "replica 2 has 4 keys, not 5"
if [ "$1" = kills ]; then
    (read -r _ <ready && read -r pid <pid && kill -9 "$pid") &
fi
sh server.sh
exit ${2-}
END

# names LINE: the FAILED line of test.drd
names() {
    grep -q Killed err || wrong "$shell printed no notice"
    expect 2 "$drd" explain --no-source --no-passing test.drd
    grep -q "^FAILED  *$1" out || wrong "$shell: the failure is not: $1"
}

for shell in dash bash; do
    # The notice is the reason if the signal came from outside, or if the script exits with the server's status.
    (read -r _ <ready && kill -9 "$(cat pid)") &
    expect 1 "$drd" record -o test.drd -- $shell test.sh waits 1
    wait
    names '.*Killed'
    rm test.drd
    expect 137 "$drd" record -o test.drd -- $shell test.sh kills
    names '.*Killed'
    rm test.drd

    expect 1 "$drd" record -o test.drd -- $shell test.sh kills 1
    names 'replica 2 has 4 keys, not 5'
    mv test.drd $shell.drd
done

# Release 1c28587 made these fingerprints from the notices.
printf '%s\n' 4:535184-CHECK 4:02c355-CHECK >known.txt
expect 0 "$drd" triage --no-cache --known known.txt dash.drd bash.drd
leave

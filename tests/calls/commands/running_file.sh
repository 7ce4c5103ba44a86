#!/bin/sh
# needs: pidof start-stop-daemon
# The file of a program that runs, as scripts deal with it: they find a server by its file, and copy a newer one over it.
here=$(pwd -P)
cp /bin/cat server
mkfifo requests answers
./server <requests >answers &
server=$!
exec 3>requests 4<answers
ask() {
    echo "$1" >&3
    read -r answer <&4
    echo "answered: $answer"
}
ask "it runs"

basename "$(readlink "/proc/$server/exe")"
(cd "/proc/$server" && basename "$(readlink exe)")
stat -c %F /proc/self/exe "/proc/$server/exe"
cmp server "/proc/$server/exe" && echo "the same bytes"
echo "started by its link" | "/proc/$server/exe"
[ "$(pidof "$here/server")" = $server ] && echo "pidof finds it"
start-stop-daemon --status --pid $server --exec "$here/server" && echo "start-stop-daemon finds it"

ln server same
cp /bin/true server 2>&1
truncate -s 0 same 2>&1
rm same
cp -f /bin/true server && echo "replaced"
basename "$(readlink "/proc/$server/exe")"
ask "it is unharmed"
exec 3>&- 4<&-
wait $server

cp /bin/cat server
./server <requests >answers &
exec 3>requests 4<answers
ask "it runs again"
kill -9 $!
wait $! 2>/dev/null
cp /bin/true server && echo "written once it is killed"

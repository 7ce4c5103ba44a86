#!/bin/sh
# Each node of a Procfile is a host.
#   service_hosts.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
export DRD_STORE="$scratch/.drd"
unset PORT HOSTNAME
cc -o host "$here/service/host.c"
cc -I"$here/../../include" -o store "$here/service/store.c"
put='PUT /KEY/VALUE' get='GET /KEY'
has() { cat out err | grep -q -- "$1" || wrong "missing '$1': $(tail -n 3 out err)"; }

# Each row of the file `table` has an address, a port, and the answer that the last node gets.
cat >ask.sh <<'END'
sleep 0.5
while read -r address port wanted; do
    for kind in tcp udp; do
        got=$(./host $kind "$address" "$port")
        [ "$got" = "$wanted" ] || echo "WRONG $kind $address $port: $got"
    done
done <table
echo "asked by $HOSTNAME $(uname -n) $(cat /etc/hostname) $(./host interfaces)"
END
ask() {
    cat >table
    expect 0 "$drd" simulate --seed 1 "$@" Procfile
    has 'asked by c c c 127.0.0.1,10.77.0.3,'
    ! grep WRONG out || wrong "a message went astray"
}

cat >Procfile <<'END'
Kv_1.a-b: ./host serve 127.0.0.1 9000 & ./host serve 0.0.0.0 7000
b: ./host serve 127.0.0.1 9000 & ./host serve 127.0.0.1 9001 & ./host serve b 7000
c: ./host serve 127.0.0.1 9000 & sh ask.sh & ./host serve :: 7000
release: ./host tcp b 7000 | grep ^b && ./host tcp 127.0.0.1 7000 | grep ^Kv
END
ask <<'END'
kv_1.A-b 7000 Kv_1.a-b 10.77.0.3
b 7000 b 10.77.0.3
c 7000 c 10.77.0.3
127.0.0.1 7000 c 127.0.0.1
::1 7000 c ::1
127.0.0.1 9000 c 127.0.0.1
127.0.0.1 9001 b 127.0.0.1
b 9000 none
c 9001 none
END
printf 'simulator 2\nworkload\nat 1 cut b c\n' >plan
ask --plan plan <<'END'
Kv_1.a-b 7000 Kv_1.a-b 10.77.0.3
b 7000 none
END

# This Procfile is written for one machine.
cat >Procfile <<'END'
a: ./host serve 0.0.0.0 7001
b: ./host serve 127.0.0.2 7002
c: sh ask.sh & ./host serve :: 7003
END
ask <<'END'
127.0.0.1 7001 a 127.0.0.1
127.0.0.2 7002 b 127.0.0.1
b 7001 none
END

# A client gets an IPv4 address for a listener on all addresses.
echo 'a: ./host serve :: 7003' >Procfile
expect 125 "$drd" simulate Procfile --put 'false HOST:PORT VALUE' --get false
has "'false 127.0.0.1:7003 "

# The client tells equal ports apart: only the writes at b fail.
printf '%s: PORT=5000 ./store %s\n' a good b good c good >Procfile
printf 'simulator 2\nworkload\nat 14 kill b\n' >plan
for address in b=5000 b=b:5000 c=none; do
    expect 0 "$drd" simulate --plan plan Procfile --put "$put" --get "$get" --address $address
    has 'DRD failed write: .*\bb\b'
    ! grep 'DRD failed write: .*\b[ac]\b.*10\.77' out || wrong "a request went to another host"
done
if command -v curl >/dev/null; then
    expect 125 "$drd" simulate Procfile --put "$put" --get 'curl -s --noproxy "*" localhost:PORT/KEY'
    has 'a and b both have port 5000, so write HOST:PORT'
fi

printf '\357\273\277services:\r\n  a:\r\n    image: kv\r\n' >stack.yaml
refuse 129 '*docs/service.md#from-a-compose-file*' "$drd" catch stack.yaml --put "$put" --get "$get"
refuse 129 '*docs/service.md#from-a-compose-file*' "$drd" explore stack.yaml
leave

#!/bin/sh
# Each node of a Procfile is a host, unless the Procfile works only on one machine.
#   service_hosts.sh BUILD SCRATCH
# long: it simulates twenty services
# needs: curl
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export DRD_STORE="$scratch/.drd"
unset PORT HOSTNAME DRD_HOSTS
cc -o host "$here/servers/host.c"
cc -I"$here/../../../include" -o store "$here/servers/store.c"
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
printf 'workload\nat 1 cut b c\n' >plan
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

# A host has only its own address.
printf '%s\n' 'a: ./host serve a 7000' 'b: ./host bind a 7001; ./host bind b 7001; ./host serve b 7000' >Procfile
expect 0 "$drd" simulate Procfile
has '^a: Cannot assign requested address'
has '^b: bound'

# These Procfiles work only if their nodes share one host. join.sh fails unless the node at that port answers.
cat >join.sh <<'END'
sleep 0.1
for kind in tcp udp; do
    [ "$(./host $kind "${2:-$(uname -n)}" "$1")" != none ] || exit 1
done
echo joined
END
joins_on_one_host() {
    printf '%s\n' "$@" >Procfile
    expect 0 "$drd" simulate Procfile
    has '^joined'
    has '^drd: the nodes share one host'
}
joins_on_one_host 'a: ./host serve :: 6060 & ./host serve :: 7001' 'b: ./host serve :: 6060 & sh join.sh 7001 & ./host serve :: 7002'
joins_on_one_host 'a: ./host serve 127.0.0.1 7001' 'b: sh join.sh 7001 $HOSTNAME & ./host serve 127.0.0.1 7002'
joins_on_one_host '1: ./host serve $(uname -n) 7001' '2: sh join.sh 7001 & ./host serve $(uname -n) 7002'
first_free='./host serve 127.0.0.1 7001 || ./host serve 127.0.0.1 7002'
joins_on_one_host "a: $first_free" "b: sh join.sh 7002 127.0.0.1 & $first_free"
joins_on_one_host 'a: ./host serve 0.0.0.0 7001' 'b: sh join.sh 7001 && ./host serve 0.0.0.0 7002'

# The run keeps that choice, and the user may make it.
expect 0 "$drd" simulate --again @
has '^joined'
expect 0 env DRD_HOSTS=shared "$drd" simulate Procfile
expect 125 env DRD_HOSTS=separate "$drd" simulate Procfile
refuse 129 '*DRD_HOSTS: expected separate or shared*' env DRD_HOSTS=one "$drd" simulate Procfile

# A node that asks for itself too early does not get the node that has the same port.
printf '%s: ./host tcp $HOSTNAME 7000; ./host serve 0.0.0.0 7000\n' a b >Procfile
expect 0 "$drd" simulate Procfile
! grep 'share one host\|^a 1' out err || wrong "two nodes with one port share a host"

# A client gets an IPv4 address for a listener on all addresses.
echo 'a: ./host serve :: 7003' >Procfile
expect 125 "$drd" simulate Procfile --put 'false HOST:PORT VALUE' --get false
has "'false 127.0.0.1:7003 "

# The client tells equal ports apart: only the writes at b fail.
printf '%s: PORT=5000 ./store %s\n' a good b good c good >Procfile
printf 'workload\nat 14 kill b\n' >plan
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

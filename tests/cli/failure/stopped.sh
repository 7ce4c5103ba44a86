#!/bin/sh
# SIGTERM ends a server that did not fail, or a test that hung.
#   stopped.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"

# server.pl HOW listens on a socket with a name. With "holds", it is its own client on a port that nobody else knows.
cat >server.pl <<'END'
use Socket;
my $how = shift // "";
$SIG{TERM} = sub { exit $1 } if $how =~ /^exit(\d+)/;
$SIG{TERM} = sub { print STDERR "panic: close of closed channel\n\ngoroutine 1 [running]:\nmain.stop()\n\t/src/main.go:9 +0x1\n"; exit 2 }
    if $how eq "panics";
$SIG{TERM} = sub { print STDERR "2026-01-02T03:04:05.000Z FATAL cannot sync the log\n"; exit 1 } if $how eq "fatal";
socket(L, $how eq "holds" ? AF_INET : AF_UNIX, SOCK_STREAM, 0);
bind(L, $how eq "holds" ? pack_sockaddr_in(0, INADDR_LOOPBACK) : pack_sockaddr_un("socket.$$")) && listen(L, 1) or die;
socket(C, AF_INET, SOCK_STREAM, 0), connect(C, getsockname(L)) if $how eq "holds";
print STDERR "2026-01-02T03:04:05.000Z ERROR an old complaint\n";
select undef, undef, undef, 0.01 until $how ne "logs" || -s "log";
open(R, ">pid"); print R $$; close R; rename "pid", "ready";
sleep 1 while 1;
END

# stop NAME WHOM STATUS EXIT_CODE ARGUMENT...: WHOM is recorder, server or group. EXIT_CODE is that of explain --exit-code.
stop() {
    name=$1 whom=$2 recorded=$3 explained=$4
    shift 4
    rm -f ready
    setsid "$drd" record -o "$name.drd" "$@" >"$name.said" 2>&1 &
    recorder=$!
    wait_for test -e ready
    case $whom in
    recorder) kill $recorder ;;
    server) kill "$(cat ready)" ;;
    group) kill -- -$recorder ;;
    esac
    expect "$recorded" wait $recorder
    expect "$explained" "$drd" explain --exit-code --no-probes "$name.drd"
    [ "$(grep -c '^FAILED' out)" -eq "$explained" ] || wrong "$name: FAILED"
}

stop dies recorder 143 0 -- perl server.pl
stop like_java server 143 0 -- perl server.pl exit143
stop like_consul server 1 0 -- perl server.pl exit1
stop wrapped group 143 0 -- sh -c 'perl server.pl exit0 & wait'
stop piped group 143 0 -- sh -c 'perl server.pl logs 2>&1 | tee log'
stop node recorder 143 0 --node 'n1=perl server.pl'
stop panics recorder 143 1 -- perl server.pl panics
grep -q 'close of closed channel' out || wrong "the panic is not quoted"
stop fatal server 1 1 -- perl server.pl fatal
stop polls group 143 1 -- sh -c 'perl server.pl & sleep 60'
stop holds recorder 143 1 -- perl server.pl holds
echo 'perl server.pl & wait' >run_tests.sh
stop named group 143 1 -- sh run_tests.sh

expect 0 "$drd" triage dies.drd like_java.drd node.drd
expect 1 "$drd" triage polls.drd
expect 0 "$drd" merge --force -o well.drd dies.drd like_consul.drd
expect 0 "$drd" explain --exit-code well.drd
expect 0 "$drd" merge --force -o badly.drd dies.drd panics.drd
expect 1 "$drd" explain --exit-code badly.drd
expect 0 "$drd" pack --redact -o redacted.drd dies.drd
expect 0 "$drd" explain --exit-code redacted.drd

# Only a merged run that was stopped has a shutdown. Its redacted copy remembers when that began.
expect 0 "$drd" pack --redact -o redacted_well.drd well.drd
expect 0 "$drd" explain --exit-code redacted_well.drd
expect 0 "$drd" sql redacted_well.drd "SELECT key FROM fact WHERE key = 'stopped' AND value > 0"
grep -q stopped out || wrong "the merged run has no shutdown"
leave

#!/bin/sh
# The title names the test's message or a node's exit, and not an error that a server survived.
#   titles.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"

cat >node.pl <<'END'
use Socket;
my $how = shift;
my $time = "2026-01-02 03:04:05,006 [main]";
sub trace { print STDERR "$_[0]\n\tat org.kv.Peer.poll(Peer.java:41)\n" }
sub dump_and_exit {
    print STDERR "$_[0]\nPC=0x46e5a1 m=0 sigcode=$_[1]\n\ngoroutine 1 [syscall]:\nmain.store()\n\t/src/main.go:9 +0x1\n\nfs     0x0\ngs     0x0\n";
    exit 2;
}
$SIG{URG} = sub {};
$SIG{TERM} = sub { print STDERR "panic: close of closed channel\n\ngoroutine 1 [running]:\nmain.stop()\n\t/src/main.go:9 +0x1\n"; exit 2 }
    if $how eq "panics";
$SIG{TERM} = sub { print STDERR "$time ERROR org.kv.Peer - connection closed\n"; exit 1 } if $how eq "complains";
$SIG{ABRT} = sub { dump_and_exit("SIGABRT: abort", 0) };
socket(L, AF_UNIX, SOCK_STREAM, 0);
bind(L, pack_sockaddr_un("socket.$$")) && listen(L, 1) or die;
if ($how eq "warns") {
    print STDERR "$time WARN org.kv.Peer - Interrupted\n" and trace("java.lang.InterruptedException") for 1 .. 300;
    trace("Exception in thread \"worker\" java.lang.IllegalStateException: closed");
}
print STDERR "[main] WARN org.kv.Peer - Close of session\n" and trace("java.io.IOException: not running") if $how eq "untimed";
dump_and_exit("SIGSEGV: segmentation violation", 1) if $how eq "faults";
if ($how =~ /^saves/) {
    open(F, ">epoch"); syswrite F, "1"; close F;
    $SIG{XFSZ} = "IGNORE";
    open(F, ">epoch.tmp"); sysseek F, 1 << 30, 0; syswrite F, "2" and die; close F;
    open(F, ">epoch.tmp"), syswrite(F, "2"), rename("epoch.tmp", "epoch") if $how eq "saves-again";
    exit;
}
if ($how eq "loads") {
    open(F, "<epoch"); sysread F, my $epoch, 9;
    print STDERR "$time ERROR org.kv.Main - Exiting\n";
    trace("java.io.IOException: $ENV{PWD}/epoch is too old");
    exit 1;
}
kill "URG", $$;
open(R, ">ready");
select undef, undef, undef, 0.05 while 1;
END

# scene NAME TITLE SCRIPT: the script fails, and the first screen begins with TITLE.
scene() {
    rm -f ready epoch
    expect 1 "$drd" record -o "$1.drd" -- sh -c '
        node=n1
        run() { DRD_NODE=n1 perl node.pl "$1" 2>>n1.log; }
        start() { env ${node:+DRD_NODE=$node} perl node.pl "$1" 2>>n1.log & until [ -e ready ]; do sleep 0.02; done; }
        stop() { kill "-$1" $!; wait $!; }
        '"$3"'
        exit 1'
    "$drd" explain --no-probes "$1.drd" >out 2>&1 || :
    sed '/^$/,$d' out | tr -s ' \n' ' ' | grep -q -- "^error: $2" || wrong "$1: the title is not: $2"
}
says() { grep -q -- "$1" out || wrong "missing: $1"; }
never() { ! grep -q -- "$1" out || wrong "unexpected: $1"; }

scene survived "the command failed: no quorum" 'start warns; echo "FAIL: no quorum"; stop KILL'
never "more failed"
scene thread "n1 failed: java.lang.IllegalStateException: closed" 'start warns; stop KILL 2>/dev/null'
scene peers ".*sh -c" \
    'start warns; first=$!; rm ready; node=n2; start warns; kill -9 $first; stop KILL 2>/dev/null'
scene unnamed "the command failed: no quorum" 'unset node; start untimed; echo "FAIL: no quorum"; stop KILL'
scene fault "n1 failed: SIGSEGV: segmentation violation" 'run faults'
says "main.go:9"
scene dumped "the command failed: no quorum" 'start idles; stop ABRT; echo "FAIL: no quorum"'

scene shutdown "n1 failed: close of closed channel" 'start panics; stop TERM; sleep 0.05'
says "n1 exited with status 2 while shutting down after SIGTERM"
scene teardown "the command failed: no quorum" 'start panics; echo "FAIL: no quorum"; sleep 0.05; stop TERM'
scene complaint "the command failed: no quorum" 'start complains; stop TERM; echo "FAIL: no quorum"'
never "n1 exited"

waited='run loads; echo "FAIL: n1 does not answer within 5 s"'
scene unsaved "n1 does not start: it exits after reading .*/epoch, whose last write failed" "ulimit -f 500000; run saves; $waited"
never "found no cause"
scene saved "n1 exited: java.io.IOException: " "ulimit -f 500000; run saves-again; $waited"
scene changed "n1 does not start: it exits after reading .*/epoch, which another" "ulimit -f 500000; run saves-again; echo 0 >epoch; $waited"
scene unrelated "the command failed: 2 is not 3" 'ulimit -f 500000; run saves; run loads; echo "FAIL: 2 is not 3"'
leave

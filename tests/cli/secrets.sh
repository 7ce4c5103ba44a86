#!/bin/sh
# Secrets of the environment stay out of the run and of all output, and a replay that needs one accepts it.
. "$(dirname "$0")/lib.sh"
secret=made-up-secret-4711 other=made-up-license-0815

# has_secret RUN: in a record, or anywhere in the file. `drd replay --echo` and `strings` see unmasked bytes.
has_secret() {
    "$drd" replay --echo "$1" 2>&1 | grep -q made-up- || grep -q made-up- "$1"
}

# prints_none RUN
prints_none() {
    for command in explain 'explain --json' show 'log --all' 'report -o -' 'export -f markdown' 'export -f chrome' 'triage --no-cache --json'; do
        # shellcheck disable=SC2086
        "$drd" $command "$1" >out 2>err || true
        [ -s out ] || wrong "drd $command $1 prints nothing"
        ! grep -q "$secret" out err || wrong "drd $command $1 prints the secret"
    done
    expect 2 "$drd" explain "$1"
    grep -q '^FAILED .*the server refused MASK' out || wrong "$1: no placeholder in the failure"
}

cat >test.sh <<'END'
echo "$API_TOKEN $LICENSE $SHORT_KEY" >saved
head -c 100000 /dev/zero | tr '\0' ' ' | cat - saved >large
cat large >/dev/null
echo "FAIL: the server refused $API_TOKEN" >&2
exit 1
END
with_secrets() { env API_TOKEN=$secret LICENSE=$other SHORT_KEY=yes "$@"; }

expect 1 with_secrets "$drd" record --mask LICENSE -o masked.drd -- sh test.sh $secret
[ "$(cat saved)" = "$secret $other yes" ] || wrong "the program did not get the real values"
! has_secret masked.drd || wrong "the run holds a secret"
expect 0 "$drd" replay masked.drd
prints_none masked.drd
expect 1 with_secrets "$drd" simulate -o simulated.drd -- sh test.sh $secret
prints_none simulated.drd

# Without masking the file has the values, as the runs of earlier versions do. They still replay, and are never printed.
expect 1 with_secrets "$drd" record --no-mask -o plain.drd -- sh test.sh $secret
has_secret plain.drd || wrong "--no-mask masks"
expect 0 "$drd" replay plain.drd
prints_none plain.drd

# A program that computes with the value needs it.
expect 0 with_secrets "$drd" record -o signed.drd -- sh -c 'echo "$API_TOKEN" | cksum'
expect 1 "$drd" replay signed.drd
grep -q 'may depend on masked variables (.*API_TOKEN' err || wrong "the replay does not name the variable"
expect 0 with_secrets "$drd" replay signed.drd
expect 1 env API_TOKEN=made-up-secret-4712 "$drd" replay signed.drd
grep -q 'may depend on masked variables (.*API_TOKEN' err || wrong "the replay does not name a renewed variable"

# A URL keeps all but its password, so a program that parses it replays without the variable.
expect 0 env DATABASE_URL=postgres://app:made-up-pw@db/app QUEUE=amqp://app:made-up@mq \
    "$drd" record -o url.drd -- sh -c 'echo "${DATABASE_URL#*@} $DATABASE_URL $QUEUE"'
expect 0 "$drd" replay --echo url.drd
grep -q 'db/app postgres://app:MASK....xx@db/app amqp://app:MASKxxx@mq' out || wrong "the URLs are not masked"

# A run that is made from another masks what that run masks, also in JSON, in a cut command and in other facts.
quoted='made-up-"quoted"'
long=made-up-$(seq -s - 2000)
with_more() { with_secrets env A_KEY="$quoted" B_KEY="$long" "$@"; }
expect 1 with_more "$drd" simulate --mask LICENSE -o parent.drd -- sh test.sh "$quoted" "$long"
expect 0 with_more "$drd" shrink --jobs 1 -o child.drd parent.drd
! grep -q made-up- out err || wrong "shrink prints a secret"
expect 0 with_more "$drd" notes child.drd -m "failed with $secret"
! has_secret parent.drd && ! has_secret child.drd || wrong "a simulated run holds a secret"

# A probe masks a secret that is longer than what it reads, and one in an array of bytes.
cat >keys.c <<'END'
#include <stdlib.h>
#include <string.h>
unsigned char bytes[24];
void use(const char *text) { memcpy(bytes, text, 0); }
int main(void)
{
    strcpy((char *)bytes, getenv("API_TOKEN"));
    use(getenv("B_KEY"));
}
END
cc -g -o keys keys.c
expect 0 with_more "$drd" record -o keys.drd -- ./keys
expect 0 with_more "$drd" probe keys.drd 'use text, bytes'
grep -q 'text="MASK....x*"...  bytes="MASK' out || wrong "a probe shows a secret"

# Shards may have different tokens.
for shard in 1 2; do
    expect 1 env DRD_STORE="$PWD/store" API_TOKEN=$secret$shard \
        "$drd" explore --shard $shard/2 -o parts --runs 2 --jobs 1 -- false "--token=$secret$shard"
    ! grep -rq made-up- out err parts || wrong "shard $shard shows the token"
done
expect 1 "$drd" explore --merge parts
grep -q -e '--token=MASK' out || wrong "the merged search has no placeholder"
leave

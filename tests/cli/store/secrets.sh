#!/bin/sh
# Secrets of the environment stay out of the run and of all output, and a replay that needs one accepts it.
# long: it makes a run for each of many cases
. "$(dirname "$0")/../lib.sh"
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

# A command has secrets of its own. The kept run is searched byte by byte, so every fact and table counts.
export DRD_STORE="$PWD/caught"
cat >refuses.sh <<'END'
echo "FAIL: refused $* $API_TOKEN $MY_FLAGS" >&2
exit 1
END
expect 1 "$drd" catch --runs 1 --jobs 1 --junit junit.xml -- env API_TOKEN=$secret 'MY_FLAGS=-v -X app.token=made-up-1' \
    sh refuses.sh --password made-up-2 -Dapi.key=made-up-3 pg://me:made-up-4@db 'a; A_SECRET="made-up-5 b" c'
! grep -ra made-up- out err junit.xml caught || wrong "drd catch leaks a secret of its command"
expect 0 "$drd" replay --echo @
grep -q 'refused --password MASK.* -Dapi.key=MASK.* pg://me:MASK.*@db a; A_SECRET="MASK.*" c MASK.*token=MASK' out err ||
    wrong "the records have no placeholders"
plain='--key=users/4711 key=users/4712 --initial-cluster-token cluster-1 --token /run/a/token A_TOKEN=$(cat a-file)'
expect 0 "$drd" record -o words.drd -- sh -c 'echo "$0"' "$plain"
expect 0 "$drd" replay --echo words.drd
grep -qF -e "$plain" out || wrong "ordinary arguments are masked"

# A masked command runs again with the value of the variable, and names the variable if it is not set.
printf '[ "$(echo "$API_TOKEN" | cksum)" = "%s" ] || exit 3\n[ -e cured ] || . ./refuses.sh\n' "$(echo $secret | cksum)" >login.sh
expect 1 "$drd" simulate -o login.drd -- env API_TOKEN=$secret sh login.sh
expect 0 env API_TOKEN=$secret "$drd" shrink --jobs 1 -o shrunk.drd login.drd
! grep warning err && ! has_secret shrunk.drd || wrong "shrink with the variable"
expect 125 "$drd" shrink --jobs 1 -o lost.drd login.drd
grep -q 'warning: .* set API_TOKEN ' err || wrong "shrink does not name the variable"
expect 1 env API_TOKEN=$secret "$drd" verify --jobs 1 --runs 6 --save login.verify shrunk.drd
! grep made-up- out err login.verify || wrong "verify leaks the secret"
touch cured
expect 0 env API_TOKEN=$secret "$drd" verify --jobs 1 --runs 6 login.verify
"$drd" verify --jobs 1 --runs 1 login.verify >out 2>err && wrong "the case passes without its secret"
grep -q 'warning: .* set API_TOKEN ' err || wrong "verify does not name the variable"

# A program that contains a secret stays on this machine, also if the run is packed later without the variable.
printf '#include <stdio.h>\nint main(void) { return puts(KEY) > 0; }\n' >linked.c
cc -o linked -DKEY="\"$secret\"" linked.c
expect 1 with_secrets DB_PASSWORD=password "$drd" record --keep failure -o linked.drd -- ./linked
[ "$(grep -c 'is not stored' err)" = 1 ] && grep -q 'warning: linked is not stored .* API_TOKEN' err || wrong "not one warning"
cp linked deleted
expect 0 with_secrets "$drd" record -o deleted.drd -- sh -c './deleted; rm deleted'
grep -q 'warning: deleted is not stored' err || wrong "drd record does not warn"
expect 0 "$drd" pack -o again.drd deleted.drd
grep -q 'warning: deleted is not stored' err || wrong "drd pack does not warn"
for run in linked again deleted; do
    expect 0 with_secrets "$drd" replay $run.drd
    "$drd" unpack --files $run.files $run.drd >out 2>err || true
    ! grep -rqs $secret $run.files $run.drd || wrong "$run.drd holds the program"
done
[ -n "$(find again.files -name 'libc.so*')" ] || wrong "the libraries are not packed"

# Shards may have different tokens.
for shard in 1 2; do
    expect 1 env DRD_STORE="$PWD/store" API_TOKEN=$secret$shard \
        "$drd" explore --shard $shard/2 -o parts --runs 2 --jobs 1 -- false "--token=$secret$shard"
    ! grep -rq made-up- out err parts || wrong "shard $shard shows the token"
done
expect 1 "$drd" explore --merge parts
grep -q -e '--token=MASK' out || wrong "the merged search has no placeholder"
leave

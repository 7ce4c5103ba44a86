#!/bin/sh
# Secrets that only the recorded processes show stay out of the run: those of their variables, commands and files.
# long: it makes a run for each of many cases
# needs: git
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
enter_project
export HOME="$PWD/home" GIT_CONFIG_NOSYSTEM=1 DRD_STORE="$scratch/store"
mkdir home

# bytes RUN: all that its records hold, and then the bytes that its processes have read one by one.
bytes() {
    "$drd" log --all --json "$1" | tee "$scratch/log"
    jq -j 'select(.kind == "read") | .arguments.data.text // ""' "$scratch/log"
    "$drd" replay --echo "$1" 2>&1 || true
    cat "$1"
}

# hides RUN [TEXT...]: and the run replays without the secrets.
hides() {
    run=$1
    shift
    bytes "$run" >"$scratch/bytes"
    for text in made-up "$@"; do
        ! grep -aq -e "$text" "$scratch/bytes" || wrong "$run holds $(grep -ao -e ".\{0,20\}$text.\{0,9\}" "$scratch/bytes" | head -n 3)"
    done
    "$drd" fsck "$run" >out 2>err || grep -q -e --repair out err || wrong "$run is damaged"
}
replays() { expect 0 "$drd" replay "$1"; }
encoded() { printf %s "$1" | base64 -w 0; }

# ---- variables and flags, also in the bytes that were stored earlier ----

printf 'made-up-%0200d-end\n' 1 >value
head -c 40000 /dev/zero | tr '\0' '\n' | cat - value >large
cat >exports.sh <<'END'
cat large | cat >/dev/null
read -r first <value
sleep "$1"
API_TOKEN=$(cat value) sh -c 'echo "$API_TOKEN"; DB_PASSWORD=made-up-2 env true --api-key made-up-3 "Authorization: Bearer made-up-4"'
echo "FAIL: $first"
exit 1
END
expect 1 "$drd" record -o late.drd -- sh exports.sh 2.6
expect 1 "$drd" simulate -o simulated.drd -- sh exports.sh 1
for run in late.drd simulated.drd; do
    hides $run 0001-end
    replays $run
    expect 0 env API_TOKEN="$(cat value)" "$drd" replay $run
done
expect 0 "$drd" shrink --jobs 1 -o shrunk.drd simulated.drd
hides shrunk.drd 0001-end
failure() { "$drd" log --all --json "$1" | grep -o 'FAIL: MASK....'; }
[ "$(failure shrunk.drd)" = "$(failure simulated.drd)" ] || wrong "a rerun has another placeholder"

# The file of a killed recorder is masked too.
mkfifo started
"$drd" record -o killed.drd -- sh -c 'cat value | cat; A_TOKEN=$(cat value) sh -c "echo \$\$ >started; exec sleep 60"' >out 2>err &
recorder=$!
read -r sleeper <started
for _ in $(seq 100); do
    ! "$drd" log --all --grep MASK killed.drd 2>&1 | grep -q '^cat' || break
    sleep 0.2
done
kill -9 $recorder "$sleeper"
wait $recorder || true
hides killed.drd 0001-end
expect 0 "$drd" fsck --repair killed.drd
hides killed.drd 0001-end

expect 1 "$drd" catch --runs 1 --jobs 1 --junit junit.xml -- sh exports.sh 0
! grep made-up out err junit.xml || wrong "drd catch prints a secret"
hides "$(ls "$DRD_STORE"/runs/*.drd)"

expect 0 env MYSQL_PWD=made-up-1 A='Server=db;User Id=app;Password=made-up-2;Pooling=true' B='{"token": "made-up-3-0123456789"}' \
    C='AccountName=a;AccountKey=made-up-4-0123456789==' D='app:made-up-5@tcp(db)/app' E='{\"password\":\"made-up-6\"}' \
    "$drd" record -o contents.drd -- sh -c 'echo "$A $PWD"'
hides contents.drd
expect 0 "$drd" replay --echo contents.drd
has "^Server=db;User Id=app;Password=MASK....x;Pooling=true $PWD\$"

# ---- base64 ----

expect 0 env A_PASSWORD=made-up-password "$drd" record -o basic.drd -- sh -c 'for user in a ab abc; do printf %s "$user:$A_PASSWORD" | base64; done'
hides basic.drd "$(encoded made-up-pass)" "$(encoded ade-up-passw)" "$(encoded de-up-passwo)"
expect 1 "$drd" replay basic.drd
grep -q 'masked variables (.*A_PASSWORD' err || wrong "the replay does not name the variable"
expect 0 env A_PASSWORD=made-up-password "$drd" replay basic.drd

# ---- credential files ----

git init -q .
header=$(encoded x-access-token:made-up-git-token)
git config -f "$scratch/git-credentials-1f.config" http.https://example.invalid/.extraheader "AUTHORIZATION: basic $header"
git config include.path "$scratch/git-credentials-1f.config"
git config remote.origin.url https://me:made-up-url@example.invalid/r
echo made-up-git-token >decoded
expect 0 "$drd" record -o git.drd -- sh -c 'cat decoded; git rev-parse --show-toplevel'
hides git.drd "$header"
replays git.drd

file() { mkdir -p "$(dirname "home/$1")" && printf '%b\n' "$2" >"home/$1"; }
file .git-credentials 'https://me:made-up-01@example.invalid'
file .netrc 'machine a login me password made-up-02\nmachine b\n  login me\n  password made-up-03'
file .npmrc '//registry.invalid/:_authToken=made-up-04'
file .pypirc '[pypi]\nusername = __token__\npassword = made-up-05'
file .docker/config.json "{\"auths\": {\"r\": {\"auth\": \"$(encoded me:made-up-06)\"}}}"
file .aws/credentials '[default]\naws_secret_access_key = made-up-07\naws_session_token=made-up-08'
file .cargo/credentials.toml '[registry]\ntoken = "made-up-09"'
file .kube/config 'users:\n- user:\n    token: made-up-10\n    client-key-data: made-up-11-0123456789'
file .pgpass 'db:5432:*:me:made-up-12'
file .my.cnf '[client]\npassword="made-up-13"'
file .m2/settings.xml '<server><id>a</id><password>made-up-14</password></server>'
file .gradle/gradle.properties 'signing.password=made-up-15\nrepoPassword = made-up 16'
file .env 'export A_SECRET=made-up-17 # a comment\nDATABASE_URL=postgres://app:made-up-18@db/app'
file cluster.yaml 'token: made-up-19'
cat >maps.c <<'END'
#include <fcntl.h>
#include <sys/mman.h>
int main(int count, char **word)
{
    for (int i = 1; i < count; i++)
        mmap(0, 4096, PROT_READ, i % 2 ? MAP_PRIVATE : MAP_SHARED, open(word[i], O_RDONLY), 0);
}
END
cc -o maps maps.c
for reader in 'cat "$f" | cat' 'cat "$f"' './maps "$f"' './maps value.none "$f"' 'tr a a <"$f"' 'while read -r line; do :; done <"$f"'; do
    echo "for f in \$(find \"\$HOME\" -type f); do $reader; done" >reads.sh
    expect 0 env KUBECONFIG="$HOME/cluster.yaml" "$drd" record -o files.drd -- sh reads.sh
    hides files.drd "$(encoded me:made-up-06)"
    replays files.drd
done
expect 0 env KUBECONFIG="$HOME/cluster.yaml" "$drd" simulate -o files.drd -- sh reads.sh
hides files.drd

# A program that computes with a learned secret needs it in the variable that the replay names.
expect 0 "$drd" record -o sum.drd -- cksum home/.pgpass
expect 1 "$drd" replay sum.drd
grep -q 'masked variables (.*PGPASSWORD' err || wrong "the replay does not name the secret"
expect 0 env PGPASSWORD=made-up-12 "$drd" replay sum.drd

# The command that made the run still has the value, so it can check such nodes.
cat >signs.c <<'END'
#include <stdio.h>
#include <stdlib.h>
__attribute__((constructor)) static void sign(void) { dprintf(1, "signature %d\n", getenv("CLUSTER_SECRET")[9]); }
END
cc -g -w -DBUG=STORES_WRONG_COMMAND -o raft signs.c "$here/../verdict/saboteur/raft.c"
echo 'CLUSTER_SECRET=made-up-13 ./raft' >signs.sh
expect 1 "$drd" simulate --keep failure --no-pack -o signs.drd -- sh signs.sh
hides signs.drd
expect 1 "$drd" explore -j 1 --runs 1 -- sh signs.sh
has 'Raft violated'

# A program that contains one is not packed, although `drd pack` does not know the secret.
printf '#include <stdio.h>\nint main(void) { return puts("made-up-12") < 0; }\n' >linked.c
cc -o linked linked.c
expect 0 "$drd" record -o linked.drd -- sh -c './linked; cat home/.pgpass'
expect 0 "$drd" pack -o packed.drd linked.drd
grep -q 'linked is not stored' err || wrong "the program is packed"

# ---- ordinary values ----

cat >plain.sh <<'END'
export KEY=users/0123456789abcdef SORT_KEY=customer-17 AUTH_MODE=kerberos AUTH_URL=http://127.0.0.1:8080/realms/test
export ETCD_INITIAL_CLUSTER_TOKEN=cluster-0001 TOKEN_TTL=3600000000 PASSWORD=password SECRET=/run/secrets/db
export GIT_CONFIG_KEY_0=http.postBuffer.of.some.length SUBJECT='auth: repair the login' ENTRY='{"key": "users/0123456789abcdef"}'
cd .. && env true put key=users/4711 token=client-17 'http://db/?key=users/0123456789abcdef' 'login(password=self.password)'
echo 'token=lexer.next_token_of_the_input; password = "in-ordinary-data"' | cat
END
expect 0 "$drd" record -o before.drd -- true
expect 0 "$drd" record -o plain.drd -- sh plain.sh
masked() { "$drd" sql --csv "$1" "SELECT value FROM fact WHERE key = 'masked'"; }
[ "$(masked plain.drd)" = "$(masked before.drd)" ] || wrong "ordinary values are masked: $(masked plain.drd)"
leave

#!/bin/sh
# Programs that do not find what the recorder has made for them: another root directory, other mounts, another user, no
# environment.
#   elsewhere.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"
[ "$(id -u)" -eq 0 ] || { echo "skipped: only root may change the root directory"; exit 77; }

cat >node.c <<'END'
#include <stdio.h>
#include <unistd.h>
int main(void)
{
    return printf("node of %d\n", (int)getuid()) < 0;
}
END
mkdir -p root/bin root/lib64 root/lib/x86_64-linux-gnu
cc -static -o root/bin/node node.c
cp /bin/sh root/bin
for file in $(ldd /bin/sh | grep -o '/lib[^ ]*'); do cp -L "$file" "root$file"; done

# recorded LINE COMMAND...: prints LINE last; all that ran is in the run, and replays.
recorded() {
    last=$1
    shift
    expect 0 "$drd" record --strict -o run.drd -- "$@"
    [ "$(tail -n 1 out)" = "$last" ] || wrong "$*: wanted $last"
    expect 0 "$drd" replay run.drd
}
recorded "node of 0" chroot root /bin/sh -c 'echo shell; /bin/node'
recorded "node of 0" chroot root /bin/node
recorded "node of 65534" chroot --userspec=65534:65534 root /bin/sh -c 'echo shell; /bin/node'
recorded "node of 65534" setpriv --reuid 65534 --regid 65534 --clear-groups "$PWD/root/bin/node"
recorded "PWD=$PWD" env -i /bin/sh -c 'env; env | grep PWD'
if unshare -m true 2>/dev/null; then
    cat >mounts.c <<'END'
#define _GNU_SOURCE
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>
int main(int count, char **word)
{
    if (unshare(CLONE_NEWNS) || mount("none", "/", 0, MS_REC | MS_PRIVATE, 0))
        return 1;
    for (int i = 1; i + 1 < count; i++)
        if (mount("none", word[i], "tmpfs", 0, 0))
            return 2;
    execl("/bin/sh", "sh", "-c", word[count - 1], (char *)0);
    return 3;
}
END
    cc -o mounts mounts.c
    recorded "done" ./mounts /dev/shm "$scratch/spool" 'date; echo done'
    [ -z "$(find spool -mindepth 1)" ] || wrong "other mounts: left a spool behind"
fi

# Nothing of the recording shows in the environment but what OpenSSL is told, and libraries are the program's own.
expect 0 "$drd" record --strict -o run.drd -- env -u OPENSSL_ia32cap env
grep -v '^OPENSSL_ia32cap=' out | sort >recorded
env | grep -v '^OPENSSL_ia32cap=' | sort >native
diff native recorded | grep -v '^[0-9]' | grep -v ' _=' && wrong "the environment is another one"
expect 0 "$drd" record --strict -o run.drd -- cat /proc/self/maps
grep -q 'libdrd' out && wrong "a library of DRD is in the program"
leave

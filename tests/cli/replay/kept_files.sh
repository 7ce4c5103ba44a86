#!/bin/sh
# A run replays after `make` and after an upgrade: its programs and libraries were kept, once for all runs.
#   kept_files.sh BUILD SCRATCH
# long: it builds, records and stores programs several times
. "$(dirname "$0")/../lib.sh"

cat >library.c <<'END'
int value(void)
{
    return VALUE;
}
END
cat >main.c <<'END'
#include <dlfcn.h>
#include <stdio.h>
int value(void);
int main(void)
{
    void *late = dlopen("./late.so", RTLD_NOW);
    int (*later)(void) = (int (*)(void))dlsym(late, "value");
    return printf("%d %d\n", value(), later()) < 0;
}
END
build() {
    cc -shared -fPIC -DVALUE="$1" -o libvalue.so library.c
    cc -shared -fPIC -DVALUE="$1$1" -o late.so library.c
    cc -O"$1" -o program main.c -L. -lvalue -Wl,-rpath,"$PWD"
    cc -O"$1" -static -DVALUE="$1" -Wl,--build-id=none -o fixed library.c fixed.c
}
cat >fixed.c <<'END'
#include <stdio.h>
int value(void);
int main(void)
{
    return printf("%d\n", value()) < 0;
}
END

same() {
    grep -q "identical to the end" out || wrong "$*: not identical"
    expect 0 "$drd" replay --echo run.drd
    grep -q '^1 11$' out || wrong "$*: prints something else"
}

build 1
expect 0 "$drd" record --strict -o run.drd -- sh -c './program; ./fixed'
expect 0 "$drd" record --strict -o again.drd -- ./program
files=$(find cache/drd/files -type f | wc -l)
build 2
expect 0 "$drd" replay run.drd
same "after make"
rm program fixed libvalue.so late.so
expect 0 "$drd" replay run.drd
same "after make clean"
expect 0 "$drd" pack -o pack.drd run.drd
expect 0 "$drd" record --strict -o again.drd -- true
[ "$(find cache/drd/files -type f | wc -l)" -le $((files + 1)) ] || wrong "a file is kept twice"

# An upgrade of any package may make ld.so's cache a page longer or shorter, and so move the libraries.
expect 0 "$drd" record --strict -o moved.drd -- sh -c 'ls /; ls /'
if [ "$(id -u)" -eq 0 ] && unshare -m true 2>/dev/null; then
    { cat /etc/ld.so.cache; head -c 4096 /dev/zero; } >longer
    expect 0 unshare -m sh -c 'mount --bind longer /etc/ld.so.cache && exec "$0" replay moved.drd' "$drd"
    head -c 4096 /dev/zero >empty # the second program's is in the stream of the first
    expect 0 unshare -m sh -c 'mount --bind empty /etc/ld.so.cache && exec "$0" replay moved.drd' "$drd"
fi

# A simulation keeps the libraries of dlopen too. No recording has kept this build.
build 4
expect 0 "$drd" simulate -o simulated.drd -- ./program
rm program fixed libvalue.so late.so
expect 0 "$drd" replay --echo simulated.drd
grep -q '^4 44$' out || wrong "a simulated run has lost its libraries"

# What is not kept is named.
rm -r cache/drd/files
expect 125 "$drd" replay run.drd
grep -q '^drd: .*/program is missing$' err || wrong "the missing program is not named"

# A test that builds what it runs, and cleans up behind itself.
cat >made.sh <<'END'
cc -shared -fPIC -DVALUE=3 -o libvalue.so library.c
cc -shared -fPIC -DVALUE=33 -o late.so library.c
cc -o program main.c -L. -lvalue -Wl,-rpath,"$PWD"
./program
rm libvalue.so late.so program
END
expect 0 "$drd" record --strict -o made.drd -- sh made.sh
expect 0 "$drd" replay --echo made.drd
grep -q '^3 33$' out || wrong "a program with libraries of its own that are gone: prints something else"
grep -q "identical to the end" out || wrong "a program with libraries of its own that are gone: not identical"

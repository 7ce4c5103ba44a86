#!/bin/sh
# drd diff --with a shared library replaces that library, in a simulated run and in a recording.
#   diff_library.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store" DEBUGINFOD_URLS=''

# library FILE SONAME LIMIT: each limit gives the file another size.
library() {
    echo "static volatile char room[$3 * 9000] = {$3}; int limit(void) { return *room; }" >limit.c
    cc -g -shared -fPIC -Wl,-soname,"$2" -o "$1" limit.c
}
cat >test.c <<'END'
#include <dlfcn.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>
int limit(void);
int main(int argc, char **argv)
{
    int status;
    if (fork())
        return wait(&status) < 0 || status;
    int (*ask)(void) = argc > 1 ? (int (*)(void))dlsym(dlopen(argv[1], RTLD_NOW), "limit") : limit;
    printf("%s: the limit is %d\n", ask() == 3 ? "ok" : "FAIL", ask());
    return ask() != 3;
}
END
library liblimit.so.1.0 liblimit.so.1 2
ln -s liblimit.so.1.0 liblimit.so.1
library module.so libmodule.so 2
cc -g -o test test.c ./liblimit.so.1 -Wl,-rpath,"$PWD" -ldl
expect 1 "$drd" simulate --seed 1 -o simulated.drd -- ./test
expect 1 "$drd" record -o recorded.drd -- ./test
expect 1 "$drd" record -o module.drd -- ./test ./module.so

library same.so liblimit.so.1 2
expect 0 "$drd" diff --with same.so recorded.drd
has '2 processes .* follow the recording to the end'

library fixed.so liblimit.so.1 3
expect 1 "$drd" diff --with fixed.so simulated.drd
has '^B passed'
expect 1 "$drd" diff --with fixed.so recorded.drd
has 'ok: the limit is 3'
library new_module.so libmodule.so 3
expect 1 "$drd" diff --with new_module.so module.drd
has 'ok: the limit is 3'

library other.so liblimit.so.2 3
refuse 125 'drd: the run loaded no library liblimit.so.2;*' "$drd" diff --with other.so simulated.drd

library liblimit.so.1.0 liblimit.so.1 3 # in place
expect 1 "$drd" diff --with liblimit.so.1 recorded.drd
has 'ok: the limit is 3'
expect 1 "$drd" diff --with liblimit.so.1 simulated.drd
has '^B passed'
leave

#!/bin/sh
# A library that reads the time stamp counter replays, whether it is linked or opened later, and also in its constructor.
# needs: strace
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 0

cat >counter.c <<'END'
static unsigned long first;
__attribute__((constructor)) static void begin(void) { first = __builtin_ia32_rdtsc(); }
unsigned long elapsed(void) { unsigned aux; return __builtin_ia32_rdtscp(&aux) - first; }
END
cat >main.c <<'END'
#include <dlfcn.h>
#include <stdio.h>
unsigned long elapsed(void);
int main(void)
{
    unsigned long (*opened)(void) = dlsym(dlopen("./libopened.so", RTLD_NOW), "elapsed");
    printf("%lu %lu\n", elapsed(), opened());
}
END
cc -O2 -shared -fPIC -o liblinked.so counter.c
cc -O1 -shared -fPIC -o libopened.so counter.c
cc -o main main.c -L. -llinked -Wl,-rpath,"$scratch"

for command in record simulate; do
    expect 0 "$drd" "$command" -o "$command.drd" -- ./main
    expect 0 "$drd" log --kind tsc "$command.drd"
    # The first constructor runs before the first event, so its read has no number.
    [ "$(grep -c 'time stamp counter' out)" = 3 ] || wrong "$command: a read was not recorded"
    expect 0 "$drd" replay "$command.drd"
done

# No idiom marks this read. The constant has the same two bytes, and must stay as it is.
cat >bare.c <<'END'
#include <stdio.h>
int main(void)
{
    unsigned low;
    __asm__ volatile("rdtsc" : "=a"(low) : : "edx");
    printf("%x %u\n", 0x90310f90, low);
}
END
cc -O2 -o in_program bare.c
cc -O2 -shared -fPIC -o libbare.so bare.c
cc -o in_library -L. -lbare -Wl,-rpath,"$scratch"
for program in in_program in_library; do
    for command in record simulate; do
        expect 0 "$drd" "$command" -o bare.drd -- "./$program"
        grep -q '^90310f90 ' out || wrong "$command $program: the constant has changed"
        expect 0 "$drd" replay bare.drd
    done
done

# A traced process leaves the recording, and must get its instructions back.
expect 0 "$drd" record -o traced.drd -- strace -o calls ./main
leave

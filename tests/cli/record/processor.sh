#!/bin/sh
# Programs and their libraries get the run's answers to cpuid, also in a replay, and equal bytes that are no instruction stay.
#   processor.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || { echo "skipped: not x86-64"; exit 77; }

cat >features.c <<'END'
#include <cpuid.h>
#include <stdio.h>

void NAME(void)
{
    unsigned a, b, c, d, vendor, basic;
    __cpuid(0, a, vendor, c, d);
    __cpuid(1, a, b, basic, d);
    __cpuid_count(7, 0, a, b, c, d);
    printf("vendor %x aes %u avx2 %u rare %x\n", vendor, basic >> 25 & 1, b >> 5 & 1, (basic & 1u << 30) | (b & 0xf02f0000));
}
END
cat >main.c <<'END'
#include <dlfcn.h>
#include <stdio.h>

void own(void);

/* The bytes of cpuid inside an instruction, and in a table between functions. */
unsigned constant(void);
extern const unsigned char table[];
__asm__(".text\n .fill 200, 1, 0x90\n constant: mov $0xa20f, %eax\n ret\n"
        "table: .rept 40\n .long 0x428a2f98, 0x71374491, 0xb5c0fbcf, 0x6c6da20f\n .endr\n .fill 32, 1, 0x90");

int main(int count, char **word)
{
    own();
    for (int i = 1; i < count; i++)
        ((void (*)(void))dlsym(dlopen(word[i], RTLD_NOW), "loaded"))();
    unsigned sum = constant();
    for (int i = 0; i < 640; i++)
        sum = sum * 31 + table[i];
    printf("sum %x\n", sum);
    return 0;
}
END
cc -O1 -DNAME=own -o dynamic main.c features.c -ldl
cc -O1 -DNAME=own -static -o static main.c features.c -ldl 2>/dev/null
cc -O1 -DNAME=loaded -shared -fPIC -o separate.so features.c
cc -O1 -DNAME=loaded -shared -fPIC -Wl,-z,noseparate-code -o joined.so features.c
command='./dynamic ./separate.so ./joined.so && ./static'
sh -c "$command" >native
sed 's/rare .*/rare 0/' native >restricted

for how in record simulate; do
    expect 0 "$drd" $how -o $how.drd -- sh -c "$command"
    cmp -s out restricted || wrong "$how: the programs see rare features, or their constants changed"
    expect 0 "$drd" replay $how.drd
done

expect 0 "$drd" record --all-cpu-features -o all.drd -- sh -c "$command"
cmp -s out native || wrong "--all-cpu-features hides features"
expect 0 "$drd" replay all.drd
! grep -q processor err || wrong "a replay on the same processor warns about it"

# A program that maps a library by itself, as an emulator does, finds the bytes of the file.
cat >maps.c <<'END'
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>
int main(void)
{
    void *text = mmap(0, 4096, PROT_READ | PROT_EXEC, MAP_PRIVATE, open("separate.so", O_RDONLY), 4096);
    return write(1, text, 4096) != 4096;
}
END
cc -o maps maps.c
expect 0 "$drd" record -o maps.drd -- ./maps
./maps | cmp -s - out || wrong "a mapping that is not ld.so's was changed"
expect 0 "$drd" replay maps.drd

# Lazy binding saves the vector registers. Arguments in them survive it.
cat >lazy.c <<'END'
#include <math.h>
int main(int count, char **word) { return word && pow(count + 1.0, count + 2.0) != 8.0; }
END
cc -Wl,-z,lazy -o lazy lazy.c -lm
expect 0 "$drd" record -o lazy.drd -- ./lazy
expect 0 "$drd" replay lazy.drd
leave

#!/bin/sh
# needs: cc
# What the kernel makes of a program's headers, the loader makes of them too: whether stack and text may be executed and written, and
# which files execve(2) refuses.
set -e
cat >maps.c <<'END'
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
int main(void)
{
    char line[4200];
    FILE *maps = fopen("/proc/self/maps", "r");
    while (fgets(line, sizeof line, maps))
        if (strstr(line, "[stack]") || strstr(line, "[heap]"))
            printf("%.4s %s", strchr(line, ' ') + 1, strchr(line, '['));
    return rand() < 0; /* who calls it gets the loader's table of functions */
}
END
cc -c maps.c
for flags in "" "-z execstack" "-static -z execstack"; do
    # shellcheck disable=SC2086
    cc $flags -o maps maps.o 2>/dev/null
    ./maps | sort -u
done

cat >written.c <<'END'
#include <stdio.h>
#include <sys/mman.h>
int main(void)
{
#ifdef __x86_64__
    static const unsigned char code[4096] = {[64] = 0xb8, 110, 0, 0, 0, 0x0f, 0x05, 0xc3}; /* getppid, and return */
    FILE *file = tmpfile();
    fwrite(code, 1, sizeof code, file);
    fflush(file);
    char *text = mmap(NULL, sizeof code, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE, fileno(file), 0);
    for (int i = 0; text != MAP_FAILED && i < 100; i++) {
        ((void (*)(void))(text + 64))();
        text[1000]++;
    }
#endif
    return puts("text stays writable") < 0;
}
END
cc -o written written.c
./written

cc -Wl,--dynamic-linker=/no/such/ld.so -o other_libc maps.o
head -c 100 maps >cut_short
chmod +x cut_short maps.o
for file in other_libc cut_short maps.o; do
    "./$file" 2>&1 || echo "$file: $?"
done

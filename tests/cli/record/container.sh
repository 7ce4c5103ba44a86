#!/bin/sh
# No privileges are needed: where Docker's default profile leaves a container its system calls, and addresses are random,
# programs are recorded all the same. Such a recording replays elsewhere, and one from elsewhere there.
#   container.sh BUILD SCRATCH
# needs: container
. "$(dirname "$0")/../lib.sh"
inside=$1/tests/tools/container
[ -x "$inside" ] || { echo "$inside is not built"; exit 1; }
"$inside" setarch -R true 2>/dev/null && wrong "the test needs a profile that refuses fixed addresses"

cat >program.c <<'END'
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static void *work(void *name)
{
    void *memory = malloc(300000); /* an address of its own */
    printf("%s %p %p %p\n", (char *)name, memory, (void *)&memory, (void *)work);
    return memory;
}

int main(void)
{
    pthread_t thread;
    void *result;
    setvbuf(stdout, NULL, _IONBF, 0);
    pthread_create(&thread, NULL, work, "thread");
    pthread_join(thread, &result);
    work("main");
    printf("%ld\n", (long)time(NULL));
    return system("echo child; date; exec sh -c 'echo grandchild'");
}
END
cc -pthread -o dynamic program.c
cc -static -pthread -o static program.c
for program in dynamic static; do
    expect 0 "$inside" "$drd" record --strict -o inside.drd -- ./$program
    expect 0 "$drd" replay inside.drd
    expect 0 "$inside" "$drd" replay inside.drd
    expect 0 "$drd" record --strict -o outside.drd -- ./$program
    expect 0 "$inside" "$drd" replay outside.drd
done
leave

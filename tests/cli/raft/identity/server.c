/* server ID SECONDS [detach]: one life of a node. Its file has a byte for each entry. */
#include <drd/drd.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

int main(int count, char **word)
{
    FILE *file = count >= 3 ? fopen(word[1], "a+") : NULL;
    if (!file)
        return 2;

    const uint64_t id = strtoul(word[1], NULL, 10);
    drd_node(id);
    if (count > 3 && daemon(1, 1) != 0)
        return 1;

    drd_node(id);
    drd_term(1);
    fputc('x', file);
    rewind(file);
    for (uint64_t index = 1; fgetc(file) != EOF; index++)
        drd_append_entry(index, 1, "x", 1);
    sleep((unsigned)strtoul(word[2], NULL, 10));
    clock_gettime(CLOCK_MONOTONIC, &(struct timespec){0}); /* It gives the next simulated calls their time. */
    fputc('x', file);
    return fclose(file);
}

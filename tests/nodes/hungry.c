/* Uses memory in one of the ways that the simulator's limit must tell apart.
 *
 *   hungry grow|once|reserve|unused|reuse MEGABYTES
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define MEGABYTE ((size_t)1 << 20)

static void *map(size_t size, int protection)
{
    void *at = mmap(NULL, size, protection, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (at == MAP_FAILED)
        exit(2);
    return at;
}

static void *use(size_t size)
{
    return memset(map(size, PROT_READ | PROT_WRITE), 1, size);
}

int main(int argc, char **argv)
{
    if (argc != 3)
        return 2;
    const char *how = argv[1];
    const size_t megabytes = strtoul(argv[2], NULL, 10);
    if (!strcmp(how, "once"))
        use(megabytes * MEGABYTE);
    if (!strcmp(how, "reserve"))
        map(megabytes * MEGABYTE, PROT_NONE);
    if (!strcmp(how, "unused"))
        map(megabytes * MEGABYTE, PROT_READ | PROT_WRITE);
    for (size_t i = 0; !strcmp(how, "grow") && i < megabytes; i++)
        use(MEGABYTE);
    for (size_t i = 0; !strcmp(how, "reuse") && i < megabytes; i++)
        munmap(use(MEGABYTE), MEGABYTE);
    use(8 * MEGABYTE);
    puts("survived");
    return 0;
}

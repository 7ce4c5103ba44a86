/* A server keeps 1,500 files mapped. The first and the last both show later writes, also to a forked child. */
#include "check.h"
#include <sys/mman.h>

#define FILES 1500
#define SIZE 4096

static int *segment[FILES];

static int segment_open(int n)
{
    char name[32];
    snprintf(name, sizeof name, "%d.index", n);
    return MUST(open(name, O_RDWR | O_CREAT, 0644));
}

static void segment_write(int n, int value)
{
    const int file = segment_open(n);
    MUST(pwrite(file, &value, sizeof value, 0));
    MUST(close(file));
}

static void segments_print(const char *who)
{
    long sum = 0;
    for (int i = 0; i < FILES; i++)
        sum += *segment[i];
    printf("%s: first %d, last %d, sum %ld\n", who, *segment[0], *segment[FILES - 1], sum);
}

int main(void)
{
    unbuffered();
    for (int i = 0; i < FILES; i++) {
        const int file = segment_open(i);
        MUST(ftruncate(file, SIZE));
        segment[i] = MUST(mmap(NULL, SIZE, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0));
        *segment[i] = i;
        MUST(close(file));
    }
    segment_write(0, 7);
    segment_write(FILES - 1, 8);
    segments_print("parent");

    const pid_t child = MUST(fork());
    if (!child) {
        segment_write(0, 9);
        segments_print("child");
        _exit(0);
    }
    say_wait("child", child);
    segments_print("parent");
    return 0;
}

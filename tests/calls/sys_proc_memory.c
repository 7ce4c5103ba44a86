/* What /proc says about the memory of a process, and what libc concludes from it. */
#include "check.h"

#include <inttypes.h>
#include <sys/auxv.h>
#include <sys/mman.h>

#define PAGE 4096l

struct region {
    uint64_t from, to, offset, inode;
    unsigned major, minor;
    char access[5], name[4096];
};

static bool region_next(FILE *maps, struct region *r)
{
    char line[4400];
    *r = (struct region){0};
    return fgets(line, sizeof line, maps) &&
           sscanf(line, "%" SCNx64 "-%" SCNx64 " %4s %" SCNx64 " %x:%x %" SCNu64 " %4095[^\n]", &r->from, &r->to,
                  r->access, &r->offset, &r->major, &r->minor, &r->inode, r->name) >= 7;
}

/* All is 0 if nothing is mapped there. */
static struct region region_at(const char *path, uintptr_t address)
{
    struct region r;
    FILE *maps = fopen(path, "r");
    while (region_next(maps, &r) && (address < r.from || address >= r.to))
        continue;
    fclose(maps);
    return r;
}

static struct region own_region(const void *address)
{
    return region_at("/proc/self/maps", (uintptr_t)address);
}

static void stack(void)
{
    pthread_attr_t attributes;
    void *low;
    size_t size;
    ZERO(pthread_getattr_np(pthread_self(), &attributes));
    ZERO(pthread_attr_getstack(&attributes, &low, &size));
    FACT((uintptr_t)&size - (uintptr_t)low < size);
    printf("%s\n", own_region(&size).name);
    pthread_attr_destroy(&attributes);
}

static void program(void)
{
    char exe[4096] = "";
    MUST(readlink("/proc/self/exe", exe, sizeof exe - 1));
    const struct region code = region_at("/proc/thread-self/maps", (uintptr_t)program);
    printf("code: %s\n", code.access);
    FACT(!strcmp(code.name, exe));

    unsigned long entry[2] = {0};
    const int fd = MUST(open("/proc/self/auxv", O_RDONLY));
    while (read(fd, entry, sizeof entry) > 0 && entry[0] != AT_PHDR)
        continue;
    FACT(entry[1] == getauxval(AT_PHDR));
    close(fd);
}

static void anonymous(void)
{
    char *pages = MUST(mmap(NULL, 5 * PAGE, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
    MUST(mprotect(pages + PAGE, 2 * PAGE, PROT_READ));
    const struct region middle = own_region(pages + PAGE);
    printf("anonymous: %s, %" PRIu64 " bytes, \"%s\"\n", middle.access, middle.to - middle.from, middle.name);
    MUST(munmap(pages + PAGE, 2 * PAGE));
    FACT(!own_region(pages + PAGE).to);
}

static void file(int sharing)
{
    const int fd = MUST(open("data", O_RDWR | O_CREAT, 0600));
    MUST(ftruncate(fd, 3 * PAGE));
    char *page = MUST(mmap(NULL, PAGE, PROT_READ | PROT_WRITE, sharing, fd, 2 * PAGE));
    const struct region r = own_region(page);
    printf("file: %s, offset %" PRIu64 ", %s\n", r.access, r.offset, strrchr(r.name, '/'));
    FACT(r.inode && !access(r.name, F_OK));
    munmap(page, PAGE);
    close(fd);
}

static long pages_of(int statm)
{
    char text[200] = "";
    long size = 0, resident = 0;
    MUST(pread(statm, text, sizeof text - 1, 0));
    FACT(sscanf(text, "%ld %ld", &size, &resident) == 2 && resident > 0 && resident <= size);
    return size;
}

/* One descriptor gives the current size each time. */
static void size(void)
{
    const int statm = MUST(open("/proc/self/statm", O_RDONLY));
    const long before = pages_of(statm);
    MUST(mmap(NULL, 10000 * PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
    FACT(pages_of(statm) - before >= 10000);
    close(statm);
}

static void other_process(void)
{
    char path[40];
    snprintf(path, sizeof path, "/proc/%d/maps", getpid());
    char *page = MUST(mmap(NULL, PAGE, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
    if (!MUST(fork())) {
        MUST(mprotect(page, PAGE, PROT_NONE));
        printf("parent: %s, ", region_at(path, (uintptr_t)page).access);
        printf("child: %s\n", own_region(page).access);
        exit(0);
    }
    wait(NULL);
}

int main(void)
{
    unbuffered();
    stack();
    program();
    anonymous();
    file(MAP_SHARED);
    file(MAP_PRIVATE);
    size();
    other_process();
    return 0;
}

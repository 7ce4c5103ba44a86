// Values that change in place, or without an instruction of the program.
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <string>
#include <sys/mman.h>
#include <unistd.h>

struct page {
    long word;
};

struct box {
    std::string printed;
    char *name;
    page *mapped;
    long unread;
};

static void show(box *b)
{
    puts(b->printed.c_str());
    fflush(stdout);
}

int main()
{
    const long words[] = {1, 2};
    const int file = open("mapped", O_RDWR | O_CREAT, 0600);
    pwrite(file, &words[0], sizeof *words, 0);
    box *b = new box();
    show(b);
    b->mapped = (page *)mmap(nullptr, sizeof(page), PROT_READ, MAP_SHARED, file, 0);
    b->printed = "cat";
    b->printed[0] = 'r';
    b->name = strdup("one");
    strcpy(b->name, "two");
    free(b->name);
    b->name = strdup("three");
    b->unread = 7;
    pwrite(file, &words[1], sizeof *words, 0);
    show(b);
}

/* Fails in the way that its argument names. */
#include <assert.h>
#include <stddef.h>
#include <string.h>

struct entry {
    int term;
    struct entry *next;
};

static int commit_index = 4;

static void apply(const struct entry *entry, int index)
{
    assert(index <= commit_index && entry->term > 0); /* at: check */
}

static int next_term(const struct entry *entry)
{
    int term = entry->next->term; /* at: crash */
    return term;
}

int main(int argc, char **argv)
{
    const struct entry last = {.term = 3};
    if (argc > 1 && !strcmp(argv[1], "crash"))
        return next_term(&last);
    for (int index = 1; index < 9; index++)
        apply(&last, index); /* at: caller */
    return 0;
}

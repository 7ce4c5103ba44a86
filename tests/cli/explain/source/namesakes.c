/* Fails at a line with three values that are called `term`. The argument is a number of writes. */
#include <stdlib.h>

struct peer {
    long term;
    char *token, *note;
};

static void check(struct peer *self, struct peer *other, long term)
{
    if (term + other->term > self->term)
        abort();
}

int main(int argc, char **argv)
{
    struct peer *self = calloc(1, sizeof *self), *other = calloc(1, sizeof *other);
    self->token = getenv("PEER_TOKEN");
    self->note = "<img src=x>";
    self->term = 5;
    for (long i = atol(argv[1]); i > 0; i--)
        other->term = i;
    other->term = 7;
    check(self, other, argc);
}

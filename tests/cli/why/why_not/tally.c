/* Statements that do not run, each for a known reason. It is built as a shared library, which even has `main`. */
#include <stdbool.h>
#include <unistd.h>

#define APART __attribute__((noipa))

enum phase { WAITING, COUNTING, ELECTED };

struct tally {
    long votes, highest, quorum, winner;
    enum phase phase;
};

struct ballot {
    long winner;
};

APART void phase_set(struct tally *t, enum phase phase)
{
    t->phase = phase;
}

APART bool has_quorum(const struct tally *t)
{
    return t->votes >= t->quorum;
}

APART void announce(struct tally *t)
{
    t->winner = 7;
    phase_set(t, ELECTED);
}

APART void spoil(struct ballot *b)
{
    if (b->winner < 0)
        b->winner = 0;
}

APART void count(struct tally *t, long highest)
{
    if (t->phase == WAITING && !t->winner)
        phase_set(t, COUNTING);
    t->votes++;
    t->highest = highest;
    if (has_quorum(t))
        announce(t);
}

int main(void)
{
    static struct tally t = {.quorum = 9};
    static struct ballot b;
    for (int i = 0; i < 4; i++) {
        getppid();
        spoil(&b);
        count(&t, 5);
    }
    return 0;
}

/* A fixed amount of computing without a system call, for the cells record/loop of paired.py.
 *   loop alone | handler | sibling | rivals */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TABLE_WORDS (1 << 19)
#define ROUNDS 1000

static void *compute(void *unused)
{
    unsigned long *table = calloc(TABLE_WORDS, sizeof *table);
    unsigned long sum = 1;
    for (int round = 0; table && round < ROUNDS; round++) {
        for (size_t i = 0; i < TABLE_WORDS; i++) {
            sum = (sum ^ sum >> 7) * 31 + table[i];
            table[i] = sum;
        }
    }
    printf("%lu\n", sum);
    free(table);
    return unused;
}

static void ignore(int signo)
{
    (void)signo;
}

int main(int argc, char **argv)
{
    pthread_t thread;
    if (argc != 2)
        return 2;

    const int has_rival = !strcmp(argv[1], "rivals");
    const int has_thread = has_rival || !strcmp(argv[1], "sibling");
    if (!strcmp(argv[1], "handler"))
        signal(SIGTERM, ignore);
    if (has_thread)
        pthread_create(&thread, NULL, compute, NULL);
    if (!has_thread || has_rival)
        compute(NULL);
    return has_thread ? pthread_join(thread, NULL) : 0;
}

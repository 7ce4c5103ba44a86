#include "common.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

void must(bool succeeded, const char *what)
{
    if (!succeeded)
        err(2, "%s", what);
}

long now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int random_below(int limit)
{
    static unsigned state;
    if (!state)
        must(getrandom(&state, sizeof state, 0) > 0, "getrandom");
    return rand_r(&state) % limit;
}

bool setting_is(const char *name, const char *value)
{
    const char *actual = getenv(name);
    if (!actual)
        errx(2, "the setting %s is missing", name);
    return !strcmp(actual, value);
}

int node_count(void)
{
    return setting_is("nodes", "5") ? 5 : 3;
}

const char *id_of(int node)
{
    static const char *const numbers[] = {"0", "1", "2", "3", "4", "5"};
    static const char *const words[] = {"oak", "elm", "fir", "ash", "yew"};
    static const char *const addresses[] = {"127.0.0.1:7100", "127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103",
                                            "127.0.0.1:7104"};
    if (ids_are_numbers())
        return numbers[setting_is("ids", "from-0") ? node : node + 1];
    return setting_is("ids", "words") ? words[node] : addresses[node];
}

bool ids_are_numbers(void)
{
    return setting_is("ids", "from-0") || setting_is("ids", "from-1");
}

int port_of(int node)
{
    return 7100 + node;
}

int index_shift(void)
{
    return setting_is("first", "0") ? -1 : 0;
}

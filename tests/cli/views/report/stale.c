/* One node with marks serves a stale read. The marks have only digests; the values are in its log entries, except one.
 */
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <drd/drd.h>

static uint64_t digest(const char *text)
{
    return drd_digest(text, strlen(text));
}

static void pass_time(void)
{
    struct timespec now;
    usleep(10000);
    clock_gettime(CLOCK_MONOTONIC, &now);
}

static void put(uint64_t index, const char *key, const char *value, const char *entry)
{
    drd_put(index, key, digest(value), digest(entry));
    drd_append_entry(index, 1, entry, strlen(entry));
    drd_commit(index);
    drd_apply(index, 1, index);
    pass_time();
    drd_result(index, index, 0);
    pass_time();
}

int main(void)
{
    drd_node(1);
    drd_configuration(0, "1");
    drd_term(1);
    drd_vote(1, 1);
    drd_role(1, DRD_LEADER);
    for (uint64_t index = 1; index <= 500; index++)
        put(index, "color", "opaque", "encoded");
    put(501, "color", "<b>red", "set color <b>red;");
    put(502, "size", "large", "set size large;");
    put(503, "color", "blue", "set color blue;");

    drd_put(600, "color", digest("green"), 0);
    drd_rejected(600);
    drd_read(601, "color");
    pass_time();
    drd_result(601, 0, digest("<b>red"));
    return 0;
}

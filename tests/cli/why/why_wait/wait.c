/* A follower drops each entry, and a test waits for it in vain. The argument chooses the loop. It is also C++. */
#include <assert.h>
#include <stdbool.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>
#ifdef __cplusplus
#include <chrono>
#endif

#define APART __attribute__((noipa))

struct follower {
    int term, stored, received;
    bool is_stopped;
};

struct follower followers[3];
long ticks;
int sizes[8] = {3, 1, 4, 1, 5, 9, 2, 6};

APART static void entry_receive(struct follower *f, int term)
{
    f->received++;
    if (term != f->term) /* drops */
        return;
    f->stored++;
}

APART static void advance(void)
{
    ticks += 10;
    entry_receive(followers, 2);
}

static long milliseconds(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static bool has_entry(void)
{
    return followers->stored > 0;
}

APART static bool run_until(bool (*holds)(void), long most)
{
    const long begin = ticks;
    while (!holds() && ticks - begin < most) /* waits 1 */
        advance();
    return ticks - begin < most;
}

APART static int try_until(bool (*holds)(void), int tries)
{
    while (tries-- > 0) {
        if (holds()) /* waits 2 */
            return 0;
        advance();
    }
    return -1;
}

APART static void simulated_pointer(void)
{
    assert(run_until(has_entry, 500));
}

APART static void tries_pointer(void)
{
    const int status = try_until(has_entry, 40);
    assert(status == 0);
}

APART static void tries_inline(void)
{
    int i = 0;
    for (; i < 40; i++) {
        if (followers->stored > 0) /* waits 3 */
            break;
        advance();
    }
    assert(i < 40);
}

APART static void simulated_inside(void)
{
    while (!has_entry()) { /* waits 4 */
        assert(ticks < 500);
        advance();
    }
}

APART static void real_function(void)
{
    const long deadline = milliseconds() + 300;
    while (milliseconds() < deadline) {
        if (has_entry()) /* waits 5 */
            break;
        advance();
        usleep(10000);
    }
    assert(milliseconds() < deadline);
}

APART static void real_seconds(void)
{
    const time_t begin = time(NULL);
    while (followers->stored == 0) { /* waits 6 */
        advance();
        usleep(50000);
        assert(time(NULL) - begin < 2);
    }
}

APART static bool real_wait(bool (*holds)(void))
{
#ifdef __cplusplus
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(300);
#define IS_IN_TIME (std::chrono::steady_clock::now() < deadline)
#else
    const long deadline = milliseconds() + 300;
#define IS_IN_TIME (milliseconds() < deadline)
#endif
    while (IS_IN_TIME && !holds()) { /* waits 7 */
        advance();
        usleep(10000);
    }
    return IS_IN_TIME;
}

APART static void real_pointer(void)
{
    const bool is_done = real_wait(has_entry);
    assert(is_done);
}

APART static int holder(struct follower *all, int count)
{
    for (int tries = 0; tries < 20; tries++) {
        advance();
        for (int i = 0; i < count; i++) {
            if (all[count - 1 - i].stored) /* waits 14 */
                return i;
        }
    }
    return -1;
}

APART static void each_node(void)
{
    assert(holder(followers, 3) >= 0);
}

APART static void flag(void)
{
    bool is_late = false;
    for (int left = 30; !has_entry(); advance()) { /* waits 15 */
        if (!left--) {
            is_late = true;
            break;
        }
    }
    assert(!is_late);
}

/* ---- no waits ---- */

APART static void sum(void)
{
    int total = 0;
    for (int i = 0; i < 40 && !followers->is_stopped; i++) {
        advance();
        total += followers->received;
    }
    assert(total == 7); /* fails 8 */
}

APART static bool is_below(int index, int count)
{
    return index < count;
}

APART static void search(void)
{
    int i = 0;
    for (; i < 8; i++) {
        if (sizes[i] == 7)
            break;
    }
    assert(is_below(i, 8)); /* fails 9 */
}

APART static void spoil(void)
{
    if (ticks == 200)
        followers->term = 0;
}

APART static void invariant(void)
{
    while (!has_entry()) {
        advance();
        spoil();
        assert(followers->term > 0); /* fails 10 */
    }
}

APART static void elements(void)
{
    for (int i = 0; i < 8 && !followers->is_stopped; i++) {
        usleep(1000);
        assert(sizes[i] < 9); /* fails 11 */
    }
}

APART static void after_wait(void)
{
    run_until(has_entry, 500);
    assert(followers->received == 7); /* fails 12 */
}

APART static void failed_call(void)
{
    for (int i = 0; !has_entry(); i++) {
        advance();
        assert(access(i < 20 ? "." : "missing", F_OK) == 0); /* fails 13 */
    }
}

int main(int argc, char **argv)
{
    void (*const scene[])(void) = {simulated_pointer, tries_pointer, tries_inline, simulated_inside, real_function,
                                   real_seconds,      real_pointer,  sum,          search,           invariant,
                                   elements,          after_wait,    failed_call,  each_node,        flag};
    followers->term = argc + 1;
    scene[atoi(argv[1]) - 1]();
}

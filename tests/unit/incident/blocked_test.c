/* The time stamp after a write may show how long the write took, or how long the thread's next call waited. */
#include <fcntl.h>
#include <limits.h>

#include "incident/incident.h"
#include "lib/check.h"
#include "lib/maker.h"
#include "trace/numbers.h"
#include "util/units.h"

#define I(x) ((int64_t)(x))
#define WAIT (2 * SECOND)

enum { PIPE_OUT = 3, PIPE_IN, KEYS_OUT, KEYS_IN, DATA_FILE };

static struct maker stream;
static const char bytes[PIPE_BUF];

static void stream_begin(void)
{
    stream.length = 0;
    maker_record(&stream, "iiib", I(SYS_pipe2), I(0), I(0), (int32_t[]){PIPE_OUT, PIPE_IN}, 2 * sizeof(int32_t));
    maker_record(&stream, "iiib", I(SYS_pipe2), I(0), I(0), (int32_t[]){KEYS_OUT, KEYS_IN}, 2 * sizeof(int32_t));
    maker_record(&stream, "iisiii", I(SYS_openat), I(AT_FDCWD), "/data/log", I(O_WRONLY), I(0), I(DATA_FILE));
}

static void write_put(int fd, size_t length)
{
    maker_record(&stream, "iiib", I(TRACE_ENTER), I(SYS_write), I(fd), bytes, length);
    maker_record(&stream, "iini", I(SYS_write), I(fd), I(length));
}

static void read_put(int fd, size_t length)
{
    maker_record(&stream, "iiib", I(SYS_read), I(fd), I(length), bytes, length);
}

/* Ends the stream with a long time and a key. Returns how long a write is said to have blocked. */
static uint64_t blocked_in_write(void)
{
    char directory[256];
    struct store_process process = {.node = (char *)"n1", .exe = (char *)"server", .incarnation = 1};
    maker_record(&stream, "ii", I(TRACE_TIME), I(WAIT));
    read_put(KEYS_OUT, 1);
    scratch_enter(directory, sizeof directory);
    maker_run("run.drd", &process, &stream, 1);

    uint64_t sum = 0;
    struct store *s = store_open("run.drd", STORE_READ, NULL);
    struct incidents *all = incidents_read(&(struct run){s, &process, 1}, NULL, false, NULL);
    assert_non_null(all);
    for (const struct incident *i = NULL; (i = incidents_next(all, i, INCIDENT_BLOCKED, NULL));)
        sum += i->call == SYS_write ? i->until - i->at.time : 0;
    incidents_free(all);
    store_close(s);
    scratch_leave(directory);
    return sum;
}

static void only_a_pipe_with_unread_bytes_can_block(void **state)
{
    (void)state;
    stream_begin();
    write_put(PIPE_IN, PIPE_BUF);
    write_put(PIPE_IN, 2);
    assert_int_equal(blocked_in_write(), WAIT);

    stream_begin();
    write_put(PIPE_IN, PIPE_BUF);
    read_put(PIPE_OUT, PIPE_BUF);
    write_put(PIPE_IN, 2);
    assert_int_equal(blocked_in_write(), 0);
}

static void a_stalled_file_has_its_stamp_before_the_result(void **state)
{
    (void)state;
    stream_begin();
    write_put(DATA_FILE, 2);
    assert_int_equal(blocked_in_write(), 0);

    stream_begin();
    maker_record(&stream, "iiib", I(TRACE_ENTER), I(SYS_write), I(DATA_FILE), bytes, (size_t)2);
    maker_record(&stream, "ii", I(TRACE_TIME), I(SECOND));
    maker_record(&stream, "iini", I(SYS_write), I(DATA_FILE), I(2));
    assert_int_equal(blocked_in_write(), SECOND);
}

static void a_write_is_over_when_its_thread_gives_way(void **state)
{
    (void)state;
    stream_begin();
    write_put(PIPE_IN, PIPE_BUF);
    write_put(PIPE_IN, 2);
    maker_record(&stream, "ii", I(TRACE_SWITCH), I(1));
    read_put(PIPE_OUT, 1);
    maker_record(&stream, "ii", I(TRACE_SWITCH), I(0));
    assert_int_equal(blocked_in_write(), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_pipe_with_unread_bytes_can_block),
        cmocka_unit_test(a_stalled_file_has_its_stamp_before_the_result),
        cmocka_unit_test(a_write_is_over_when_its_thread_gives_way),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

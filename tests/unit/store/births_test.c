/* The timeline follows a connection into the process that inherits it, however far the parent's time stamps lag. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/maker.h"
#include "trace/numbers.h"

#define I(value) ((int64_t)(value))

enum { SERVER, HANDLER, CLIENT, PROCESSES };
enum { HANDLER_PID = 77, CONNECTION = 5 };

static struct maker stream[PROCESSES];

static void put_connection(struct maker *m, bool accepts)
{
    static const uint8_t end[2][16] = {{AF_INET, 0, 0x20, 1, 127, 0, 0, 1}, {AF_INET, 0, 0x20, 2, 127, 0, 0, 1}};
    maker_record(m, "iiibb", I(TRACE_CONNECTION), I(CONNECTION), I(accepts), end[accepts], sizeof *end, end[!accepts],
                 sizeof *end);
}

static void put_read(struct maker *m, int fd)
{
    maker_record(m, "iiib", I(SYS_read), I(fd), I(1), "x", (size_t)1);
}

static void put_write(struct maker *m, int fd)
{
    maker_record(m, "iibi", I(SYS_write), I(fd), "x", (size_t)1, I(1));
}

static uint8_t *put_text(uint8_t *p, const char *text)
{
    return mempcpy(pack_str_header(p, (uint32_t)strlen(text)), text, strlen(text));
}

static void put_handler_start(bool forked, bool same_pid)
{
    struct maker *m = &stream[HANDLER];
    uint8_t *p = pack_map_header(pack_int(pack_array_header(m->bytes, 2), TRACE_START), 4);
    p = put_text(put_text(p, "how"), forked ? "fork" : "exec");
    p = pack_int(put_text(p, "parent"), SERVER + 1);
    p = pack_int(put_text(p, "same_pid"), same_pid);
    p = pack_int(put_text(p, "pid"), HANDLER_PID);
    m->length = (size_t)(p - m->bytes);
}

static int setup(void **unused)
{
    (void)unused;
    for (int i = 0; i < PROCESSES; i++)
        stream[i].length = 0;
    maker_record(&stream[SERVER], "i", I(TRACE_START));
    maker_record(&stream[CLIENT], "i", I(TRACE_START));
    put_connection(&stream[SERVER], true);
    put_connection(&stream[CLIENT], false);
    return 0;
}

/* The handler receives on `fd` what the client sends last. By the times of their streams, the handler would be first.
 */
static void assert_handler_follows_client(int fd, bool forked, bool same_pid)
{
    char path[] = "/tmp/drd-births.XXXXXX/run.drd", order[8] = "";
    char *slash = strrchr(path, '/');
    *slash = 0;
    assert_non_null(mkdtemp(path));
    *slash = '/';

    put_handler_start(forked, same_pid);
    put_read(&stream[HANDLER], fd);
    maker_record(&stream[CLIENT], "ii", I(TRACE_TIME), I(9000));
    put_write(&stream[CLIENT], CONNECTION);
    struct store_process process[PROCESSES];
    for (int i = 0; i < PROCESSES; i++)
        process[i] = (struct store_process){.node = (char *)"n", .exe = (char *)"x", .incarnation = 1, .start = 1000};
    process[HANDLER].start = 2000;
    process[HANDLER].parent = SERVER + 1;
    process[HANDLER].pid = HANDLER_PID;
    process[HANDLER].forked = forked;
    process[HANDLER].same_pid = same_pid;
    maker_run(path, process, stream, PROCESSES);

    struct drd_error e = {0};
    struct trace_event event;
    struct store *s = store_open(path, STORE_READ, &e);
    struct timeline *t = timeline_open(s, &e);
    while (timeline_next(t, &event, &e) == 1) {
        if (event.call == SYS_write)
            strcpy(order, "w");
        else if (event.call == SYS_read && event.process == HANDLER + 1)
            strcat(order, "r");
    }
    timeline_close(t);
    store_close(s);
    unlink(path);
    *slash = 0;
    rmdir(path);
    assert_string_equal(order, "wr");
}

static void put_close(struct maker *m)
{
    maker_record(m, "iii", I(SYS_close), I(CONNECTION), I(0));
}

/* The server must wait for a first message, and so is held back beyond the start of its child. */
static void put_greeting(void)
{
    put_read(&stream[SERVER], CONNECTION);
    maker_record(&stream[CLIENT], "ii", I(TRACE_TIME), I(5000));
    put_write(&stream[CLIENT], CONNECTION);
}

static void the_parent_closes_after_fork(void **unused)
{
    (void)unused;
    maker_record(&stream[SERVER], "iii", I(TRACE_FORK), I(HANDLER + 1), I(HANDLER_PID));
    put_close(&stream[SERVER]);
    assert_handler_follows_client(CONNECTION, true, false);
}

static void the_child_of_vfork_moves_the_descriptor(void **unused)
{
    (void)unused;
    maker_record(&stream[SERVER], "i", I(TRACE_VFORK_BEGIN));
    maker_record(&stream[SERVER], "iiii", I(SYS_dup2), I(CONNECTION), I(0), I(0));
    put_close(&stream[SERVER]);
    maker_record(&stream[SERVER], "ii", I(TRACE_VFORK_END), I(HANDLER_PID));
    maker_record(&stream[SERVER], "iii", I(SYS_close), I(0), I(0));
    put_close(&stream[SERVER]);
    assert_handler_follows_client(0, false, false);
}

static void the_parent_is_held_back_before_fork(void **unused)
{
    (void)unused;
    put_greeting();
    maker_record(&stream[SERVER], "iiii", I(SYS_dup2), I(CONNECTION), I(0), I(0));
    maker_record(&stream[SERVER], "iii", I(TRACE_FORK), I(HANDLER + 1), I(HANDLER_PID));
    assert_handler_follows_client(0, true, false);
}

static void the_parent_is_held_back_before_exec(void **unused)
{
    (void)unused;
    put_greeting();
    maker_record(&stream[SERVER], "iiii", I(SYS_dup2), I(CONNECTION), I(0), I(0));
    maker_record(&stream[SERVER], "is", I(TRACE_EXEC), "handler");
    assert_handler_follows_client(0, false, true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(the_parent_closes_after_fork, setup),
        cmocka_unit_test_setup(the_child_of_vfork_moves_the_descriptor, setup),
        cmocka_unit_test_setup(the_parent_is_held_back_before_fork, setup),
        cmocka_unit_test_setup(the_parent_is_held_back_before_exec, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* What descriptors refer to, through copies, forks and execs. */
#include "store/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/close_range.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include "lib/check.h"
#include "store/connection.h"
#include "trace/numbers.h"

enum { PARENT = 1, CHILD = 2, CHILD_PID = 77 };

static struct {
    struct descriptors *all;
    struct descriptors_user user;
    uint64_t sequence;
    unsigned released; /* files and sockets that the test opened */
} run;

static void on_released(void *context, struct open_file *file)
{
    (void)context;
    run.released += file->kind != OPEN_UNSEEN;
}

static int setup(void **state)
{
    (void)state;
    memset(&run, 0, sizeof run);
    run.all = descriptors_create(&(struct descriptors_reader){.released = on_released});
    run.user.process = PARENT;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    descriptors_destroy(run.all);
    return 0;
}

static void see(struct trace_event event)
{
    event.process = run.user.process;
    event.thread = run.user.thread;
    event.sequence = run.sequence++;
    event.complete = event.code != TRACE_ENTER;
    if (event.complete)
        event.call = event.code >= 0 ? event.code : -1;
    descriptors_see(run.all, &event);
}

#define SEE_CALL(name, returned, ...)                                                                                  \
    see((struct trace_event){.code = SYS_##name, .result = (returned), .argument = {__VA_ARGS__}})
#define SEE_EVENT(name, count, ...)                                                                                    \
    see((struct trace_event){.code = TRACE_##name, .fields = (count), .field = {__VA_ARGS__}})

static struct trace_bytes bytes_of(const void *data, size_t length)
{
    return (struct trace_bytes){data, length};
}

static void open_as(int fd, const char *path, int flags)
{
    see((struct trace_event){
        .code = SYS_openat, .result = fd, .argument = {AT_FDCWD, 0, flags}, .input[1] = bytes_of(path, strlen(path))});
}

static void pipe_as(int reader, int writer)
{
    const int32_t ends[] = {reader, writer};
    see((struct trace_event){.code = SYS_pipe, .output[0] = bytes_of(ends, sizeof ends)});
}

static uint8_t *put_text(uint8_t *p, const char *text)
{
    return mempcpy(pack_str_header(p, (uint32_t)strlen(text)), text, strlen(text));
}

/* The following events are the child's. */
static void start_child(const char *how, bool same_pid)
{
    uint8_t map[128];
    uint8_t *p = put_text(put_text(pack_map_header(map, 4), "how"), how);
    p = pack_int(put_text(p, "parent"), PARENT);
    p = pack_int(put_text(p, "same_pid"), same_pid);
    p = pack_int(put_text(p, "pid"), CHILD_PID);
    run.user = (struct descriptors_user){.process = CHILD};
    see((struct trace_event){.code = TRACE_START, .fields = 1, .field_bytes[0] = bytes_of(map, (size_t)(p - map))});
}

static const struct open_file *file_at(int fd)
{
    return descriptors_get(run.all, run.user, fd);
}

static const char *path_at(int fd)
{
    return file_at(fd) ? file_at(fd)->path : "closed";
}

static int output_at(int fd)
{
    return descriptors_output(run.all, run.user, fd);
}

static void a_file_stays_open_until_its_last_copy_is_closed(void **state)
{
    (void)state;
    open_as(3, "wal", O_WRONLY);
    SEE_CALL(dup, 4, 3);
    SEE_CALL(fcntl, 5000, 4, F_DUPFD, 5000);
    SEE_CALL(dup2, 3, 3, 3);
    assert_true(descriptors_has_copy(run.all, run.user, 3));

    SEE_CALL(close, -EINTR, 3);
    SEE_CALL(close_range, 0, 4, 4999, 0);
    assert_string_equal(path_at(3), "closed");
    assert_string_equal(path_at(4), "closed");
    assert_string_equal(path_at(5000), "wal");
    assert_false(descriptors_has_copy(run.all, run.user, 5000));
    assert_int_equal(run.released, 0);

    SEE_CALL(dup2, 5000, 9, 5000); /* 9 is unknown. */
    assert_int_equal(file_at(5000)->kind, OPEN_UNSEEN);
    assert_int_equal(run.released, 1);
}

static void failed_calls_and_impossible_numbers_change_nothing(void **state)
{
    (void)state;
    open_as(3, "wal", O_WRONLY);
    SEE_CALL(dup2, -EBADF, 9, 3);
    SEE_CALL(landlock_create_ruleset, 3, 0, 0, 1); /* asks for the version */
    SEE_CALL(signalfd4, 3, 3);                     /* changes a descriptor that exists */
    SEE_CALL(dup, INT64_MAX, 3);
    SEE_CALL(close, 0, -7);
    assert_string_equal(path_at(3), "wal");
    assert_int_equal(file_at(3)->references, 1);
}

static void exec_closes_what_was_marked(void **state)
{
    (void)state;
    const uint64_t how[3] = {O_RDONLY | O_CLOEXEC};
    for (int fd = 3; fd <= 8; fd++)
        open_as(fd, "file", fd <= 5 ? O_CLOEXEC : 0);
    SEE_CALL(ioctl, 0, 4, FIONCLEX);
    SEE_CALL(fcntl, 0, 5, F_SETFD, 0);
    SEE_CALL(ioctl, 0, 6, FIOCLEX);
    SEE_CALL(close_range, 0, 7, 7, CLOSE_RANGE_CLOEXEC);
    SEE_CALL(memfd_create, 9, 0, MFD_CLOEXEC);
    SEE_CALL(dup3, 10, 8, 10, O_CLOEXEC);
    SEE_CALL(dup, 11, 3);
    see((struct trace_event){.code = TRACE_ENTER, .call = SYS_openat2, .input[2] = bytes_of(how, sizeof how)});
    SEE_CALL(openat2, 12, AT_FDCWD);
    SEE_EVENT(EXEC, 0, 0);
    descriptors_see_end_of_stream(run.all, PARENT);

    start_child("exec", true);
    for (int fd = 3; fd <= 12; fd++)
        assert_int_equal(file_at(fd) != NULL, fd == 4 || fd == 5 || fd == 8 || fd == 11);
}

static void a_forked_child_has_the_table_of_the_fork(void **state)
{
    (void)state;
    open_as(3, "lock", O_CLOEXEC);
    assert_false(descriptors_is_born(run.all, CHILD, PARENT, CHILD_PID));
    SEE_EVENT(FORK, 2, CHILD, CHILD_PID);
    assert_true(descriptors_is_born(run.all, CHILD, PARENT, CHILD_PID));
    SEE_EVENT(END, 1, 0);

    start_child("fork", false);
    assert_string_equal(path_at(3), "lock");
    descriptors_see_end_of_stream(run.all, CHILD);
    assert_int_equal(run.released, 1);
}

static void a_late_fork_does_not_revive_a_child(void **state)
{
    (void)state;
    open_as(3, "lock", 0);
    start_child("fork", false);
    assert_string_equal(path_at(3), "lock");
    SEE_EVENT(END, 1, 0);

    run.user.process = PARENT;
    SEE_EVENT(FORK, 2, CHILD, CHILD_PID);
    SEE_CALL(close, 0, 3);
    assert_int_equal(run.released, 1);
}

static void spawn_with_log_as_output(void)
{
    open_as(3, "log", O_WRONLY | O_CLOEXEC);
    SEE_EVENT(VFORK_BEGIN, 0, 0);
    SEE_CALL(dup2, 1, 3, 1);
    SEE_EVENT(EXEC, 0, 0);
}

static void a_spawned_program_outlives_its_parent(void **state)
{
    (void)state;
    spawn_with_log_as_output();
    SEE_EVENT(VFORK_END, 1, CHILD_PID);
    assert_int_equal(file_at(1)->kind, OPEN_UNSEEN);
    SEE_EVENT(END, 1, 0);

    start_child("exec", false);
    assert_string_equal(path_at(1), "log");
    assert_string_equal(path_at(3), "closed");
}

static void a_spawned_program_may_start_before_the_vfork_ends(void **state)
{
    (void)state;
    spawn_with_log_as_output();
    start_child("exec", false);
    assert_string_equal(path_at(1), "log");
    SEE_EVENT(END, 1, 0);

    run.user.process = PARENT;
    SEE_EVENT(VFORK_END, 1, CHILD_PID);
    SEE_CALL(close, 0, 3);
    assert_int_equal(run.released, 1);
}

static void a_failed_spawn_keeps_nothing_open(void **state)
{
    (void)state;
    spawn_with_log_as_output();
    SEE_EVENT(EXEC_FAILED, 1, -ENOENT);
    SEE_EVENT(VFORK_END, 1, CHILD_PID);
    SEE_CALL(close, 0, 3);
    assert_int_equal(run.released, 1);
}

static void other_threads_keep_the_parents_table_during_vfork(void **state)
{
    (void)state;
    open_as(3, "wal", 0);
    SEE_EVENT(VFORK_BEGIN, 0, 0);
    assert_true(descriptors_has_copy(run.all, run.user, 3));
    SEE_CALL(close, 0, 3);

    run.user.thread = 1;
    assert_string_equal(path_at(3), "wal");
    open_as(4, "snapshot", 0);

    run.user.thread = 0;
    SEE_EVENT(END, 1, 127); /* the child's */
    SEE_EVENT(VFORK_END, 1, CHILD_PID);
    assert_string_equal(path_at(3), "wal");
    assert_string_equal(path_at(4), "snapshot");
    assert_false(descriptors_is_born(run.all, CHILD, PARENT, CHILD_PID));
}

static void copies_of_an_output_are_that_output(void **state)
{
    (void)state;
    SEE_CALL(fcntl, 900, 2, F_DUPFD_CLOEXEC, 900);
    open_as(3, "/dev/stdout", O_WRONLY);
    open_as(4, "captured", O_WRONLY);
    SEE_CALL(dup2, 1, 4, 1);
    assert_int_equal(output_at(900), 2);
    assert_int_equal(output_at(3), 1);
    assert_int_equal(output_at(1), 1);
    assert_int_equal(output_at(4), 0);

    SEE_CALL(dup2, 2, 1, 2);
    assert_int_equal(output_at(2), 1);
    SEE_CALL(fcntl, 0, 3, F_SETFD, FD_CLOEXEC);
    start_child("exec", true);
    pipe_as(5, 3);
    assert_int_equal(output_at(3), 0);
    assert_int_equal(file_at(3)->pipe, file_at(5)->pipe);
    assert_int_equal(file_at(3)->flags, O_WRONLY);
}

static void a_connection_may_be_recorded_before_its_accept(void **state)
{
    (void)state;
    SEE_EVENT(CONNECTION, 4, 5, CONNECTION_ACCEPTED);
    const uint64_t announced = file_at(5)->id;
    SEE_CALL(accept4, 5, 3, 0, 0, SOCK_CLOEXEC);
    assert_int_equal(file_at(5)->id, announced);

    SEE_CALL(accept, 6, 3);
    const uint64_t accepted = file_at(6)->id;
    SEE_EVENT(CONNECTION, 4, 6, CONNECTION_ACCEPTED);
    assert_int_equal(file_at(6)->id, accepted);
    SEE_EVENT(CONNECTION, 4, 6, CONNECTION_CONNECTED);
    assert_int_not_equal(file_at(6)->id, accepted);
}

static void a_pidfd_knows_its_process(void **state)
{
    (void)state;
    SEE_CALL(pidfd_open, 3, 55);
    SEE_EVENT(FORK, 3, CHILD, CHILD_PID, CHILD_PID); /* The word is the pid. */
    SEE_EVENT(VFORK_BEGIN, 0, 0);
    SEE_EVENT(VFORK_END, 2, 78, 4);
    SEE_CALL(dup, 5, 4);
    assert_int_equal(file_at(3)->pid, 55);
    assert_null(file_at(CHILD_PID));
    assert_int_equal(file_at(5)->pid, 78);
}

/* Damaged runs have any events in any order. Each reference must still belong to one descriptor. */
static void random_events_keep_the_counts(void **state)
{
    (void)state;
    static const int32_t codes[] = {
        SYS_open,       SYS_socket, SYS_accept,        SYS_dup2,        SYS_fcntl,  SYS_close, SYS_close_range,
        SYS_pidfd_open, TRACE_FORK, TRACE_VFORK_BEGIN, TRACE_VFORK_END, TRACE_EXEC, TRACE_END, TRACE_CONNECTION};
    unsigned seed = 1;
    for (int i = 0; i < 20000; i++) {
        struct trace_event event = {.code = codes[(size_t)rand_r(&seed) % (sizeof codes / sizeof *codes)], .fields = 3};
        event.result = rand_r(&seed) % 9 - 1;
        for (int k = 0; k < 3; k++)
            event.argument[k] = event.field[k] = rand_r(&seed) % 9 - 1;
        run.user = (struct descriptors_user){1 + (unsigned)rand_r(&seed) % 3, (unsigned)rand_r(&seed) % 2};
        see(event);
        if (i % 50 == 0)
            start_child(i % 100 ? "fork" : "exec", i % 200 == 0);

        unsigned copies = 0;
        for (int fd = 0; fd < descriptors_limit(run.all, run.user); fd++)
            copies += file_at(fd) == file_at(3);
        assert_true(!file_at(3) || copies <= file_at(3)->references);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_file_stays_open_until_its_last_copy_is_closed),
        TEST(failed_calls_and_impossible_numbers_change_nothing),
        TEST(exec_closes_what_was_marked),
        TEST(a_forked_child_has_the_table_of_the_fork),
        TEST(a_late_fork_does_not_revive_a_child),
        TEST(a_spawned_program_outlives_its_parent),
        TEST(a_spawned_program_may_start_before_the_vfork_ends),
        TEST(a_failed_spawn_keeps_nothing_open),
        TEST(other_threads_keep_the_parents_table_during_vfork),
        TEST(copies_of_an_output_are_that_output),
        TEST(a_connection_may_be_recorded_before_its_accept),
        TEST(a_pidfd_knows_its_process),
        TEST(random_events_keep_the_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

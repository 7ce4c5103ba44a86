/* What each system call does to a table of descriptors. */
#include "store/descriptors_internal.h"

#include <fcntl.h>
#include <linux/close_range.h>
#include <linux/perf_event.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include "store/connection.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/bytes.h"

#define SOCKET_TYPE_MASK 0xf /* The other bits of a socket's type are flags. */
#define NO_PATH ((struct trace_bytes){.data = NULL})
#define ALWAYS (-1)

/* How a call asks for close-on-exec: by this flag in this argument. The flags of most calls equal O_CLOEXEC. */
static const struct {
    int argument;
    int64_t flag;
} close_on_exec[CALL_MAX] = {
    [SYS_accept4] = {3, O_CLOEXEC},
    [SYS_dup3] = {2, O_CLOEXEC},
    [SYS_epoll_create1] = {0, O_CLOEXEC},
    [SYS_eventfd2] = {1, O_CLOEXEC},
    [SYS_fanotify_init] = {0, 1},
    [SYS_fsmount] = {1, 1},
    [SYS_fsopen] = {1, 1},
    [SYS_fspick] = {2, 1},
    [SYS_inotify_init1] = {0, O_CLOEXEC},
    [SYS_landlock_create_ruleset] = {.argument = ALWAYS},
    [SYS_memfd_create] = {1, MFD_CLOEXEC},
    [SYS_mq_open] = {.argument = ALWAYS},
    [SYS_open_by_handle_at] = {2, O_CLOEXEC},
    [SYS_open_tree] = {2, O_CLOEXEC},
    [SYS_open_tree_attr] = {2, O_CLOEXEC},
    [SYS_perf_event_open] = {4, PERF_FLAG_FD_CLOEXEC},
    [SYS_pidfd_getfd] = {.argument = ALWAYS},
    [SYS_pidfd_open] = {.argument = ALWAYS},
    [SYS_pipe2] = {1, O_CLOEXEC},
    [SYS_signalfd4] = {3, O_CLOEXEC},
    [SYS_socket] = {1, O_CLOEXEC},
    [SYS_socketpair] = {1, O_CLOEXEC},
    [SYS_timerfd_create] = {1, O_CLOEXEC},
};

static bool asks_close_on_exec(const struct trace_event *event)
{
    const int argument = close_on_exec[event->code].argument;
    return argument == ALWAYS || event->argument[argument] & close_on_exec[event->code].flag;
}

/* A file or a pipe that gets the number 1 or 2 becomes that output. */
static uint8_t output_by_number(int64_t fd)
{
    return fd == 1 || fd == 2 ? (uint8_t)fd : 0;
}

static void put_new(struct descriptors *all, struct descriptor_table *table, int64_t fd, struct open_file *file,
                    bool closes_on_exec)
{
    const uint8_t output = file->kind == OPEN_SOCKET ? 0 : output_by_number(fd);
    descriptor_table_put(all, table, fd, (struct descriptor){file, closes_on_exec, output});
}

static void set_close_on_exec(struct descriptor_table *table, int64_t fd, bool value)
{
    if (descriptor_table_get(table, fd).file)
        table->slot[fd].closes_on_exec = value;
}

/* ---- files ---- */

static uint64_t thread_key(const struct trace_event *event)
{
    return (uint64_t)event->process << 32 | event->thread;
}

static int64_t open_how_flags(struct trace_bytes how)
{
    return how.data && how.length >= sizeof(uint64_t) ? (int64_t)le64(how.data) : 0;
}

/* If openat2 may block, only its TRACE_ENTER has the struct with the flags. */
void descriptors_see_entry(struct descriptors *all, const struct trace_event *event)
{
    if (event->call != SYS_openat2)
        return;
    const int64_t flags = open_how_flags(event->input[2]);
    free(map_get(&all->entered, thread_key(event)));
    map_put(&all->entered, thread_key(event), xmemdup(&flags, sizeof flags));
}

static int64_t open_flags(const struct descriptors *all, const struct trace_event *event)
{
    switch (event->code) {
    case SYS_creat: return O_CREAT | O_WRONLY | O_TRUNC;
    case SYS_open: return event->argument[1];
    case SYS_openat: return event->argument[2];
    default: break;
    }
    const int64_t *entered = map_get(&all->entered, thread_key(event));
    return entered && !event->input[2].data ? *entered : open_how_flags(event->input[2]);
}

/* Test runners are often told to write their report to /dev/stdout. */
static uint8_t output_by_path(const struct descriptor_table *table, const char *path)
{
    static const struct {
        const char *path;
        int fd;
    } known[] = {{"/dev/stdout", 1}, {"/dev/stderr", 2},     {"/dev/fd/1", 1},
                 {"/dev/fd/2", 2},   {"/proc/self/fd/1", 1}, {"/proc/self/fd/2", 2}};
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (!strcmp(path, known[i].path))
            return descriptor_table_get(table, known[i].fd).output;
    }
    return 0;
}

static void see_open(struct descriptors *all, struct descriptor_table *table, const struct trace_event *event)
{
    const bool has_directory = event->code == SYS_openat || event->code == SYS_openat2;
    struct open_file *file = open_file_create(all, OPEN_FILE, event, event->input[has_directory]);
    file->flags = open_flags(all, event);

    struct descriptor descriptor = {file, file->flags & O_CLOEXEC, output_by_number(event->result)};
    if (!descriptor.output)
        descriptor.output = output_by_path(table, file->path);
    descriptor_table_put(all, table, event->result, descriptor);
}

/* ---- sockets and pipes ---- */

static struct open_file *socket_create(struct descriptors *all, const struct trace_event *event)
{
    const int64_t type = event->argument[1] & SOCKET_TYPE_MASK;
    struct open_file *file = open_file_create(all, OPEN_SOCKET, event, NO_PATH);
    file->family = (int)event->argument[0];
    file->is_datagram = type != SOCK_STREAM && type != SOCK_SEQPACKET;
    return file;
}

static void see_pair(struct descriptors *all, struct descriptor_table *table, const struct trace_event *event)
{
    const bool is_pipe = event->code != SYS_socketpair;
    const struct trace_bytes numbers = event->output[is_pipe ? 0 : 3];
    if (!numbers.data || numbers.length < 2 * sizeof(int32_t))
        return;

    all->pipes += is_pipe;
    for (size_t end = 0; end < 2; end++) {
        struct open_file *file = is_pipe ? open_file_create(all, OPEN_PIPE, event, NO_PATH) : socket_create(all, event);
        if (is_pipe) {
            file->pipe = all->pipes;
            file->flags = end ? O_WRONLY : O_RDONLY;
        }
        put_new(all, table, (int32_t)le32(numbers.data + end * sizeof(int32_t)), file, asks_close_on_exec(event));
    }
}

/* The TRACE_CONNECTION of the new socket may come just before the accept, with a time stamp between them. */
static void see_accept(struct descriptors *all, struct descriptor_table *table, const struct trace_event *event)
{
    struct open_file *file = descriptor_table_get(table, event->result).file;
    const bool is_announced = file && file->is_connected && file->connected_at + 2 >= event->sequence;
    if (is_announced) {
        file->call = event->call;
        set_close_on_exec(table, event->result, asks_close_on_exec(event));
        return;
    }
    put_new(all, table, event->result, open_file_create(all, OPEN_SOCKET, event, NO_PATH), asks_close_on_exec(event));
}

void descriptors_see_connection(struct descriptors *all, struct descriptor_table *table,
                                const struct trace_event *event)
{
    const int64_t fd = event->field[CONNECTION_FD];
    if (event->field[CONNECTION_ROLE] == CONNECTION_LISTENING || fd < 0 || fd >= DESCRIPTOR_LIMIT)
        return;

    struct descriptor descriptor = descriptor_table_get(table, fd);
    /* gevent and others call connect(2) again to learn that it has succeeded. That is no second connection. */
    const uint64_t dialed = event->field[CONNECTION_ROLE] == CONNECTION_CONNECTED ? connection_key(event) : 0;
    if (dialed && descriptor.file && descriptor.file->is_connected && descriptor.file->dialed == dialed)
        return;

    const bool is_fresh = descriptor.file && descriptor.file->kind == OPEN_SOCKET && !descriptor.file->is_connected;
    if (!is_fresh) {
        descriptor.file = open_file_create(all, OPEN_SOCKET, event, NO_PATH);
        descriptor_table_put(all, table, fd, descriptor);
    }
    descriptor.file->is_connected = !descriptor.file->is_datagram;
    descriptor.file->dialed = dialed;
    descriptor.file->connected_at = event->sequence;
}

/* ---- other descriptors ---- */

static void see_other(struct descriptors *all, struct descriptor_table *table, const struct trace_event *event)
{
    const bool returns_version = event->code == SYS_landlock_create_ruleset && event->argument[2];
    if (returns_version || !call_opens(event->code, event->argument))
        return;

    struct open_file *file = open_file_create(all, OPEN_OTHER, event, NO_PATH);
    if (event->code == SYS_pidfd_open)
        file->pid = event->argument[0];
    put_new(all, table, event->result, file, asks_close_on_exec(event));
}

/* Since version 1.23, Go gets a pidfd from clone(2). The word that clone wrote for the parent is that descriptor,
 * unless it is the child's pid. */
void descriptors_see_clone(struct descriptors *all, struct descriptor_table *table, const struct trace_event *event)
{
    const unsigned pid_field = event->code == TRACE_FORK;
    if (event->fields <= pid_field + 1)
        return;
    const int64_t pid = event->field[pid_field];
    const int64_t word = event->field[pid_field + 1];
    if (word == pid || descriptor_table_get(table, word).file)
        return;

    struct open_file *file = open_file_create(all, OPEN_OTHER, event, NO_PATH);
    file->pid = pid;
    put_new(all, table, word, file, true);
}

/* ---- copying and closing ---- */

static void see_copy(struct descriptors *all, struct descriptor_table *table, const struct trace_event *event,
                     bool closes_on_exec)
{
    if (event->result == event->argument[0])
        return;

    struct descriptor copy = descriptor_table_get(table, event->argument[0]);
    if (copy.file)
        descriptors_hold(copy.file);
    else
        copy.file = open_file_create(all, OPEN_UNSEEN, NULL, NO_PATH);
    copy.closes_on_exec = closes_on_exec;
    if (!copy.output)
        copy.output = output_by_number(event->result);
    descriptor_table_put(all, table, event->result, copy);
}

static void see_fcntl(struct descriptors *all, struct descriptor_table *table, const struct trace_event *event)
{
    const int command = (int)event->argument[1];
    if (command == F_DUPFD || command == F_DUPFD_CLOEXEC)
        see_copy(all, table, event, command == F_DUPFD_CLOEXEC);
    else if (command == F_SETFD)
        set_close_on_exec(table, event->argument[0], event->argument[2] & FD_CLOEXEC);
}

/* Python and Rust set close-on-exec with ioctl(2). */
static void see_ioctl(struct descriptor_table *table, const struct trace_event *event)
{
    const uint32_t request = (uint32_t)event->argument[1];
    if (request == FIOCLEX || request == FIONCLEX)
        set_close_on_exec(table, event->argument[0], request == FIOCLEX);
}

static void close_one(struct descriptors *all, struct descriptor_table *table, int64_t fd)
{
    descriptor_table_put(all, table, fd, (struct descriptor){.file = NULL});
}

static void see_close_range(struct descriptors *all, struct descriptor_table *table, const struct trace_event *event)
{
    const int64_t last = (uint32_t)event->argument[1];
    for (int64_t fd = (uint32_t)event->argument[0]; fd <= last && fd < table->capacity; fd++) {
        if (event->argument[2] & CLOSE_RANGE_CLOEXEC)
            set_close_on_exec(table, fd, true);
        else
            close_one(all, table, fd);
    }
}

void descriptors_see_call(struct descriptors *all, struct descriptor_table *table, const struct trace_event *event)
{
    const bool has_effect = event->result >= 0 || event->code == SYS_close; /* Linux closes even if close fails. */
    if (!event->complete || !has_effect)
        return;

    switch (event->code) {
    case SYS_open:
    case SYS_openat:
    case SYS_openat2:
    case SYS_creat: see_open(all, table, event); break;
    case SYS_socket: put_new(all, table, event->result, socket_create(all, event), asks_close_on_exec(event)); break;
    case SYS_accept:
    case SYS_accept4: see_accept(all, table, event); break;
    case SYS_pipe:
    case SYS_pipe2:
    case SYS_socketpair: see_pair(all, table, event); break;
    case SYS_dup:
    case SYS_dup2:
    case SYS_dup3: see_copy(all, table, event, asks_close_on_exec(event)); break;
    case SYS_fcntl: see_fcntl(all, table, event); break;
    case SYS_ioctl: see_ioctl(table, event); break;
    case SYS_close: close_one(all, table, event->argument[0]); break;
    case SYS_close_range: see_close_range(all, table, event); break;
    default: see_other(all, table, event); break;
    }
}

bool descriptors_wants(int32_t code)
{
    static const int64_t new_signalfd[6] = {-1}; /* With these arguments, every call that can open a descriptor does. */
    switch (code) {
    case TRACE_START:
    case TRACE_FORK:
    case TRACE_VFORK_BEGIN:
    case TRACE_VFORK_END:
    case TRACE_EXEC:
    case TRACE_EXEC_FAILED:
    case TRACE_END:
    case TRACE_CONNECTION:
    case TRACE_ENTER:
    case SYS_pipe:
    case SYS_pipe2:
    case SYS_socketpair:
    case SYS_fcntl:
    case SYS_ioctl:
    case SYS_close:
    case SYS_close_range: return true;
    default: return code >= 0 && code < CALL_MAX && call_opens(code, new_signalfd);
    }
}

/* Whether a command that got SIGTERM or SIGINT was a server that somebody stopped, or a test that hung.
 *
 * The exit status is the same. So the processes that were alive at the stop decide: each has to be a server, a child of
 * a server, a filter of its output, or a wrapper that only waits for servers. In doubt the command has failed. */
#include "failure/internal.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "log/line.h"
#include "failure/printed.h"
#include "store/connection.h"
#include "store/redact.h"
#include "store/workload_index.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"
#include "util/units.h"

#define LISTENERS 16
#define TURN_GAP (5 * SECOND)      /* in one shutdown, from the end of a server to the signal for the next */
#define TURN_LONGEST (30 * SECOND) /* The same from the signal. A server may ignore it. */
#define STOP_SLACK SECOND /* A server that does not handle the signal has no event for it, and is gone by then. */
#define ERROR_STATUS 1    /* Consul and some releases of nats-server exit with it after SIGTERM. */

struct part {
    struct part *parent;
    struct failure_event signal; /* the first stop signal that it handled; `process` 0: none */
    struct listener {
        int64_t fd;
        uint16_t port;
    } listener[LISTENERS];
    size_t listeners;
    bool wants_any_port; /* Its latest bind(2) left the port to the kernel. */
    bool has_known_address;
    bool closes_listener;     /* after the signal */
    bool is_client;           /* of itself or of a descendant */
    bool is_busy;             /* It connects or sleeps, which a wrapper does not. */
    bool has_fatal_line;      /* after the signal */
    bool is_reaped;           /* before its parent's signal */
    bool is_replaced;         /* by execve */
    bool is_targeted;         /* A recorded process sent it a stop signal, and did not just pass one on. */
    bool has_input, forwards; /* It writes after reading its standard input, as tee(1) does with a log. */
    bool is_server, is_alive;
    bool has_servers, has_failed_child; /* among its living children */
};

struct stop_search {
    const struct endings *n;
    struct part *part;
    struct map dialed; /* by dial_key */
};

static bool is_stop(int64_t signal)
{
    return signal == SIGTERM || signal == SIGINT;
}

static bool is_stop_status(int status)
{
    return is_stop(WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status) - SIGNALLED);
}

/* ---- what the processes did ---- */

static uint16_t port_of(struct trace_bytes sockaddr)
{
    uint8_t address[CONNECTION_ADDRESS];
    if (!connection_address(sockaddr, address))
        return 0;
    return (uint16_t)(address[CONNECTION_ADDRESS - 2] << 8 | address[CONNECTION_ADDRESS - 1]);
}

static uint64_t dial_key(size_t which, uint16_t port)
{
    return (uint64_t)(which + 1) << 16 | port;
}

static void connection_see(struct stop_search *s, size_t which, const struct trace_event *event)
{
    struct part *p = &s->part[which];
    const uint16_t peer = port_of(event->field_bytes[CONNECTION_PEER]);
    if (event->field[CONNECTION_ROLE] == CONNECTION_CONNECTED && peer) {
        p->is_busy = true;
        map_put(&s->dialed, dial_key(which, peer), p);
    }
    if (event->field[CONNECTION_ROLE] != CONNECTION_LISTENING)
        return;

    p->has_known_address |= !p->wants_any_port;
    if (p->listeners < LISTENERS)
        p->listener[p->listeners++] =
            (struct listener){event->field[CONNECTION_FD], port_of(event->field_bytes[CONNECTION_LOCAL])};
}

static void sent_see(struct stop_search *s, int64_t pid)
{
    for (size_t i = 0; i < s->n->count; i++)
        s->part[i].is_targeted |= pid <= 0 || s->n->process[i].pid == pid;
}

static void waited_see(struct stop_search *s, size_t parent, int64_t pid)
{
    for (size_t i = parent; i < s->n->count; i++)
        s->part[i].is_reaped |= s->n->process[i].pid == pid && s->part[i].parent;
}

static void event_see(struct stop_search *s, size_t which, const struct trace_event *event)
{
    struct part *p = &s->part[which];
    uint8_t address[CONNECTION_ADDRESS];
    int64_t pid, signal;
    int status;
    const bool is_signal = (event->code == TRACE_SIGNAL && is_stop(event->field[0])) ||
                           (event->code == SYS_rt_sigtimedwait && event->complete && is_stop(event->result));
    if (p->signal.process) {
        for (size_t i = 0; event->code == SYS_close && i < p->listeners; i++)
            p->closes_listener |= p->listener[i].fd == event->argument[0];
    } else if (is_signal) {
        p->signal = (struct failure_event){event->process, event->sequence, event->time};
    } else if (event->code == TRACE_CONNECTION) {
        connection_see(s, which, event);
    } else if (event->code == SYS_read && !event->argument[0] && event->complete && event->result > 0) {
        p->has_input = true;
    } else if (event->call == SYS_write || event->call == SYS_writev) {
        p->forwards = p->has_input;
    } else if (event->code == SYS_bind) {
        p->wants_any_port = connection_address(event->input[1], address) && !port_of(event->input[1]);
    } else if (event->call == SYS_nanosleep || event->call == SYS_clock_nanosleep || trace_timed_out(event)) {
        p->is_busy = true;
    } else if (trace_signals(event, &pid, &signal) && is_stop(signal)) {
        sent_see(s, pid);
    } else if (trace_waited(event, &pid, &status)) {
        waited_see(s, which, pid);
    }
}

static bool has_fatal_line(struct trace_bytes text)
{
    char *lines = xstrndup((const char *)text.data, text.length), *rest = NULL;
    struct log_line log;
    bool is_fatal = false;
    for (char *line = strtok_r(lines, "\n", &rest); line && !is_fatal; line = strtok_r(NULL, "\n", &rest))
        is_fatal = log_read(line, &log) == LOG_FATAL;
    free(lines);
    return is_fatal;
}

static bool is_wanted(const void *part, int32_t call)
{
    const struct part *p = part;
    switch (call) {
    case SYS_write:
    case SYS_writev: return p->signal.process || !p->is_busy;
    case SYS_bind:
    case SYS_rt_sigtimedwait:
    case SYS_kill:
    case SYS_tgkill:
    case SYS_rt_sigqueueinfo:
    case SYS_pidfd_send_signal:
    case SYS_wait4:
    case SYS_waitid: return true;
    default: return !p->is_busy || descriptors_wants(call);
    }
}

static void processes_read(struct stop_search *s, struct store *store)
{
    struct descriptors *descriptors = descriptors_create(NULL);
    for (size_t i = 0; i < s->n->count; i++) {
        struct trace_event event;
        struct part *p = &s->part[i];
        struct stream *st = stream_open(store, s->n->process[i].number, NULL);
        while (st && stream_next_wanted(st, &event, is_wanted, p, NULL) == 1) {
            struct trace_bytes text = {0};
            descriptors_see(descriptors, &event);
            event_see(s, i, &event);
            if (p->signal.process && printed_text(descriptors, &event, &text))
                p->has_fatal_line |= has_fatal_line(text);
        }
        stream_close(st);
        descriptors_see_end_of_stream(descriptors, s->n->process[i].number);
    }
    descriptors_destroy(descriptors);
}

/* ---- what they are ---- */

static void clients_find(struct stop_search *s, const struct part *server)
{
    for (size_t i = 0; i < server->listeners; i++) {
        for (const struct part *p = server; p; p = p->parent) {
            const size_t which = (size_t)(p - s->part);
            s->part[which].is_client |= map_get(&s->dialed, dial_key(which, server->listener[i].port)) != NULL;
        }
    }
}

/* A test may hold its servers. It is then their client, and dies without closing them. etcd is its own client too. */
static bool is_server(const struct store_process *row, const struct part *p)
{
    if (!store_process_is_helper(row))
        return p->listeners && (p->has_known_address || !p->is_client);
    return p->has_known_address && (!p->is_client || p->closes_listener);
}

/* A wait may return for a child that the same signal has ended, before the parent handles that signal. */
static bool is_alive(const struct part *p, int status)
{
    if (p->is_replaced)
        return false;
    if (p->is_reaped)
        return !p->is_targeted && (p->signal.process || (status != -1 && is_stop_status(status)));
    const bool has_exited = status != -1 && WIFEXITED(status) && !p->signal.process;
    return !p->parent || !has_exited || p->parent->is_alive;
}

static void roles_find(struct stop_search *s)
{
    const struct endings *n = s->n;
    for (size_t i = 0; i < n->count; i++)
        clients_find(s, &s->part[i]);
    for (size_t i = 0; i < n->count; i++) {
        struct part *p = &s->part[i];
        p->is_alive = n->process[i].number && is_alive(p, n->status[i]);
        p->is_server = is_server(&n->process[i], p);
    }
    for (size_t i = n->count; i-- > 0;) {
        const struct part *p = &s->part[i];
        if (!p->parent)
            continue;
        p->parent->has_servers |= p->has_servers || (p->is_alive && p->is_server);
        p->parent->has_failed_child |= p->has_failed_child || (p->is_alive && n->status[i] == ERROR_STATUS << 8);
    }
}

static bool serves(const struct part *p)
{
    for (const struct part *above = p; above; above = above->parent) {
        if (above->is_server)
            return true;
    }
    const struct part *shell = p->parent;
    while (shell && shell->is_replaced)
        shell = shell->parent;
    const bool takes_log = p->forwards && shell && shell->has_servers;
    return (p->has_servers || takes_log) && !p->is_busy;
}

/* "pytest", "raft.test", "run_tests.sh", but not "latest". */
static bool is_test_name(const char *path)
{
    const char *name = text_base_name(path);
    for (const char *at = name; (at = strcasestr(at, "test")); at++) {
        const bool begins_word = at == name || *at == 'T' || strchr("._-", at[-1]) || text_starts(name, "pytest");
        if (begins_word)
            return true;
    }
    return strcasestr(name, "junit") || text_is(name, "unittest") || text_is(name, "ctest");
}

/* The name of the program or of its script. Later words are a server's settings, such as "--name test". */
static bool runs_test(const struct stop_search *s, const struct failure *f, const char *command)
{
    for (size_t i = 0; i < f->items; i++) {
        if (*f->item[i].test)
            return true;
    }
    for (size_t i = 0; i < s->n->count; i++) {
        if (s->part[i].is_alive && is_test_name(s->n->process[i].exe))
            return true;
    }

    static const char *const scripts[] = {".sh", ".py", ".rb", ".js", ".exs", "pytest", "unittest", "JUnitCore", NULL};
    char *words = xstrdup(command), *rest = NULL;
    bool is_test = false;
    for (const char *word = strtok_r(words, " ", &rest); word; word = strtok_r(NULL, " ", &rest))
        is_test |= text_ends_any(word, scripts) && is_test_name(word);
    free(words);
    return is_test;
}

/* ---- how they ended ---- */

/* A JVM exits with 143 whatever its shutdown hooks throw. Python prints a traceback for Ctrl-C, and then dies of it. */
static bool has_crash_report(const struct failure *f, const struct part *p, int status)
{
    for (const struct failure_item *item = f->item; item < f->item + f->items; item++) {
        const bool is_late = item->process == p->signal.process && item->event > p->signal.sequence;
        const bool is_uncaught = item->kind == FAILURE_EXCEPTION && status != SIGINT;
        if (is_late && (is_uncaught || item->kind == FAILURE_PANIC || item->kind == FAILURE_SANITIZER))
            return true;
    }
    return false;
}

static bool has_ended_well(const struct stop_search *s, const struct failure *f, size_t which)
{
    const struct part *p = &s->part[which];
    const int status = s->n->status[which];
    if (s->n->conduct[which].has_panicked || has_crash_report(f, p, status))
        return false;
    if (status == -1 || !status || status == SIGKILL || is_stop_status(status))
        return true;
    return status == ERROR_STATUS << 8 && (p->signal.process || p->has_failed_child) && !p->has_fatal_line;
}

static bool is_merged(const struct endings *n)
{
    return n->count && n->process[n->count - 1].host;
}

/* Whether the server's stop was the step of a shutdown before the one at `next`. A start ends a shutdown. */
static bool is_previous_turn(const struct stop_search *s, size_t which, uint64_t next)
{
    const struct part *p = &s->part[which];
    if (!p->is_alive || !p->is_server || !p->signal.process || p->signal.time >= next)
        return false;
    for (size_t i = 0; i < s->n->count; i++) {
        if (s->part[i].is_server && s->n->process[i].start > p->signal.time)
            return false;
    }
    return s->n->process[which].end + TURN_GAP > next && p->signal.time + TURN_LONGEST > next;
}

static struct failure_event first_turn_find(const struct stop_search *s, struct failure_event at)
{
    for (bool has_moved = true; has_moved;) {
        has_moved = false;
        for (size_t i = 0; i < s->n->count; i++) {
            if (is_previous_turn(s, i, at.time)) {
                at = s->part[i].signal;
                has_moved = true;
            }
        }
    }
    return at;
}

/* An operator may have stopped some servers long before, and stops the others one after another. */
static struct failure_event beginning_find(const struct stop_search *s)
{
    struct failure_event at = {0};
    for (size_t i = 0; i < s->n->count; i++) {
        const struct part *p = &s->part[i];
        if (p->is_alive && p->signal.process && p->has_servers && !is_merged(s->n))
            return p->signal;
        if (p->is_alive && p->is_server && p->signal.time > at.time)
            at = p->signal;
    }
    for (size_t i = 0; i < s->n->count; i++) {
        const struct part *p = &s->part[i];
        if (p->is_alive && p->is_server && !p->signal.process && s->n->process[i].end > at.time + STOP_SLACK)
            return (struct failure_event){0};
    }
    return first_turn_find(s, at);
}

/* Without a command, the recorder has started only nodes. */
static enum failure_stop stop_classify(const struct stop_search *s, const struct failure *f, const char *command)
{
    if (runs_test(s, f, command))
        return STOP_TEST;
    bool has_server = !*command;
    bool has_other = false;
    for (size_t i = 0; i < s->n->count; i++) {
        const struct part *p = &s->part[i];
        const bool is_root = !p->parent || s->n->process[i].same_pid;
        if ((p->is_server || (!*command && is_root && p->is_alive)) && !has_ended_well(s, f, i))
            return STOP_CRASH;
        has_server |= p->is_alive && p->is_server;
        has_other |= *command && p->is_alive && (p->is_targeted || !serves(p));
        has_other |= p->is_alive && p->has_servers && !has_ended_well(s, f, i);
    }
    if (f->crash.process)
        return STOP_CRASH;
    return has_server && !has_other ? STOP_SERVERS : STOP_NONE;
}

static bool is_own_workload(const struct endings *n)
{
    return n->count && workload_is_own_process(n->process);
}

/* DRD's own workload is no test. So it has not hung if a signal or --timeout ends its recording. */
static bool is_own_workload_stopped(const struct endings *n, struct store *s, const struct failure *f)
{
    const int status = f->command.status + (f->command.end == FAILURE_END_SIGNAL ? SIGNALLED : 0);
    const bool is_stopped = f->command.end == FAILURE_END_TIMEOUT || is_stop(status - SIGNALLED);
    return is_stopped && is_own_workload(n) && !store_fact(s, "seed", NULL, 0);
}

static bool has_requests(struct store *s)
{
    char *command = store_fact_text(s, "command");
    const bool has = strstr(command, " --put ") != NULL;
    free(command);
    return has;
}

static bool may_be_stopped(const struct endings *n, struct store *s, const struct failure *f)
{
    if (!f->failed || f->command.end == FAILURE_END_UNKNOWN || n->has_workload || store_fact(s, "seed", NULL, 0))
        return false;
    const int status = f->command.status + (f->command.end == FAILURE_END_SIGNAL ? SIGNALLED : 0);
    for (size_t i = 0; status == ERROR_STATUS && i < n->count; i++) {
        if (n->conduct[i].excuse == EXCUSE_STOPPED && n->status[i] == ERROR_STATUS << 8)
            return !n->process[i].host;
    }
    return is_stop(status - SIGNALLED) && !is_merged(n);
}

static void stop_search_run(struct failure *f, struct store *store, const struct endings *n)
{
    struct stop_search s = {n, xcalloc(n->count + 1, sizeof *s.part), {0}};
    for (size_t i = 0; i < n->count; i++) {
        const struct store_process *row = &n->process[i];
        const struct store_process *parent = row->parent ? store_process_find(n->process, i, row->parent) : NULL;
        s.part[i].parent = parent ? &s.part[parent - n->process] : NULL;
        if (parent && row->same_pid)
            s.part[i].parent->is_replaced = true;
    }
    processes_read(&s, store);
    roles_find(&s);

    /* Until it prints a line, DRD's own workload only starts nodes, as the recorder does without a command. */
    char *command = is_own_workload(n) ? xstrdup("") : store_fact_text(store, "command");
    f->stop = is_merged(n) && !f->failed ? STOP_NONE : stop_classify(&s, f, command);
    if (f->stop == STOP_SERVERS || !f->failed)
        f->stopped = beginning_find(&s);
    free(command);
    map_fini(&s.dialed);
    free(s.part);
}

void stop_tell(struct failure *f, struct store *s, const struct endings *n)
{
    char time[24];
    const bool has_streams = store_has(s, STORE_STREAMS);
    const bool is_merged_well = is_merged(n) && !f->failed; /* drd merge has classified each recording. */
    const bool is_workload_stopped = is_own_workload_stopped(n, s, f);
    if (is_workload_stopped && (n->has_workload || has_requests(s))) {
        f->workload.is_stopped = true;
    } else if (has_streams && (is_merged_well || is_workload_stopped || may_be_stopped(n, s, f))) {
        stop_search_run(f, s, n);
    } else if (!has_streams && store_fact(s, FAILURE_STOP_FACT, time, sizeof time)) {
        f->stop = is_merged_well ? STOP_NONE : STOP_SERVERS;
        f->stopped.time = strtoull(time, NULL, 10);
    }
    if (f->stop != STOP_SERVERS)
        return;
    f->failed = false;
    f->items = f->more = 0;
}

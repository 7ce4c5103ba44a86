/* Which process ended as it should not, and the last that it said. */
#include "moment/ends.h"

#include <ctype.h>
#include <stdio.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "failure/failure.h"
#include "store/store.h"
#include "trace/numbers.h"
#include "util/text.h"

#define SHELL_SIGNALLED 128
#define WORDS_RECORDS 4000 /* of the end of a stream are searched for the last words */

static uint64_t bit(int signal)
{
    return UINT64_C(1) << (signal - 1);
}

/* --- crashes --- */

static bool died(int status, bool red)
{
    return trace_is_crash(status) || (red && status != -1 && WIFEXITED(status) && WEXITSTATUS(status) != 0);
}

/* The programs of a cluster: its members, and what was given a name. The recorded command fails in ways of its own. */
static bool counts(const struct failure_endings *n, const struct store_process *p, bool member)
{
    const bool may_be_node = p->number > 1 || (p->number && n->begins_with_node);
    return member || (may_be_node && p->node[0] && !strchr(p->node, '#'));
}

/* It was to die so; or it was asked to end, and its exit code is the answer. SIGKILL asks nobody: it was meant for what
 * ran before under this name, or killed what this one, a shell, waited for. */
static bool asked(const struct failure_endings *n, size_t which)
{
    const int status = n->status[which];
    const struct death *d = n->conduct ? &n->conduct[which].death : NULL;
    const bool is_in_killed_group = d && d->is_in_killed_group && !d->is_unplanned;
    const uint64_t sent = n->sent[which] | (is_in_killed_group ? bit(SIGKILL) : 0);
    if (WIFSIGNALED(status))
        return (sent & bit(WTERMSIG(status))) != 0;
    if (n->excuses_any_signal)
        return (sent & ~bit(SIGKILL)) || (sent && WEXITSTATUS(status) == SHELL_SIGNALLED + SIGKILL);

    const int passed_on = WEXITSTATUS(status) - SHELL_SIGNALLED;
    const uint64_t dumps = bit(SIGQUIT) | bit(SIGABRT) | bit(SIGSEGV) | bit(SIGBUS);
    if ((sent & dumps) || (passed_on > 0 && passed_on < SIGRTMIN && (sent & bit(passed_on))))
        return true;
    /* Other signals, such as the SIGURG with which Go preempts its goroutines, ask no server to end. */
    return (sent & (bit(SIGTERM) | bit(SIGINT))) && !(n->conduct && n->conduct[which].has_panicked);
}

/* A node that finds its files unusable may exit, panic or abort. Nothing excuses a fault such as SIGSEGV. */
static bool is_excused(const struct failure_endings *n, size_t which)
{
    const int status = n->status[which];
    if (!n->conduct || (WIFSIGNALED(status) && WTERMSIG(status) != SIGABRT))
        return false;
    if (n->conduct[which].excuse >= EXCUSE_DISK)
        return true;
    return n->conduct[which].excuse && WIFEXITED(status) && !n->conduct[which].has_panicked;
}

bool ends_obeys_operator(const struct failure_endings *n, size_t which)
{
    return is_excused(n, which) && n->conduct[which].excuse == EXCUSE_OPERATED;
}

static bool same_node(const struct store_process *a, const struct store_process *b)
{
    return a->incarnation == b->incarnation && !strcmp(a->node, b->node);
}

/* The node itself, and not what it runs: nothing above it has its name but what it was before an exec. */
static bool is_node(const struct failure_endings *n, const struct store_process *process, size_t count,
                    const struct store_process *p)
{
    if (!counts(n, p, false))
        return false;
    for (size_t i = 0; i < count; i++) {
        if (process[i].number == p->parent && same_node(&process[i], p))
            return p->same_pid && is_node(n, process, i, &process[i]); /* who is above comes before */
    }
    return true;
}

/* The tools in a node's start script die of SIGPIPE and the like all the time. A server listens, or else its shell
 * passes its death on. */
static bool is_server(const struct failure_endings *n, const struct store_process *process, size_t count,
                      bool is_member, size_t which)
{
    const struct death *d = &n->conduct[which].death;
    if (is_member || d->listens || is_node(n, process, count, &process[which]))
        return true;
    const int passed_on = W_EXITCODE(SHELL_SIGNALLED + WTERMSIG(n->status[which]), 0);
    const size_t shell = d->reaper ? (size_t)(d->reaper - process) : which;
    return is_node(n, process, count, &process[shell]) &&
           (n->status[shell] == passed_on || n->status[shell] == n->status[which]);
}

bool ends_is_crash(const struct failure_endings *n, const struct store_process *process, size_t count,
                   const bool *member, size_t which, enum ends_exits exits)
{
    if (!counts(n, &process[which], member[which]) || is_excused(n, which))
        return false;
    if (exits == EXITS_OF_PANICS && n->conduct && n->conduct[which].has_panicked)
        return true;

    const struct death *d = n->conduct && !n->excuses_any_signal ? &n->conduct[which].death : NULL;
    if (d && d->is_unplanned && is_server(n, process, count, member[which], which))
        return true;
    const bool has_given_up = d && d->has_given_up && is_server(n, process, count, member[which], which);
    return died(n->status[which], exits == EXITS_OF_MEMBERS && (member[which] || has_given_up)) && !asked(n, which);
}

bool ends_is_notable(const struct failure_endings *n, const struct store_process *process, size_t count,
                     const bool *member, size_t which)
{
    const struct death *d = &n->conduct[which].death;
    const bool has_died = trace_is_crash(n->status[which]) || d->is_unplanned || d->is_uncaught;
    const bool is_unasked = d->is_late || (has_died && !is_excused(n, which) && !asked(n, which));
    return is_unasked && is_server(n, process, count, member[which], which);
}

static long first_crash(const struct failure_endings *n, const struct store_process *process, size_t count,
                        const bool *member, enum ends_exits exits)
{
    long first = -1;
    for (size_t i = 0; i < count; i++) {
        if (ends_is_crash(n, process, count, member, i, exits) && (first < 0 || process[i].end < process[first].end))
            first = (long)i;
    }
    return first;
}

long ends_panic(const struct failure_endings *n, const struct store_process *process, size_t count, const bool *member)
{
    return first_crash(n, process, count, member, EXITS_OF_PANICS);
}

long ends_crash(const struct failure_endings *n, const struct store_process *process, size_t count, const bool *member,
                bool red)
{
    return first_crash(n, process, count, member, red ? EXITS_OF_MEMBERS : EXITS_NONE);
}

/* --- nodes that left --- */

long ends_left(const struct failure_endings *n, const struct store_process *process, size_t count, uint64_t until)
{
    long first = -1;
    for (size_t i = 0; i < count; i++) {
        const struct store_process *p = &process[i];
        const int status = n->status[i];
        bool is_early = status != -1 && status && p->end < until && (first < 0 || p->end < process[first].end);
        const bool was_stopped = n->conduct && n->conduct[i].stopped && WIFEXITED(status);
        if (ends_obeys_operator(n, i))
            continue;
        if (is_early && is_node(n, process, count, p) && !was_stopped && !asked(n, i))
            first = (long)i;
    }
    return first;
}

long ends_quit(const struct failure_endings *n, const struct store_process *process, size_t count, uint64_t from,
               uint64_t until)
{
    const uint64_t stops = bit(SIGTERM) | bit(SIGINT);
    for (size_t i = 0; i < count; i++) {
        const struct store_process *p = &process[i];
        const struct failure_conduct *conduct = &n->conduct[i];
        const bool has_served = counts(n, p, false) && conduct->death.listens && conduct->death.has_accepted;
        const bool has_exited = n->status[i] != -1 && WIFEXITED(n->status[i]) && p->end > from && p->end < until;
        const bool has_excuse =
            conduct->excuse && !(conduct->death.raised & stops && conduct->excuse == EXCUSE_STOPPED);
        if (has_served && has_exited && !has_excuse && !(conduct->death.requested & stops))
            return (long)i;
    }
    return -1;
}

void ends_status(int status, char *out, size_t size)
{
    if (!WIFSIGNALED(status))
        snprintf(out, size, "exit %d", WEXITSTATUS(status));
    else if (strchr(text_signal(WTERMSIG(status), out, size),
                    ' ')) /* The name ends a fingerprint, which is one word. */
        snprintf(out, size, "SIG%d", WTERMSIG(status));
}

/* --- last words --- */

/* The last line of a piece of output that holds a letter, as one line of printable text. */
static bool line_of(struct trace_bytes data, char *out, size_t size)
{
    size_t end = data.length, used = 0;
    bool letter = false;
    while (end && !letter) {
        size_t begin = end;
        while (begin && data.data[begin - 1] != '\n')
            begin--;
        for (size_t i = begin; i < end; i++)
            letter |= isalpha(data.data[i]) != 0;
        for (size_t i = begin; letter && i < end && used + 1 < size; i++)
            out[used++] = (char)(data.data[i] < ' ' || data.data[i] == 127 ? ' ' : data.data[i]);
        end = begin ? begin - 1 : 0;
    }
    while (used && out[used - 1] == ' ')
        used--;
    out[used] = '\0';
    return used > 0;
}

void ends_words(struct store *s, const struct store_process *p, char *out, size_t size)
{
    struct trace_event event;
    char said[512];
    int best = 0;
    *out = '\0';
    struct stream *st = stream_open(s, p->number, NULL);
    if (st && p->events > WORDS_RECORDS && stream_seek(st, p->events - WORDS_RECORDS, NULL) != 1)
        best = 3;
    while (st && best < 3 && stream_next(st, &event, NULL) == 1) {
        int fd = (int)event.argument[0];
        if ((event.call != SYS_write && event.call != SYS_writev) || (fd != 1 && fd != 2) || fd < best)
            continue;
        if (event.input[1].data && line_of(event.input[1], said, sizeof said)) {
            snprintf(out, size, "%s", said);
            best = fd;
        }
    }
    stream_close(st);
}

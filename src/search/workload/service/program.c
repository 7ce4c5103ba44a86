/* The program of --client, which reads a line for each request and prints a line for each answer. Each node has its own
 * process, so that a node that hangs does not delay the requests to others. */
#include "workload/service/service.h"

#include <assert.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/text.h"

#define HANG (5 * SECOND) /* after a request has timed out. A restart may cost more than the rest of the run. */
#define TURN (10 * MILLISECOND)
#define PIECE 4096
#define FIRST_RENEWAL (2 * SECOND)
#define RENEWAL_MOST (8 * SECOND) /* A node may recover late, and its program must still get a start after that. */

/* A program can open /dev/stdin and /dev/stdout if they are pipes, but not if they are a socket. */
static void program_start(struct program *p, const char *command)
{
    int end[2];
    if (pipe2(end, O_CLOEXEC) || pipe2(p->requests, O_CLOEXEC))
        workload_unchecked("cannot connect to the program of --client");
    p->pid = shell_start(command, NULL, NULL, p->requests[0], end[1]);
    close(end[1]);
    p->fd = end[0];
    p->command = xstrdup(command);
}

static void program_stop(struct program *p)
{
    kill(-p->pid, SIGKILL);
    waitpid(p->pid, NULL, 0);
    close(p->requests[0]);
    close(p->requests[1]);
    close(p->fd);
    free(p->command);
    free(p->output.data);
    *p = (struct program){.is_taken = p->is_taken};
}

static bool program_send(const struct program *p, const char *text, uint64_t deadline)
{
    struct pollfd wanted = {.fd = p->requests[1], .events = POLLOUT};
    return workload_poll(&wanted, 1, deadline) && write(wanted.fd, text, strlen(text)) == (ssize_t)strlen(text);
}

static long program_receive(const struct program *p, char *piece, size_t size, uint64_t deadline)
{
    if (!workload_poll(&(struct pollfd){.fd = p->fd, .events = POLLIN}, 1, deadline))
        return 0;
    return read(p->fd, piece, size) ?: -1;
}

static const uint8_t *line_end(const struct program *p)
{
    return p->output.length ? memchr(p->output.data, '\n', p->output.length) : NULL;
}

/* Returns as tcp_receive does. A line that is too long counts as the program's end. */
static long line_await(struct program *p, uint64_t deadline)
{
    char piece[PIECE];
    while (!line_end(p)) {
        const long size = p->output.length < ANSWER_MOST ? program_receive(p, piece, sizeof piece, deadline) : -1;
        if (size <= 0)
            return size;
        buffer_add(&p->output, piece, (size_t)size);
    }
    return 1;
}

static char *line_take(struct program *p)
{
    const size_t length = (size_t)(line_end(p) - p->output.data);
    char *line = answer_text(p->output.data, length);
    p->output.length -= length + 1;
    memmove(p->output.data, p->output.data + length + 1, p->output.length);
    return line;
}

/* A late answer is dropped. False: it has not come yet, and the program gets more time. */
static bool owed_await(struct program *p, uint64_t deadline)
{
    const long size = line_await(p, deadline);
    if (!size && workload_now() < p->owed_since + HANG)
        return false;
    p->owed_since = 0;
    if (size > 0)
        free(line_take(p));
    else
        program_stop(p);
    return true;
}

/* After a line that answers no request, each answer would be taken for the next. */
static void surplus_check(struct program *p, const struct service *s)
{
    const long size = line_await(p, 0);
    if (size > 0 && !s->faults_began)
        workload_unchecked("the program of --client printed more lines than it got requests; let it print other text "
                           "to standard error. The extra line: %.100s",
                           line_take(p));
    if (size)
        program_stop(p);
}

static struct answer answer_failed(enum answer_kind kind, const char *why)
{
    return (struct answer){.kind = kind, .text = xstrdup(why)};
}

static struct answer line_ask(struct program *p, const char *line, uint64_t deadline)
{
    char *bytes = xasprintf("%s\n", line);
    const bool is_sent = program_send(p, bytes, deadline);
    free(bytes);
    const long size = is_sent ? line_await(p, deadline) : -1;
    if (size > 0)
        return (struct answer){.kind = ANSWER_GIVEN, .text = line_take(p)};
    if (size < 0) {
        program_stop(p);
        return answer_failed(ANSWER_NONE, "the program of --client ended without an answer");
    }
    p->owed_since = workload_now();
    return answer_failed(ANSWER_NONE, "the program of --client printed no line in time");
}

static struct answer turn_take(struct node *n, const char *command, const char *line, uint64_t deadline)
{
    struct program *p = &n->program;
    if (p->command && !text_is(p->command, command)) /* The node has another port. */
        program_stop(p);
    if (p->owed_since && !owed_await(p, deadline))
        return answer_failed(ANSWER_UNSENT, "the program of --client has not answered its last request");
    if (p->command)
        surplus_check(p, n->service);
    if (p->command)
        return line_ask(p, line, workload_now() + n->service->patience);
    program_start(p, command);
    return line_ask(p, line, workload_now() + FIRST_PATIENCE + n->service->patience);
}

/* Only while no write has succeeded. */
static struct answer flush_hint_add(const struct node *n, struct answer a)
{
    const bool has_timed_out = a.kind == ANSWER_NONE && n->program.owed_since;
    if (!has_timed_out || n->service->opening)
        return a;
    char *text = xasprintf("%s; it must flush each line", a.text);
    free(a.text);
    a.text = text;
    return a;
}

struct answer program_ask(struct node *n, const char *command, const char *line)
{
    struct program *p = &n->program;
    const uint64_t deadline = workload_now() + n->service->patience;
    while (p->is_taken && workload_now() < deadline)
        workload_sleep(TURN);
    if (p->is_taken)
        return answer_failed(ANSWER_UNSENT, "the program of --client is busy with another request");
    p->is_taken = true;
    const struct answer a = turn_take(n, command, line, deadline);
    p->is_taken = false;
    return flush_hint_add(n, a);
}

/* A program may never connect again after an error, and the service must not be blamed for that. A start may be
 * expensive, so each pause is twice as long as the one before. */
void programs_renew(struct service *s)
{
    for (struct node *n = s->node; s->client && n < s->node + s->nodes; n++) {
        assert(!n->program.is_taken); /* The writers have ended. */
        if (workload_now() < n->renewal.at)
            continue;
        if (n->renewal.at && n->program.command && !node_latest_shown(n, n->renewal.moment))
            program_stop(&n->program);
        n->renewal.pause = n->renewal.pause ? MIN(2 * n->renewal.pause, RENEWAL_MOST) : FIRST_RENEWAL;
        n->renewal.at = workload_now() + n->renewal.pause;
        n->renewal.moment = s->moment;
    }
}

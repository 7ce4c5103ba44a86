/* What version 3 adds for the program of --client: pipes and restarts. A program can open /dev/stdin and /dev/stdout
 * if they are pipes, but not if they are a socket. */
#include "workload/service/service.h"

#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/text.h"

#define FIRST_RENEWAL (2 * SECOND)
#define RENEWAL_MOST (8 * SECOND) /* A node may recover late, and its program must still get a start after that. */

int pipes_create(struct program *p, int answers[2])
{
    return pipe2(answers, O_CLOEXEC) ?: pipe2(p->requests, O_CLOEXEC);
}

int pipes_close(const struct program *p)
{
    close(p->requests[0]);
    close(p->requests[1]);
    return close(p->fd);
}

bool pipes_send(const struct program *p, const char *text, uint64_t deadline)
{
    struct pollfd wanted = {.fd = p->requests[1], .events = POLLOUT};
    return workload_poll(&wanted, 1, deadline) && write(wanted.fd, text, strlen(text)) == (ssize_t)strlen(text);
}

long pipes_receive(const struct program *p, char *piece, size_t size, uint64_t deadline)
{
    if (!workload_poll(&(struct pollfd){.fd = p->fd, .events = POLLIN}, 1, deadline))
        return 0;
    return read(p->fd, piece, size) ?: -1;
}

struct answer flush_hint_add(const struct node *n, struct answer a)
{
    const bool has_timed_out = a.kind == ANSWER_NONE && n->program.owed_since;
    if (!has_timed_out || n->service->opening)
        return a;
    char *text = xasprintf("%s; it must flush each line", a.text);
    free(a.text);
    a.text = text;
    return a;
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

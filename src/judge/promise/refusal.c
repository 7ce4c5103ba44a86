#include "promise/refusal.h"

#include <signal.h>
#include <sys/wait.h>

#include "reasons/reason.h"
#include "stall/stall.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/conclusion.h"

bool refusals_have(const struct refusals *all, const char *node)
{
    for (size_t i = 0; all && node && i < all->count; i++) {
        if (text_is(all->process[i]->node, node))
            return true;
    }
    return false;
}

static bool has_refused(const struct conclusion *c, const struct run *run, size_t which)
{
    const struct failure_endings *n = &c->failure.endings;
    const int status = n->status[which];
    if (n->conduct[which].excuse != EXCUSE_DAMAGE || status == -1)
        return false;
    if (WIFSIGNALED(status))
        return WTERMSIG(status) == SIGABRT;

    const struct store_process *command = store_process_find(run->process, run->processes, c->failure.command.process);
    const bool is_teardown = command && !c->verdict.promise && run->process[which].end >= command->end;
    return WEXITSTATUS(status) && WEXITSTATUS(status) != 128 + SIGKILL && !is_teardown;
}

static bool follows_from(const struct stall *s, const struct refusals *all)
{
    for (const struct reason *r = s->cause.item; r < s->cause.item + s->cause.count; r++) {
        const bool has_ended = r->kind == REASON_EXITED || r->kind == REASON_DIED || r->kind == REASON_ENDED;
        if (has_ended && refusals_have(all, r->node))
            return true;
    }
    return false;
}

void refusals_conclude(struct conclusion *c, const struct run *run)
{
    struct refusals found = {0};
    for (size_t i = 0; i < run->processes && found.count < REFUSALS_MOST; i++) {
        if (has_refused(c, run, i) && !refusals_have(&found, run->process[i].node))
            found.process[found.count++] = &run->process[i];
    }
    if (!found.count)
        return;

    c->verdict.refusals = xmemdup(&found, sizeof found);
    struct stalls *stalls = c->verdict.stalls;
    for (size_t i = 0; stalls && i < stalls->count; i++) {
        if (follows_from(&stalls->item[i], &found)) {
            stalls->item[i].is_failure = false;
            stalls->item[i].is_injected = true;
        }
    }
}

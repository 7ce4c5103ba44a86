#include "verdict/conclusion.h"

#include <string.h>
#include <sys/wait.h>

#include "checks/test_checks.h"
#include "moment/observed.h"
#include "steps/step_index.h"
#include "util/alloc.h"
#include "util/text.h"

const struct test_checks *conclusion_tests(struct conclusion *c, const struct run *run)
{
    struct verdict *v = &c->verdict;
    if (!v->tests && !v->autopsy)
        v->tests = test_checks_read(v, run->store);
    return v->tests;
}

const struct step_index *conclusion_steps(struct conclusion *c, const struct run *run)
{
    struct verdict *v = &c->verdict;
    if (!v->steps)
        v->steps = step_index_read(run->store, &(struct step_names){c->model, run->process, run->processes});
    return v->steps;
}

static bool is_same_event(const struct flow_at *a, const struct flow_at *b)
{
    return a->process == b->process && a->sequence == b->sequence;
}

static struct exchange_listener *requests_begin(struct conclusion *c, const struct run *run,
                                                const struct flow_at *until)
{
    struct observed **o = &c->requests[!is_same_event(until, &c->moment.at)];
    observed_free(*o);
    *o = observed_create(run->process, run->processes, until);
    return &(*o)->listener;
}

/* The listeners for the walk that first reads the incidents, so that it collects the requests too. */
static struct exchange_listener *conclusion_listen(struct conclusion *c, const struct run *run)
{
    if (c->incidents || !conclusion_is_red(c))
        return NULL;
    struct exchange_listener *first = requests_begin(c, run, &c->moment.at);
    const struct failure_item *item = c->failure.items ? c->failure.item : NULL;
    if (item && item->process && !c->moment.at.process)
        first->next = requests_begin(c, run, &(struct flow_at){.process = item->process, .sequence = item->event});
    return first;
}

const struct incidents *conclusion_incidents(struct conclusion *c, const struct run *run)
{
    const struct failure_event *stopped = &c->failure.stopped;
    const struct flow_at end =
        stopped->process ? (struct flow_at){stopped->process, stopped->sequence, stopped->time, 0} : c->moment.at;
    /* A workload reports a broken promise at once, so all that came before may matter. */
    if (!c->incidents)
        c->incidents =
            incidents_read(run, end.process ? &end : NULL, !c->failure.workload.broken, conclusion_listen(c, run));
    if (!c->incidents) {
        c->incidents = xcalloc(1, sizeof *c->incidents);
        c->incidents->end = c->end;
    }
    return c->incidents;
}

const struct observed *conclusion_requests(struct conclusion *c, const struct run *run, const struct flow_at *until)
{
    const struct incidents *incidents = conclusion_incidents(c, run);
    struct observed **o = &c->requests[!is_same_event(until, &c->moment.at)];
    if (!*o || !(*o)->listener.is_done || !is_same_event(until, &(*o)->listener.until))
        incidents_free(incidents_read(run, until->process ? until : NULL, false, requests_begin(c, run, until)));
    return observed_finish(*o, incidents);
}

bool conclusion_is_red(const struct conclusion *c)
{
    if (workload_is_unchecked(&c->failure.workload) || c->failure.stop == STOP_SERVERS)
        return false;
    return c->exit_status > 0 || c->failure.failed; /* A test may have failed, and passed on a retry. */
}

bool conclusion_is_bystander(const struct conclusion *c, const struct run *run, const struct failure_item *item)
{
    const enum failure_end end = c->failure.command.end;
    const bool has_hung = *c->world_end || end == FAILURE_END_TIMEOUT || end == FAILURE_END_SIGNAL;
    const struct store_process *p = item ? store_process_find(run->process, run->processes, item->process) : NULL;
    if (!has_hung || !p || *item->test || p->number == c->failure.command.process)
        return false;

    const struct failure_endings *endings = &c->failure.endings;
    const size_t i = (size_t)(p - run->process);
    if (!WIFEXITED(endings->status[i]) || endings->conduct[i].stopped)
        return false;
    if (!endings->status[i])
        return true;

    /* A client's error matters if the script kept retrying it. */
    const uint64_t middle = store_processes_begin(run->process, run->processes) + c->failure.duration / 2;
    return store_process_is_helper(p) && item->kind == FAILURE_LAST_LINE && p->end < middle;
}

bool conclusion_is_live(const struct conclusion *c)
{
    return text_is(c->state, VERDICT_LIVE);
}

bool conclusion_is_complete(const struct conclusion *c)
{
    return !*c->state || strcmp(c->state, "complete") == 0;
}

bool *conclusion_members(const struct conclusion *c, const struct store_process *process, size_t processes)
{
    bool *member = xcalloc(processes, sizeof *member);
    for (size_t i = 0; i < processes; i++) {
        for (size_t p = 0; p < c->model->processes; p++) {
            const struct raft_process *q = &c->model->process[p];
            if (q->number == process[i].number && q->node >= 0)
                member[i] = c->model->node[q->node].speaks;
        }
    }
    return member;
}

void conclusion_name_event(const struct run *run, uint32_t process, uint64_t sequence, char *out, size_t size)
{
    const struct store_process *p = store_process_find(run->process, run->processes, process);
    *out = '\0';
    if (p)
        event_name(p, sequence, out, size);
}

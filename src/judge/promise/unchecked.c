#include "promise/unchecked.h"

#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "incident/incident.h"
#include "log/last_lines.h"
#include "moment/ends.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/conclusion.h"

#define REASON_MOST 360 /* bytes of the workload's reason; the node's error must fit a search's message too */

/* The first node that ended by itself, and stayed down. Some servers exit with 0 after they have
 * refused a flag. */
static const struct incident *node_end_find(const struct conclusion *c, const struct run *run,
                                            const struct incidents *all)
{
    for (const struct incident *i = NULL; (i = incidents_next(all, i, INCIDENT_END, NULL));) {
        if (i->signal || i->status == -1 || i->until != INCIDENT_NEVER ||
            i->process->number == c->failure.command.process)
            continue;
        if (ends_obeys_operator(&c->failure.endings, (size_t)(i->process - run->process)))
            continue;
        const struct failure_conduct *conduct = &c->failure.endings.conduct[i->process - run->process];
        const bool was_killed = !trace_is_crash(i->status) && !conduct->death.is_unsent;
        const bool was_stopped = WIFSIGNALED(i->status) ? was_killed : conduct->excuse == EXCUSE_STOPPED;
        if (!was_stopped && (i->status || !conduct->excuse))
            return i;
    }
    return NULL;
}

/* Returns "" if no node has ended. The caller frees the text. */
static char *node_end_words(struct conclusion *c, const struct run *run)
{
    const struct incidents *all = conclusion_incidents(c, run);
    const struct incident *end = node_end_find(c, run, all);
    if (!end)
        return xstrdup("");

    char how[64];
    char line[INCIDENT_TEXT] = "";
    const struct last_line *last;
    const struct incident *error = incidents_last_error(all, end->process);
    char signal[TEXT_MAX];
    if (WIFSIGNALED(end->status))
        snprintf(how, sizeof how, "died of %s", text_signal(WTERMSIG(end->status), signal, sizeof signal));
    else
        snprintf(how, sizeof how, "exited with status %d", WEXITSTATUS(end->status));
    if (error)
        text_copy(error->text, line, sizeof line);
    else if (incidents_last_lines(all, end->process, INCIDENT_NEVER, 1, &last))
        last_line_quote(last, line, sizeof line);
    return xasprintf("%s %s%s%s; ", end->process->node, how, *line ? ": " : "", line);
}

void unchecked_conclude(struct conclusion *c, const struct run *run)
{
    struct verdict *v = &c->verdict;
    const struct workload_log *log = &c->failure.workload;
    if (!workload_is_unchecked(log))
        return;

    char *node = node_end_words(c, run);
    char *ending = store_fact_text(run->store, "world_end_text");
    if (log->unchecked) {
        char *why = text_visible(log->unchecked->line.text, strlen(log->unchecked->line.text), REASON_MOST);
        if (v->is_service) /* Its user wrote no workload. */
            verdict_gap_add(v, GAP_WORKLOAD, "%s%s", node, why);
        else
            verdict_gap_add(v, GAP_WORKLOAD, "%sthe workload checked nothing%s%s", node, *why ? ": " : "", why);
        free(why);
    } else if (log->is_stopped) {
        verdict_gap_add(v, GAP_WORKLOAD, "%sthe recording was stopped before the service was checked", node);
    } else {
        verdict_gap_add(v, GAP_WORKLOAD, "%sthe workload never printed \"DRD ready\"%s%s", node, *ending ? ": " : "",
                        ending);
    }
    free(ending);
    free(node);
}

#include "cli/replay_decision.h"

#include <stdlib.h>
#include <unistd.h>

#include "cli/cmd.h"
#include "cli/step_moment.h"
#include "explain/decision.h"
#include "explain/names.h"
#include "explain/probing.h"
#include "protocol/probed.h"
#include "util/alloc.h"
#include "util/text.h"

/* Reading a large run takes long, and only probed nodes need it. A read-only run cannot keep its probed facts. */
static bool may_have_probed_nodes(const struct conclusion_run *run, uint32_t process)
{
    const struct store_process *p = store_process_find(run->process, run->processes, process);
    const bool is_read_only = access(store_path(run->store), W_OK) != 0;
    return (p && probed_has_nodes(run->store, p, 1)) || (is_read_only && probing_may_extend(run));
}

static bool cause_read(struct conclusion *c, const struct conclusion_run *run, uint32_t process)
{
    struct drd_error ignored = {0};
    if (!may_have_probed_nodes(run, process) || !conclusion_read(c, run, 0, &ignored))
        return false;
    if (decision_is_probed(&c->verdict) && decision_witness(&c->verdict)->process == process)
        return true;
    conclusion_fini(c);
    return false;
}

static void text_make(const struct verdict *v, enum probe_place place, struct debugger_decision *decision)
{
    if (!v->cause.rule_break) {
        char *headline = verdict_short_headline(v, v->finding);
        snprintf(decision->text, sizeof decision->text, "the violation shows here: %s", headline);
        free(headline);
        return;
    }

    char says[SENTENCE_MAX];
    const struct sentence renamed = verdict_short_sentence(v, &v->cause.rule_break->says);
    const char *words = decision_place_words(place);
    snprintf(decision->text, sizeof decision->text, "%s: %.800s", words ? words : "the node decides here",
             sentence_text(&renamed, says, sizeof says));
}

void replay_decision_aim(const struct conclusion_run *run, struct debugger_options *options,
                         struct debugger_decision *decision)
{
    struct conclusion c;
    struct probe_stop stop;
    if (!cause_read(&c, run, options->process))
        return;

    const bool is_cause = decision_witness(&c.verdict)->sequence == options->event;
    if (is_cause && decision_stop_find(&c.verdict, run->store, &stop, &decision->place)) {
        decision->visit = stop.visit;
        text_make(&c.verdict, stop.place, decision);
        options->process = stop.process;
        options->decision = decision;
    }
    conclusion_fini(&c);
}

static bool moment_aim(const struct step_moment *m, const struct step_view *v, struct debugger_decision *decision)
{
    struct replay_frame *frame = xcalloc(FRAMES_MAX, sizeof *frame);
    struct probe_stop stop = {0};
    const bool is_found = step_moment_frames(m, v, frame, &stop) && stop.visit.number;
    decision->visit = stop.visit;
    decision->place = frame[0];
    snprintf(decision->text, sizeof decision->text, "%s: %.800s", step_node_name(&v->names, m->node), m->fact);
    free(frame);
    return is_found;
}

bool replay_step_aim(const struct run_view *run, const struct step_at *at, struct debugger_options *options,
                     struct debugger_decision *decision, struct drd_error *e)
{
    struct step_view view;
    struct step_moment moment = {0};
    bool ok = step_view_open(&view, run, false, e) && step_moment_read(&moment, &view, at, e);
    if (ok && moment.is_probed) {
        options->decision = decision;
        ok = moment_aim(&moment, &view, decision) ||
             error_set(e, DRD_EXIT_FATAL, "no replay came to this step; run drd replay to check the run");
    }
    step_moment_fini(&moment);
    step_view_close(&view);
    return ok;
}

void replay_decision_suggest(const struct conclusion_run *run, uint32_t process)
{
    struct conclusion c;
    char event[RAFT_NODE_NAME + 32], word[4 * sizeof event];
    if (!cause_read(&c, run, process))
        return;
    verdict_short_event(&c.verdict, decision_witness(&c.verdict), event, sizeof event);
    cmd_warn("the debugger stops at the start; to stop where Raft goes wrong, add --until %s",
             text_shell_word(event, word, sizeof word));
    conclusion_fini(&c);
}

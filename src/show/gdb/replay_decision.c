#include "gdb/replay_decision.h"

#include <stdlib.h>
#include <unistd.h>

#include "cause/decision.h"
#include "cause/safety.h"
#include "cli/cmd.h"
#include "conclude/conclude.h"
#include "sources/probed.h"
#include "steps/step_index.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/names.h"
#include "views/step_moment.h"

#define EVENTS_ALWAYS_READ 200000 /* in well under a second */

/* Reading a large run takes long. Only probed nodes need it, and those whose decision drd explain has found. A
 * read-only run can keep neither. */
static bool may_have_decision(const struct run *run, uint32_t process)
{
    uint64_t events = 0;
    for (size_t i = 0; i < run->processes; i++)
        events += run->process[i].events;
    if (events < EVENTS_ALWAYS_READ || access(store_path(run->store), W_OK) != 0)
        return true;
    const struct store_process *p = store_process_find(run->process, run->processes, process);
    return replay_frames_have_decision(run->store, process) || (p && probed_has_nodes(&(struct run){run->store, p, 1}));
}

static bool cause_read(struct conclusion *c, const struct run *run, uint32_t process)
{
    struct drd_error ignored = {0};
    if (!may_have_decision(run, process) || !conclusion_read(c, run, NULL, &ignored))
        return false;
    const bool has_decision = c->verdict.cause.rule_break || decision_is_probed(&c->verdict);
    if (has_decision && decision_witness(&c->verdict)->process == process)
        return true;
    conclusion_fini(c);
    return false;
}

static void text_make(const struct verdict *v, struct debugger_decision *decision)
{
    char *says = decision_sentence(v);
    const char *words = decision_place_words(v->place) ?: "the node decides here";
    snprintf(decision->text, sizeof decision->text, "%s: %.800s",
             v->cause.rule_break ? words : "the violation shows here", says);
    free(says);
}

/* The step of a probed decision may begin with a system call, such as the read of a message. It then has that name. */
static bool is_decision(struct verdict *v, struct store *s, const struct step_at *named)
{
    const struct raft_witness *at = decision_witness(v);
    struct step_at step;
    if (!named->part && at->sequence == named->sequence)
        return true;
    if (!decision_is_probed(v))
        return false;
    verdict_steps_read(v, s);
    return step_index_find(v->steps, at, &step) && step.sequence == named->sequence && step.part == named->part;
}

void replay_decision_aim(const struct run *run, const struct step_at *named, struct debugger_options *options,
                         struct debugger_decision *decision)
{
    struct conclusion c;
    if (!cause_read(&c, run, options->process))
        return;

    const bool is_cause = is_decision(&c.verdict, run->store, named);
    const struct excerpt_visit *at = &c.verdict.visit;
    if (is_cause && verdict_source(&c.verdict, run->store, NULL, &(struct drd_error){0}) && at->process) {
        decision->visit = (struct tracer_visit){at->anchor, at->anchor_pc, at->event, at->anchor_number};
        decision->place = c.verdict.frame[0];
        text_make(&c.verdict, decision);
        options->process = at->process;
        options->event = decision_witness(&c.verdict)->sequence;
        options->decision = decision;
    }
    conclusion_fini(&c);
}

static bool moment_aim(const struct step_moment *m, const struct step_view *v, struct debugger_decision *decision)
{
    struct replay_frame *frame = xcalloc(FRAMES_MAX, sizeof *frame);
    const bool is_found = step_moment_frames(m, v, frame, &decision->visit) && decision->visit.number;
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
    bool ok = step_view_open(&view, run, STEPS_AS_TEXT, e) && step_moment_read(&moment, &view, at, e);
    if (ok && moment.is_probed) {
        options->decision = decision;
        ok = moment_aim(&moment, &view, decision) ||
             error_set(e, DRD_EXIT_FATAL, "no replay came to this step; run drd replay to check the run");
    }
    step_moment_fini(&moment);
    step_view_close(&view);
    return ok;
}

void replay_decision_suggest(const struct run *run, uint32_t process)
{
    struct conclusion c;
    char event[RAFT_NODE_NAME + 32], word[4 * sizeof event];
    if (!cause_read(&c, run, process))
        return;
    verdict_steps_read(&c.verdict, run->store);
    verdict_stop_event(&c.verdict, decision_witness(&c.verdict), event, sizeof event);
    cmd_warn("the debugger stops at the start; to stop where Raft goes wrong, add --until %s",
             text_shell_word(event, word, sizeof word));
    conclusion_fini(&c);
}

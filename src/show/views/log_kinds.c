#include "views/log_kinds.h"

#include <fnmatch.h>

#include "steps/step_cause.h"

unsigned log_kinds_named(const char *pattern)
{
    unsigned kinds = fnmatch(pattern, "step", 0) ? 0 : LOG_KIND_STEP;
    kinds |= fnmatch(pattern, "output", 0) ? 0 : LOG_KIND_OUTPUT;
    for (int i = 0; i < DIFF_KINDS; i++)
        kinds |= fnmatch(pattern, diff_kind_names[i], 0) ? 0 : 1u << i;
    return kinds;
}

static unsigned sent_kinds(const struct step_message *m)
{
    switch (m->type) {
    case RAFT_CLIENT_RESULT: return LOG_KIND(RESULT);
    case RAFT_REQUEST_VOTE_RESULT: return LOG_KIND(MESSAGE) | (m->success ? 0 : LOG_KIND(REFUSAL));
    case RAFT_APPEND_ENTRIES_RESULT:
    case RAFT_INSTALL_SNAPSHOT_RESULT: return LOG_KIND(MESSAGE) | (m->success ? LOG_KIND(ACK) : LOG_KIND(REFUSAL));
    case RAFT_APPEND_ENTRIES: return LOG_KIND(MESSAGE) | (m->entries ? LOG_KIND(SEND) : 0);
    case RAFT_INSTALL_SNAPSHOT: return LOG_KIND(MESSAGE) | LOG_KIND(SEND) | LOG_KIND(SNAPSHOT);
    default: return LOG_KIND(MESSAGE);
    }
}

unsigned log_kinds_of(const struct raft_step *step)
{
    static const unsigned of_change[] = {
        [RAFT_VIEW_FOLLOWER] = LOG_KIND(FOLLOWER), [RAFT_VIEW_CANDIDATE] = LOG_KIND(CANDIDATE),
        [RAFT_VIEW_LEADER] = LOG_KIND(LEADER),     [RAFT_VIEW_VOTE] = LOG_KIND(VOTE),
        [RAFT_VIEW_COMMIT] = LOG_KIND(COMMIT),     [RAFT_VIEW_APPEND] = LOG_KIND(APPEND),
        [RAFT_VIEW_TRUNCATE] = LOG_KIND(TRUNCATE), [RAFT_VIEW_APPLY] = LOG_KIND(APPLY),
        [RAFT_VIEW_SNAPSHOT] = LOG_KIND(SNAPSHOT), [RAFT_VIEW_MEMBERS] = LOG_KIND(MEMBERS),
    };
    static const unsigned of_step[STEP_OTHER + 1] = {[STEP_MESSAGE] = LOG_KIND(MESSAGE),
                                                     [STEP_REQUEST] = LOG_KIND(REQUEST),
                                                     [STEP_START] = LOG_KIND(START),
                                                     [STEP_STOP] = LOG_KIND(EXIT)};
    unsigned kinds = LOG_KIND_STEP | of_step[step->kind];
    for (size_t i = 0; i < sizeof of_change / sizeof *of_change; i++)
        kinds |= step->changes & STEP_CHANGE(i) ? of_change[i] : 0;
    if (!*step->members && step->before.is_non_voter == step->after.is_non_voter) /* They are no news. */
        kinds &= ~LOG_KIND(MEMBERS);
    for (size_t i = 0; i < step->sents; i++)
        kinds |= sent_kinds(&step->sent[i]);
    if (step->after.term != step->before.term)
        kinds |= step->kind == STEP_START ? LOG_KIND(RECOVERED) : LOG_KIND(TERM);
    return kinds;
}

static uint64_t message_shape(const struct step_message *m)
{
    return map_pair_key(step_message_shape(m), m->type < RAFT_CLIENT_REQUEST ? map_text_key(m->peer) : 0);
}

uint64_t log_shape_of(const struct raft_step *step)
{
    const unsigned compacts = step->received.type ? 0 : step->changes & STEP_CHANGE(RAFT_VIEW_SNAPSHOT);
    const unsigned routine =
        compacts | STEP_CHANGE(RAFT_VIEW_APPEND) | STEP_CHANGE(RAFT_VIEW_COMMIT) | STEP_CHANGE(RAFT_VIEW_APPLY);
    if (step->changes & ~routine || step->kind == STEP_START || step->kind == STEP_STOP)
        return 0;

    /* Under load, batches make steps that differ by chance. So only the input, or else the first output, counts. */
    const bool is_by_output = !step->received.type && step->sents && !step->changes;
    const uint64_t part[] = {(uint64_t)step->node, step->kind, compacts, log_kinds_of(step) & LOG_KIND(REFUSAL),
                             message_shape(is_by_output ? step->sent : &step->received)};
    return map_key(part, sizeof part) | 1;
}

bool log_is_plain_receipt(const struct raft_step *step)
{
    const struct step_message *m = &step->received;
    const bool is_routine = m->type == RAFT_OTHER || (m->type == RAFT_APPEND_ENTRIES_RESULT && m->success);
    return is_routine && step->sender >= 0 && !step->changes && !step->sents;
}

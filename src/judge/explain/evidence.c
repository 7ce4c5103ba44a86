#include "explain/evidence.h"

static void evidence_reset(void *context, struct raft_model *model)
{
    (void)model;
    *(struct evidence *)context = (struct evidence){0};
}

static void evidence_see(void *context, const struct raft_observation *seen)
{
    struct evidence *evidence = context;
    const struct raft_fact *fact = seen->fact;
    if (seen->node < 0 || fact->again)
        return;

    if (fact->kind == RAFT_FACT_APPLY) {
        evidence->applies++;
        evidence->states += fact->entry.digest != 0;
    } else if (fact->kind == RAFT_FACT_SENT) {
        evidence->responses += fact->message->type == RAFT_CLIENT_RESULT;
    } else {
        evidence->writes += fact->written || fact->durable;
    }
}

struct raft_observer evidence_observer(struct evidence *evidence)
{
    return (struct raft_observer){evidence, evidence_reset, evidence_see};
}

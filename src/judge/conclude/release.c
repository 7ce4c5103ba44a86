/* Frees the parts that the analyses have added to a conclusion. */
#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "autopsy/report.h"
#include "cause/inside.h"
#include "checks/test_checks.h"
#include "clients/checked.h"
#include "clues/clues.h"
#include "conclude/failed_tests.h"
#include "conclude/reading.h"
#include "conclude/states.h"
#include "hang/hang.h"
#include "incident/incident.h"
#include "moment/last_steps.h"
#include "moment/observed.h"
#include "promise/promise.h"
#include "question/first_answer.h"
#include "requests/latency.h"
#include "stall/stall.h"
#include "steps/step_index.h"

static void verdict_fini(struct verdict *v)
{
    step_index_free(v->steps);
    free(v->proof);
    verdict_record_fini(v);
    for (size_t i = 0; i < v->others; i++)
        free(v->other[i].violation);
    free(v->possible);
    free(v->other_violation);
    free(v->other);
    first_answer_free(v->first_answer);
    checked_free(v->checked);
    promise_free(v->promise);
    free(v->refusals);
    free(v->exhaustion);
    states_free(v->states);
    clues_free(v->clues);
    test_checks_free(v->tests);
    stalls_free(v->stalls);
    last_steps_free(v->last_steps);
    hangs_free(v->hangs);
    account_free(v->account);
    inside_free(v->inside);
    autopsy_report_free(v->autopsy);
    excerpts_fini(&v->excerpts);
}

void conclusion_forget_judgement(struct conclusion *c)
{
    verdict_fini(&c->verdict);
    raft_model_destroy(c->model);
    raft_progress_fini(&c->progress);
    roles_fini(&c->roles);
    incidents_free(c->incidents);
    observed_free(c->requests[0]);
    observed_free(c->requests[1]);
    if (c->latencies)
        latencies_fini(c->latencies);
    free(c->latencies);

    struct conclusion begun = {.former = c->former, .failure = c->failure, .exit_status = c->exit_status};
    memcpy(begun.world_end, c->world_end, sizeof begun.world_end);
    *c = begun;
}

void conclusion_fini(struct conclusion *c)
{
    conclusion_forget_judgement(c);
    failure_fini(&c->failure);
    *c = (struct conclusion){};
}

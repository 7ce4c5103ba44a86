/* PASSING: what was different when the same command passed. */
#include "explain/account.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "diff/diff.h"
#include "diff/inputs.h"
#include "explain/conclusion.h"
#include "explain/differed.h"
#include "store/derived.h"
#include "store/passed.h"
#include "store/redact.h"
#include "store/refs.h"
#include "util/text.h"

#define INPUTS_SHOWN 2

/* The passing run and the failed run. */
struct pair {
    struct store *store; /* of the passing run, like the processes */
    struct store_process *process;
    size_t count;
    struct inputs *inputs;
    struct incidents *incidents; /* of the passing run */
    struct observed *requests;   /* likewise */
    struct diff_run run[2];      /* [0] passed */
    bool is_read[2];
    bool diverges_at_first_election;
};

static bool pair_open(struct pair *p, const char *path, const struct account *a, const struct conclusion_run *run)
{
    *p = (struct pair){.store = store_open(path, STORE_READ, NULL)};
    if (!p->store || !store_has(p->store, STORE_STREAMS) || !store_processes(p->store, &p->process, &p->count, NULL))
        return false;

    struct inputs_run both[2] = {{.store = p->store, .process = p->process, .processes = p->count},
                                 {.store = run->store, .process = run->process, .processes = run->processes}};
    /* Other last words, such as a line of a log, may be older than the failure. */
    if (a->item && account_is_telling(a)) {
        both[1].last_process = a->item->process;
        both[1].last_sequence = a->item->event;
    }
    p->inputs = inputs_create(both, NULL);
    p->requests = observed_create(p->store, p->process, p->count, &(struct flow_at){0});
    if (p->inputs)
        p->incidents = incidents_read(p->store, p->process, p->count, NULL, true, &p->requests->listener);
    return p->inputs != NULL;
}

static void pair_close(struct pair *p)
{
    for (int i = 0; i < 2; i++) {
        if (p->is_read[i])
            diff_run_fini(&p->run[i]);
    }
    inputs_destroy(p->inputs);
    observed_free(p->requests);
    incidents_free(p->incidents);
    store_processes_free(p->process, p->count);
    store_close(p->store);
}

/* ns after the run's beginning at which the failure was told. */
static uint64_t failure_time(const struct account *a, const struct conclusion_run *run)
{
    uint64_t begin = store_processes_begin(run->process, run->processes), time = 0;
    bool is_found = a->item && stream_time(run->store, a->item->process, a->item->event, &time, NULL);
    return is_found && time > begin ? time - begin : UINT64_MAX;
}

static void describe_side(const struct diff *d, int side, char *out, size_t size)
{
    char words[320];
    diff_first_words(d, side, words, sizeof words);
    snprintf(out, size, "%.40s %.270s", d->run[side]->node[d->first.event[side]->node].name, words);
}

static void describe_first(const struct diff *d, struct differed *out)
{
    const struct diff_event *const *event = d->first.event;
    char words[2][320];
    for (int side = 0; side < 2; side++) {
        if (event[side])
            describe_side(d, side, words[side], sizeof words[side]);
    }
    if (!event[1]) {
        snprintf(out->text, sizeof out->text, "only in the passing run, %s", words[0]);
        return;
    }
    if (event[0])
        snprintf(out->text, sizeof out->text, "%s (in the passing run, %s)", words[1], words[0]);
    else
        snprintf(out->text, sizeof out->text, "%s (not in the passing run)", words[1]);
    diff_run_event_name(d->run[1], event[1], event[1]->sequence, out->event, sizeof out->event);
}

/* The first difference between the Raft events, as drd diff finds it, if it comes before `failure`. */
static void compare_raft(struct pair *p, const struct conclusion_run *run, uint64_t failure, struct differed *out)
{
    const struct diff_options options = {.nodes = 0};
    char problem[300];
    if (derived_any(run->store))
        conclusion_prepare(&(struct conclusion_run){.store = p->store, .process = p->process, .processes = p->count});
    p->is_read[0] = diff_run_read(&p->run[0], p->store, p->process, p->count, NULL, NULL);
    p->is_read[1] = p->is_read[0] && diff_run_read(&p->run[1], run->store, run->process, run->processes, NULL, NULL);
    if (!p->is_read[1] || diff_check(&p->run[0], &p->run[1], false, problem, sizeof problem) != DIFF_COMPARABLE)
        return;

    struct diff d;
    diff_init(&d, &p->run[0], &p->run[1], &options);
    const struct diff_event *event = d.first.event[1];
    const uint64_t time = event ? event->time * UINT64_C(100000) : 0; /* diff counts in 0.1 ms */
    p->diverges_at_first_election = d.first.is_first_election;
    if (d.first.any && !d.first.is_hidden && !d.first.is_first_election && time <= failure)
        describe_first(&d, out);
    diff_fini(&d);
}

static bool is_as_likely(const struct inputs_difference *best, const struct inputs_difference *other)
{
    return other->rank == best->rank && other->rank <= INPUTS_ENVIRONMENT;
}

/* The best difference between the inputs, if its rank is `worst` or better. A second setting is named too, since DRD
 * cannot know which of the two mattered. */
static void compare_inputs(const struct inputs *inputs, enum inputs_rank worst, struct differed *out)
{
    static const char *const names[2] = {"the passing run", NULL};
    const struct inputs_difference *d;
    for (size_t i = 0; i < INPUTS_SHOWN && (d = inputs_difference(inputs, i)) && d->rank <= worst; i++) {
        const size_t used = strlen(out->text);
        char text[INPUTS_TEXT];
        inputs_text(d, names, text, sizeof text);
        if (i && (!is_as_likely(inputs_difference(inputs, 0), d) || used + strlen(text) + 2 >= sizeof out->text))
            return;
        if (!i && d->kind != INPUTS_DREW)
            text_copy(d->event[1], out->event, sizeof out->event);
        text_copy(i ? "; " : "", out->text + used, sizeof out->text - used);
        text_copy(text, out->text + strlen(out->text), sizeof out->text - strlen(out->text));
    }
}

/* Causes come before their effects: faults and settings first, then what the nodes did, and randomness last. */
static void compare_all(const struct account *a, const struct conclusion *c, const struct conclusion_run *run,
                        struct pair *p, const struct observed *failed, struct differed *d)
{
    const struct observed *passed = failed && p->incidents ? observed_finish(p->requests, p->incidents) : NULL;
    if (passed)
        differed_outside(failed, passed, d);
    if (!*d->text)
        compare_inputs(p->inputs, INPUTS_PRESENCE, d);
    if (!*d->text && passed)
        differed_missing(failed, passed, d);
    if (!*d->text)
        compare_inputs(p->inputs, INPUTS_ENVIRONMENT, d);
    if (!*d->text && passed)
        differed_inside(failed, passed, d);
    if (!*d->text && c->model->nodes)
        compare_raft(p, run, failure_time(a, run), d);
    if (!*d->text && passed)
        differed_answers(failed, passed, p->inputs, d);
    if (!*d->text)
        compare_inputs(p->inputs, INPUTS_INDIRECT, d);

    if (!*d->text && p->diverges_at_first_election)
        text_copy("no input differed; the runs diverge randomly at the first election", d->text, sizeof d->text);

    /* Holds are a difference too. */
    const struct inputs_difference *rest;
    for (size_t i = 0; !*d->text && !a->holds.count && (rest = inputs_difference(p->inputs, i)); i++) {
        if (rest->kind == INPUTS_DREW)
            text_copy("only random numbers differed from the passing run", d->text, sizeof d->text);
    }
}

void account_compare(struct account *a, const struct conclusion *c, const struct conclusion_run *run,
                     const struct observed *o)
{
    char path[PATH_MAX], id[REFS_ID + 1];
    struct pair p;
    if (!a->command[0] || !store_has(run->store, STORE_STREAMS) ||
        !passed_find(a->command, store_path(run->store), path))
        return;
    if (pair_open(&p, path, a, run)) {
        struct differed d = {.text = ""};
        compare_all(a, c, run, &p, o, &d);
        inputs_hide_secrets(p.inputs, d.text, sizeof d.text);
        text_copy(refs_name(path, id), a->passing.run, sizeof a->passing.run);
        text_copy(d.text, a->passing.text, sizeof a->passing.text);
        text_copy(d.event, a->passing.event, sizeof a->passing.event);
        a->passing.is_before = *d.text != '\0';
        account_add_timeline(a, run, p.incidents);
    }
    pair_close(&p);
}

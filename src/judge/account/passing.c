/* PASSING: what was different when the same command passed. */
#include "account/account.h"

#include <string.h>
#include <sys/stat.h>

#include "account/differed.h"
#include "diff/inputs.h"
#include "store/passed.h"
#include "store/redact.h"
#include "store/refs.h"
#include "util/text.h"
#include "verdict/conclusion.h"

#define INPUTS_SHOWN 2

/* The passing run and the failed run. */
struct pair {
    const struct run *run; /* that passed */
    struct inputs *inputs;
    struct incidents *incidents; /* of the passing run */
    struct observed *requests;   /* likewise */
};

static bool pair_open(struct pair *p, const char *path, const struct account *a, const struct run *run)
{
    *p = (struct pair){.run = run_open(path, NULL)};
    if (!p->run || !store_has(p->run->store, STORE_STREAMS))
        return false;

    struct inputs_run both[2] = {{.run = p->run}, {.run = run}};
    /* Other last words, such as a line of a log, may be older than the failure. */
    if (a->item && account_is_telling(a)) {
        both[1].last_process = a->item->process;
        both[1].last_sequence = a->item->event;
    }
    p->inputs = inputs_create(both, NULL);
    p->requests = observed_create(p->run->process, p->run->processes, &(struct flow_at){0});
    if (p->inputs)
        p->incidents = incidents_read(p->run, NULL, true, &p->requests->listener);
    return p->inputs != NULL;
}

static void pair_close(struct pair *p)
{
    inputs_destroy(p->inputs);
    observed_free(p->requests);
    incidents_free(p->incidents);
    run_close(&p->run);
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
        text_appendf(out->text, sizeof out->text, "%s%s", i ? "; " : "", text);
    }
}

/* Causes come before their effects: faults and settings first, then what the nodes did, and randomness last. */
static void compare_all(const struct account *a, struct pair *p, const struct observed *failed, struct differed *d)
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
    if (account_has_cause(a)) /* Each run has its own leaders and answers. */
        return;
    if (!*d->text && passed)
        differed_answers(failed, passed, p->inputs, d);
    if (!*d->text)
        compare_inputs(p->inputs, INPUTS_INDIRECT, d);

    /* Holds are a difference too. */
    const struct inputs_difference *rest;
    for (size_t i = 0; !*d->text && !a->holds.count && (rest = inputs_difference(p->inputs, i)); i++) {
        if (rest->kind == INPUTS_DREW)
            text_copy("only random numbers differed from the passing run", d->text, sizeof d->text);
    }
}

void account_compare(struct account *a, const struct run *run, const struct observed *o)
{
    char path[PATH_MAX], id[REFS_ID + 1];
    struct pair p;
    if (!a->command[0] || !store_has(run->store, STORE_STREAMS) ||
        !passed_find(a->command, store_path(run->store), path))
        return;
    if (pair_open(&p, path, a, run)) {
        struct differed d = {.text = ""};
        compare_all(a, &p, o, &d);
        inputs_hide_secrets(p.inputs, d.text, sizeof d.text);
        text_copy(refs_name(path, id), a->passing.run, sizeof a->passing.run);
        text_copy(d.text, a->passing.text, sizeof a->passing.text);
        text_copy(d.event, a->passing.event, sizeof a->passing.event);
        a->passing.is_before = *d.text != '\0';
        account_add_timeline(a, run, p.incidents);
    }
    pair_close(&p);
}

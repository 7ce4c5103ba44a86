/* The test that was running when its process ended: it hung, or crashed, or left. */
#include "failure/internal.h"

#include <string.h>

#define WEIGHT_BEGUN 25 /* its name, and nothing more */

/* A runner tells which test begins, and how it ended: what is left in the end was running then. */
void begun_see(struct said *w, struct voice *v, unsigned action, const struct match *m)
{
    char test[sizeof v->begun] = "";
    if (m->test.at)
        found_text(test, sizeof test, m->test.at, m->test.length);
    bool has_ended = (action & (DO_PASS | DO_FAIL)) && !strcmp(test, v->begun);
    if (has_ended || ((action & DO_LEAVE) && !(action & (DO_PASS | DO_FAIL))))
        v->begun[0] = '\0';
    if (!(action & DO_START))
        return;
    memcpy(v->begun, test, sizeof v->begun);
    v->begun_at = w->order;
}

/* munit ends the line with a test's name only after the test, so the test's own words were read before it. */
static void orphans_name(struct said *w, const char *test)
{
    for (struct said_failure *f = w->found; f < w->found + w->founds; f++) {
        if (f->weight && f->item.process == w->from.process && !*f->item.test)
            found_text(f->item.test, sizeof f->item.test, test, strlen(test));
    }
}

void begun_find(struct said *w, struct said_failure *last)
{
    const struct voice *v = NULL;
    for (size_t i = 0; i < w->voices; i++) {
        if (w->voice[i].begun[0] && (!v || w->voice[i].begun_at > v->begun_at))
            v = &w->voice[i];
    }
    if (!v)
        return;
    struct said_failure f = {.weight = WEIGHT_BEGUN, .time = w->from.time, .is_begun = true};
    f.item.kind = FAILURE_RUNNER;
    f.item.process = w->from.process;
    f.item.event = w->from.event;
    memcpy(f.item.test, v->begun, sizeof f.item.test);
    found_keep(w, &f);
    if (last && last->order > v->begun_at)
        memcpy(last->item.test, v->begun, sizeof last->item.test);
    if (v->munit.is_open)
        orphans_name(w, v->begun);
}

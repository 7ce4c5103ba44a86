/* Runs with one fingerprint, which of them are known, and what is to be told first. */
#include "triage/triage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conclude/reproduce.h"
#include "triage/history.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

/* --- groups --- */

/* By fingerprint, then by start; runs without one at the end. */
static int by_fingerprint(const void *a, const void *b)
{
    const struct triage_run *x = *(struct triage_run *const *)a, *y = *(struct triage_run *const *)b;
    int order = !*x->result.fingerprint - !*y->result.fingerprint;
    order = order ? order : strcmp(x->result.fingerprint, y->result.fingerprint);
    order = order ? order : strcmp(x->result.started, y->result.started);
    return order ? order : strcmp(x->path, y->path);
}

/* The worst kind, and of that the run with the fewest events. */
static struct triage_run *least_of(const struct triage_group *g)
{
    struct triage_run *least = g->run[0];
    for (size_t i = 1; i < g->runs; i++) {
        const struct triage_result *r = &g->run[i]->result, *l = &least->result;
        if (r->kind < l->kind || (r->kind == l->kind && r->events < l->events))
            least = g->run[i];
    }
    return least;
}

enum triage_kind triage_group_kind(const struct triage_group *g)
{
    return g->least->result.kind;
}

bool triage_is_failure(const struct triage *t, const struct triage_group *g)
{
    enum triage_kind kind = triage_group_kind(g);
    return triage_kinds[kind].failure || (t->strict && kind == TRIAGE_RULE);
}

/* New failures first, then known ones, then rules; the worse and the larger first. */
int triage_by_importance(const void *a, const void *b)
{
    const struct triage_group *x = a, *y = b;
    enum triage_kind kx = triage_group_kind(x), ky = triage_group_kind(y);
    int order = triage_kinds[ky].failure - triage_kinds[kx].failure;
    order = order ? order : x->known - y->known;
    order = order ? order : (int)kx - (int)ky;
    order = order ? order : NUMBER_ORDER(y->runs, x->runs);
    return order ? order : strcmp(x->run[0]->result.fingerprint, y->run[0]->result.fingerprint);
}

static void group_add(struct triage *t, struct triage_run **run, size_t count)
{
    struct triage_group *g = ARRAY_ADD(t->group, t->groups);
    *g = (struct triage_group){.run = xmemdup(run, count * sizeof *run), .runs = count};
    g->least = least_of(g);
}

static void group_all(struct triage *t, struct triage_run **all, size_t count)
{
    qsort(all, count, sizeof *all, by_fingerprint);
    for (size_t i = 0, n; i < count && *all[i]->result.fingerprint; i += n) {
        for (n = 1; i + n < count && !strcmp(all[i]->result.fingerprint, all[i + n]->result.fingerprint); n++) {
        }
        group_add(t, all + i, n);
    }
}

/* --- flaky: one test of one commit, red and green --- */

static bool same_test(const struct triage_result *a, const struct triage_result *b)
{
    return !strcmp(a->command, b->command) && !strcmp(a->commit, b->commit);
}

static int by_test(const void *a, const void *b)
{
    const struct triage_run *x = *(struct triage_run *const *)a, *y = *(struct triage_run *const *)b;
    int order = strcmp(x->result.command, y->result.command);
    order = order ? order : strcmp(x->result.commit, y->result.commit);
    return order ? order : x->result.red - y->result.red;
}

static bool is_green(const struct triage_result *r)
{
    return !r->red && run_outcome_of(r->kind) == RUN_PASSED;
}

static int by_group_fingerprint(const void *fingerprint, const void *group)
{
    return strcmp(fingerprint, ((const struct triage_group *)group)->least->result.fingerprint);
}

/* The groups are still in the order of their fingerprints. */
static void mark_group(struct triage *t, const struct triage_run *run)
{
    struct triage_group *g =
        t->groups ? bsearch(run->result.fingerprint, t->group, t->groups, sizeof *g, by_group_fingerprint) : NULL;
    if (g)
        g->flaky = true;
}

static void mark_flaky(struct triage *t, struct triage_run **all, size_t count)
{
    qsort(all, count, sizeof *all, by_test);
    for (size_t i = 0, n; i < count; i += n) {
        bool green = false;
        for (n = 0; i + n < count && same_test(&all[i]->result, &all[i + n]->result); n++)
            green |= is_green(&all[i + n]->result);
        for (size_t k = 0; green && *all[i]->result.command && k < n; k++)
            if (triage_kinds[all[i + k]->result.kind].failure)
                mark_group(t, all[i + k]);
    }
}

void triage_group_all(struct triage *t)
{
    struct triage_run **all = NULL;
    size_t count = 0;
    for (size_t i = 0; i < t->runs; i++) {
        const struct triage_result *r = &t->run[i].result;
        t->count[r->kind]++;
        t->unseen += r->kind == TRIAGE_HEALTHY && !r->judged && !r->is_receipt;
        *ARRAY_ADD(all, count) = &t->run[i];
        for (size_t k = 0; k < t->run[i].others; k++)
            *ARRAY_ADD(all, count) = &t->run[i].other[k];
    }
    if (!count)
        return;

    group_all(t, all, count);
    mark_flaky(t, all, count);
    history_commits_find(t);
    free(all);
    if (t->groups)
        qsort(t->group, t->groups, sizeof *t->group, triage_by_importance);
}

size_t triage_new(const struct triage *t)
{
    size_t count = 0;
    for (size_t i = 0; i < t->groups; i++)
        count += triage_is_failure(t, &t->group[i]) && !t->group[i].known;
    return count;
}

bool triage_is_unacceptable(const struct triage_result *r)
{
    return run_outcome_of(r->kind) == RUN_UNCHECKED && !completion_is_left_out(r->completion);
}

bool triage_is_undecided(const struct triage_group *g)
{
    return triage_group_kind(g) == TRIAGE_POSSIBLE && !g->known;
}

int triage_exit(const struct triage *t)
{
    if (triage_new(t))
        return DRD_EXIT_DIFFERS;
    for (size_t i = 0; i < t->groups; i++) {
        if (triage_is_undecided(&t->group[i]))
            return DRD_EXIT_CANNOT;
    }
    for (size_t i = 0; i < t->runs; i++) {
        const struct triage_result *r = &t->run[i].result;
        if (r->kind == TRIAGE_POSSIBLE ? r->has_error : triage_is_unacceptable(r))
            return DRD_EXIT_CANNOT;
    }
    return DRD_EXIT_OK;
}

/* --- words that all outputs share --- */

void triage_reproduce(const struct triage_run *r, char *out, size_t size)
{
    FILE *f = fmemopen(out, size, "w");
    if (!f)
        return;
    fputs(r->result.is_autopsy ? "drd explain " : "drd replay ", f);
    text_shell(r->name, f);
    if (*r->result.event) {
        /* The event names the process. It may hold several nodes, such as "test#1/a". */
        const char *at = strrchr(r->result.event, '@');
        char process[sizeof r->result.event];
        snprintf(process, sizeof process, "%.*s", at ? (int)(at - r->result.event) : 0, r->result.event);
        fputs(" --node ", f);
        text_shell(at ? process : r->result.node, f);
        fputs(" --until ", f);
        text_shell(r->result.event, f);
        fputs(" --gdb", f);
    }
    fclose(f);
    out[size - 1] = '\0';
}

void triage_reproduce_briefly(const struct triage_run *r, char *out, size_t size)
{
    char run[PATH_MAX], event[2 * sizeof r->result.event];
    if (!reproduce_can_stop_at(r->path, r->result.event))
        snprintf(out, size, "drd explain %s", text_shell_word(r->name, run, sizeof run));
    else if (*r->result.shown.event)
        snprintf(out, size, "drd replay %s --until %s --gdb", text_shell_word(r->name, run, sizeof run),
                 text_shell_word(r->result.shown.event, event, sizeof event));
    else
        triage_reproduce(r, out, size);
}

void triage_share(const struct triage *t, const struct triage_group *g, char *out, size_t size)
{
    snprintf(out, size, "%zu of %zu run%s", g->runs, t->runs, text_plural(t->runs));
}

const char *triage_state(const struct triage *t, const struct triage_group *g)
{
    if (triage_group_kind(g) == TRIAGE_POSSIBLE)
        return g->known ? "known" : "possible";
    if (!triage_is_failure(t, g))
        return "rule";
    if (g->rate.is_worse)
        return "worse";
    return g->known ? "known" : "new";
}

void triage_history_put(const struct triage *t, const struct triage_group *g, triage_row_put *put, FILE *out)
{
    char *commits = history_commits_text(g);
    char *changes = history_changes_command(g);
    char *rate = history_rate_text(t, g);
    if (*commits)
        put("Commits", commits, out);
    if (*changes)
        put("Changes", changes, out);
    if (*rate)
        put("Rate", rate, out);
    if (g->similar)
        put("Similar", g->similar, out);
    free(commits);
    free(changes);
    free(rate);
}

const char *triage_group_proof(const struct triage_group *g)
{
    for (size_t i = 0; i < g->runs; i++)
        if (*g->run[i]->result.proof)
            return g->run[i]->result.proof;
    return "";
}

bool triage_test_is_first(const struct triage_group *g, size_t run)
{
    const char *test = g->run[run]->result.test;
    for (size_t i = 0; i < run; i++) {
        if (!strcmp(g->run[i]->result.test, test))
            return false;
    }
    return *test != '\0';
}

const char *triage_also(const char **rest, char *line, size_t size)
{
    const size_t length = strcspn(*rest, "\n");
    if (!**rest)
        return NULL;
    snprintf(line, size, "%.*s", (int)length, *rest);
    *rest += length + ((*rest)[length] == '\n');
    return line;
}

#include "triage/history.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "store/commit.h"
#include "triage/known.h"
#include "util/alloc.h"
#include "util/git.h"
#include "util/map_index.h"
#include "util/text.h"

/* Older runs say little about the present rate, and the exact test gets slow. */
#define SAMPLES_MOST 1000
#define COMMAND_DIGITS 12 /* of a commit: more than the id of a run has */

/* Some runs, in the order of their start. */
struct timeline {
    const struct triage_run **run;
    size_t runs;
};

static int by_start(const void *a, const void *b)
{
    const struct triage_run *const *x = a;
    const struct triage_run *const *y = b;
    const int order = strcmp((*x)->result.started, (*y)->result.started);
    return order ? order : strcmp((*x)->path, (*y)->path);
}

/* An unchecked run shows neither a failure nor its absence, so it is left out. */
static struct timeline timeline_make(const struct triage *t)
{
    const size_t size = sizeof(const struct triage_run *);
    struct timeline all = {xcalloc(t->runs + 1, size), 0};
    for (const struct triage_run *r = t->run; r < t->run + t->runs; r++) {
        if (run_outcome_of(r->result.kind) != RUN_UNCHECKED)
            all.run[all.runs++] = r;
    }
    qsort(all.run, all.runs, size, by_start);
    return all;
}

/* ---- commits ---- */

struct commit_list {
    const char **name;
    size_t count;
    struct map index;
};

/* Returns `count` if the list lacks the commit. */
static size_t commit_index(const struct commit_list *all, const char *name)
{
    return MIN(map_get_index(&all->index, map_text_key(name)), all->count);
}

static struct triage_commits commits_of(const struct commit_list *all, const struct triage_group *g)
{
    struct triage_commits found = {0};
    bool *shows = xcalloc(all->count + 1, sizeof *shows);
    for (size_t i = 0; i < g->runs; i++)
        shows[commit_index(all, g->run[i]->result.commit)] = true;

    size_t absent = 0;
    for (size_t i = 0; i < all->count; i++) {
        if (!shows[i]) {
            absent++;
            continue;
        }
        if (absent) {
            found.absent_before = absent;
            found.appeared = all->name[i];
        }
        absent = 0;
        found.first = found.first ?: all->name[i];
        found.last = all->name[i];
    }
    found.absent_after = found.last ? absent : 0;
    free(shows);
    return found;
}

static bool commit_shows(const char *commit, const struct triage_group *g)
{
    for (size_t i = 0; i < g->runs; i++) {
        if (text_is(g->run[i]->result.commit, commit))
            return true;
    }
    return false;
}

/* Another command may not have run the test. drd diff looks only at a run's first failure, in a replay. */
static void last_good_find(const struct timeline *all, const struct commit_list *commits, struct triage_group *g)
{
    struct triage_commits *c = &g->commits;
    for (size_t i = 0; c->appeared && !c->bad && i < g->runs; i++) {
        const struct triage_result *r = &g->run[i]->result;
        if (text_is(r->commit, c->appeared) && !r->is_other && !r->is_autopsy && triage_kinds[r->kind].failure)
            c->bad = g->run[i];
    }
    if (!c->bad)
        return;

    const size_t appeared = commit_index(commits, c->appeared);
    for (size_t i = all->runs; i > 0 && !c->good; i--) {
        const struct triage_result *r = &all->run[i - 1]->result;
        const bool is_comparable = git_is_hash(r->commit) && text_is(r->command, c->bad->result.command);
        if (is_comparable && commit_index(commits, r->commit) < appeared && !commit_shows(r->commit, g))
            c->good = r->commit;
    }
}

void history_commits_find(struct triage *t)
{
    const struct timeline all = timeline_make(t);
    struct commit_list commits = {0};
    for (size_t i = 0; i < all.runs; i++) {
        const char *name = all.run[i]->result.commit;
        if (*name && commit_index(&commits, name) == commits.count) {
            map_put_index(&commits.index, map_text_key(name), commits.count);
            *ARRAY_ADD(commits.name, commits.count) = name;
        }
    }
    for (struct triage_group *g = t->group; g < t->group + t->groups; g++) {
        g->commits = commits_of(&commits, g);
        last_good_find(&all, &commits, g);
    }
    free(commits.name);
    map_fini(&commits.index);
    free(all.run);
}

static void absence_print(size_t count, const char *where, const char *commit, FILE *out)
{
    char name[COMMIT_SIZE];
    if (count == 1)
        fprintf(out, "; not seen in the commit %s %s", where, commit_short(commit, name));
    else if (count)
        fprintf(out, "; not seen in the %zu commits %s %s", count, where, commit_short(commit, name));
}

char *history_commits_text(const struct triage_group *g)
{
    const struct triage_commits *c = &g->commits;
    if (!c->first)
        return xstrdup("");

    char first[COMMIT_SIZE];
    char last[COMMIT_SIZE];
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fprintf(out, "first %s, last %s", commit_short(c->first, first), commit_short(c->last, last));
    absence_print(c->absent_before, "before", c->appeared, out);
    absence_print(c->absent_after, "after", c->last, out);
    fclose(out);
    return text;
}

char *history_changes_command(const struct triage_group *g)
{
    char run[2 * PATH_MAX];
    if (!g->commits.good)
        return xstrdup("");
    return xasprintf("drd diff %.*s %s", COMMAND_DIGITS, g->commits.good,
                     text_shell_word(g->commits.bad->name, run, sizeof run));
}

/* ---- rates ---- */

static bool group_has_command(const struct triage_group *g, const char *command)
{
    for (size_t i = 0; i < g->runs; i++) {
        if (text_is(g->run[i]->result.command, command))
            return true;
    }
    return false;
}

static bool run_shows(const struct triage_run *run, const struct triage_group *g)
{
    const char *fingerprint = g->least->result.fingerprint;
    for (size_t i = 0; i < run->others; i++) {
        if (text_is(run->other[i].result.fingerprint, fingerprint))
            return true;
    }
    return text_is(run->result.fingerprint, fingerprint);
}

/* The latest runs that could have shown the failure, and that were kept whatever their outcome was. */
static struct timeline samples_find(const struct triage *t, const struct triage_group *g)
{
    struct timeline all = timeline_make(t);
    size_t kept = 0;
    for (size_t i = 0; i < all.runs; i++) {
        const struct triage_result *r = &all.run[i]->result;
        if (r->is_sample && group_has_command(g, r->command))
            all.run[kept++] = all.run[i];
    }

    const size_t dropped = kept > SAMPLES_MOST ? kept - SAMPLES_MOST : 0;
    all.runs = kept - dropped;
    memmove(all.run, all.run + dropped, all.runs * sizeof(const struct triage_run *));
    return all;
}

/* Whether the program may have changed just before this run. */
static bool may_begin_change(const struct timeline *samples, size_t i)
{
    const char *commit = samples->run[i]->result.commit;
    return !i || !*commit || !text_is(commit, samples->run[i - 1]->result.commit);
}

/* Any commit may have made the failure more frequent, and the runs before it would hide that. So the runs since each
 * commit get a test of their own. */
void history_rate_check(const struct triage *t, struct triage_group *g, const struct known_note *line)
{
    assert(line->accepted.runs);
    const struct timeline samples = samples_find(t, g);
    size_t tests = 0;
    for (size_t i = 0; i < samples.runs; i++)
        tests += may_begin_change(&samples, i);

    struct triage_rate *rate = &g->rate;
    *rate = (struct triage_rate){.line = line->number, .accepted = line->accepted};
    for (size_t i = samples.runs; i > 0 && !rate->is_worse; i--) {
        const struct triage_run *run = samples.run[i - 1];
        rate->seen.runs++;
        rate->seen.failed += run_shows(run, g);
        rate->is_worse = may_begin_change(&samples, i - 1) && known_is_exceeded(line, rate->seen, tests);
        rate->since = rate->is_worse && *run->result.commit ? run->result.commit : NULL;
    }
    free(samples.run);
}

char *history_rate_text(const struct triage *t, const struct triage_group *g)
{
    const struct triage_rate *rate = &g->rate;
    if (!rate->accepted.runs)
        return xstrdup("");
    if (!rate->seen.failed)
        return xasprintf("not compared with %s:%u: these runs were kept because they failed", t->baseline, rate->line);

    char commit[COMMIT_SIZE];
    return xasprintf("%u of %u run%s%s%s; %s:%u accepts %u of %u", rate->seen.failed, rate->seen.runs,
                     text_plural(rate->seen.runs), rate->since ? " since " : "",
                     rate->since ? commit_short(rate->since, commit) : "", t->baseline, rate->line,
                     rate->accepted.failed, rate->accepted.runs);
}

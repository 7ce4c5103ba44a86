#include "explore/search.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>
#include <xxhash.h>

#include "explore/limit.h"
#include "explore/passing.h"
#include "explore/search_plan.h"
#include "protocol/protocol.h"
#include "store/tags.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/monotonic.h"
#include "util/processors.h"
#include "util/text.h"
#include "util/textfile.h"
#include "verdict/conclusion.h"

#define HOPELESS 3 /* runs that cannot even be judged, before any that can: it is not chance */
#define REPLAYED_EVERY 8 /* of the runs of a familiar failure, in case its message also hides a deadlock */
#define LOOK_MS 100 /* how soon the end of a search is noticed */

/* ---- the fold ---- */

static struct search_group *group_find(const struct search *s, const char *fingerprint)
{
    for (size_t i = 0; i < s->groups; i++)
        if (!strcmp(s->group[i].first.fingerprint, fingerprint))
            return &s->group[i];
    return NULL;
}

bool search_has_seen(const struct search *s, const char *fingerprint)
{
    return group_find(s, fingerprint);
}

const char *search_fingerprint_value(const struct search_case *c)
{
    const char *colon = strchr(c->fingerprint, ':');
    return colon ? colon + 1 : c->fingerprint;
}

static struct search_group *group_of(struct search *s, const struct search_case *c)
{
    struct search_group *g = group_find(s, c->fingerprint);
    if (g)
        return g;
    g = ARRAY_ADD(s->group, s->groups);
    *g = (struct search_group){.first = *c, .least = *c};
    g->first.plan = NULL;
    return g;
}

void search_case_fini(struct search_case *c)
{
    free(c->plan);
    free(c->fresh);
    free(c->opening);
    free(c->action);
    free(c->exposure);
    free(c->played);
    c->action = NULL;
    c->exposure = NULL;
    c->played = NULL;
    c->actions = c->exposures = 0;
    c->opening = NULL;
    c->openings = 0;
    c->plan = NULL;
    c->fresh = NULL;
    c->fresh_count = 0;
}

/* The first of its kind, and no worse kind was there: the group is told by it. What broke a rule without harm may do harm later. */
static bool leads(const struct search *s, const struct search_case *c)
{
    const struct search_group *g = group_find(s, c->fingerprint);
    return !g || !g->count || c->kind < g->first.kind;
}

bool search_is_known(const struct search *s, const char *fingerprint, const char *aliases)
{
    return known_covers(s->options.known, fingerprint, aliases);
}

size_t search_groups_named(const struct search *s, const char *fingerprint, const struct search_group **first)
{
    size_t count = 0;
    for (size_t i = s->groups; i-- > 0;) {
        const struct search_case *c = &s->group[i].first;
        if (text_is(c->fingerprint, fingerprint) || known_is_alias(fingerprint, c->aliases)) {
            *first = &s->group[i];
            count++;
        }
    }
    return count;
}

/* Replays may rename a failure, and then its earlier name is an alias. All hangs at the limit have one earlier name.
 * Such runs are replayed for as long as they may be kept, or if their replays have given different names. */
static bool is_familiar(void *context, const char *fingerprint, bool is_overdue)
{
    const struct search *s = context;
    const struct search_options *o = &s->options;
    const struct search_group *same = group_find(s, fingerprint);
    const struct search_group *g = NULL;
    if (search_is_known(s, fingerprint, "") || (same && same->known))
        return true;
    if (search_groups_named(s, fingerprint, &g) != 1 || g->count % REPLAYED_EVERY == 0)
        return false;
    if (same && !is_overdue)
        return true;

    const bool needs_each_name = o->has_range || o->shards || o->keep_all || g->known;
    const bool doubts_limit = is_overdue && !s->longest_pass; /* Only a deadlock counts then (limit.c). */
    return g->count > SEARCH_KEPT && !needs_each_name && !doubts_limit;
}

/* The plan of a group's first and least cases is theirs. */
static void group_take(struct search *s, struct search_case *c)
{
    struct search_group *g = group_of(s, c);
    bool lead = leads(s, c);
    g->known = (g->known || !g->count) && search_is_known(s, c->fingerprint, c->aliases);
    g->count++;
    if (lead) {
        free(g->first.plan);
        g->first = g->least = *c;
        g->first.plan = c->plan ? xstrdup(c->plan) : NULL;
        g->least.plan = NULL;
    } else if (c->kind < g->least.kind || (c->kind == g->least.kind && c->events < g->least.events)) {
        g->least = *c;
        g->least.plan = NULL;
    }
    g->first.fresh = g->least.fresh = NULL;
    g->first.opening = g->least.opening = NULL;
    g->first.action = g->least.action = NULL;
    g->first.exposure = g->least.exposure = NULL;
    g->first.played = g->least.played = NULL;
    if (*c->run && lead)
        memmove(g->run[1], g->run[0], (SEARCH_KEPT - 1) * sizeof g->run[0]);
    if (*c->run && (lead || g->kept < SEARCH_KEPT))
        memcpy(g->run[lead ? 0 : g->kept], c->run, sizeof c->run);
    g->kept += *c->run && g->kept < SEARCH_KEPT;
    if (*c->run && !*g->tag)
        snprintf(g->tag, sizeof g->tag, "explore-%s", search_fingerprint_value(c));
}

void search_take(struct search *s, struct search_case *c)
{
    const uint64_t runs = go_batch_learn(s, c);
    if (!runs) {
        s->started -= c->trials;
        search_case_fini(c);
        return;
    }

    if (*c->fingerprint)
        group_take(s, c);
    if (c->has_error && !s->has_error) /* It sets the exit status, so its reason must be listed. */
        s->unjudged.reasons = MIN(s->unjudged.reasons, UNJUDGED_REASONS - 1);
    s->has_error |= c->has_error;
    if (c->kind == TRIAGE_BROKEN && *c->note)
        unjudged_add(&s->unjudged, c->note, c->run);
    for (size_t i = 0; i < c->actions; i++)
        actions_add(&s->actions, &c->action[i]);
    search_learn(s, c);
    s->reached |= c->reached;
    if (c->project_lines > s->project_lines)
        s->project_lines = c->project_lines;
    if (c->kind != TRIAGE_BROKEN) {
        deeds_add(&s->deeds, &c->deeds);
        s->unstruck += c->is_unstruck;
        s->calm += !strcmp(c->tactic, AIM_CALM);
    }
    s->done += runs;
    s->count[c->kind] += runs;
    s->world += c->world;
    if (run_outcome_of(c->kind) == RUN_PASSED)
        s->longest_pass = MAX(s->longest_pass, MAX(c->world, c->elapsed) / runs);
    search_case_fini(c);
}

static void note_seed(struct search *s, uint64_t seed)
{
    if (!s->options.has_range) {
        s->next_seed = seed >= s->next_seed ? seed + search_stride(&s->options) : s->next_seed;
        return;
    }
    uint64_t *place = ARRAY_ADD(s->finished, s->finished_count);
    for (; place > s->finished && place[-1] > seed; place--)
        *place = place[-1];
    *place = seed;
}

void search_take_recorded(struct search *s, struct search_case *c)
{
    for (size_t i = 0; i < c->fresh_count; i++)
        search_is_new(s, c->fresh[i]);
    s->started += MAX(c->trials, 1);
    s->aimed += *c->tactic != 0;
    s->sweep_runs += c->is_of_sweep;
    if (!strcmp(c->tactic, AIM_CALM))
        aim_note_calm(&s->aim, s->started);
    s->continued += search_plan_is_continued(c->plan);
    if (!search_plan_is_continued(c->plan) && !c->is_of_sweep && !*c->tactic)
        note_seed(s, c->seed);
    search_take(s, c);
}

/* ---- one that has ended ---- */

bool search_wants_run(const struct search *s, const struct search_case *c)
{
    /* A shard packs its runs, which takes time and space. Together the shards keep enough. */
    const unsigned shards = s->options.shards ? s->options.shards : 1;
    const size_t most = (SEARCH_KEPT + shards - 1) / shards;
    const struct search_group *g = group_find(s, c->fingerprint);
    if (c->has_error && (!s->has_error || unjudged_is_new(&s->unjudged, c->note)))
        return true;
    if (c->kind == TRIAGE_BROKEN && s->has_workload && !s->options.share && unjudged_is_new(&s->unjudged, c->note))
        return true;
    return s->options.keep_all || (*c->fingerprint && (leads(s, c) || g->kept < most));
}

bool search_tag_run(const struct search *s, const struct search_case *c, const char *run, struct drd_error *e)
{
    if (!*c->fingerprint || !leads(s, c))
        return true;
    char tag[64];
    snprintf(tag, sizeof tag, "explore-%s", search_fingerprint_value(c));
    search_link_run(s, c, run);
    return tags_set(tag, run, true, e);
}

/* Into the store, where it has a name; that by which a group is told a tag. */
static bool keep(struct search *s, const char *path, struct search_case *c, struct drd_error *e)
{
    const struct search_share *share = s->options.share;
    struct refs_entry to;
    if (access(path, F_OK) || !search_wants_run(s, c))
        return unlink(path), true;
    if (!explore_run_keep(path, e))
        return false;
    if (share)
        return share->keep(share->context, path, c, e);
    if (!refs_new(&to, e))
        return false;
    if (rename(path, to.path))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot keep a run as %s", to.path);
    if (!c->has_error) /* This process would die of the same crash. */
        protocol_index_kept(to.path);
    memcpy(c->run, to.id, sizeof c->run);
    if (s->options.kept && *s->judged->fingerprint)
        s->options.kept(c->run, s->judged);
    return search_tag_run(s, c, to.path, e);
}

bool search_save_plan(const struct search *s, const struct search_case *c, struct drd_error *e)
{
    if (!c->plan || !*c->fingerprint || !leads(s, c))
        return true;
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.4000s/%s.plan", s->directory, search_fingerprint_value(c));
    return textfile_write(path, c->plan) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot write to %s", s->directory);
}

static void fresh_note(struct search *s, struct search_case *c, const struct explore_outcome *o)
{
    if (*c->tactic) {
        c->election_timeout = o->openings.election_timeout; /* Random faults distort it too much. */
        c->openings = triage_kinds[c->kind].failure ? 0 : o->openings.count;
        c->opening = xmemdup(o->openings.opening, sizeof o->openings.opening);
    }
    c->fresh = xmalloc(o->features * sizeof *c->fresh);
    for (size_t i = 0; i < o->features; i++)
        if (search_is_new(s, o->feature[i]))
            c->fresh[c->fresh_count++] = o->feature[i];
}

/* A later run can repeat a run up to a broken rule or a call, since the run has stored the faults that its model drew. */
static void breaks_note(struct search_case *c, const struct explore_outcome *o, const char *path)
{
    if (!o->done || c->harm_rule || (!o->exposures.count && !o->census.count))
        return;
    struct store *run = store_open(path, STORE_READ, NULL);
    c->played = run ? store_fact_text(run, "plan") : NULL;
    store_close(run);

    c->exposures = o->exposures.count;
    c->exposure = xmemdup(o->exposures.exposure, c->exposures * sizeof *c->exposure);
    for (size_t i = 0; !*c->tactic && !triage_kinds[c->kind].failure && i < o->openings.count; i++)
        if (o->openings.opening[i].traits & (OPENING_LEAD_ERRS | OPENING_PIVOT_ERRS))
            *ARRAY_ADD(c->opening, c->openings) = o->openings.opening[i];
}

/* A run that was not replayed gets the name that replays have given to its like. */
static void name_inherit(struct search_case *c, const struct search *s)
{
    const struct search_group *g = group_find(s, c->fingerprint);
    if (!g && search_groups_named(s, c->fingerprint, &g)) {
        c->kind = g->first.kind;
        text_copy(g->first.fingerprint, c->fingerprint, sizeof c->fingerprint);
        text_copy(g->first.fingerprint_text, c->fingerprint_text, sizeof c->fingerprint_text);
        text_copy(g->first.title, c->title, sizeof c->title);
    }
    if (g)
        text_copy(g->first.aliases, c->aliases, sizeof c->aliases);
}

static void case_make(struct search_case *c, const struct search *s, const struct explore_outcome *o)
{
    const struct triage_result *r = &o->result;
    if (*o->added_steps) {
        char *plan = xasprintf("%s%s", o->added_steps, c->plan);
        free(c->plan);
        c->plan = plan;
    }
    c->number = s->done + 1;
    c->kind = o->done ? r->kind : TRIAGE_BROKEN;
    snprintf(c->fingerprint, sizeof c->fingerprint, "%s", r->fingerprint);
    snprintf(c->fingerprint_text, sizeof c->fingerprint_text, "%s", r->fingerprint_text);
    snprintf(c->aliases, sizeof c->aliases, "%s", r->aliases);
    snprintf(c->title, sizeof c->title, "%s", r->title);
    if (r->is_familiar)
        name_inherit(c, s);
    snprintf(c->story, sizeof c->story, "%s", r->story);
    snprintf(c->cause, sizeof c->cause, "%s", r->cause);
    snprintf(c->reference, sizeof c->reference, "%s", r->reference);
    c->shown = r->shown;
    c->is_red = r->red;
    c->events = r->events;
    c->world = o->world;
    c->elapsed = o->elapsed;
    c->shape = o->shape;
    c->reached = o->reached;
    if (s->options.is_service)
        c->deeds = o->deeds;
    c->project_lines = o->project_lines;
    if (run_outcome_of(c->kind) == RUN_UNCHECKED)
        text_copy(o->done ? r->note : o->why, c->note, sizeof c->note);
    c->has_error = explore_has_error(o);
    c->is_promise = r->is_promise;
    c->is_documented = r->is_documented;
    c->is_unstruck = o->is_unstruck;
    c->lacks_workload = o->lacks_workload;
    c->ready = o->ready;
    c->actions = o->actions.count;
    c->action = c->actions ? xmemdup(o->actions.action, c->actions * sizeof *c->action) : NULL;
}

static bool give_up(const struct search *s, struct drd_error *e)
{
    const struct unjudged_reason *first = s->unjudged.reason;
    if (*first->run)
        return error_set(e, DRD_EXIT_CANNOT, "no run can be checked: %s; see drd explain %s", first->text, first->run);
    return error_set(e, DRD_EXIT_CANNOT, "no run can be checked: %s", s->note);
}

static bool case_commit(struct search *s, struct search_case *c, struct drd_error *e)
{
    if (!journal_write(s, c))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", s->journal_path);
    search_take(s, c);
    return true;
}

static bool ended(struct search *s, const char *path, const struct explore_outcome *o, struct search_case *c,
                  struct drd_error *e)
{
    case_make(c, s, o);
    s->judged = &o->result;
    if (!s->options.share && !group_find(s, c->fingerprint)) /* drd catch warns when it takes the failure. */
        known_warn(s->options.known, &o->result);
    if (c->trials)
        return go_batch_review(s, c, o, path, e) && case_commit(s, c, e);
    raft_seen_add(&s->raft_seen, &o->result.raft_seen);
    busy_loop_note(o->added_steps, s->busy_loop);
    if (c->kind == TRIAGE_BROKEN)
        text_copy(c->note, s->note, sizeof s->note);
    /* A share must keep the run with the error. A shard that gives up publishes nothing. */
    const bool must_finish = s->options.share && (c->has_error || s->has_error);
    if (c->kind == TRIAGE_BROKEN && s->done + 1 >= HOPELESS && s->count[TRIAGE_BROKEN] == s->done && !must_finish)
        return give_up(s, e);
    if (!s->done && s->options.accept && !s->options.accept(s->options.context, path, e))
        return false;
    if (s->options.share && !s->options.share->note(s->options.share->context, path, e))
        return false;
    if (s->options.keeps_passing)
        passing_offer(s->directory, c->plan, o, path);
    breaks_note(c, o, path);
    if (!search_save_plan(s, c, e) || !keep(s, path, c, e))
        return false;
    fresh_note(s, c, o);
    aim_learn_census(&s->aim, &o->census, c->seed, *c->tactic ? c->plan : c->played);
    return case_commit(s, c, e);
}

/* ---- all of them ---- */

bool search_has_found(const struct search *s)
{
    const struct search_options *o = &s->options;
    for (size_t i = 0; i < s->groups && o->until < TRIAGE_HEALTHY; i++) {
        const struct search_case *c = &s->group[i].first;
        const char *class = strrchr(c->fingerprint, '-');
        if (s->group[i].known)
            continue;
        if (c->kind <= o->until && (!o->until_class || (class && !strcmp(class + 1, o->until_class))))
            return true;
    }
    return false;
}

static bool over(const struct search *s, double begun)
{
    const struct search_share *share = s->options.share;
    if (search_has_found(s) || (share && share->is_needless(share->context)))
        return true;
    if (s->done - s->resumed >= HOPELESS && (search_checked_nothing(s) || s->count[TRIAGE_BROKEN] == s->done))
        return true;
    return *s->options.stop || (s->options.seconds && monotonic_seconds() - begun >= (double)s->options.seconds);
}

struct running {
    struct explore_try try;
    struct sweep_try sweep;
    struct search_case result; /* owns the plan */
    struct words command;      /* of a batch */
};

static bool start(struct search *s, struct explore_pool *pool, struct running *running, bool *more, struct drd_error *e)
{
    for (int place; *more && !sweep_is_awaited(s) && (place = explore_pool_free(pool)) >= 0;) {
        struct explore_try *t = &running[place].try;
        struct search_case *c = &running[place].result;
        char *plan;
        const char *holds = s->options.holds;
        const bool confirms = s->started < s->batches.confirms_until && go_batch_unconfirmed(s, NULL, 0);
        s->options.holds = confirms && !s->options.has_range ? "none" : holds;
        *more = search_next(s, t, &plan, &running[place].sweep);
        s->options.holds = holds;
        if (s->options.omits_causes)
            t->reads_waits = false;
        t->may_ease_loops = *more && t->plan;
        *c = (struct search_case){.seed = t->seed, .plan = plan, .is_of_sweep = running[place].sweep.kind, .harm_rule = t->harm_rule};
        text_copy(t->tactic ? t->tactic : "", c->tactic, sizeof c->tactic);
        if (go_batch_has_replaced(s, c)) {
            s->sweep.uncounted++; /* The sweep keeps its turns. */
            s->started--;
            search_case_fini(c);
            continue;
        }
        go_batch_make(s, c, t, &running[place].command);
        if (*more && !explore_pool_start(pool, place, t, e))
            return false;
    }
    return true;
}

static bool start_again(struct search *s, struct explore_pool *pool, int place, struct running *r, struct drd_error *e)
{
    char *plan = search_plan_limit(r->result.plan, limit_of(s));
    free(r->result.plan);
    r->try.plan = r->result.plan = plan;
    if (!journal_write_limit(s))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", s->journal_path);
    return explore_pool_start(pool, place, &r->try, e);
}

/* The run's faults may have come before ready, so it does not count. A new seed is run again with the setting. */
static bool start_with_workload(struct search *s, struct explore_pool *pool, int place, struct running *r, struct drd_error *e)
{
    search_learn_workload(s);
    if (r->try.tactic || search_plan_is_continued(r->result.plan)) {
        s->started--;
        s->continued--;
        s->aimed -= r->try.tactic != NULL;
        search_case_fini(&r->result);
        unlink(explore_pool_path(pool, place));
        return true;
    }

    char *plan = xasprintf("%s%s", r->result.plan, SEARCH_WORKLOAD);
    free(r->result.plan);
    r->result.plan = plan;
    r->try.seeks_workload = r->try.doubts_failure = r->try.doubts_pass = false;
    search_checks_choose(s, &r->try);
    return start_again(s, pool, place, r, e);
}

static void outcome_doubt(struct explore_outcome *o, uint64_t limit)
{
    o->done = false;
    o->result = (struct triage_result){.kind = TRIAGE_BROKEN, .events = o->result.events};
    o->features = 0;
    snprintf(o->why, sizeof o->why,
             "it was still running after %" PRIu64 " s of simulated time, and no run has passed: it may hang, or be long "
             "by design; drd explore --limit counts that as a hang",
             limit);
}

/* A try that only tells the sweep what to do next is no run of the search. */
static bool sweep_ended(struct search *s, const char *path, const struct explore_outcome *o, struct running *r,
                        struct drd_error *e)
{
    if (o->has_died || sweep_counts(&r->sweep, o))
        return ended(s, path, o, &r->result, e) && sweep_learn(s, &r->sweep, o, path, e);

    const bool is_learned = sweep_learn(s, &r->sweep, o, path, e);
    s->started--;
    s->sweep_runs--;
    search_case_fini(&r->result);
    unlink(path);
    return is_learned;
}

static bool finish(struct search *s, struct explore_pool *pool, int place, struct running *r, struct drd_error *e)
{
    struct explore_outcome *o = explore_pool_outcome(pool, place);
    if (o->has_died && r->result.trials) { /* A batch that does not pass would not count at all. */
        s->started -= r->result.trials - 1;
        r->result.trials = 0;
    }
    if (!o->has_died && r->try.seeks_workload && (o->needs_workload || s->has_workload))
        return start_with_workload(s, pool, place, r, e);

    const enum limit_verdict verdict = r->result.trials ? LIMIT_IS_FAIR : limit_review(s, o, r->result.plan);
    if (verdict == LIMIT_IS_SHORT)
        return start_again(s, pool, place, r, e);
    if (verdict == LIMIT_IS_DOUBTFUL)
        outcome_doubt(o, limit_of(s));

    const char *path = explore_pool_path(pool, place);
    return r->sweep.kind ? sweep_ended(s, path, o, r, e) : ended(s, path, o, &r->result, e);
}

bool search_run(struct search *s, struct drd_error *e)
{
    struct running running[EXPLORE_JOBS] = {0};
    s->options.setting.known = s->options.known;
    s->options.setting.is_familiar = is_familiar;
    s->options.setting.context = s;
    struct explore_pool *pool = explore_pool_create(&s->options.setting, s->options.jobs, s->directory, e);
    const double begun = monotonic_seconds(), used = processor_seconds();
    bool good = pool != NULL, more = true;
    while (good && !over(s, begun) && (more || explore_pool_running(pool))) {
        good = start(s, pool, running, &more, e);
        int place = good ? explore_pool_wait(pool, LOOK_MS) : -1;
        if (place >= 0 && !*s->options.stop) { /* The signal that stops the search may have ended the run too. */
            good = finish(s, pool, place, &running[place], e);
            more = true; /* The try may not have counted. */
        }
        s->real = monotonic_seconds() - begun;
        if (good && s->options.progress)
            s->options.progress(s->options.context);
    }
    if (good && s->done == s->resumed)
        text_copy(explore_pool_end(pool), s->unfinished, sizeof s->unfinished);
    explore_pool_destroy(pool);
    for (size_t i = 0; i < EXPLORE_JOBS; i++) {
        search_case_fini(&running[i].result);
        words_fini(&running[i].command);
    }
    s->real = monotonic_seconds() - begun;
    s->processor = processor_seconds() - used;
    return good;
}

/* ---- beginning and end ---- */

/* An exploration is named by what it runs: to go on with it, the same words are given again. */
uint32_t search_name(const struct search_options *o)
{
    uint64_t hash = XXH3_64bits_withSeed(o->setting.model ? o->setting.model : "",
                                         o->setting.model ? strlen(o->setting.model) : 0, o->setting.faults);
    for (char *const *word = o->setting.command; *word; word++)
        hash = XXH3_64bits_withSeed(*word, strlen(*word), hash);
    return (uint32_t)(hash >> 32);
}

bool search_make_directory(struct search *s, struct drd_error *e)
{
    char store[PATH_MAX];
    struct refs_entry any;
    if (!refs_new(&any, e)) /* makes the store */
        return false;
    if (refs_directory(store, e) < 1)
        return error_set(e, DRD_EXIT_CANNOT, "no store directory");
    snprintf(s->directory, PATH_MAX, "%.4000s/explore", store);
    if (!file_directory_make(s->directory))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot create %s", s->directory);
    snprintf(s->directory, PATH_MAX, "%.4000s/explore/%08" PRIx32, store, search_name(&s->options));
    if (!file_directory_make(s->directory))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot create %s", s->directory);
    return true;
}

bool search_open(struct search *s, const struct search_options *o, struct drd_error *e)
{
    *s = (struct search){.options = *o, .next_seed = search_first_seed(o) + o->shard_index};
    s->options.setting.omits_loader = true;
    s->options.setting.first_strike = o->model ? o->model->from : 0;
    if (o->has_workload || (o->model && o->model->is_from_ready))
        search_learn_workload(s);
    inside_search_init(s);
    s->aim.may_stall = o->holds && strcmp(o->holds, "none") != 0;
    if (o->share)
        text_copy(o->share->directory, s->directory, sizeof s->directory);
    else if (!search_make_directory(s, e))
        return false;
    if (o->keeps_passing && !o->resume) /* A killed search may have left a run of an older build. */
        passing_choose(s->directory, NULL, false);
    sweep_open(s);
    return journal_open(s, e);
}

void search_close(struct search *s)
{
    for (size_t i = 0; i < s->groups; i++)
        free(s->group[i].first.plan);
    free(s->group);
    free(s->batches.failed);
    map_fini(&s->seen);
    free(s->finished);
    aim_fini(&s->aim);
    harms_fini(&s->harms);
    sweep_fini(&s->sweep);
    inside_search_fini(s);
    if (s->journal)
        fclose(s->journal);
    *s = (struct search){0};
}

size_t search_failures(const struct search *s)
{
    size_t count = 0;
    for (size_t i = 0; i < s->groups; i++)
        count += triage_kinds[s->group[i].least.kind].failure && !s->group[i].known;
    return count;
}

bool search_struck_nothing(const struct search *s)
{
    return s->unstruck && s->unstruck == s->done - s->count[TRIAGE_BROKEN];
}

bool search_checked_nothing(const struct search *s)
{
    const bool has_raft = s->raft_seen.reach.nodes || s->reached;
    return s->options.lacks_requests && !has_raft && s->done > s->count[TRIAGE_BROKEN];
}

int search_exit(const struct search *s)
{
    if (search_failures(s))
        return DRD_EXIT_DIFFERS;
    for (const struct search_group *g = s->group; g < s->group + s->groups; g++) {
        if (g->least.kind == TRIAGE_POSSIBLE && !g->known)
            return DRD_EXIT_CANNOT;
    }
    if (s->has_error || search_checked_nothing(s) || s->raft_seen.has_unfit_file)
        return DRD_EXIT_CANNOT;
    if (search_struck_nothing(s) && s->unstruck > s->calm)
        return DRD_EXIT_CANNOT;
    return !s->done || 2 * s->count[TRIAGE_BROKEN] > s->done ? DRD_EXIT_CANNOT : DRD_EXIT_OK;
}

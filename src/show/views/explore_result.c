#include "views/explore_result.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "answer/answer.h"
#include "doc/escape.h"
#include "doc/fold.h"
#include "explore/reach.h"
#include "explore/search_plan.h"
#include "screen/diagnostic.h"
#include "sections/raft.h"
#include "store/origin.h"
#include "util/alloc.h"
#include "util/json.h"
#include "util/term.h"
#include "util/text.h"
#include "verdict/verdict.h"
#include "views/next.h"

#define SCREENS_MOST 8 /* Each needs replays. Further broken promises get only their headline. */

static void print_row(const char *label, const char *value, const char *reference)
{
    if (!*value)
        return;
    printf("   %-10s ", label);
    escape_terminal(value, stdout);
    if (*reference) {
        fputs("  [", stdout);
        escape_terminal(reference, stdout);
        putchar(']');
    }
    putchar('\n');
}

static const char *run_name(const struct search_group *g)
{
    return *g->tag ? g->tag : g->run[0];
}

/* The first screen of drd explain. False: the run is gone. */
static bool print_screen(const struct cmd_context *c, const struct search *s, const struct search_group *g)
{
    char path[PATH_MAX];
    struct diagnostic *d = xcalloc(1, sizeof *d);
    const bool is_read =
        search_group_run(s, g, path) && diagnostic_read(d, path, refs_name(path, (char[REFS_ID + 1]){0}));
    if (is_read) {
        struct verdict_style style = cmd_style(c);
        style.width = verdict_width();
        diagnostic_print(d, &style, stdout);
        putchar('\n');
    }
    free(d);
    return is_read;
}

static void print_headline(const struct cmd_context *c, const struct search_group *g)
{
    printf("%serror%s: ", term_code(c->color, TERM_BAD), term_code(c->color, TERM_PLAIN));
    escape_terminal(g->first.shown.story, stdout);
    putchar('\n');
}

static bool is_made_here(const char *id)
{
    char path[PATH_MAX];
    struct store *run = refs_resolve(id, path, NULL) ? store_open(path, STORE_READ, NULL) : NULL;
    const bool is_own = run && origin_is_local(run);
    store_close(run);
    return is_own;
}

static const char *group_label(const struct search_group *g)
{
    if (g->known)
        return "KNOWN";
    if (g->least.kind == TRIAGE_POSSIBLE)
        return "POSSIBLE";
    return triage_kinds[g->least.kind].failure ? "FAILS" : "RULE ";
}

static void print_group(const struct cmd_context *c, const struct search *s, const struct search_group *g,
                        bool has_screen)
{
    bool failure = triage_kinds[g->least.kind].failure && !g->known;
    printf("%s%s%s  %s%s%s  %zu of %" PRIu64 " runs, the first with seed %" PRIu64 "%s\n",
           term_code(c->color, failure ? TERM_BAD : TERM_WARN), group_label(g), term_code(c->color, TERM_PLAIN),
           term_code(c->color, TERM_STRONG), g->first.fingerprint, term_code(c->color, TERM_PLAIN), g->count, s->done,
           g->first.seed, search_plan_is_continued(g->first.plan) ? " and a plan" : "");
    printf("   %-10s ", "WHAT");
    if (!g->first.is_promise)
        printf("%s: ", triage_kinds[g->least.kind].title);
    escape_terminal(g->least.title, stdout);
    putchar('\n');
    if (!g->first.is_promise || g->known)
        print_row("RUN", g->first.shown.story, "");
    if (!has_screen)
        print_row("CAUSE", g->first.shown.cause, g->first.reference);
    if (g->least.kind == TRIAGE_POSSIBLE)
        print_row("NOTE", g->first.note, "");
    if (g->kept) {
        printf("   %-10s %s", "KEPT", run_name(g));
        for (size_t i = 1; i < g->kept; i++)
            printf(", %s", g->run[i]);
        putchar('\n');
    }
    printf("   %-10s ", "REPRODUCE");
    if (verdict_width() && g->kept && is_made_here(g->run[0])) /* A log gets a command that needs no store. */
        printf("drd simulate --again %s", g->run[0]);
    else
        search_reproduce(s, g, stdout);
    if (!search_group_run(s, g, (char[PATH_MAX]){0}))
        printf("\n   %-10s No run is left, so this needs the environment that the search had.", "");
    printf("\n\n");
}

enum rank { RANK_PROMISE, RANK_DOCUMENTED, RANK_FAILURE, RANK_RULE, RANKS };

static enum rank rank_of(const struct search_group *g)
{
    if (g->first.is_promise && !g->known)
        return g->first.is_documented ? RANK_DOCUMENTED : RANK_PROMISE;
    return triage_kinds[g->least.kind].failure ? RANK_FAILURE : RANK_RULE;
}

/* By rank, and each rank in the order in which they were found. Returns the first new failure, or NULL. */
static const struct search_group *print_groups(const struct cmd_context *c, const struct search *s)
{
    const struct search_group *first = NULL;
    unsigned screens = 0;
    for (enum rank rank = 0; rank < RANKS; rank++) {
        for (const struct search_group *g = s->group; g < s->group + s->groups; g++) {
            if (rank_of(g) != rank)
                continue;
            const bool has_screen = rank <= RANK_DOCUMENTED && screens++ < SCREENS_MOST && print_screen(c, s, g);
            if (rank <= RANK_DOCUMENTED && !has_screen)
                print_headline(c, g);
            print_group(c, s, g, has_screen);
            if (!first && rank < RANK_RULE && !g->known)
                first = g;
        }
    }
    return first;
}

static void print_actions(const struct search *s)
{
    for (const struct action_count *a = s->actions.action; a < s->actions.action + s->actions.count; a++) {
        if (!action_never_succeeded(a))
            continue;
        fputs("Never succeeded: ", stdout);
        escape_terminal(a->name, stdout);
        printf(" failed %" PRIu64 " time%s%s", a->failed, text_plural(a->failed), *a->reason ? ", last with: " : "");
        escape_terminal(a->reason, stdout);
        putchar('\n');
    }
}

static void print_unjudged(const struct search *s)
{
    uint64_t rest = s->count[TRIAGE_BROKEN];
    for (const struct unjudged_reason *r = s->unjudged.reason; r < s->unjudged.reason + s->unjudged.reasons; r++) {
        fputs("Not judged: ", stdout);
        escape_terminal(r->text, stdout);
        printf(" (%" PRIu64 " run%s%s%s)\n", r->runs, text_plural(r->runs), *r->run ? "; see drd explain " : "",
               r->run);
        rest -= r->runs;
    }
    if (rest && s->unjudged.reasons)
        printf("Not judged: %" PRIu64 " more, for other reasons\n", rest);
    if (*s->note && !s->unjudged.reasons) { /* The parts of an earlier release have only this. */
        fputs("Not judged: ", stdout);
        escape_terminal(s->note, stdout);
        putchar('\n');
    }
}

static bool is_out_of_time(const struct search *s)
{
    return s->options.seconds && s->real >= (double)s->options.seconds;
}

/* Why a search has no run, or NULL if it has one. */
static const char *no_run_reason(const struct search *s, const struct merged *m)
{
    if (s->done)
        return NULL;
    if (m)
        return "no run ended within a shard's time, or the shard had no seed to try";
    if (is_out_of_time(s))
        return "the time was over before the first run ended";
    return *s->options.stop ? "the search was interrupted before the first run ended" : "the search had no seed to try";
}

static void print_no_run(const struct search *s, const struct merged *m)
{
    const char *reason = no_run_reason(s, m);
    if (reason)
        printf("Nothing was checked, because %s.\n", reason);
    if (*s->unfinished) {
        fputs("Unfinished run: ", stdout);
        escape_terminal(s->unfinished, stdout);
        puts(".\nIf that code waits for something, let it sleep or block.");
    }
    if (reason && !m && is_out_of_time(s))
        puts("To give the run more time, raise --for.");
}

static void print_unreached(const struct search *s)
{
    const struct reach_row *missing[REACH_ROWS];
    const size_t count = reach_missing(s->reached, missing);
    for (size_t i = 0; i < count; i++)
        printf("%s%s%s", i ? ", " : "Never reached: ", missing[i]->words, i + 1 == count ? ".\n" : "");
}

static void print_sum(const struct cmd_context *c, const struct search *s)
{
    size_t found = search_failures(s);
    char all[TEXT_MAX], world[TEXT_MAX], length[TEXT_MAX];
    if (!s->options.is_shipped)
        print_unreached(s);
    printf("%s%s run%s, %zu failure%s%s", term_code(c->color, search_exit(s) ? TERM_BAD : TERM_GOOD),
           text_count(s->done, all, sizeof all), text_plural(s->done), found, text_plural(found),
           term_code(c->color, TERM_PLAIN));
    for (size_t k = 0, shown = 0; k < TRIAGE_KINDS; k++)
        if (s->count[k])
            printf("%s%s %zu", shown++ ? ", " : "  (", triage_kinds[k].id, s->count[k]);
    printf("%s; %s of simulated time in %s, %zu cluster states", s->done ? ")" : "",
           text_duration(s->world, world, sizeof world),
           text_duration((uint64_t)(s->real * 1e9), length, sizeof length), s->seen.count);
    if (s->has_workload && s->done > s->resumed && s->processor > 0)
        printf(", %.1f processor-seconds per run", s->processor / (double)(s->done - s->resumed));
    printf(s->resumed ? ", %" PRIu64 " runs from the earlier search\n" : "\n", s->resumed);
    if (!found && deeds_exist(&s->deeds))
        deeds_print(&s->deeds, verdict_width(), stdout);
    if (search_checked_nothing(s))
        puts(SEARCH_NOTHING_CHECKED ".");
    else if (!found && s->done > s->resumed && run_outcome_count(s->count, RUN_PASSED))
        unseen_print(&s->raft_seen, verdict_width(), stdout);
    verdict_guess_print(&s->raft_seen, verdict_width(), stdout);
    if (!found && !s->options.is_shipped && s->project_lines == PROJECT_LINES_NONE)
        puts("DRD could delay no line of the project, so it can miss races between threads.\n" PROJECT_LINES_ADVICE);
    if (s->polls_briefly)
        puts(SEARCH_POLLS_NOTE);
    busy_loop_print(s->busy_loop, stdout);
    print_unjudged(s);
    char unconfirmed[PATH_MAX];
    if (go_batch_unconfirmed(s, unconfirmed, sizeof unconfirmed))
        print_row("ALSO SEEN", unconfirmed, "");
    if (!found && search_struck_nothing(s))
        puts("No fault hit a node, so these runs did not test fault tolerance.\n"
             "Start the servers in the background on fixed ports, or set DRD_NODE for each.\n"
             "Keep them running for several seconds, and allow enough runs.");
}

static void json_group(struct json_writer *j, const struct search *s, const struct search_group *g)
{
    char *line = NULL;
    size_t size;
    FILE *out = xopen_memstream(&line, &size);
    search_reproduce(s, g, out);
    fclose(out);
    jw_object(j);
    jw_put_string(j, "fingerprint", g->first.fingerprint);
    jw_put_string(j, "kind", triage_kinds[g->least.kind].id);
    jw_put_bool(j, "failure", triage_kinds[g->least.kind].failure);
    jw_put_bool(j, "known", g->known);
    jw_put_bool(j, "promise", g->first.is_promise);
    jw_put_bool(j, "documented", g->first.is_documented);
    jw_put_string(j, "title", g->least.title);
    jw_put_string(j, "text", g->first.story);
    jw_put_text(j, "cause", g->first.cause);
    jw_put_text(j, "reference", g->first.reference);
    jw_put_uint(j, "count", g->count);
    jw_put_uint(j, "seed", g->first.seed);
    jw_put_string(j, "plan", g->first.plan);
    jw_put_text(j, "tag", g->tag);
    jw_put_string(j, "reproduce", line);
    jw_put_array(j, "runs");
    for (size_t i = 0; i < g->kept; i++)
        jw_string(j, g->run[i]);
    jw_end(j);
    jw_end(j);
    free(line);
}

static void json_actions(struct json_writer *j, const struct actions *all)
{
    jw_put_array(j, "actions");
    for (const struct action_count *a = all->action; a < all->action + all->count; a++) {
        jw_object(j);
        jw_put_string(j, "name", a->name);
        jw_put_uint(j, "begun", a->begun);
        jw_put_uint(j, "done", a->done);
        jw_put_uint(j, "failed", a->failed);
        jw_put_bool(j, "never_succeeded", action_never_succeeded(a));
        jw_put_text(j, "reason", a->reason);
        jw_end(j);
    }
    jw_end(j);
}

static void json_unjudged(struct json_writer *j, const struct unjudged *u)
{
    jw_put_array(j, "not_judged");
    for (const struct unjudged_reason *r = u->reason; r < u->reason + u->reasons; r++) {
        jw_object(j);
        jw_put_string(j, "reason", r->text);
        jw_put_uint(j, "count", r->runs);
        jw_put_text(j, "run", r->run);
        jw_end(j);
    }
    jw_end(j);
}

static void json_shards(struct json_writer *j, const struct merged *m)
{
    jw_put_object(j, "shards");
    jw_put_uint(j, "count", m->shards);
    jw_put_array(j, "missing");
    for (size_t i = 0; i < m->missing_count; i++)
        jw_uint(j, m->missing[i]);
    jw_end(j);
    jw_end(j);
}

void explore_result_json(const struct search *s, const struct merged *m, int code)
{
    struct json_writer j;
    jw_document(&j, stdout, "drd.explore/1");
    jw_put_int(&j, "exit", code);
    if (m)
        json_shards(&j, m);
    jw_put_uint(&j, "runs", s->done);
    jw_put_uint(&j, "continued", s->continued);
    jw_put_uint(&j, "resumed", s->resumed);
    jw_put_uint(&j, "situations", s->seen.count);
    jw_put_uint(&j, "world_ns", s->world);
    jw_put_uint(&j, "real_ns", (uint64_t)(s->real * 1e9));
    if (!m && s->has_workload)
        jw_put_uint(&j, "processor_ns", (uint64_t)(s->processor * 1e9));
    jw_put_object(&j, "counts");
    for (size_t k = 0; k < TRIAGE_KINDS; k++)
        jw_put_uint(&j, triage_kinds[k].id, s->count[k]);
    jw_end(&j);
    const struct reach_row *missing[REACH_ROWS];
    jw_put_array(&j, "never_reached");
    for (size_t i = 0, count = reach_missing(s->reached, missing); i < count; i++)
        jw_string(&j, missing[i]->id);
    jw_end(&j);
    jw_put_bool(&j, "no_project_lines", s->project_lines == PROJECT_LINES_NONE);
    jw_put_bool(&j, "no_faults", search_struck_nothing(s));
    if (deeds_exist(&s->deeds))
        deeds_json(&s->deeds, &j);
    json_actions(&j, &s->actions);
    json_unjudged(&j, &s->unjudged);
    jw_put_string(&j, "no_run", no_run_reason(s, m));
    jw_put_string(&j, "unfinished", *s->unfinished ? s->unfinished : NULL);
    char words[PATH_MAX];
    jw_put_string(&j, "unconfirmed", go_batch_unconfirmed(s, words, sizeof words) ? words : NULL);
    jw_put_uint(&j, "batched", s->batches.trials);
    jw_put_array(&j, "groups");
    for (size_t i = 0; i < s->groups; i++)
        json_group(&j, s, &s->group[i]);
    jw_end(&j);
    jw_end(&j);
}

/* Ranges are written as sbatch --array takes them. */
static void print_missing(const struct merged *m)
{
    printf("Incomplete: %zu of %u shards %s missing: ", m->missing_count, m->shards,
           m->missing_count == 1 ? "is" : "are");
    for (size_t start = 0, last; start < m->missing_count; start = last + 1) {
        last = start;
        while (last + 1 < m->missing_count && m->missing[last + 1] == m->missing[last] + 1)
            last++;
        printf("%s%u", start ? "," : "", m->missing[start]);
        if (last > start)
            printf("-%u", m->missing[last]);
    }
    putchar('\n');
}

void explore_result_print(const struct cmd_context *c, const struct search *s, const struct merged *m)
{
    const struct search_group *first = print_groups(c, s);
    print_actions(s);
    print_sum(c, s);
    print_no_run(s, m);
    if (m && m->missing_count)
        print_missing(m);
    if (s->has_workload && first && search_group_run(s, first, (char[PATH_MAX]){0}))
        next_print(run_name(first), stdout);
}

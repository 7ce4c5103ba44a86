/* For programs: docs/schemas/triage.schema.json. */
#include "triage/triage.h"

#include <stdlib.h>

#include "triage/history.h"
#include "triage/known.h"
#include "util/json.h"

static void json_fingerprint(struct json_writer *j, const struct triage_result *r)
{
    jw_put_object(j, "fingerprint");
    jw_put_string(j, "value", r->fingerprint);
    jw_put_int(j, "algorithm", strtol(r->fingerprint, NULL, 10));
    jw_put_string(j, "text", r->fingerprint_text);
    jw_end(j);
}

static void json_run(struct json_writer *j, const struct triage_run *run)
{
    const struct triage_result *r = &run->result;
    jw_object(j);
    jw_put_string(j, "run", run->name);
    jw_put_string(j, "path", run->path);
    jw_put_string(j, "kind", triage_kinds[r->kind].id);
    jw_put_text(j, "fingerprint", r->fingerprint);
    jw_put_array(j, "other_fingerprints");
    for (size_t i = 0; i < run->others; i++)
        jw_string(j, run->other[i].result.fingerprint);
    jw_end(j);
    jw_put_text(j, "started", r->started);
    jw_put_text(j, "command", r->command);
    jw_put_text(j, "commit", r->commit);
    jw_key(j, "exit_status");
    if (r->exit_status < 0)
        jw_null(j);
    else
        jw_int(j, r->exit_status);
    jw_put_uint(j, "events", r->events);
    jw_put_uint(j, "bytes", r->bytes);
    jw_put_text(j, "text", r->story);
    jw_put_text(j, "note", r->note);
    jw_put_bool(j, "checked", r->judged);
    jw_put_bool(j, "cached", run->cached);
    jw_end(j);
}

static void json_cause(struct json_writer *j, const struct triage_result *r)
{
    jw_put_text(j, "text", r->story);
    jw_put_text(j, "cause", r->cause);
    jw_put_text(j, "reference", r->reference);
    jw_put_text(j, "location", r->location);
    jw_put_text(j, "node", r->node);
    jw_put_text(j, "event", r->event);
}

static void json_history(struct json_writer *j, const struct triage_group *g)
{
    jw_put_string(j, "first_commit", g->commits.first);
    jw_put_string(j, "last_commit", g->commits.last);
    char *changes = history_changes_command(g);
    jw_put_string(j, "last_good_commit", g->commits.good);
    jw_put_string(j, "changes_command", *changes ? changes : NULL);
    free(changes);
    if (g->similar)
        jw_put_string(j, "similar", g->similar);
    if (!g->rate.accepted.runs)
        return;

    jw_put_object(j, "rate");
    jw_put_uint(j, "failed", g->rate.seen.failed);
    jw_put_uint(j, "runs", g->rate.seen.runs);
    jw_put_string(j, "since", g->rate.since);
    jw_put_uint(j, "accepted_failed", g->rate.accepted.failed);
    jw_put_uint(j, "accepted_runs", g->rate.accepted.runs);
    jw_end(j);
}

static void json_group(struct json_writer *j, const struct triage *t, const struct triage_group *g)
{
    const struct triage_result *r = &g->least->result;
    char line[2 * PATH_MAX];
    jw_object(j);
    json_fingerprint(j, r);
    jw_put_string(j, "kind", triage_kinds[r->kind].id);
    jw_put_string(j, "state", triage_state(t, g));
    jw_put_bool(j, "flaky", g->flaky);
    if (g->warning)
        jw_put_string(j, "warning", g->warning);
    jw_put_string(j, "title", r->title);
    char *accepting = known_line(r);
    jw_put_string(j, "known_line", accepting);
    free(accepting);
    jw_put_array(j, "tests");
    for (size_t i = 0; i < g->runs; i++) {
        if (triage_test_is_first(g, i))
            jw_string(j, g->run[i]->result.test);
    }
    jw_end(j);
    jw_put_array(j, "also_failed");
    const char *rest = r->also;
    while (triage_also(&rest, line, sizeof line))
        jw_string(j, line);
    jw_end(j);
    json_cause(j, r);
    if (*triage_group_proof(g))
        jw_put_string(j, "proof", triage_group_proof(g));
    jw_put_uint(j, "count", g->runs);
    jw_put_text(j, "first_seen", g->run[0]->result.started);
    jw_put_text(j, "last_seen", g->run[g->runs - 1]->result.started);
    json_history(j, g);
    jw_put_string(j, "smallest", g->least->name);
    triage_reproduce(g->least, line, sizeof line);
    jw_put_string(j, "reproduce", line);
    jw_put_array(j, "runs");
    for (size_t i = 0; i < g->runs; i++)
        jw_string(j, g->run[i]->name);
    jw_end(j);
    jw_end(j);
}

static void json_counts(struct json_writer *j, const struct triage *t)
{
    jw_put_object(j, "counts");
    for (size_t k = 0; k < TRIAGE_KINDS; k++)
        jw_put_uint(j, triage_kinds[k].id, t->count[k]);
    jw_end(j);
}

/* Known fingerprints of the algorithm before, and what is to stand in their place. */
static void json_lines(struct json_writer *j, const struct triage *t)
{
    jw_put_array(j, "replace");
    for (size_t i = 0; i < t->lines; i++) {
        jw_object(j);
        jw_put_string(j, "before", t->line[i].before);
        jw_put_string(j, "now", t->line[i].now);
        jw_put_uint(j, "covered", t->line[i].covered);
        jw_end(j);
    }
    jw_end(j);
}

static void json_unused(struct json_writer *j, const struct triage *t)
{
    jw_put_array(j, "unused");
    for (size_t i = 0; i < t->unuseds; i++) {
        jw_object(j);
        jw_put_string(j, "fingerprint", t->unused[i].fingerprint);
        jw_put_uint(j, "line", t->unused[i].line);
        jw_end(j);
    }
    jw_end(j);
}

void triage_json(const struct triage *t, FILE *out)
{
    struct json_writer j;
    jw_document(&j, out, "drd.triage/1");
    jw_put_int(&j, "exit", triage_exit(t));
    jw_put_uint(&j, "new", triage_new(t));
    json_counts(&j, t);
    json_lines(&j, t);
    if (t->baseline)
        json_unused(&j, t);
    jw_put_array(&j, "groups");
    for (size_t i = 0; i < t->groups; i++)
        json_group(&j, t, &t->group[i]);
    jw_end(&j);
    jw_put_array(&j, "runs");
    for (size_t i = 0; i < t->runs; i++)
        json_run(&j, &t->run[i]);
    jw_end(&j);
    jw_end(&j);
}

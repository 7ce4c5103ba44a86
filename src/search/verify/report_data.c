/* The results of drd verify, for programs: JSON and JUnit XML. */
#include "verify/verify.h"

#include <stdlib.h>

#include "triage/junit.h"
#include "util/alloc.h"
#include "util/json.h"

/* ---- JSON ---- */

static void json_count(struct json_writer *j, const char *key, unsigned runs, unsigned failed, uint64_t survives)
{
    jw_key(j, key);
    if (!runs) {
        jw_null(j);
        return;
    }
    jw_object(j);
    jw_put_uint(j, "runs", runs);
    jw_put_uint(j, "failed", failed);
    jw_put_known(j, "survives_ns", survives);
    jw_end(j);
}

static void json_site(struct json_writer *j, const struct verify_site *site)
{
    jw_put_text(j, "place", site->place);
    jw_put_text(j, "message", site->message);
}

static void json_example(struct json_writer *j, const char *key, const struct verify_result *r,
                         const struct verify_example *x)
{
    jw_key(j, key);
    if (!*x->failure.fingerprint) {
        jw_null(j);
        return;
    }
    jw_object(j);
    jw_put_string(j, "fingerprint", x->failure.fingerprint);
    jw_put_string(j, "title", x->failure.title);
    jw_put_string(j, "text", x->story);
    json_site(j, &x->site);
    jw_put_bool(j, "same", verify_is_old_failure(r, &x->failure, &x->site));
    jw_put_text(j, "run", x->run);
    jw_end(j);
}

static void json_remains(struct json_writer *j, const struct verify_result *r)
{
    const struct verify_remains *remains = &r->remains;
    jw_put_object(j, "remaining");
    jw_put_uint(j, "runs", remains->runs);
    json_example(j, "failure", r, &remains->example);
    jw_put_uint(j, "pause_ns", remains->pause.longest);
    jw_put_text(j, "pause_place", remains->pause.place);
    jw_put_uint(j, "long_pauses", remains->stalls);
    jw_put_uint(j, "unknown_pauses", remains->unweighed);
    jw_end(j);
}

static void json_places(struct json_writer *j, const struct verify_result *r)
{
    jw_put_array(j, "places");
    for (size_t i = 0; i < r->moves; i++) {
        jw_object(j);
        jw_put_text(j, "function", r->move[i].function);
        jw_put_string(j, "before", r->move[i].from);
        jw_put_text(j, "now", r->move[i].to);
        jw_end(j);
    }
    jw_end(j);
}

static void json_situation(struct json_writer *j, const struct verify_result *r)
{
    jw_key(j, "situation");
    if (!r->subject.need.situation.kind) {
        jw_null(j);
        return;
    }
    jw_object(j);
    jw_put_string(j, "id", situation_rows[r->subject.need.situation.kind].id);
    jw_put_uint(j, "runs", r->cure.runs);
    jw_put_uint(j, "met", r->cure.met);
    jw_put_uint(j, "broken", r->cure.broken + r->cure.harmless);
    jw_put_text(j, "unchanged", r->cure.unchanged);
    jw_end(j);
}

static void json_result(struct json_writer *j, const struct verify_result *r)
{
    static const char *const doubts[DOUBTS] = {[DOUBT_NONE] = "",
                                               [DOUBT_GONE] = "gone",
                                               [DOUBT_UNREACHED] = "unreached",
                                               [DOUBT_RARE] = "rare",
                                               [DOUBT_OTHER] = "other",
                                               [DOUBT_NO_OLD_BUILD] = "no_old_build",
                                               [DOUBT_UNCHECKED] = "unchecked",
                                               [DOUBT_BLIND] = "not_seen",
                                               [DOUBT_UNMET] = "unreached",
                                               [DOUBT_BROKEN] = "not_seen",
                                               [DOUBT_RELEASE] = "no_old_build"};
    static const char *const stages[STAGES] = {[STAGE_REPEAT] = "repeat",
                                               [STAGE_VISIT] = "visit",
                                               [STAGE_CLOCK] = "clock",
                                               [STAGE_SEED] = "seed",
                                               [STAGE_SEARCH] = "search"};
    const struct verify_case *c = &r->subject;
    jw_object(j);
    jw_put_string(j, "name", r->name);
    jw_put_string(j, "result", verify_verdict_ids[r->verdict]);
    jw_put_string(j, "own_result", verify_verdict_ids[r->verdict == VERIFY_ERROR ? VERIFY_ERROR : r->own]);
    jw_put_text(j, "error", r->error.message);
    jw_put_text(j, "test", c->test);
    jw_put_text(j, "fingerprint", c->failure.fingerprint);
    jw_put_text(j, "title", c->failure.title);
    json_site(j, &r->site);
    jw_put_text(j, "place_now", r->site_now);
    jw_put_known(j, "delay_ns", plan_longest_ns(&c->plan));
    json_places(j, r);
    jw_put_string(j, "varied", case_variation_names[c->variation]);

    json_count(j, "before", c->runs, c->failed, c->survived);
    json_count(j, "now", r->runs, r->failed, r->survives);
    jw_put_uint(j, "passes", r->passes);
    jw_put_uint(j, "shortened_passes", r->shortened);
    jw_put_uint(j, "whole_passes", verify_whole_passes(r));
    jw_put_known(j, "shortened_ns", verify_shortened_ns(r));
    jw_put_uint(j, "unchecked", r->unchecked);
    jw_put_text(j, "unchecked_reason", r->why_unchecked);
    jw_put_uint(j, "not_seen", r->blind);
    jw_put_text(j, "not_seen_reason", r->blind ? r->why_blind : "");
    const bool is_cured = r->verdict != VERIFY_ERROR && r->own == VERIFY_CURED;
    jw_put_known(j, "remaining_percent", is_cured ? verify_remaining_percent(r) : 0);
    jw_put_uint(j, "reached", r->reached);
    jw_put_uint(j, "nearby", r->nearby);
    jw_put_uint(j, "searched", r->searched);
    jw_put_text(j, "doubt", doubts[r->doubt]);
    jw_put_text(j, "found_by", r->verdict == VERIFY_FAILS ? stages[r->stage] : "");
    json_example(j, "failure", r, &r->failure);
    json_example(j, "other", r, *r->other.failure.fingerprint ? &r->other : &r->harmless);
    json_situation(j, r);
    json_remains(j, r);
    jw_put_uint(j, "real_ns", (uint64_t)(r->seconds * 1e9));
    jw_end(j);
}

void verify_json(const struct verify_result *r, size_t count, FILE *out)
{
    struct json_writer j;
    jw_document(&j, out, "drd.verify/1");
    jw_put_int(&j, "exit", verify_exit(r, count));
    jw_put_array(&j, "cases");
    for (size_t i = 0; i < count; i++)
        json_result(&j, &r[i]);
    jw_end(&j);
    jw_end(&j);
}

/* ---- JUnit ---- */

/* GitLab counts cases of one name once, so the class is the file. It shows a failure's content, not its message. */
static void junit_case(const struct verify_result *r, FILE *out)
{
    char *text = NULL;
    size_t size;
    FILE *memory = xopen_memstream(&text, &size);
    verify_print(r, false, memory);
    verify_print_rest(r, memory);
    fclose(memory);

    junit_case_begin(r->name, verify_title(r), r->seconds, out);
    if (r->verdict == VERIFY_FAILS)
        junit_element("failure", NULL, r->failure.failure.title, text, out);
    else if (r->verdict == VERIFY_ERROR)
        junit_element("error", NULL, r->error.message, text, out);
    else if (r->verdict == VERIFY_UNKNOWN)
        junit_element("error", NULL, "unknown: the runs show neither a cure nor a failure", text, out);
    else
        junit_element("system-out", NULL, NULL, text, out);
    fputs(JUNIT_CASE_END, out);
    free(text);
}

void verify_junit(const struct verify_result *r, size_t count, FILE *out)
{
    double seconds = 0;
    for (size_t i = 0; i < count; i++)
        seconds += r[i].seconds;
    const size_t errors = verify_count(r, count, VERIFY_ERROR) + verify_count(r, count, VERIFY_UNKNOWN);
    char *totals = xasprintf("name=\"drd verify\" tests=\"%zu\" failures=\"%zu\" errors=\"%zu\" time=\"%.3f\"", count,
                             verify_count(r, count, VERIFY_FAILS), errors, seconds);
    fprintf(out, JUNIT_DECLARATION "<testsuites %s>\n<testsuite %s skipped=\"0\">\n", totals, totals);
    for (size_t i = 0; i < count; i++)
        junit_case(&r[i], out);
    fputs(JUNIT_END, out);
    free(totals);
}

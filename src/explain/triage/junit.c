/* JUnit XML as GitLab and Jenkins read it: a group is a test case.
 *
 * GitLab takes of a case its name, classname and time, and the content of failure, not its message; cases of one name
 * are counted once. Jenkins takes all of it. Whatever is no new failure must not turn a job red: known groups and runs
 * that could not be judged are skipped cases, broken rules pass. A possible violation is an error, and no failure. */
#include "triage/junit.h"

#include <stdlib.h>
#include <unistd.h>

#include "doc/escape.h"
#include "triage/kind_title.h"
#include "util/alloc.h"
#include "util/text.h"

#define RUNS_SHOWN 20

static void attribute(const char *name, const char *value, FILE *out)
{
    if (!value)
        return;
    fprintf(out, " %s=\"", name);
    escape_xml(value, out);
    fputc('"', out);
}

void junit_case_begin(const char *class, const char *name, double seconds, FILE *out)
{
    fputs("<testcase", out);
    attribute("classname", class, out);
    attribute("name", name, out);
    if (seconds < 0)
        fputs(" time=\"0\">\n", out);
    else
        fprintf(out, " time=\"%.3f\">\n", seconds);
}

void junit_element(const char *element, const char *type, const char *message, const char *text, FILE *out)
{
    fprintf(out, "<%s", element);
    attribute("type", type, out);
    attribute("message", message, out);
    if (!text) {
        fputs("/>\n", out);
        return;
    }
    fputc('>', out);
    escape_xml(text, out);
    fprintf(out, "</%s>\n", element);
}

void junit_failure(const struct triage_run *run, const char *text, FILE *out)
{
    const struct triage_result *r = &run->result;
    junit_element("failure", triage_kinds[r->kind].id, *r->shown.story ? r->shown.story : r->title, text, out);

    char here[PATH_MAX];
    const char *path = getcwd(here, sizeof here) ? text_below(run->path, here) : NULL;
    if (!path)
        return;
    char *attachment = xasprintf("[[ATTACHMENT|%s]]", path);
    junit_element("system-out", NULL, NULL, attachment, out);
    free(attachment);
}

void junit_known(const struct triage_result *r, FILE *out)
{
    char *message = xasprintf("known: %s  %s", r->fingerprint, r->title);
    junit_element("skipped", NULL, message, NULL, out);
    free(message);
}

/* ---- the report of drd triage ---- */

static void line(const char *label, const char *value, FILE *out)
{
    if (*value)
        fprintf(out, "%s: %s\n", label, value);
}

static char *group_text(const struct triage *t, const struct triage_group *g)
{
    const struct triage_result *r = &g->least->result;
    char text[2 * PATH_MAX];
    char *all = NULL;
    size_t size;
    FILE *out = xopen_memstream(&all, &size);
    fprintf(out, "%s: %s\n", triage_kind_title(r), r->title);
    line("Run", r->shown.story, out);
    const char *rest = r->also;
    while (triage_also(&rest, text, sizeof text))
        line("Also failed", text, out);
    line("Cause", r->shown.cause, out);
    line("Rule", r->reference, out);
    line("Source", r->location, out);
    line("Proof", triage_group_proof(g), out);
    triage_share(t, g, text, sizeof text);
    fprintf(out, "Seen: %s%s\n", text, g->flaky ? ", flaky: the same test also passes" : "");
    triage_history_put(t, g, line, out);
    triage_reproduce(g->least, text, sizeof text);
    line("Reproduce", text, out);
    line("Fingerprint", r->fingerprint, out);
    for (size_t i = 0; i < g->runs && i < RUNS_SHOWN; i++)
        line("File", g->run[i]->name, out);
    if (g->runs > RUNS_SHOWN)
        fprintf(out, "and %zu more\n", g->runs - RUNS_SHOWN);
    fclose(out);
    return all;
}

static void open_case(enum triage_kind kind, const char *first, const char *second, FILE *out)
{
    char class[64];
    char name[600];
    snprintf(class, sizeof class, "drd.%s", triage_kinds[kind].id);
    snprintf(name, sizeof name, "%s%s%s", first, *second ? " " : "", second);
    junit_case_begin(class, name, JUNIT_UNTIMED, out);
}

static bool is_skipped(const struct triage *t, const struct triage_group *g)
{
    return g->known && (triage_is_failure(t, g) || triage_group_kind(g) == TRIAGE_POSSIBLE);
}

static void put_group(const struct triage *t, const struct triage_group *g, FILE *out)
{
    const struct triage_result *r = &g->least->result;
    const bool failed = triage_is_failure(t, g);
    char *text = group_text(t, g);
    open_case(r->kind, r->title, r->fingerprint, out);
    if (is_skipped(t, g))
        junit_known(r, out);
    if (failed && !g->known)
        junit_failure(g->least, text, out);
    else if (triage_is_undecided(g))
        junit_element("error", triage_kinds[r->kind].id, r->note, text, out);
    else
        junit_element("system-out", NULL, NULL, text, out);
    fputs(JUNIT_CASE_END, out);
    free(text);
}

/* An error where nothing at all could be judged. */
static void put_broken(const struct triage_run *run, bool error, FILE *out)
{
    open_case(TRIAGE_BROKEN, run->path, "", out);
    junit_element(error ? "error" : "skipped", error ? "broken" : NULL, run->result.note, run->result.note, out);
    fputs(JUNIT_CASE_END, out);
}

static void put_healthy(size_t count, FILE *out)
{
    char text[64];
    snprintf(text, sizeof text, "%zu run%s", count, text_plural(count));
    open_case(TRIAGE_HEALTHY, "nothing found in", text, out);
    fputs(JUNIT_CASE_END, out);
}

void triage_junit(const struct triage *t, FILE *out)
{
    bool nothing = triage_exit(t) == DRD_EXIT_CANNOT;
    size_t healthy = t->count[TRIAGE_HEALTHY], broken = t->count[TRIAGE_BROKEN], known = 0, fresh = triage_new(t);
    size_t undecided = 0;
    for (size_t i = 0; i < t->groups; i++) {
        known += is_skipped(t, &t->group[i]);
        undecided += triage_is_undecided(&t->group[i]);
    }
    size_t tests = t->groups + broken + (healthy > 0);
    char *totals = xasprintf("name=\"drd triage\" tests=\"%zu\" failures=\"%zu\" errors=\"%zu\"", tests, fresh,
                             undecided + (nothing ? broken : 0));
    fprintf(out, JUNIT_DECLARATION "<testsuites %s time=\"0\">\n<testsuite %s skipped=\"%zu\" time=\"0\">\n", totals,
            totals, known + (nothing ? 0 : broken));
    free(totals);
    for (size_t i = 0; i < t->groups; i++)
        put_group(t, &t->group[i], out);
    for (size_t i = 0; i < t->runs; i++)
        if (t->run[i].result.kind == TRIAGE_BROKEN)
            put_broken(&t->run[i], nothing, out);
    if (healthy)
        put_healthy(healthy, out);
    fputs(JUNIT_END, out);
}

/* The facts of the merged run: its state, its exit status, and what the recordings lack or hide. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "merge/state.h"
#include "store/commit.h"
#include "store/live.h"
#include "store/mask.h"
#include "store/missing.h"
#include "store/origin.h"
#include "store/source_digests.h"
#include "util/alloc.h"
#include "util/text.h"

/* These come from the recording whose command counts as that of the run. */
static const char *const of_command[] = {"command",  "directory",   "kernel",    "drd_version",    "go_calls",
                                         "go_roles", "check_marks", COMMIT_FACT, COMMIT_HEAD_FACT, COMMIT_PARENTS_FACT};
#define OF_COMMAND (sizeof of_command / sizeof *of_command)

/* These are the distinct lines of all recordings. */
static const char *const of_all[] = {MASKED_FACT, SOURCE_DIGESTS_FACT, "unrecorded", "notes", LIVE_COPY_FACT};
#define OF_ALL (sizeof of_all / sizeof *of_all)

struct merged_facts {
    const struct merge *merge;
    const struct recording *command;
    char *of_command[OF_COMMAND], *of_all[OF_ALL]; /* NULL: no such fact */
    char *incomplete;                              /* NULL: all recordings are complete */
    bool has_foreign;
    struct missing_list missing;
};

/* ---- the command ---- */

/* A container ends by a signal from outside, and --timeout is a way to end the recording of a server. */
static bool has_failed(const struct recording *r)
{
    static const int stops[] = {SIGTERM, SIGINT, SIGHUP, SIGKILL};
    if (r->has_stopped_well || r->has_stopped_badly)
        return r->has_stopped_badly;
    for (size_t i = 0; i < sizeof stops / sizeof *stops; i++) {
        if (r->exit_status == 128 + stops[i])
            return false;
    }
    return r->exit_status > 0 && !(r->exit_status == DRD_EXIT_TIMEOUT && r->listens);
}

/* A test that failed comes first, then the server that failed first. If nothing failed, the last to end. */
static bool is_better_command(const struct recording *a, const struct recording *b)
{
    if (has_failed(a) != has_failed(b))
        return has_failed(a);
    if (has_failed(a) && a->listens != b->listens)
        return !a->listens;
    return (clocks_time(a, a->end) < clocks_time(b, b->end)) == has_failed(a);
}

struct merged_facts *merged_facts_create(const struct merge *m)
{
    struct merged_facts *f = xcalloc(1, sizeof *f);
    f->merge = m;
    f->command = m->ordered[0];
    for (size_t i = 1; i < m->count; i++) {
        if (is_better_command(m->ordered[i], f->command))
            f->command = m->ordered[i];
    }
    return f;
}

/* ---- collecting ---- */

static bool has_line(const char *text, const char *line)
{
    const size_t length = strlen(line);
    for (const char *at = text; (at = strstr(at, line)); at++) {
        if ((at == text || at[-1] == '\n') && (!at[length] || at[length] == '\n'))
            return true;
    }
    return false;
}

static void lines_add(char **all, struct store *in, const char *key)
{
    if (!store_fact(in, key, NULL, 0))
        return;
    if (!*all)
        *all = xstrdup("");

    char *text = store_fact_text(in, key);
    for (char *rest, *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        if (has_line(*all, line))
            continue;
        char *longer = xasprintf("%s%s%s", *all, **all ? "\n" : "", line);
        free(*all);
        *all = longer;
    }
    free(text);
}

static void state_add(struct merged_facts *f, const struct recording *r, struct store *in)
{
    char state[32] = "", why[300] = "its recorder was killed";
    store_fact(in, "state", state, sizeof state);
    store_fact(in, "incomplete", why, sizeof why);
    if (!f->incomplete && strcmp(state, "complete") != 0)
        f->incomplete = xasprintf("%s: %s", r->host.file, why);
}

static bool missing_collect(struct merged_facts *f, const struct recording *r, struct store *in, struct drd_error *e)
{
    struct missing_list own;
    if (!missing_read(in, &own, e))
        return false;
    for (size_t i = 0; i < own.count; i++) {
        struct missing *item = ARRAY_ADD(f->missing.item, f->missing.count);
        *item = own.item[i];
        const char *node = names_node(r, item->node, strlen(item->node));
        if (node)
            text_copy(node, item->node, sizeof item->node);
    }
    missing_fini(&own);
    return true;
}

bool merged_facts_add(struct merged_facts *f, const struct recording *r, struct store *in, struct drd_error *e)
{
    for (size_t i = 0; r == f->command && i < OF_COMMAND; i++) {
        if (store_fact(in, of_command[i], NULL, 0))
            f->of_command[i] = store_fact_text(in, of_command[i]);
    }
    for (size_t i = 0; i < OF_ALL; i++)
        lines_add(&f->of_all[i], in, of_all[i]);
    state_add(f, r, in);
    f->has_foreign |= !origin_is_local(in);
    return missing_collect(f, r, in, e);
}

/* ---- writing ---- */

static bool number_write(struct store *out, const char *key, uint64_t number, struct drd_error *e)
{
    char text[TEXT_MAX];
    text_number(number, text, sizeof text);
    return store_fact_set(out, key, text, e);
}

/* As the time of day on the first host. */
static bool time_write(const struct recording *first, struct store *out, const char *key, uint64_t time,
                       struct drd_error *e)
{
    const uint64_t wall = (uint64_t)first->wall_start + (time - host_time(&first->host.clock, first->start));
    const time_t seconds = (time_t)(wall / 1000000000u);
    char date[64], text[80];
    struct tm parts;
    strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &parts));
    snprintf(text, sizeof text, "%s.%03uZ", date, (unsigned)(wall / 1000000 % 1000));
    return store_fact_set(out, key, text, e);
}

static bool times_write(const struct merge *m, struct store *out, struct drd_error *e)
{
    uint64_t begin = UINT64_MAX, end = 0;
    for (const struct recording *r = m->recording; r < m->recording + m->count; r++) {
        if (host_time(&r->host.clock, r->start) < begin)
            begin = host_time(&r->host.clock, r->start);
        if (host_time(&r->host.clock, r->end) > end)
            end = host_time(&r->host.clock, r->end);
    }
    return time_write(m->ordered[0], out, "started", begin, e) && time_write(m->ordered[0], out, "ended", end, e);
}

static bool host_names_write(const struct merge *m, struct store *out, struct drd_error *e)
{
    char *names = NULL;
    size_t size;
    FILE *list = xopen_memstream(&names, &size);
    for (size_t i = 0; i < m->count; i++) {
        if (m->ordered[i]->first_life == m->ordered[i])
            fprintf(list, "%s%s", i ? ", " : "", m->ordered[i]->host.name);
    }
    fclose(list);
    const bool ok = store_fact_set(out, "host", names, e);
    free(names);
    return ok;
}

bool merged_facts_write(struct merged_facts *f, struct store *out, struct drd_error *e)
{
    bool ok = true;
    for (size_t i = 0; ok && i < OF_COMMAND; i++)
        ok = !f->of_command[i] || store_fact_set(out, of_command[i], f->of_command[i], e);
    for (size_t i = 0; ok && i < OF_ALL; i++)
        ok = !f->of_all[i] || store_fact_set(out, of_all[i], f->of_all[i], e);

    const struct recording *command = f->command;
    const bool goes_on = !has_failed(command) && store_fact(out, LIVE_COPY_FACT, NULL, 0);
    ok = ok &&
         (goes_on || number_write(out, "exit_status", has_failed(command) ? (uint64_t)command->exit_status : 0, e)) &&
         number_write(out, HOST_COMMAND_FACT, command->host.first_process, e);
    ok =
        ok && times_write(f->merge, out, e) && host_names_write(f->merge, out, e) && missing_write(out, &f->missing, e);

    /* Merging must not turn a run from elsewhere into one that this machine trusts. */
    ok = ok && (f->has_foreign || origin_note(out, e));
    ok = ok && (!f->incomplete || store_fact_set(out, "incomplete", f->incomplete, e));
    return ok && store_fact_set(out, "state", f->incomplete ? "incomplete" : "complete", e);
}

void merged_facts_destroy(struct merged_facts *f)
{
    for (size_t i = 0; i < OF_COMMAND; i++)
        free(f->of_command[i]);
    for (size_t i = 0; i < OF_ALL; i++)
        free(f->of_all[i]);
    free(f->incomplete);
    missing_fini(&f->missing);
    free(f);
}

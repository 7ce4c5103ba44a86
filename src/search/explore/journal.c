/* The journal: .drd/explore/NAME/journal, a line of JSON for each case. What a kill left of the last line is not read. */
#include "explore/search.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "explore/reach.h"
#include "util/alloc.h"
#include "util/json.h"
#include "util/json_read.h"
#include "util/text.h"

/* What the writer wrote as a string because JSON's numbers are too small. */
static uint64_t number_in(const json_t *value)
{
    return json_is_string(value) ? strtoull(json_string_value(value), NULL, 10) : (uint64_t)json_integer_value(value);
}

static const char *text_at(const json_t *list, size_t index)
{
    const char *text = json_string_value(json_array_get(list, index));
    return text ? text : "";
}

/* Each cluster state is a list that begins with its hash. Older journals have more items in it. */
static void fresh_read(struct search_case *c, const json_t *line)
{
    const json_t *list = json_object_get(line, "new");
    for (size_t i = 0; i < json_array_size(list) && i < EXPLORE_FEATURES; i++)
        *ARRAY_ADD(c->fresh, c->fresh_count) = strtoull(text_at(json_array_get(list, i), 0), NULL, 16);
}

/* Each opening is a list: time, traits, and the names of the three sides. */
static void aim_read(struct search_case *c, const json_t *line)
{
    const json_t *list = json_object_get(line, "openings");
    snprintf(c->tactic, sizeof c->tactic, "%s", jr_text(line, "tactic"));
    c->election_timeout = jr_wide_uint(line, "election_timeout");
    for (size_t i = 0; i < json_array_size(list) && i < OPENINGS_MOST; i++) {
        const json_t *item = json_array_get(list, i);
        struct opening *o = ARRAY_ADD(c->opening, c->openings);
        o->time = number_in(json_array_get(item, 0));
        o->traits = (unsigned)number_in(json_array_get(item, 1));
        for (size_t side = 0; side < SIDES; side++)
            text_copy(text_at(item, 2 + side), o->side[side], sizeof o->side[side]);
    }
}

/* An action is a list: name, how often it began, succeeded and failed, and the reason. An exposure has the members of its struct. */
static void workload_read(struct search_case *c, const json_t *line)
{
    const json_t *actions = json_object_get(line, "actions"), *exposures = json_object_get(line, "exposures");
    text_copy(jr_text(line, "note"), c->note, sizeof c->note);
    c->has_error = jr_bool(line, "error");
    c->is_unstruck = jr_bool(line, "unstruck");
    c->lacks_workload = jr_bool(line, "lacks_workload");
    c->is_promise = jr_bool(line, "promise");
    c->is_documented = jr_bool(line, "documented");
    c->ready = jr_wide_uint(line, "ready");
    c->harm_rule = jr_wide_uint(line, "harm_rule");
    c->played = *jr_text(line, "played") ? xstrdup(jr_text(line, "played")) : NULL;
    for (size_t i = 0; i < json_array_size(actions) && i < ACTIONS_MOST; i++) {
        const json_t *item = json_array_get(actions, i);
        struct action_count *a = ARRAY_ADD(c->action, c->actions);
        text_copy(text_at(item, 0), a->name, sizeof a->name);
        a->begun = number_in(json_array_get(item, 1));
        a->done = number_in(json_array_get(item, 2));
        a->failed = number_in(json_array_get(item, 3));
        text_copy(text_at(item, 4), a->reason, sizeof a->reason);
    }
    for (size_t i = 0; i < json_array_size(exposures) && i < EXPOSURES_MOST; i++) {
        const json_t *item = json_array_get(exposures, i);
        struct exposure *x = ARRAY_ADD(c->exposure, c->exposures);
        x->rule = number_in(json_array_get(item, 0));
        x->time = number_in(json_array_get(item, 1));
        text_copy(text_at(item, 2), x->node, sizeof x->node);
        x->needs_power = number_in(json_array_get(item, 3));
    }
}

static bool is_plain_word(const char *text)
{
    while (isalnum((unsigned char)*text) || *text == ':' || *text == '-')
        text++;
    return !*text;
}

static bool case_read(struct search_case *c, const json_t *line)
{
    const char *kind = jr_text(line, "kind"), *plan = jr_text(line, "plan");
    size_t k = 0;
    while (k < TRIAGE_KINDS && strcmp(triage_kinds[k].id, kind))
        k++;
    /* The fingerprint becomes a file name, and the journal of a shard comes from another machine. */
    if (k == TRIAGE_KINDS || !is_plain_word(jr_text(line, "fingerprint")) || !is_plain_word(jr_text(line, "run")))
        return false;
    *c = (struct search_case){.kind = (enum triage_kind)k,
                              .number = jr_wide_uint(line, "case"),
                              .seed = jr_wide_uint(line, "seed"),
                              .events = jr_wide_uint(line, "events"),
                              .world = jr_wide_uint(line, "world"),
                              .elapsed = jr_wide_uint(line, "elapsed")};
    snprintf(c->fingerprint, sizeof c->fingerprint, "%s", jr_text(line, "fingerprint"));
    if (text_starts(c->fingerprint, "3:") && strstr(c->fingerprint, "-T") && !strstr(c->fingerprint, "-T00"))
        *c->fingerprint = '4'; /* of a cause both algorithms make one value: the search goes on with the same groups */
    snprintf(c->fingerprint_text, sizeof c->fingerprint_text, "%s", jr_text(line, "fingerprint_text"));
    snprintf(c->aliases, sizeof c->aliases, "%s", jr_text(line, "aliases"));
    snprintf(c->title, sizeof c->title, "%s", jr_text(line, "title"));
    snprintf(c->story, sizeof c->story, "%s", jr_text(line, "text"));
    snprintf(c->cause, sizeof c->cause, "%s", jr_text(line, "cause"));
    const char *story = jr_text(line, "shown_text"), *cause = jr_text(line, "shown_cause");
    text_copy(*story ? story : c->story, c->shown.story, sizeof c->shown.story);
    text_copy(*cause ? cause : c->cause, c->shown.cause, sizeof c->shown.cause);
    snprintf(c->reference, sizeof c->reference, "%s", jr_text(line, "reference"));
    snprintf(c->run, sizeof c->run, "%s", jr_text(line, "run"));
    c->plan = *plan ? xstrdup(plan) : NULL;
    c->shape = jr_wide_uint(line, "cluster") <= CLUSTER_STRUCK ? jr_wide_uint(line, "cluster") : CLUSTER_NONE;
    c->reached = json_object_get(line, "reached") ? (unsigned)jr_wide_uint(line, "reached") : REACH_UNKNOWN;
    deeds_load(&c->deeds, line);
    c->project_lines = (enum project_lines)jr_wide_uint(line, "project_lines");
    c->trials = jr_wide_uint(line, "trials");
    c->is_of_sweep = jr_bool(line, "sweep");
    fresh_read(c, line);
    aim_read(c, line);
    workload_read(c, line);
    return true;
}

static bool lines_read(const char *directory, off_t *offset, bool (*see)(void *context, struct search_case *c),
                       void *context, uint64_t *raised_limit)
{
    char *text = xasprintf("%s/journal", directory);
    size_t size = strlen(text);
    FILE *in = fopen(text, "re");
    bool goes_on = true;
    if (in)
        fseeko(in, *offset, SEEK_SET);
    for (ssize_t length; in && goes_on && (length = getline(&text, &size, in)) > 0;) {
        struct search_case c;
        json_t *line = json_loads(text, 0, NULL);
        if (line && case_read(&c, line)) {
            goes_on = see(context, &c);
            search_case_fini(&c);
        }
        *raised_limit = MAX(*raised_limit, jr_wide_uint(line, "raised_limit"));
        json_decref(line);
        if (text[length - 1] != '\n')
            break; /* Its writer is in the middle of this line, or was killed there. */
        *offset += length;
    }
    free(text);
    if (in)
        fclose(in);
    return goes_on;
}

bool journal_read(const char *directory, off_t *offset, bool (*see)(void *context, struct search_case *c), void *context)
{
    return lines_read(directory, offset, see, context, &(uint64_t){0});
}

static bool resume_case(void *context, struct search_case *c)
{
    search_take_recorded(context, c);
    return true;
}

bool journal_open(struct search *s, struct drd_error *e)
{
    off_t offset = 0;
    if (s->options.resume)
        lines_read(s->directory, &offset, resume_case, s, &s->raised_limit);
    s->resumed = s->done;
    snprintf(s->journal_path, PATH_MAX, "%.4000s/journal", s->directory);
    s->journal = fopen(s->journal_path, s->options.resume ? "ae" : "we");
    if (!s->journal)
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", s->journal_path);
    if (s->options.resume && s->resumed)
        fputc('\n', s->journal); /* the last line may have no end */
    return true;
}

static void put_known(struct json_writer *j, const char *key, const char *text)
{
    if (text && *text)
        jw_put_string(j, key, text);
}

static void aim_write(struct json_writer *j, const struct search_case *c)
{
    put_known(j, "tactic", c->tactic);
    if (c->election_timeout)
        jw_put_uint(j, "election_timeout", c->election_timeout);
    if (!c->openings)
        return;
    jw_put_array(j, "openings");
    for (size_t i = 0; i < c->openings; i++) {
        jw_array(j);
        jw_uint(j, c->opening[i].time);
        jw_uint(j, c->opening[i].traits);
        for (size_t side = 0; side < SIDES; side++)
            jw_string(j, c->opening[i].side[side]);
        jw_end(j);
    }
    jw_end(j);
}

static void workload_write(struct json_writer *j, const struct search_case *c)
{
    put_known(j, "note", c->note);
    put_known(j, "played", c->played);
    if (c->has_error)
        jw_put_bool(j, "error", true);
    if (c->is_unstruck)
        jw_put_bool(j, "unstruck", true);
    if (c->lacks_workload)
        jw_put_bool(j, "lacks_workload", true);
    if (c->is_promise) {
        jw_put_bool(j, "promise", true);
        jw_put_bool(j, "documented", c->is_documented);
    }
    if (c->harm_rule)
        jw_put_uint(j, "harm_rule", c->harm_rule);
    if (!c->ready && !c->actions)
        return;

    jw_put_uint(j, "ready", c->ready);
    jw_put_array(j, "actions");
    for (size_t i = 0; i < c->actions; i++) {
        jw_array(j);
        jw_string(j, c->action[i].name);
        jw_uint(j, c->action[i].begun);
        jw_uint(j, c->action[i].done);
        jw_uint(j, c->action[i].failed);
        jw_string(j, c->action[i].reason);
        jw_end(j);
    }
    jw_end(j);
    jw_put_array(j, "exposures");
    for (size_t i = 0; i < c->exposures; i++) {
        jw_array(j);
        jw_uint(j, c->exposure[i].rule);
        jw_uint(j, c->exposure[i].time);
        jw_string(j, c->exposure[i].node);
        jw_uint(j, c->exposure[i].needs_power);
        jw_end(j);
    }
    jw_end(j);
}

bool journal_write(struct search *s, const struct search_case *c)
{
    struct json_writer j;
    char hash[24];
    jw_init(&j, s->journal);
    jw_object(&j);
    jw_put_uint(&j, "case", c->number);
    jw_put_uint(&j, "seed", c->seed);
    put_known(&j, "plan", c->plan);
    jw_put_string(&j, "kind", triage_kinds[c->kind].id);
    put_known(&j, "fingerprint", c->fingerprint);
    put_known(&j, "fingerprint_text", c->fingerprint_text);
    put_known(&j, "aliases", c->aliases);
    put_known(&j, "title", c->title);
    put_known(&j, "text", c->story);
    put_known(&j, "cause", c->cause);
    put_known(&j, "shown_text", text_is(c->shown.story, c->story) ? "" : c->shown.story);
    put_known(&j, "shown_cause", text_is(c->shown.cause, c->cause) ? "" : c->shown.cause);
    put_known(&j, "reference", c->reference);
    put_known(&j, "run", c->run);
    jw_put_uint(&j, "events", c->events);
    jw_put_uint(&j, "world", c->world);
    jw_put_uint(&j, "elapsed", c->elapsed);
    jw_put_uint(&j, "cluster", c->shape);
    jw_put_uint(&j, "reached", c->reached);
    if (s->options.is_service)
        deeds_json(&c->deeds, &j);
    jw_put_uint(&j, "project_lines", c->project_lines);
    if (c->trials)
        jw_put_uint(&j, "trials", c->trials);
    if (c->is_of_sweep)
        jw_put_bool(&j, "sweep", true);
    aim_write(&j, c);
    workload_write(&j, c);
    jw_put_array(&j, "new");
    for (size_t i = 0; i < c->fresh_count; i++) {
        snprintf(hash, sizeof hash, "%016" PRIx64, c->fresh[i]);
        jw_array(&j);
        jw_string(&j, hash);
        jw_end(&j);
    }
    jw_end(&j);
    jw_end(&j);
    return fflush(s->journal) == 0;
}

bool journal_write_limit(struct search *s)
{
    if (s->raised_limit)
        fprintf(s->journal, "{\"raised_limit\":%" PRIu64 "}\n", s->raised_limit);
    return fflush(s->journal) == 0;
}

#include "printed/watch_guess.h"

#include <assert.h>
#include <stdlib.h>

#include "printed/watch_command.h"
#include "printed/watch_samples.h"
#include "store/own_probes.h"
#include "util/alloc.h"
#include "util/json_read.h"
#include "util/text.h"

struct watch_guess {
    bool is_given, is_finished;
    bool has_idle_log;
    bool has_lost_log; /* The log is the wrong list, or a hook stopped reading it and may have given wrong indexes. */
    struct watch_samples samples;
    struct watch_commands commands;
    struct watch_object **object;
    size_t objects;
    struct map by_key;

    const char *chosen[WATCH_KEYS]; /* the names of candidates; may be NULL */
    int64_t leader, candidate;      /* the sampled values of these roles */
    char *role_lines;               /* They give those values, if the hook had no names for them. */
};

struct watch_guess *watch_guess_create(bool is_given)
{
    struct watch_guess *g = xcalloc(1, sizeof *g);
    g->is_given = g->commands.is_given = is_given;
    return g;
}

void watch_guess_destroy(struct watch_guess *g)
{
    if (!g)
        return;
    watch_samples_fini(&g->samples);
    watch_commands_fini(&g->commands);
    for (size_t i = 0; i < g->objects; i++) {
        json_decref(g->object[i]->latest);
        free(g->object[i]->file);
    }
    map_free(&g->by_key);
    free(g->object);
    free(g->role_lines);
    free(g);
}

uint64_t watch_object_key(uint32_t process, const json_t *line)
{
    return map_pair_key(process, jr_uint(line, "node"));
}

void watch_guess_see(struct watch_guess *g, uint32_t process, json_t *line)
{
    assert(!g->is_finished);
    struct watch_object *o = map_get(&g->by_key, watch_object_key(process, line));
    if (!o) {
        o = xmemdup(&(struct watch_object){.process = process, .is_node = true}, sizeof *o);
        map_put(&g->by_key, watch_object_key(process, line), o);
        *ARRAY_ADD(g->object, g->objects) = o;
    }
    watch_samples_see(&g->samples, o, line);

    const json_t *log = json_object_get(line, "log");
    g->has_lost_log |= !log && json_object_get(o->latest, "log");
    const uint64_t first = jr_uint(line, "first");
    for (size_t i = 0; i < json_array_size(log); i++)
        watch_commands_see(&g->commands, watch_object_key(process, line), first + i, json_array_get(log, i));

    const char *file = json_string_value(json_object_get(line, "file"));
    if (file) {
        free(o->file);
        o->file = xstrdup(file);
    }
    json_decref(o->latest);
    o->latest = json_incref(line);
}

/* ---- the choice ---- */

static json_t *chosen_value(const struct watch_guess *g, const json_t *line, enum watch_key key)
{
    return g->chosen[key] ? json_object_get(json_object_get(line, watch_keys[key]), g->chosen[key]) : NULL;
}

static const char *name_of(const struct watch_guess *g, const struct layout *l, const struct layout_field *f)
{
    return f ? g->samples.name[f - l->field] : NULL;
}

static void given_choose(struct watch_guess *g)
{
    const struct layout *l = &g->samples.layout;
    for (enum watch_key key = 0; key < WATCH_KEYS; key++)
        g->chosen[key] = name_of(g, l, layout_find(l, watch_meanings[key]));
}

static void guess_choose(struct watch_guess *g)
{
    struct layout *layout = xmalloc(sizeof *layout);
    struct samples *samples = watch_samples_make(&g->samples, layout);
    struct learned out;
    const struct learning learning = learn(samples, &out);
    const struct layout_field *field[WATCH_KEYS] = {out.id, out.term, out.vote, out.role, out.commit, out.members};
    for (enum watch_key key = 0; key < WATCH_KEYS; key++)
        g->chosen[key] = name_of(g, layout, field[key]);
    g->has_idle_log = out.evidence && !out.has_log;
    g->leader = learning.leader;
    g->candidate = learning.candidate;

    free(g->role_lines);
    g->role_lines = NULL;
    if (out.role && !out.role->has_role_names)
        g->role_lines = xasprintf("leader %s\ncandidate%s%s", out.leader, *out.candidate ? " " : "", out.candidate);
    samples_destroy(samples);
    free(layout);
}

/* A process's name can stand in for the id of only one node. */
static bool has_shared_process(const struct watch_guess *g)
{
    struct map processes = {0};
    size_t nodes = 0;
    for (size_t i = 0; i < g->objects; i++) {
        nodes += g->object[i]->is_node;
        if (g->object[i]->is_node)
            map_put(&processes, g->object[i]->process, &processes);
    }
    const bool is_shared = processes.count < nodes;
    map_fini(&processes);
    return is_shared;
}

/* An object with the saved state may look like a node until the node is built. It lacks the chosen term. */
static size_t nodes_count(struct watch_guess *g)
{
    size_t nodes = 0;
    for (size_t i = 0; i < g->objects; i++) {
        g->object[i]->is_node = json_is_integer(chosen_value(g, g->object[i]->latest, WATCH_TERM));
        nodes += g->object[i]->is_node;
    }
    return nodes;
}

bool watch_guess_finish(struct watch_guess *g)
{
    assert(!g->is_finished);
    g->is_finished = true;
    if (g->is_given)
        given_choose(g);
    else
        guess_choose(g);
    const size_t nodes = nodes_count(g);
    if (!g->is_given && nodes && nodes < g->objects)
        guess_choose(g);
    g->has_lost_log |= g->has_idle_log;
    return nodes && (g->chosen[WATCH_ID] || !has_shared_process(g));
}

/* ---- the chosen fields ---- */

bool watch_guess_has_idle_log(const struct watch_guess *g)
{
    return g->has_idle_log;
}

bool watch_guess_reads_log(const struct watch_guess *g)
{
    return (g->commands.copies.count || g->commands.parts) && !g->has_lost_log;
}

bool watch_guess_reads_commands(const struct watch_guess *g)
{
    return watch_commands_are_read(&g->commands);
}

void watch_guess_print_omissions(const struct watch_guess *g, const char *prefix, FILE *out)
{
    if (!g->has_lost_log)
        watch_commands_print_omissions(&g->commands, prefix, out);
}

static void log_apply(const struct watch_guess *g, const json_t *line, json_t *out)
{
    const json_t *log = json_object_get(line, "log");
    if (!json_is_array(log) || g->has_lost_log)
        return;

    json_t *entries = json_array();
    const json_int_t first = json_integer_value(json_object_get(line, "first"));
    for (size_t i = 0; i < json_array_size(log); i++)
        json_array_append_new(entries, watch_commands_apply(&g->commands, (uint64_t)first + i, json_array_get(log, i)));
    json_object_set_new(out, "log", entries);
    json_object_set_new(out, "first", json_integer(first));
    if (json_object_get(line, "snapshot"))
        json_object_set(out, "snapshot", json_object_get(line, "snapshot"));
}

/* A role that is neither of the learned ones counts as a follower's. */
static const char *role_name(const struct watch_guess *g, const json_t *role)
{
    const int64_t value = watch_sample_value(WATCH_ROLE, role);
    if (value != MISSING && (value == g->leader || value == g->candidate))
        return value == g->leader ? "leader" : "candidate";
    return text_is(json_string_value(role) ?: "", "learner") ? "learner" : "follower";
}

json_t *watch_guess_apply(const struct watch_guess *g, uint32_t process, const json_t *line, const char *name)
{
    assert(g->is_finished);
    const struct watch_object *o = map_get(&g->by_key, watch_object_key(process, line));
    if (!o || !o->is_node)
        return NULL;

    json_t *out = json_object();
    for (enum watch_key key = 0; key < WATCH_KEYS; key++) {
        json_t *value = chosen_value(g, line, key);
        const bool is_known = key == WATCH_VOTE ? value != NULL : value && !json_is_null(value);
        /* A constructor adds the members one by one. */
        const bool is_early =
            key == WATCH_MEMBERS && !g->is_given && !json_equal(value, chosen_value(g, o->latest, key));
        if (is_known && key == WATCH_ROLE && !g->is_given)
            json_object_set_new(out, watch_keys[key], json_string(role_name(g, value)));
        else if (is_known && !is_early)
            json_object_set(out, watch_keys[key], value);
    }

    json_t *id = g->chosen[WATCH_ID] ? json_incref(chosen_value(g, o->latest, WATCH_ID)) : json_string(name);
    if (watch_sample_value(WATCH_ID, id) == MISSING) {
        json_decref(id);
        json_decref(out);
        return NULL;
    }
    json_object_set_new(out, "id", id);
    log_apply(g, line, out);
    return out;
}

/* ---- the file ---- */

/* `lines` may have further lines, each with its own keyword. */
static void lines_print(const char *keyword, const char *lines, const char *more, FILE *out)
{
    char *copy = xasprintf("%s%s%s", keyword, *keyword ? " " : "", lines);
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
        const char *word = strsep(&line, " ");
        if (text_is(word, "node"))
            fprintf(out, "node %s\n", line ?: "");
        else if (line)
            fprintf(out, "    %-10s %s%s\n", word, line, text_is(word, "entry") ? more : "");
    }
    free(copy);
}

/* A node knows the lines for its log only after it has had an entry. */
static const char *fixed_lines(const struct watch_guess *g)
{
    const char *longest = "node n CLASS";
    size_t length = 0;
    for (size_t i = 0; i < g->objects; i++) {
        const struct watch_object *o = g->object[i];
        if (o->is_node && o->file && strlen(o->file) > length) {
            longest = o->file;
            length = strlen(longest);
        }
    }
    return longest;
}

char *watch_guess_file(const struct watch_guess *g)
{
    static const char *const examples[WATCH_KEYS] = {"n.id",   "n.term",   "n.vote",
                                                     "n.role", "n.commit", "p for p in LIST"};
    assert(g->is_finished);
    char *text;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    char *fixed = xstrdup(fixed_lines(g)), *log_lines = fixed;
    fputs(OWN_PROBES_WATCHED "\n", out);
    lines_print("", strsep(&log_lines, "\n"), "", out);
    for (enum watch_key key = 0; key < WATCH_KEYS; key++) {
        if (g->chosen[key])
            lines_print(watch_keys[key], g->chosen[key], "", out);
        else
            fprintf(out, "    # WRITE THIS LINE: %s %s\n", watch_keys[key], examples[key]);
        if (key == WATCH_ROLE && g->role_lines)
            lines_print("", g->role_lines, "", out);
    }

    char *command = watch_commands_text(&g->commands);
    if (log_lines && strstr(log_lines, "entry ") && !g->has_lost_log)
        lines_print("", log_lines, command, out);
    else
        fputs("    # WRITE THESE LINES: log LIST, FIRST\n    #                    entry i, e.term, e.command\n", out);
    watch_guess_print_omissions(g, "    # ", out);
    free(command);
    free(fixed);
    fclose(out);
    return text;
}

void watch_file_class(const char *file, char *out, size_t size)
{
    const char *line = strchrnul(file, '\n');
    const char *end = *line ? strchrnul(line + 1, '\n') : line;
    const char *blank = memrchr(line, ' ', (size_t)(end - line));
    snprintf(out, size, "%.*s", blank ? (int)(end - blank - 1) : 0, blank ? blank + 1 : "");
}

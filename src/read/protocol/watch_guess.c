#include "protocol/watch_guess.h"

#include <assert.h>
#include <stdlib.h>

#include "protocol/vote_trial.h"
#include "protocol/watch_command.h"
#include "store/own_probes.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define CANDIDATES_MOST 32 /* of one field */

enum field { ID, TERM, VOTE, ROLE, COMMIT, MEMBERS, FIELDS };

static const char *const field_keys[FIELDS] = {"id", "term", "vote", "role", "commit", "members"};

/* What one candidate did on all objects. */
struct candidate {
    char *name;
    size_t rank;       /* in the latest line; a constructor's first lines may lack better candidates */
    struct map values; /* of an id or a vote */
    bool has_changed;  /* an id at any time, or members after the first election */
    bool has_risen;    /* a term or a commit index */
    bool has_led, has_stood;
    struct map own_ids; /* of a vote: the names of the ids that it has equalled */
};

struct candidates {
    struct candidate *item;
    size_t count;
    const struct candidate *chosen; /* may be NULL */
};

struct object {
    uint32_t process;
    json_t *latest; /* the latest line */
    char *file;
    bool is_node;
};

struct watch_guess {
    bool is_given, is_finished;
    bool has_elected;
    bool has_entry;    /* Some log has held more than a placeholder. */
    bool has_lost_log; /* The log is the wrong list, or a hook stopped reading it and may have given wrong indexes. */
    struct candidates field[FIELDS];
    struct watch_commands commands;
    struct object **object;
    size_t objects;
    struct map by_key;
    json_t *elections; /* the lines that change a term, a vote or a role */
};

struct watch_guess *watch_guess_create(bool is_given)
{
    const struct watch_guess g = {.is_given = is_given, .commands.is_given = is_given, .elections = json_array()};
    return xmemdup(&g, sizeof g);
}

static void candidates_fini(struct candidates *all)
{
    for (size_t i = 0; i < all->count; i++) {
        free(all->item[i].name);
        map_fini(&all->item[i].values);
        map_fini(&all->item[i].own_ids);
    }
    free(all->item);
}

void watch_guess_destroy(struct watch_guess *g)
{
    if (!g)
        return;
    for (enum field f = 0; f < FIELDS; f++)
        candidates_fini(&g->field[f]);
    watch_commands_fini(&g->commands);
    for (size_t i = 0; i < g->objects; i++) {
        json_decref(g->object[i]->latest);
        free(g->object[i]->file);
    }
    json_decref(g->elections);
    map_free(&g->by_key);
    free(g->object);
    free(g);
}

uint64_t watch_object_key(uint32_t process, const json_t *line)
{
    return map_pair_key(process, (uint64_t)json_integer_value(json_object_get(line, "node")));
}

/* ---- the lines ---- */

static json_t *value_of(const json_t *line, enum field field, const struct candidate *c)
{
    return c ? json_object_get(json_object_get(line, field_keys[field]), c->name) : NULL;
}

/* The number 2 and the string "2" name the same node. 0: the value names none. */
static uint64_t id_key(const json_t *value)
{
    char number[TEXT_MAX];
    if (json_is_string(value))
        return json_string_length(value) ? map_text_key(json_string_value(value)) : 0;
    if (!json_is_integer(value))
        return 0;
    snprintf(number, sizeof number, "%lld", (long long)json_integer_value(value));
    return map_text_key(number);
}

/* Returns NULL if there are too many. */
static struct candidate *candidate_find(struct candidates *all, const char *name)
{
    for (size_t i = 0; i < all->count; i++) {
        if (text_is(all->item[i].name, name))
            return &all->item[i];
    }
    if (all->count == CANDIDATES_MOST)
        return NULL;
    *ARRAY_ADD(all->item, all->count) = (struct candidate){.name = xstrdup(name)};
    return &all->item[all->count - 1];
}

static bool is_text(const json_t *value, const char *text)
{
    return json_is_string(value) && text_is(json_string_value(value), text);
}

/* A constructor may write a placeholder before the real id. */
static bool has_started(const struct watch_guess *g, const json_t *line)
{
    for (size_t i = 0; i < g->field[TERM].count; i++) {
        if (json_integer_value(value_of(line, TERM, &g->field[TERM].item[i])) > 0)
            return true;
    }
    return false;
}

static void vote_see(const struct watch_guess *g, struct candidate *vote, const json_t *line, uint64_t key)
{
    map_put(&vote->values, key, vote);
    for (size_t i = 0; i < g->field[ID].count; i++) {
        if (id_key(value_of(line, ID, &g->field[ID].item[i])) == key)
            map_put(&vote->own_ids, map_text_key(g->field[ID].item[i].name), vote);
    }
}

static void value_see(struct watch_guess *g, enum field field, struct candidate *c, const struct object *o,
                      const json_t *line)
{
    const json_t *before = value_of(o->latest, field, c), *now = value_of(line, field, c);
    switch (field) {
    case ID: c->has_changed |= id_key(before) && id_key(before) != id_key(now) && has_started(g, o->latest); break;
    case VOTE:
        if (id_key(now) && has_started(g, line))
            vote_see(g, c, line, id_key(now));
        break;
    case ROLE:
        c->has_stood |= is_text(now, "candidate");
        c->has_led |= is_text(now, "leader");
        g->has_elected |= c->has_led;
        break;
    case MEMBERS: c->has_changed |= g->has_elected && json_array_size(before) && !json_equal(before, now); break;
    default:
        if (json_is_integer(before) && json_integer_value(now) > json_integer_value(before))
            c->has_risen = true;
    }
}

static bool changes_election(const json_t *before, const json_t *line)
{
    for (enum field field = TERM; field <= ROLE; field++) {
        const json_t *now = json_object_get(line, field_keys[field]);
        if (now && !json_equal(json_object_get(before, field_keys[field]), now))
            return true;
    }
    return false;
}

void watch_guess_see(struct watch_guess *g, uint32_t process, json_t *line)
{
    assert(!g->is_finished);
    struct object *o = map_get(&g->by_key, watch_object_key(process, line));
    if (!o) {
        o = xmemdup(&(struct object){.process = process}, sizeof *o);
        map_put(&g->by_key, watch_object_key(process, line), o);
        *ARRAY_ADD(g->object, g->objects) = o;
    }

    for (enum field field = 0; field < FIELDS; field++) {
        const char *name;
        json_t *value;
        size_t rank = 0;
        json_object_foreach(json_object_get(line, field_keys[field]), name, value)
        {
            struct candidate *c = candidate_find(&g->field[field], name);
            if (!c)
                break;
            c->rank = rank++;
            value_see(g, field, c, o, line);
        }
    }

    const json_t *log = json_object_get(line, "log");
    g->has_lost_log |= !log && json_object_get(o->latest, "log");
    const uint64_t first = (uint64_t)json_integer_value(json_object_get(line, "first"));
    for (size_t i = 0; i < json_array_size(log); i++) {
        const json_t *entry = json_array_get(log, i);
        g->has_entry |= json_integer_value(json_array_get(entry, 0)) > 0 || (int64_t)(first + i) > 1;
        watch_commands_see(&g->commands, watch_object_key(process, line), first + i, entry);
    }
    if (changes_election(o->latest, line))
        json_array_append(g->elections, line);

    const char *file = json_string_value(json_object_get(line, "file"));
    if (file) {
        free(o->file);
        o->file = xstrdup(file);
    }
    json_decref(o->latest);
    o->latest = json_incref(line);
}

/* ---- the choice ---- */

static json_t *chosen_value(const struct watch_guess *g, const json_t *line, enum field field)
{
    return value_of(line, field, g->field[field].chosen);
}

static int by_rank(const void *one, const void *other)
{
    const struct candidate *a = one, *b = other;
    return a->rank != b->rank ? (a->rank > b->rank) - (a->rank < b->rank) : strcmp(a->name, b->name);
}

static void candidates_sort(struct candidates *all)
{
    if (all->count)
        qsort(all->item, all->count, sizeof *all->item, by_rank);
}

/* An object with the saved state may look like a node until the node is built. Its candidates come last. */
static void strangers_demote(struct watch_guess *g, enum field field)
{
    struct candidates *all = &g->field[field];
    assert(!all->chosen);
    for (size_t c = 0; c < all->count; c++) {
        bool is_of_node = false;
        for (size_t i = 0; i < g->objects && !is_of_node; i++)
            is_of_node = g->object[i]->is_node && value_of(g->object[i]->latest, field, &all->item[c]);
        if (!is_of_node)
            all->item[c].rank = SIZE_MAX;
    }
    candidates_sort(all);
}

/* If nothing happened to any candidate, the best name counts. */
static void number_choose(struct candidates *all)
{
    for (size_t i = 0; i < all->count && !all->chosen; i++)
        all->chosen = all->item[i].has_risen ? &all->item[i] : NULL;
    all->chosen = all->chosen ?: all->item;
}

static void role_choose(struct candidates *all)
{
    for (size_t i = 0; i < all->count && !all->chosen; i++)
        all->chosen = all->item[i].has_led ? &all->item[i] : NULL;
    for (size_t i = 0; i < all->count && !all->chosen; i++)
        all->chosen = all->item[i].has_stood ? &all->item[i] : NULL;
    all->chosen = all->chosen ?: all->item;
}

/* Notes the values of the id on the nodes, and returns whether they can tell the nodes apart. */
static bool id_survey(const struct watch_guess *g, struct candidate *id)
{
    size_t holders = 0;
    for (size_t i = 0; i < g->objects; i++) {
        const uint64_t key = g->object[i]->is_node ? id_key(value_of(g->object[i]->latest, ID, id)) : 0;
        holders += key != 0;
        if (key)
            map_put(&id->values, key, id);
    }
    return !id->has_changed && (id->values.count > 1 || holders == 1);
}

enum pair_evidence { NO_VOTE, NAMES_A_NODE, NAMES_ITSELF };

static enum pair_evidence pair_evidence_of(const struct candidates *ids, size_t id, const struct candidate *vote)
{
    if (map_get(&vote->own_ids, map_text_key(ids->item[id].name)))
        return NAMES_ITSELF;
    for (size_t i = 0; i < vote->values.capacity; i++) {
        if (vote->values.slot[i].value && map_get(&ids->item[id].values, vote->values.slot[i].key))
            return NAMES_A_NODE;
    }
    return NO_VOTE;
}

static int64_t id_number(const json_t *value)
{
    if (!id_key(value))
        return VOTE_NO_VALUE;
    char *end;
    const char *text = json_string_value(value);
    const int64_t number = text ? strtoll(text, &end, 10) : json_integer_value(value);
    return text && *end ? (int64_t)id_key(value) : number;
}

static bool counts_votes(const struct watch_guess *g, const struct candidate *id, const struct candidate *vote)
{
    struct vote_trial trial = {0};
    for (size_t i = 0; i < json_array_size(g->elections); i++) {
        const json_t *line = json_array_get(g->elections, i), *role = chosen_value(g, line, ROLE);
        const struct vote_sample now = {.id = id_number(value_of(line, ID, id)),
                                        .term = json_integer_value(chosen_value(g, line, TERM)),
                                        .vote = id_number(value_of(line, VOTE, vote)),
                                        .has_candidacy = is_text(role, "candidate") || is_text(role, "leader")};
        if (value_of(line, VOTE, vote))
            vote_trial_see(&trial, &now);
    }
    return vote_trial_finish(&trial);
}

static void id_and_vote_choose(struct watch_guess *g)
{
    struct candidates *ids = &g->field[ID], *votes = &g->field[VOTE];
    enum pair_evidence best = NO_VOTE;
    for (size_t id = 0; id < ids->count; id++) {
        if (!id_survey(g, &ids->item[id]))
            continue;
        ids->chosen = ids->chosen ?: &ids->item[id];
        for (const struct candidate *vote = votes->item; vote < votes->item + votes->count; vote++) {
            if (pair_evidence_of(ids, id, vote) <= best || counts_votes(g, &ids->item[id], vote))
                continue;
            best = pair_evidence_of(ids, id, vote);
            ids->chosen = &ids->item[id];
            votes->chosen = vote;
        }
    }
}

/* The same for every order of the members, and whether or not the node lists itself. 0: it lists no other node. */
static uint64_t members_digest(const json_t *members, uint64_t own)
{
    uint64_t digest = own;
    for (size_t i = 0; i < json_array_size(members); i++) {
        const uint64_t member = id_key(json_array_get(members, i));
        digest += member == own ? 0 : member;
    }
    return digest == own ? 0 : digest;
}

/* Members must list each other. A list of votes or of open connections differs between the nodes, or changes. */
static bool are_members(const struct watch_guess *g, const struct candidate *c)
{
    struct map digests = {0}; /* by id */
    for (size_t i = 0; i < g->objects; i++) {
        const json_t *line = g->object[i]->latest;
        const uint64_t own = id_key(chosen_value(g, line, ID));
        const uint64_t digest = members_digest(value_of(line, MEMBERS, c), own);
        if (g->object[i]->is_node && digest)
            map_put(&digests, own, (void *)(uintptr_t)digest);
    }

    bool do_agree = digests.count && !c->has_changed;
    for (size_t i = 0; do_agree && i < g->objects; i++) {
        const json_t *line = g->object[i]->latest, *members = value_of(line, MEMBERS, c);
        const uint64_t digest = members_digest(members, id_key(chosen_value(g, line, ID)));
        for (size_t k = 0; g->object[i]->is_node && k < json_array_size(members); k++)
            do_agree &= (uintptr_t)map_get(&digests, id_key(json_array_get(members, k))) == digest;
    }
    map_fini(&digests);
    return do_agree;
}

static void members_choose(struct watch_guess *g)
{
    struct candidates *all = &g->field[MEMBERS];
    for (size_t i = 0; g->field[ID].chosen && i < all->count && !all->chosen; i++)
        all->chosen = are_members(g, &all->item[i]) ? &all->item[i] : NULL;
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

static bool nodes_find(struct watch_guess *g)
{
    bool has_node = false;
    for (size_t i = 0; i < g->objects; i++) {
        g->object[i]->is_node = json_is_integer(chosen_value(g, g->object[i]->latest, TERM));
        has_node |= g->object[i]->is_node;
    }
    return has_node;
}

/* A list that stays empty for the whole run while nodes commit is a queue or a cache. One early commit does not show
 * that, because it may be the bug. */
bool watch_guess_has_idle_log(const struct watch_guess *g)
{
    if (g->is_given || g->has_entry)
        return false;
    for (size_t i = 0; i < g->objects; i++) {
        const json_t *line = g->object[i]->latest;
        if (g->object[i]->is_node && json_object_get(line, "log") &&
            json_integer_value(chosen_value(g, line, COMMIT)) > 0)
            return true;
    }
    return false;
}

bool watch_guess_finish(struct watch_guess *g)
{
    assert(!g->is_finished);
    g->is_finished = true;
    candidates_sort(&g->field[TERM]);
    number_choose(&g->field[TERM]);
    const bool has_node = nodes_find(g);
    for (enum field field = 0; field < FIELDS; field++) {
        if (field != TERM)
            strangers_demote(g, field);
    }
    number_choose(&g->field[COMMIT]);
    role_choose(&g->field[ROLE]);
    if (g->is_given) {
        for (enum field field = 0; field < FIELDS; field++)
            g->field[field].chosen = g->field[field].item;
    } else {
        id_and_vote_choose(g);
        members_choose(g);
        g->has_lost_log |= watch_guess_has_idle_log(g);
    }
    return has_node && (g->field[ID].chosen || !has_shared_process(g));
}

/* ---- the chosen fields ---- */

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

json_t *watch_guess_apply(const struct watch_guess *g, uint32_t process, const json_t *line, const char *name)
{
    assert(g->is_finished);
    const struct object *o = map_get(&g->by_key, watch_object_key(process, line));
    if (!o || !o->is_node)
        return NULL;

    json_t *out = json_object();
    for (enum field field = 0; field < FIELDS; field++) {
        json_t *value = chosen_value(g, line, field);
        const bool is_known = field == VOTE ? value != NULL : value && !json_is_null(value);
        /* A constructor adds the members one by one. */
        const bool is_early = field == MEMBERS && !g->is_given && !json_equal(value, chosen_value(g, o->latest, field));
        if (is_known && !is_early)
            json_object_set(out, field_keys[field], value);
    }

    json_t *id = g->field[ID].chosen ? json_incref(chosen_value(g, o->latest, ID)) : json_string(name);
    if (!id_key(id)) {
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
        const struct object *o = g->object[i];
        if (o->is_node && o->file && strlen(o->file) > length) {
            longest = o->file;
            length = strlen(longest);
        }
    }
    return longest;
}

char *watch_guess_file(const struct watch_guess *g)
{
    static const char *const examples[FIELDS] = {"n.id", "n.term", "n.vote", "n.role", "n.commit", "p for p in LIST"};
    assert(g->is_finished);
    char *text;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    char *fixed = xstrdup(fixed_lines(g)), *log_lines = fixed;
    fputs(OWN_PROBES_WATCHED "\n", out);
    lines_print("", strsep(&log_lines, "\n"), "", out);
    for (enum field field = 0; field < FIELDS; field++) {
        if (g->field[field].chosen)
            lines_print(field_keys[field], g->field[field].chosen->name, "", out);
        else
            fprintf(out, "    # WRITE THIS LINE: %s %s\n", field_keys[field], examples[field]);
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

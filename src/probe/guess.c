/* Guesses a probe file for a Raft in Go from the names of its fields. What the values mean is learned from a replay. */
#include <inttypes.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "probe/apply.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/text.h"

#define PATH_MOST 160
#define DEPTH_MOST 2 /* of structs inside the node's */
#define FIELDS_LEAST 3
#define FIELDS_MOST 200
#define KIND_AT 23
#define COUNT_AT 64

enum part { TERM, VOTE, VOTE_TERM, COMMIT, ID, ROLE, BASE, BASE_TERM, DEAD, LOCK, LOG, E_TERM, E_INDEX, E_DATA, NAMED };

static const char *const patterns[NAMED] = {
    [TERM] = "^(current|curr?)?_?term$",
    [VOTE] = "^(voted?_?(for|to)(_?id)?|vote)$",
    [VOTE_TERM] = "^(last)?_?voted?_?(in)?_?term$",
    [COMMIT] = "^(last)?_?commit(t?ed)?_?(index|idx|id)?$",
    [ID] = "^(me|id|self|(self|my|node|server|local|peer)_?(id|index|name))$",
    [ROLE] = "^((current|curr?|raft|node|server|my|peer)?_?(role|state|status|identity)|is_?leader)$",
    [BASE] = "^((last_?)?(included?|snap(shot)?(ted)?)_?(last)?_?(included?)?_?(index|idx)|log_?(base|offset))$",
    [BASE_TERM] = "^(last_?)?(included?|snap(shot)?(ted)?)_?(last)?_?(included?)?_?term$",
    [DEAD] = "^(is_?)?(dead|killed)$",
    [LOCK] = "^sync\\.(RW)?Mutex$", /* the name of its type */
    [LOG] = "log|entr",
    [E_TERM] = "term",
    [E_INDEX] = "(index|idx)$",
    [E_DATA] = "^(command|cmd|data|op|value|payload|content|msg)$",
};

struct shape {
    char path[NAMED][PATH_MOST]; /* "" if it has no such field */
    bool is_vote_text, is_vote_pointer;
    char type[GO_NAME], package[GO_NAME];
};

struct guess {
    regex_t pattern[NAMED];
    struct shape best;
    int score;

    /* What the replay showed. */
    bool has_begun;
    char none[RAFT_NODE_NAME], follower[RAFT_NODE_NAME], candidate[RAFT_NODE_NAME], leader[RAFT_NODE_NAME];
    int64_t first_commit;
    uint64_t first_entries;
    struct map was_candidate; /* by life: the term */
};

static bool is_called(const struct guess *g, enum part part, const char *name)
{
    return !regexec(&g->pattern[part], name, 0, NULL, 0);
}

static struct type *pointed(struct type *t)
{
    t = type_ready(t);
    return t->kind == TYPE_POINTER ? type_ready(t->element) : t;
}

static bool is_number(const struct type *t)
{
    return t->kind == TYPE_INT || t->kind == TYPE_UINT || !strncmp(t->name, "atomic.", 7);
}

static void path_set(struct shape *s, enum part part, const char *outer, const char *name)
{
    if (!*s->path[part] && snprintf(s->path[part], PATH_MOST, "%s.%s", outer, name) >= PATH_MOST)
        *s->path[part] = 0;
}

static bool entry_fits(const struct guess *g, struct shape *s, struct type *entry)
{
    for (int part = E_TERM; part <= E_DATA; part++)
        *s->path[part] = 0;
    for (size_t i = 0; entry->kind == TYPE_STRUCT && i < entry->fields; i++) {
        const struct type_field *f = &entry->field[i];
        for (int part = E_TERM; part <= E_DATA; part++) {
            if (is_called(g, part, f->name) && (part == E_DATA || is_number(type_ready(f->type))))
                path_set(s, part, "e", f->name);
        }
    }
    return *s->path[E_TERM] != 0;
}

static void field_see(const struct guess *g, struct shape *s, const char *outer, const struct type_field *f)
{
    struct type *t = type_ready(f->type);
    const bool is_text = t->element == &type_byte;
    for (int part = TERM; part < LOCK; part++) {
        const bool is_name = part == VOTE || part == ID || part == ROLE;
        const bool fits = is_number(part == VOTE ? pointed(t) : t) || (is_name && is_text) ||
                          (t->kind == TYPE_BOOL && (part == ROLE || part == DEAD));
        if (!fits || *s->path[part] || !is_called(g, part, f->name))
            continue;
        path_set(s, part, outer, f->name);
        s->is_vote_text |= part == VOTE && is_text;
        s->is_vote_pointer |= part == VOTE && t->kind == TYPE_POINTER;
    }
    if (is_called(g, LOCK, pointed(t)->name))
        path_set(s, LOCK, outer, f->name);
    const bool is_list = t->kind == TYPE_SEQUENCE && (is_called(g, LOG, f->name) || is_called(g, LOG, outer));
    if (is_list && !*s->path[LOG] && entry_fits(g, s, pointed(t->element)))
        path_set(s, LOG, outer, f->name);
}

/* A pointer is followed only to a log: other pointers lead to neighbours and owners. */
static void struct_see(const struct guess *g, struct shape *s, const char *path, struct type *t, int depth)
{
    for (size_t i = 0; i < t->fields; i++)
        field_see(g, s, path, &t->field[i]);
    for (size_t i = 0; depth < DEPTH_MOST && i < t->fields; i++) {
        const struct type_field *f = &t->field[i];
        struct type *inner = is_called(g, LOG, f->name) || f->is_embedded ? pointed(f->type) : type_ready(f->type);
        char *longer = xasprintf("%s.%s", path, f->name);
        if (inner->kind == TYPE_STRUCT && strncmp(inner->name, "sync.", 5) != 0)
            struct_see(g, s, longer, inner, depth + 1);
        free(longer);
    }
}

/* Most structs of a program are ruled out by the names of their own fields. */
static bool is_promising(const struct go_types *types, uint64_t descriptor)
{
    struct go_field field;
    for (uint64_t i = 0; go_field_at(types, descriptor, i, &field); i++) {
        if (strcasestr(field.name, "commit") || strcasestr(field.name, "vote") || !strcmp(field.name, "me"))
            return true;
    }
    return false;
}

static bool program_see(void *context, struct program *p)
{
    struct guess *g = context;
    const struct go_range range = p->types.go.range;
    const uint8_t *bytes = go_bytes(p->go, range.start, range.size);
    bool has_one = false;
    for (uint64_t at = -range.start % 8; bytes && at + COUNT_AT + 16 <= range.size; at += 8) {
        const uint64_t count = le64(bytes + at + COUNT_AT), descriptor = range.start + at;
        if ((bytes[at + KIND_AT] & 31) != GO_STRUCT || count < FIELDS_LEAST || count > FIELDS_MOST ||
            count != le64(bytes + at + COUNT_AT + 8) || !is_promising(&p->types.go, descriptor))
            continue;
        struct shape s = {0};
        struct type *t = type_ready(type_of_go(&p->types, descriptor));
        struct_see(g, &s, "n", t, 0);
        const bool is_raft = *s.path[TERM] && *s.path[VOTE] && *s.path[COMMIT] && *s.path[ID] && strchr(t->name, '.');
        if (!is_raft || !type_go_package(&p->types, descriptor, s.package))
            continue;
        int score = 0;
        for (int part = 0; part < NAMED; part++)
            score += *s.path[part] ? 2 * PATH_MOST - (int)strlen(s.path[part]) : 0;
        text_copy(strchr(t->name, '.') + 1, s.type, sizeof s.type);
        has_one = true;
        if (score > g->score) {
            g->score = score;
            g->best = s;
        }
    }
    return has_one;
}

static bool struct_find(struct guess *g, const struct probe_request *r, bool *wanted)
{
    for (int i = 0; i < NAMED; i++)
        regcomp(&g->pattern[i], patterns[i], REG_EXTENDED | REG_ICASE | REG_NOSUB);
    const bool is_found = probe_programs_each(r, program_see, g, wanted);
    for (int i = 0; i < NAMED; i++)
        regfree(&g->pattern[i]);
    return is_found;
}

bool probe_guess_struct(const struct probe_request *r, char *out, size_t size)
{
    struct guess g = {0};
    const bool is_found = struct_find(&g, r, NULL);
    snprintf(out, size, "%s.%s", text_base_name(g.best.package), g.best.type);
    return is_found;
}

/* ---- writing ---- */

static void value_write(const char *word, const char *value, FILE *out)
{
    const bool is_bare = !value[strspn(value, "-0123456789")];
    if (*value)
        fprintf(out, is_bare ? "    %-10s %s\n" : "    %-10s \"%s\"\n", word, value);
}

static void vote_write(const struct guess *g, FILE *out)
{
    const struct shape *s = &g->best;
    const char *vote = s->path[VOTE];
    fprintf(out, "    vote       %s%s%s", vote, *s->path[VOTE_TERM] ? ", " : "", s->path[VOTE_TERM]);
    if (s->is_vote_pointer)
        fprintf(out, "  if %s != nil", vote);
    else if (s->is_vote_text && *g->none)
        fprintf(out, "  if %s != \"%s\"", vote, g->none);
    else if (!s->is_vote_text && g->has_begun)
        fprintf(out, "  if %s != %s", vote, *g->none ? g->none : "-1");
    fputc('\n', out);
}

static void log_write(const struct guess *g, FILE *out)
{
    const struct shape *s = &g->best;
    const char *log = s->path[LOG], *base = s->path[BASE];
    const char *shift = g->first_commit < 0 ? " + 1" : "";
    const bool has_dummy = g->first_entries == 1, has_index = *s->path[E_INDEX] && g->has_begun;
    const char *index = has_index ? s->path[E_INDEX] + 1 : "";
    if (*base && *s->path[BASE_TERM])
        fprintf(out, "    snapshot   %s%s, %s\n", base, shift, s->path[BASE_TERM]);
    else if (has_index && has_dummy)
        fprintf(out, "    snapshot   %s[0]%s%s, %s[0]%s\n", log, index, shift, log, s->path[E_TERM] + 1);
    fputs("    # The list, and the index of its element 0. Raft counts from 1. Check this if there are snapshots.\n",
          out);
    if (has_index)
        fprintf(out, "    log        %s, %s[-1]%s%s - len(%s) + 1  if len(%s) > 0\n", log, log, index, shift, log, log);
    else
        fprintf(out, "    log        %s, %s%s%s\n", log, *base ? base : "0", *base ? shift : "",
                has_dummy ? "" : " + 1");
    fprintf(out, "    entry      i, %s, %s\n", s->path[E_TERM], *s->path[E_DATA] ? s->path[E_DATA] : "\"\"");
}

static char *file_write(const struct guess *g)
{
    const struct shape *s = &g->best;
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fprintf(out,
            "# Guessed from the names of fields. Check each line against your code (docs/probe-files.md).\n"
            "# Then delete the next line: until then DRD reports nothing as certain.\n"
            "guessed\npackage %s\n\nnode n *%s\n    id         %s\n",
            s->package, s->type, s->path[ID]);
    if (*s->path[LOCK])
        fprintf(out, "    lock       %s\n", s->path[LOCK]);
    if (*s->path[DEAD])
        fprintf(out, "    gone       if %s\n", s->path[DEAD]);
    fprintf(out, "    term       %s\n", s->path[TERM]);
    vote_write(g, out);
    if (*s->path[ROLE])
        fprintf(out, "    role       %s\n", s->path[ROLE]);
    value_write("candidate", g->candidate, out);
    value_write("leader", g->leader, out);
    if (*s->path[LOG])
        log_write(g, out);
    fprintf(out, "    commit     %s%s\n\nat new\n", s->path[COMMIT], g->first_commit < 0 ? " + 1" : "");
    if (*s->path[LOCK])
        fputs("at unlock\n", out);
    else
        fprintf(out, "after (*%s).*(n *%s, ...)\n    sample\n", s->type, s->type);
    fclose(out);
    return text;
}

/* A node begins as a follower that has not voted. It is a candidate when it has just voted for itself, and the leader
 * when it leaves that role in the same term without becoming a follower. */
static void sample_see(void *context, const struct life *l, const char *role, const char *vote, int64_t commit,
                       uint64_t entries)
{
    struct guess *g = context;
    const uint64_t key = (uintptr_t)l;
    if (!g->has_begun) {
        g->has_begun = true;
        g->first_commit = commit;
        g->first_entries = entries;
    }
    if (!*g->follower && (!l->term || !text_is(vote, l->id)))
        text_copy(role, g->follower, sizeof g->follower);
    if (!*g->none && !l->term)
        text_copy(vote, g->none, sizeof g->none);
    if (!l->term || !text_is(vote, l->id))
        return;

    const bool has_stood = (uintptr_t)map_get(&g->was_candidate, key) == l->term;
    map_put(&g->was_candidate, key, (void *)(uintptr_t)l->term);
    if (!has_stood && !*g->candidate && !text_is(role, g->follower))
        text_copy(role, g->candidate, sizeof g->candidate);
    if (has_stood && !*g->leader && !text_is(role, g->follower) && !text_is(role, g->candidate))
        text_copy(role, g->leader, sizeof g->leader);
}

char *probe_guess(const struct probe_request *r, struct drd_error *e)
{
    struct guess g = {0};
    bool *wanted = xcalloc(r->processes + 1, sizeof *wanted);
    enum probe_mode *mode = xcalloc(r->processes + 1, sizeof *mode);
    char *draft = struct_find(&g, r, wanted) ? file_write(&g) : NULL;
    struct probe_file *file = draft ? probe_file_parse("the guess", draft, e) : NULL;
    const struct probe_run run = {r->store, r->process, r->processes, false, r->progress};
    struct nodes n = {&run, &file, 1, mode, .sampled = sample_see, .context = &g};
    bool is_learned = file && nodes_read(&n, wanted, e);
    if (!draft)
        error_set(e, DRD_EXIT_NOTHING,
                  "no Go program of this run has a struct with an id, a term, a vote and a commit index; "
                  "write the probe file by hand (docs/probe-files.md)");
    if (is_learned && !g.has_begun)
        is_learned = error_set(e, DRD_EXIT_NOTHING, "%s looks like a Raft node, but none ran", g.best.type);
    char *text = is_learned ? file_write(&g) : NULL;
    nodes_fini(&n);
    probe_file_free(file);
    map_fini(&g.was_candidate);
    free(draft);
    free(mode);
    free(wanted);
    return text;
}

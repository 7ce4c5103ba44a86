#include "probe/layout.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "util/text.h"

#define DEPTH_MOST 3  /* of named structs inside the node's */
#define LEVELS_MOST 8 /* the same with wrappers and base classes */
#define DEPTH_COST 3
#define RARE_COST 10
#define FULL_SCORE 30
#define RECORD_MOST 32 /* bytes */

#define KIND(kind) (1u << FIELD_##kind)
#define NAMES (KIND(NUMBER) | KIND(TEXT) | KIND(RECORD))
#define FLAGS (KIND(NUMBER) | KIND(BOOL))
#define NOW "(current|curr?|my|now|local|raft)?"
#define SNAPSHOT "(last)?((in|ex)cluded?|snap(shot)?(ted)?|compact(ed)?|trimmed)(last)?(included?)?(log)?"

/* Names are compared in lower case and without underscores. A name inside a struct is tried with that struct's name in
 * front too, so that `snapshot.index` is found like `snapshotIndex`. */
static const struct {
    unsigned kinds;
    const char *usual, *rare;
} meanings[MEANINGS] = {
    [MEANS_TERM] = {KIND(NUMBER), "^" NOW "term(id|num|number|no|value)?$",
                    "^" NOW "(epoch|ballot|view|round|generation|era)$"},
    [MEANS_VOTE] = {NAMES | KIND(OPTIONAL),
                    "^(last|has)?" NOW "(vote|vot(ed?|ing)(for|to)?(id|peer|node|server|candidate)|voted?(for|to))$",
                    "^(voted|votee|support(ed|s)?|granted(to)?|chosen|choice|candidate(id)?|ballotfor)$"},
    [MEANS_VOTE_TERM] = {KIND(NUMBER), "^(last)?voted?(in|for)?term$", "^termvoted$"},
    [MEANS_COMMIT] = {KIND(NUMBER), "^(last|max|highest)?commit(t?ed)?(log)?(index|idx|id|len|length)?$",
                      "^((quick|known|current|curr?|my|local|log)commit|commit(t?ed)?(pos|point|seq|upto|num))"},
    [MEANS_ID] = {NAMES,
                  "^(me|id|self|myself|sid|(self|my|own|node|server|local|peer|raft|replica)(id|index|idx|name))$",
                  "^(name|(self|my|local)?addr(ess)?|index|idx|port|rank)$"},
    [MEANS_GROUP] = {NAMES, "^(gid|(group|shard|cluster|region)(id|name))$", "^(group|shard)$"},
    [MEANS_ROLE] = {FLAGS | KIND(TEXT), "^(" NOW "|node|server|peer)(role|state|status|identity)$",
                    "(role|state|status|identity|mode|type|position|character|phase|duty|job|(is|am)leader)$"},
    [MEANS_STOPPED] = {FLAGS, "^(is|has)?(dead|killed|kill|stopp?ed|stop|shutdown|closed|crashed)(flag)?$", "^done$"},
    [MEANS_RUNNING] = {FLAGS, "^(is)?(a?live|running)$", "^(is)?active$"},
    [MEANS_BASE] = {KIND(NUMBER), "^(" SNAPSHOT "(index|idx)|(log)?(base|offset)(index|idx)?)$",
                    "^(index0|(first|start)(log)?(index|idx)|logstart)$"},
    [MEANS_BASE_TERM] = {KIND(NUMBER), "^(" SNAPSHOT "|(log)?(base|offset))term$", "term|epoch"},
    [MEANS_LOCK] = {KIND(LOCK), "^(mu|m|mux|mtx|mutex|rwmutex|lock|rwlock|rwmu)$", "."},
    [MEANS_LOG] = {KIND(ENTRIES), "^(raft)?(logs?|(log)?entries|logentrys?)$", "log|entr|journal|history"},
    [MEANS_STORAGE] = {KIND(OBJECT), "^persister$", "persist|stor|disk"},
};

/* Other pointers lead to neighbours and owners. */
static const char inner_pattern[] = "log|stat|persistent|volatile|stable|meta|conf|opt|snap|term|core";
/* The term or id in such a struct is not the node's. */
static const char foreign_pattern[] = "snap|last|entry|prev|leader|peer|msg|args|req|reply|cand|follow|vot";

void layout_names_init(struct layout_names *names)
{
    for (int m = 0; m < MEANINGS; m++) {
        regcomp(&names->usual[m], meanings[m].usual, REG_EXTENDED | REG_NOSUB);
        regcomp(&names->rare[m], meanings[m].rare, REG_EXTENDED | REG_NOSUB);
    }
    regcomp(&names->inner, inner_pattern, REG_EXTENDED | REG_NOSUB);
    regcomp(&names->foreign, foreign_pattern, REG_EXTENDED | REG_NOSUB);
}

void layout_names_fini(struct layout_names *names)
{
    for (int m = 0; m < MEANINGS; m++) {
        regfree(&names->usual[m]);
        regfree(&names->rare[m]);
    }
    regfree(&names->inner);
    regfree(&names->foreign);
}

static bool matches(const regex_t *pattern, const char *name)
{
    return !regexec(pattern, name, 0, NULL, 0);
}

static void name_simplify(const char *name, char out[LAYOUT_NAME])
{
    size_t length = 0;
    for (name += strncmp(name, "m_", 2) ? 0 : 2; *name && length + 1 < LAYOUT_NAME; name++) {
        if (*name != '_')
            out[length++] = (char)tolower((unsigned char)*name);
    }
    out[length] = 0;
}

bool layout_name_is_promising(const char *name)
{
    return strcasestr(name, "commit") || strcasestr(name, "vote") || strcasestr(name, "persist") ||
           strcasestr(name, "state") || !strcasecmp(name, "me");
}

/* ---- types ---- */

static struct type *pointed(struct type *t)
{
    t = type_ready(t);
    return t->kind == TYPE_POINTER ? type_ready(t->element) : t;
}

/* Atomics, cells and Rust's newtypes stand for the number in them. */
static struct type *unwrapped(struct type *t)
{
    const bool is_wrapper = strcasestr(t->name, "atomic") || strstr(t->name, "Cell<") ||
                            (t->fields == 1 && !strcmp(t->field[0].name, "__0"));
    for (int level = 0; is_wrapper && level < LEVELS_MOST && t->kind == TYPE_STRUCT && t->fields; level++) {
        struct type *last = type_ready(t->field[t->fields - 1].type);
        if (last->size != t->size)
            break;
        t = last;
    }
    return t;
}

static bool is_number(struct type *t)
{
    t = unwrapped(type_ready(t));
    return t->kind == TYPE_INT || t->kind == TYPE_UINT;
}

/* The []byte of Go holds snapshots and other bulk. */
static bool is_text(struct type *t)
{
    return value_is_text(value_at(t, 0)) && !text_starts(t->name, "[]");
}

static bool is_lock(struct type *t)
{
    const char *dot = strchr(t->name, '.');
    return t->kind == TYPE_STRUCT && dot && (!strcmp(dot, ".Mutex") || !strcmp(dot, ".RWMutex"));
}

static const char *entry_number(struct type *entry, const char *word, const char *other_word, size_t skipped)
{
    for (size_t i = 0; entry->kind == TYPE_STRUCT && i < entry->fields; i++) {
        const struct type_field *f = &entry->field[i];
        const bool is_named = strcasestr(f->name, word) || strcasestr(f->name, other_word);
        if (is_named && is_number(f->type) && !strcasestr(f->name, "snap") && !strcasestr(f->name, "prev") &&
            !skipped--)
            return f->name;
    }
    return NULL;
}

static const char *entry_content(struct type *entry)
{
    static const char *const words[] = {"command", "cmd", "data", "payload", "content", "value", "op", "msg"};
    for (size_t k = 0; k < sizeof words / sizeof *words; k++) {
        for (size_t i = 0; i < entry->fields; i++) {
            const struct type_field *f = &entry->field[i];
            const bool is_plain = is_number(f->type) || type_ready(f->type)->kind == TYPE_BOOL;
            if (!strcasecmp(f->name, words[k]) || (!is_plain && strcasestr(f->name, words[k]) == f->name))
                return f->name;
        }
    }
    for (size_t i = 0; i < entry->fields; i++) {
        if (type_ready(entry->field[i].type)->kind == TYPE_INTERFACE)
            return entry->field[i].name;
    }
    return NULL;
}

static bool kind_find(struct type *t, enum field_kind *kind)
{
    struct type *target = pointed(t);
    if (unwrapped(t)->kind == TYPE_BOOL)
        *kind = FIELD_BOOL;
    else if (is_number(t))
        *kind = FIELD_NUMBER;
    else if (is_text(t))
        *kind = FIELD_TEXT;
    else if (is_lock(target))
        *kind = FIELD_LOCK;
    else if (is_number(target) || is_text(target) || (t->kind == TYPE_VARIANT && !strncasecmp(t->name, "option", 6)))
        *kind = FIELD_OPTIONAL;
    else if (t->kind == TYPE_SEQUENCE && entry_number(pointed(t->element), "term", "epoch", 0))
        *kind = FIELD_ENTRIES;
    else if (t->kind == TYPE_POINTER && target->kind == TYPE_STRUCT)
        *kind = FIELD_OBJECT;
    else if (t->size <= RECORD_MOST && (t->kind == TYPE_ARRAY || strcasestr(t->name, "uuid")))
        *kind = FIELD_RECORD;
    else
        return false;
    return true;
}

/* ---- fields ---- */

/* A struct inside the node's. */
struct nesting {
    char path[LAYOUT_PATH];
    char name[LAYOUT_NAME];
    unsigned depth, levels;
};

static unsigned cost_of(const struct layout_names *names, enum meaning m, const struct nesting *in, const char *name)
{
    char whole[2 * LAYOUT_NAME];
    snprintf(whole, sizeof whole, "%s%s", in->name, name);
    const bool is_of_snapshot = m == MEANS_BASE || m == MEANS_BASE_TERM;
    const bool is_own = is_of_snapshot || m == MEANS_VOTE || !matches(&names->foreign, in->name);
    const unsigned cost = 1 + DEPTH_COST * in->depth;
    if ((is_own && matches(&names->usual[m], name)) || (*in->name && matches(&names->usual[m], whole)))
        return cost;
    return is_own && matches(&names->rare[m], m == MEANS_LOG ? whole : name) ? cost + RARE_COST : 0;
}

static bool path_join(const char *outer, const char *name, char out[LAYOUT_PATH])
{
    return snprintf(out, LAYOUT_PATH, "%s%s%s", outer, *name ? "." : "", name) < LAYOUT_PATH;
}

static void field_add(struct layout *l, const struct layout_names *names, const struct nesting *in,
                      const struct type_field *f)
{
    struct layout_field field = {.type = type_ready(f->type)};
    char name[LAYOUT_NAME];
    name_simplify(f->name, name);
    l->has_channel |= text_starts(field.type->name, "chan ");
    if (l->fields == LAYOUT_FIELDS || !*name || f->bits || f->name[expr_name_length(f->name)] ||
        text_starts(field.type->name, "time.") || !kind_find(field.type, &field.kind) ||
        !path_join(in->path, f->name, field.path))
        return;
    for (int m = 0; m < MEANINGS; m++)
        field.cost[m] = meanings[m].kinds >> field.kind & 1 ? cost_of(names, m, in, name) : 0;
    l->field[l->fields++] = field;
}

static void struct_add(struct layout *l, const struct layout_names *names, const struct nesting *in, struct type *t)
{
    for (size_t i = 0; i < t->fields; i++)
        field_add(l, names, in, &t->field[i]);
    for (size_t i = 0; i < t->fields; i++) {
        const struct type_field *f = &t->field[i];
        struct nesting next = *in;
        next.levels++;
        next.depth += !f->is_embedded;
        if (!f->is_embedded || strchr(t->name, '.')) /* In Go, `Log Log` looks embedded. */
            name_simplify(f->name, next.name);
        struct type *inner =
            f->is_embedded || matches(&names->inner, next.name) ? pointed(f->type) : type_ready(f->type);
        const bool is_library = text_starts(inner->name, "sync.") || text_starts(inner->name, "time.") ||
                                strcasestr(inner->name, "atomic") || strcasestr(inner->name, "logger") ||
                                text_starts(inner->name, "os.") || is_lock(inner);
        const bool is_near = next.depth <= DEPTH_MOST && next.levels <= LEVELS_MOST;
        if (inner->kind == TYPE_STRUCT && inner != l->type && !is_library && is_near &&
            path_join(in->path, f->name, next.path))
            struct_add(l, names, &next, inner);
    }
}

static bool is_before(const struct layout_field *a, const struct layout_field *b, enum meaning m)
{
    return a->cost[m] < b->cost[m] || (a->cost[m] == b->cost[m] && a < b);
}

const struct layout_field *layout_next(const struct layout *l, enum meaning m, const struct layout_field *previous)
{
    const struct layout_field *best = NULL;
    for (const struct layout_field *f = l->field; f < l->field + l->fields; f++) {
        if (f->cost[m] && (!previous || is_before(previous, f, m)) && (!best || is_before(f, best, m)))
            best = f;
    }
    return best;
}

const struct layout_field *layout_find(const struct layout *l, enum meaning m)
{
    return layout_next(l, m, NULL);
}

/* Messages and saved states have a term and a vote too, but few of the other parts. */
unsigned layout_read(struct layout *l, const struct layout_names *names, struct type *t)
{
    static const enum meaning counted[] = {MEANS_TERM, MEANS_VOTE, MEANS_COMMIT, MEANS_ID, MEANS_ROLE, MEANS_LOG};
    const unsigned parts_least = 4;
    l->type = type_ready(t);
    l->fields = 0;
    l->has_channel = false;
    if (l->type->kind != TYPE_STRUCT)
        return 0;
    struct_add(l, names, &(struct nesting){.path = LAYOUT_NODE}, l->type);

    const struct layout_field *log = layout_find(l, MEANS_LOG);
    struct type *entry = log ? pointed(log->type->element) : &type_opaque;
    l->entry_term = entry_number(entry, "term", "epoch", 0);
    for (size_t i = 0; i < LAYOUT_INDEXES; i++)
        l->entry_index[i] = entry_number(entry, "index", "idx", i);
    l->entry_content = entry_content(entry);

    unsigned score = 0, parts = 0;
    for (size_t i = 0; i < sizeof counted / sizeof *counted; i++) {
        const struct layout_field *f = layout_find(l, counted[i]);
        score += f ? FULL_SCORE - f->cost[counted[i]] : 0;
        parts += f != NULL;
    }
    const bool is_shared = layout_find(l, MEANS_LOCK) || l->has_channel;
    const bool decides = layout_find(l, MEANS_VOTE) || (log && layout_find(l, MEANS_COMMIT));
    return layout_find(l, MEANS_TERM) && decides && parts >= parts_least ? score + (is_shared ? FULL_SCORE : 0) : 0;
}

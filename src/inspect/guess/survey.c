/* A short replay, up to the first election and a few entries. It shows which struct ran as a node, which of its fields
 * can be read, and whether a lock or one goroutine guards its state. */
#include <stdlib.h>
#include <string.h>

#include "guess/draft.h"
#include "guess/structs.h"
#include "probe/apply.h"
#include "util/alloc.h"
#include "util/text.h"

#define CHANGES_ENOUGH 24
#define HITS_MOST 100000      /* of a program whose nodes never start */
#define HITS_AFTER_TERM 10000 /* of a cluster that is idle after its election */
#define PROCESSES_MOST 3      /* that have shown a term */
#define LOCKS_MOST 4
#define ROLES_MOST 4
#define FRAMES_MOST 64
#define OBJECTS_MOST 64
#define TEXT_COMPARED 8 /* elements */

static const enum meaning watched[] = {MEANS_VOTE, MEANS_COMMIT, MEANS_LAST, MEANS_LOG, MEANS_LOG_MAP};

/* One of the structs, and what the replay has shown of it. */
struct candidate {
    struct node_struct *is;
    struct expr *field[LAYOUT_FIELDS];
    const struct layout_field *lock[LOCKS_MOST], *role[ROLES_MOST];
    enum evidence evidence;
    unsigned changes, unreadable[LAYOUT_FIELDS];
    unsigned under[LOCKS_MOST]; /* changes that were first seen while the lock was held */
    struct loop {
        char name[GO_NAME]; /* the outermost method of a goroutine that used a channel after it saw a change */
        unsigned changes;
    } loop[SAMPLING_LOOPS];
};

struct object {
    struct candidate *of;
    uint64_t address, lock[LOCKS_MOST];
    uint64_t digest, role;
    bool has_term;
    uint64_t caller;  /* the task that last called one of its methods */
    uint64_t changer; /* the task that saw the pending changes */
    unsigned pending;
};

struct point {
    enum { AT_METHOD, AT_BIRTH, AT_UNLOCK, AT_CHANNEL } kind;
    struct candidate *of; /* NULL at a lock or a channel */
};

struct survey {
    struct guess *guess;
    bool is_implicit;
    enum evidence evidence; /* of the struct in `guess` */
    size_t processes;

    /* Of the current process. */
    struct program *program;
    struct node_structs structs;
    struct candidate candidate[NODE_STRUCTS_MOST];
    struct point method[NODE_STRUCTS_MOST], birth[NODE_STRUCTS_MOST], unlock, channel;
    struct sites unlocks, channels;
    struct object object[OBJECTS_MOST]; /* a ring */
    size_t objects;
    unsigned hits_left;
};

/* ---- the state of a node ---- */

static bool node_find(void *object, struct reader *r, const char *name, struct value *out)
{
    const struct object *o = object;
    (void)r;
    (void)name;
    *out = value_at(o->of->is->layout.type, o->address);
    return true;
}

static bool field_read(struct object *o, struct reader *r, const struct layout_field *f, struct value *out)
{
    const struct expr *x = o->of->field[f - o->of->is->layout.field];
    return x && expr_eval(x, r, &(struct expr_scope){node_find, .context = o}, out);
}

static uint64_t value_digest(struct reader *r, const struct layout_field *f, struct value v)
{
    uint64_t number = 0;
    bool is_signed;
    if (f->entry)
        return value_length(r, v, &number) ? number : 0;
    if (!value_is_text(v) && value_followed(r, v, &v) && value_integer(r, v, &number, &is_signed))
        return number;

    struct buffer text = {0};
    value_text(r, v, TEXT_COMPARED, &text);
    number = map_key(text.data, text.length);
    free(text.data);
    return number;
}

/* Of the best field that can be read; 0 if there is none. */
static uint64_t meaning_digest(struct object *o, struct reader *r, enum meaning m)
{
    struct value v;
    for (const struct layout_field *f = NULL; (f = layout_next(&o->of->is->layout, m, f)) != NULL;) {
        if (field_read(o, r, f, &v))
            return value_digest(r, f, v);
    }
    return 0;
}

/* Only the replay shows which of several fields is the role. */
static uint64_t roles_digest(struct object *o, struct reader *r)
{
    uint64_t digest = 0;
    struct value v;
    for (size_t i = 0; i < ROLES_MOST && o->of->role[i]; i++)
        digest = map_pair_key(digest, field_read(o, r, o->of->role[i], &v) ? value_digest(r, o->of->role[i], v) : 0);
    return digest;
}

static void locks_find(struct object *o, struct reader *r)
{
    struct value v;
    for (size_t i = 0; i < LOCKS_MOST && o->of->lock[i]; i++) {
        if (!o->lock[i] && field_read(o, r, o->of->lock[i], &v))
            value_identity(r, v, &o->lock[i]);
    }
}

static void change_count(struct object *o, struct hit *h)
{
    struct candidate *c = o->of;
    const struct layout *l = &c->is->layout;
    struct value v, is_locked;
    c->changes++;
    for (size_t i = 0; i < l->fields; i++)
        c->unreadable[i] += !field_read(o, h->reader, &l->field[i], &v);
    for (size_t i = 0; i < LOCKS_MOST && c->lock[i]; i++) {
        if (field_read(o, h->reader, c->lock[i], &v) && value_is_locked(h->reader, v, &is_locked))
            c->under[i] += *is_locked.bytes;
    }
    o->pending = o->changer == h->task ? o->pending + 1 : 1;
    o->changer = h->task;
}

static void object_see(struct survey *s, struct object *o, struct hit *h)
{
    struct candidate *c = o->of;
    const uint64_t term = meaning_digest(o, h->reader, MEANS_TERM), role = roles_digest(o, h->reader);
    uint64_t digest = map_pair_key(term, role);
    for (size_t i = 0; i < sizeof watched / sizeof *watched; i++)
        digest = map_pair_key(digest, meaning_digest(o, h->reader, watched[i]));
    if ((int64_t)term > 0 && digest != o->digest) {
        const enum evidence evidence = o->has_term && role != o->role ? SAW_LEADER : SAW_TERMS;
        c->evidence = evidence > c->evidence ? evidence : c->evidence;
        s->hits_left = s->hits_left < HITS_AFTER_TERM ? s->hits_left : HITS_AFTER_TERM;
        o->has_term = true;
        change_count(o, h);
    }
    o->digest = digest;
    o->role = role;
}

static struct object *object_get(struct survey *s, struct candidate *c, uint64_t address, bool is_new)
{
    struct object *o = s->object, *end = s->object + (s->objects < OBJECTS_MOST ? s->objects : OBJECTS_MOST);
    while (o < end && (o->of != c || o->address != address))
        o++;
    if (o < end && !is_new)
        return o;
    if (o == end)
        o = &s->object[s->objects++ % OBJECTS_MOST];
    *o = (struct object){c, .address = address};
    c->evidence = c->evidence ? c->evidence : SAW_NODES;
    return o;
}

/* ---- goroutines that own a node ---- */

static const char *method_name(const struct node_struct *n, const char *function)
{
    const size_t package = strlen(n->package), name = strlen(n->name);
    const char *receiver = function + package + strlen(".(*");
    const bool is_of_struct = text_starts(function, n->package) && text_starts(function + package, ".(*") &&
                              text_starts(receiver, n->name) && text_starts(receiver + name, ").");
    return is_of_struct && !strpbrk(receiver + name + 2, ".-") ? receiver + name + 2 : NULL;
}

/* At a call, so the frame pointers are whole. NULL if no method of the node is on the stack. */
static const char *outermost_method(const struct node_struct *n, struct hit *h)
{
    const char *outermost = NULL;
    uint64_t pc = h->machine.stop->registers.value[RIP] + 1, frame = h->machine.stop->registers.value[RBP];
    for (int depth = 0; depth < FRAMES_MOST; depth++) {
        struct go_scope scope = {.caller = pc - 1};
        for (int inlined = 0; inlined < FRAMES_MOST && scope.caller && go_scope(h->program->go, scope.caller, &scope);
             inlined++)
            outermost = method_name(n, scope.function) ? method_name(n, scope.function) : outermost;
        if (!reader_word(h->reader, frame + 8, &pc) || !reader_word(h->reader, frame, &frame))
            break;
    }
    return outermost;
}

static void changes_hand_on(struct object *o, struct hit *h)
{
    struct candidate *c = o->of;
    const char *name = outermost_method(c->is, h);
    for (struct loop *loop = c->loop; name && loop < c->loop + SAMPLING_LOOPS; loop++) {
        if (loop->changes && !text_is(loop->name, name))
            continue;
        text_copy(name, loop->name, sizeof loop->name);
        loop->changes += o->pending;
        break;
    }
    o->pending = 0;
}

/* ---- hits ---- */

static bool has_lock(const struct object *o, uint64_t address)
{
    for (size_t i = 0; i < LOCKS_MOST; i++) {
        if (o->lock[i] == address)
            return true;
    }
    return false;
}

static bool argument_read(struct hit *h, const char *name, uint64_t *out)
{
    struct value v;
    return hit_find(h, h->reader, name, &v) && value_copy(h->reader, v, 0, out, sizeof *out) && *out;
}

/* The nodes of a cluster have all had their first change, so another struct would have shown itself. */
static bool has_seen_enough(const struct survey *s)
{
    for (size_t i = 0; i < s->structs.count; i++) {
        const struct candidate *c = &s->candidate[i];
        if (c->changes >= (c->evidence == SAW_LEADER ? 1 : 4) * CHANGES_ENOUGH)
            return true;
    }
    return false;
}

static enum session_next hit(void *context, void *cookie, struct hit *h, struct drd_error *e)
{
    struct survey *s = context;
    const struct point *p = cookie;
    uint64_t address = 0;
    (void)e;
    if (p->kind != AT_CHANNEL && !argument_read(h, p->of ? LAYOUT_NODE : "lock", &address))
        return SESSION_GO_ON;

    if (p->of) {
        struct object *o = object_get(s, p->of, address, p->kind == AT_BIRTH);
        if (p->kind == AT_METHOD)
            object_see(s, o, h);
        o->caller = h->task;
    }
    for (size_t i = 0; !p->of && i < s->objects && i < OBJECTS_MOST; i++) {
        struct object *o = &s->object[i];
        if (p->kind == AT_UNLOCK)
            locks_find(o, h->reader);
        if (p->kind == AT_UNLOCK ? has_lock(o, address) : o->caller == h->task || o->changer == h->task)
            object_see(s, o, h);
        if (p->kind == AT_CHANNEL && o->pending && o->changer == h->task)
            changes_hand_on(o, h);
    }
    return !--s->hits_left || has_seen_enough(s) ? SESSION_LEAVE : SESSION_GO_ON;
}

/* ---- the result ---- */

/* A field of another implementation of an interface is never there. A part that only a leader has is mostly nil. */
static void fields_prune(struct candidate *c, struct layout *out)
{
    const struct layout *l = &c->is->layout;
    *out = *l;
    out->fields = 0;
    for (size_t i = 0; i < l->fields; i++) {
        const bool is_readable = c->changes ? 4 * c->unreadable[i] <= c->changes : !l->field[i].is_remote;
        if (is_readable)
            out->field[out->fields++] = l->field[i];
    }
}

static bool has_method(struct program *p, const struct node_struct *n, const char *name)
{
    struct sites sites = {0};
    char *place = xasprintf("(*%s).%s(n *%s, ...)", n->name, name, n->name);
    resolve_place(p, place, n->package, NULL, &sites);
    const bool has = sites.count != 0;
    sites_fini(&sites);
    free(place);
    return has;
}

static bool is_own_field(const struct layout_field *f)
{
    return strchr(f->path, '.') == strrchr(f->path, '.');
}

/* A lock or a loop need not have all changes: another goroutine may be the first to see one. */
static void sampling_choose(const struct survey *s, const struct candidate *c, struct guess *g)
{
    struct sampling *out = &g->sampling;
    size_t best = 0;
    for (size_t i = 1; i < LOCKS_MOST; i++)
        best = c->under[i] > c->under[best] ? i : best;
    *out = (struct sampling){0};
    const bool guards_all = c->lock[best] && 8 * c->under[best] >= 7 * c->changes;
    const bool guards_some = c->lock[best] && 4 * c->under[best] >= c->changes && is_own_field(c->lock[best]);
    for (size_t i = 0; (guards_all || guards_some) && i < g->layout.fields; i++) {
        if (text_is(g->layout.field[i].path, c->lock[best]->path))
            out->lock = &g->layout.field[i];
    }
    for (size_t i = 0; i < c->is->births.count; i++)
        out->is_born_early |= !c->is->births.site[i].can_return;
    if (out->lock && guards_all)
        return;

    unsigned in_loops = 0;
    for (const struct loop *loop = c->loop; loop < c->loop + SAMPLING_LOOPS; loop++) {
        if (8 * loop->changes < c->changes || !loop->changes || !has_method(s->program, c->is, loop->name))
            continue;
        text_copy(loop->name, out->loop[out->loops++], sizeof *out->loop);
        in_loops += loop->changes;
    }
    const bool is_actor = in_loops && 4 * in_loops >= 3 * c->changes;
    out->busy = out->lock;
    out->lock = is_actor ? NULL : out->lock;
    out->after_methods = !is_actor && c->is->methods.count;
}

static void candidate_keep(struct survey *s, struct candidate *c)
{
    struct guess *g = s->guess;
    struct layout *l = xmalloc(sizeof *l);
    fields_prune(c, l);
    const unsigned score = layout_settle(l);
    if (score && c->evidence > s->evidence) {
        s->evidence = c->evidence;
        g->is_allocated = c->is->births.count > 0;
        text_copy(c->is->package, g->package, sizeof g->package);
        text_copy(c->is->name, g->type, sizeof g->type);
        guess_layout_keep(g, l);
        sampling_choose(s, c, g);
    }
    free(l);
}

/* ---- processes ---- */

static void candidate_init(struct candidate *c, struct node_struct *n)
{
    *c = (struct candidate){.is = n};
    for (size_t i = 0; i < n->layout.fields; i++)
        c->field[i] = expr_parse(&(const char *){n->layout.field[i].path}, NULL);
    for (size_t i = 0; i < LOCKS_MOST && (!i || c->lock[i - 1]); i++)
        c->lock[i] = layout_next(&n->layout, MEANS_LOCK, i ? c->lock[i - 1] : NULL);
    for (size_t i = 0; i < ROLES_MOST && (!i || c->role[i - 1]); i++)
        c->role[i] = layout_next(&n->layout, MEANS_ROLE, i ? c->role[i - 1] : NULL);
}

static void channels_find(struct program *p, const struct node_struct *n, struct sites *out)
{
    char *caller = xasprintf("(*%s).*", n->name);
    resolve_place(p, "runtime.chan*(...)", n->package, caller, out);
    resolve_place(p, "runtime.select*(...)", n->package, caller, out);
    free(caller);
}

static bool is_first_of_package(const struct node_structs *all, size_t i)
{
    size_t first = 0;
    while (!text_is(all->one[first]->package, all->one[i]->package))
        first++;
    return first == i;
}

static bool is_done(const struct survey *s)
{
    return s->evidence == SAW_LEADER || s->processes >= PROCESSES_MOST;
}

static bool begin(void *context, struct session *session, struct program *p, const struct store_process *process,
                  struct drd_error *e)
{
    struct survey *s = context;
    (void)process;
    (void)e;
    s->program = p;
    s->objects = 0;
    s->hits_left = HITS_MOST;
    if (!is_done(s))
        node_structs_find(p, s->is_implicit, &s->structs);
    for (size_t i = 0; i < s->structs.count; i++) {
        struct node_struct *n = s->structs.one[i];
        candidate_init(&s->candidate[i], n);
        s->method[i] = (struct point){AT_METHOD, &s->candidate[i]};
        s->birth[i] = (struct point){AT_BIRTH, &s->candidate[i]};
        session_add_all(session, &n->methods, false, &s->method[i]);
        session_add_all(session, &n->births, false, &s->birth[i]);
        channels_find(p, n, &s->channels);
        if (is_first_of_package(&s->structs, i))
            resolve_go_unlocks(p, n->package, NULL, &s->unlocks);
    }
    session_add_all(session, &s->unlocks, false, &s->unlock);
    session_add_all(session, &s->channels, false, &s->channel);
    return true;
}

static void end(void *context)
{
    struct survey *s = context;
    for (struct candidate *c = s->candidate; c < s->candidate + s->structs.count; c++) {
        candidate_keep(s, c);
        for (size_t i = 0; i < c->is->layout.fields; i++)
            expr_free(c->field[i]);
    }
    s->processes += s->evidence >= SAW_TERMS;
    sites_fini(&s->unlocks);
    sites_fini(&s->channels);
    node_structs_fini(&s->structs);
}

/* The name of the best struct is kept for an error message. */
static bool program_see(void *context, struct program *p)
{
    struct survey *s = context;
    char package[GO_NAME], type[GO_NAME];
    const bool is_first = !*s->guess->type;
    return node_struct_exists(p, s->is_implicit, is_first ? s->guess->package : package,
                              is_first ? s->guess->type : type);
}

bool guess_struct_name(struct guess *g, const struct probe_request *r)
{
    struct survey *s = xcalloc(1, sizeof *s);
    s->guess = g;
    s->is_implicit = r->is_implicit;
    const bool is_found = probe_programs_each(r, program_see, s, NULL);
    free(s);
    return is_found;
}

bool guess_survey(struct guess *g, const struct probe_request *run, size_t runs, struct drd_error *e)
{
    struct survey *s = xmalloc(sizeof *s);
    *s = (struct survey){g, run->is_implicit, .unlock.kind = AT_UNLOCK, .channel.kind = AT_CHANNEL};
    const struct session_client client = {s, begin, hit, .end = end};
    bool is_replayed = true;
    for (const struct probe_request *r = run; is_replayed && r < run + runs && !is_done(s); r++) {
        const struct probe_run replay = {r->store, r->process, r->processes, r->is_implicit, .progress = NULL};
        bool *wanted = xcalloc(r->processes + 1, sizeof *wanted);
        is_replayed = !probe_programs_each(r, program_see, s, wanted) || session_run(&replay, wanted, &client, e);
        free(wanted);
    }
    const bool has_run = s->evidence != SAW_NOTHING;
    free(s);
    return has_run && is_replayed;
}

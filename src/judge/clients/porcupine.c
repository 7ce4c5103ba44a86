/* The three functions below have kept their names since version 0.1, also in the copy that MIT's course ships. */
#include "clients/porcupine.h"

#include <assert.h>
#include <stdlib.h>

#include "code/code.h"
#include "tracer/inspector.h"
#include "util/alloc.h"
#include "values/resolve.h"

enum stage {
    AT_CHECK,     /* A history is checked. */
    AT_PARTITION, /* A goroutine begins the search of one partition. */
    AT_ORDER,     /* The model has accepted one more operation. */
    STAGES,
    AT_PARTITION_END = STAGES,
};

static const char *const stage_function[STAGES] = {PORCUPINE_CHECK, "porcupine.checkSingle", "porcupine.cacheContains"};

/* With -trimpath and without DWARF, a program leads to no declaration. The size of a function's arguments chooses among
 * the signatures of the releases. */
static const struct {
    enum stage stage;
    const char *text;
} signatures[] = {
    {AT_CHECK, "(model Model, history [][]entry, computeInfo bool, timeout int64, ...)"},
    {AT_PARTITION, "(model Model, history []entry, computePartial bool, kill uintptr)"},
    {AT_PARTITION, "(ctx interface{}, model Model, history []entry, computePartial bool)"},
    {AT_ORDER, "(model Model, cache uintptr, entry cacheEntry)"},
    {AT_ORDER, "(model Model, bucket []cacheEntry, linearized []uint64, state interface{})"},
};

#define OPERATIONS_MOST (1 << 20) /* in one partition */
#define WORD_BITS 64

/* An operation in an order, and the interface with the model's state after it. Porcupine's cache keeps that alive. */
struct move {
    size_t operation;
    uint64_t state[2];
};

/* The search of one partition, which is depth first. */
struct search {
    size_t check;
    struct partition *partition;
    size_t *by_return; /* the operations in the order of their returns */
    struct move *path, *best;
    size_t depth, best_depth;
    size_t reach;      /* how many of `by_return` the best order has, before it lacks one */
    uint64_t *on_path; /* a bit for each operation */
    struct type *state_type;
};

/* Porcupine abandons its searches at a timeout, and at the first failure unless it is verbose. */
struct patience {
    uint64_t until; /* ns since the run began */
    bool is_verbose;
    bool has_failed;
};

struct watcher {
    struct inspector *in;
    struct program *program;
    struct sites sites[STAGES];
    struct reader reader;
    struct map planned;  /* searches that have not begun, by the address of their entries */
    struct map searches; /* by goroutine */
    struct checks *checks;
    struct patience *patience; /* by check */
    size_t patiences;
};

static const struct variable *argument_find(const struct site *site, const char *name)
{
    for (const struct variable *v = site->variable; v < site->variable + site->variables; v++) {
        if (!v->is_result && !strcmp(v->name, name))
            return v;
    }
    return NULL;
}

static bool variable_get(struct watcher *w, enum stage stage, const char *name, struct value *out)
{
    const struct site *site = w->sites[stage].site;
    const struct variable *v = argument_find(site, name);
    const uint64_t base = inspector_register(w->in, site->base_register) + (uint64_t)site->base_offset;
    return v && variable_read(site, v, &(struct machine){w->in->tracer, w->in->stop, base}, &w->reader, out);
}

static uint64_t variable_number(struct watcher *w, enum stage stage, const char *name)
{
    struct value v;
    uint64_t number;
    return variable_get(w, stage, name, &v) && value_integer(&w->reader, v, &number, &(bool){false}) ? number : 0;
}

/* ---- one partition ---- */

static void partition_fini(struct partition *p)
{
    for (struct checked_operation *op = p->operation; op < p->operation + p->operations; op++) {
        boxed_fini(&op->input);
        boxed_fini(&op->output);
        boxed_fini(&op->state);
    }
    free(p->operation);
    free(p->order);
    *p = (struct partition){0};
}

static void search_free(struct search *s)
{
    if (!s)
        return;
    free(s->by_return);
    free(s->path);
    free(s->best);
    free(s->on_path);
    free(s);
}

/* Each operation has two entries, which are sorted by time. False: they are not in pairs. */
static bool entries_read(struct search *s, struct reader *r, struct value history)
{
    size_t returns = 0;
    for (size_t i = 0; i < 2 * s->partition->operations; i++) {
        struct value entry;
        struct value value;
        uint64_t id;
        uint64_t is_return;
        uint64_t time;
        uint64_t client;
        const bool is_read = value_element(r, history, (int64_t)i, &entry) && value_field(r, entry, "value", &value) &&
                             value_field_number(r, entry, "id", &id) && value_field_number(r, entry, "time", &time) &&
                             value_field_number(r, entry, "kind", &is_return) &&
                             value_field_number(r, entry, "clientId", &client);
        if (!is_read || id >= s->partition->operations)
            return false;

        struct checked_operation *op = &s->partition->operation[id];
        struct boxed *boxed = is_return ? &op->output : &op->input;
        if (boxed->text)
            return false;
        boxed_read(boxed, r, &value);
        *(is_return ? &op->answer : &op->call) = (int64_t)time;
        op->client = (int64_t)client;
        if (is_return)
            s->by_return[returns++] = id;
    }
    return true;
}

/* A partition that cannot be read stays empty. */
static void partition_plan(struct watcher *w, struct partition *p, struct value history)
{
    uint64_t entries;
    uint64_t address;
    const bool has_history = value_length(&w->reader, history, &entries) &&
                             value_copy(&w->reader, history, history.type->data_at, &address, sizeof address);
    if (!has_history || !entries || entries % 2 || entries / 2 > OPERATIONS_MOST)
        return;

    struct search *s = xmemdup(&(struct search){.check = w->checks->count - 1, .partition = p}, sizeof *s);
    p->operations = entries / 2;
    p->operation = xcalloc(p->operations, sizeof *p->operation);
    s->by_return = xcalloc(p->operations + 1, sizeof *s->by_return);
    s->path = xcalloc(p->operations, sizeof *s->path);
    s->best = xcalloc(p->operations, sizeof *s->best);
    s->on_path = xcalloc(p->operations / WORD_BITS + 1, sizeof *s->on_path);
    if (!entries_read(s, &w->reader, history)) {
        partition_fini(p);
        search_free(s);
        return;
    }
    search_free(map_remove(&w->planned, address));
    map_put(&w->planned, address, s);
}

/* The test may end before the search of some partition has begun, so all of them are read here. */
static void check_begin(struct watcher *w)
{
    const int64_t timeout = (int64_t)variable_number(w, AT_CHECK, "timeout");
    struct value all;
    struct value history;
    uint64_t count;
    if (!variable_get(w, AT_CHECK, "history", &all) || !value_length(&w->reader, all, &count) ||
        count > OPERATIONS_MOST)
        return;

    struct check *check = ARRAY_ADD(w->checks->item, w->checks->count);
    *check = (struct check){.task = inspector_task(w->in), .event = w->in->stop->event, .partitions = count};
    check->partition = xcalloc(count + 1, sizeof *check->partition);
    *ARRAY_ADD(w->patience, w->patiences) =
        (struct patience){.until = timeout > 0 ? inspector_now(w->in) + (uint64_t)timeout : UINT64_MAX,
                          .is_verbose = variable_number(w, AT_CHECK, "computeInfo") != 0};
    for (size_t i = 0; i < count && value_element(&w->reader, all, (int64_t)i, &history); i++)
        partition_plan(w, &check->partition[i], history);
}

static void partition_begin(struct watcher *w)
{
    struct value history;
    uint64_t address;
    const bool has_history = variable_get(w, AT_PARTITION, "history", &history) &&
                             value_copy(&w->reader, history, history.type->data_at, &address, sizeof address);
    struct search *s = has_history ? map_remove(&w->planned, address) : NULL;
    if (!s)
        return;
    map_put(&w->searches, inspector_task(w->in), s);

    const size_t known = w->in->points;
    const size_t point = inspector_break(w->in, inspector_return_address(w->in));
    if (point == known)
        w->in->tag[point] = AT_PARTITION_END;
}

static uint64_t bit_of(size_t operation)
{
    return UINT64_C(1) << operation % WORD_BITS;
}

/* The search has gone back to a part of its path, and added one operation. False: the set does not fit the path. */
static bool path_extend(struct search *s, const uint64_t *set, struct move move)
{
    const size_t words = (s->partition->operations + WORD_BITS - 1) / WORD_BITS;
    size_t count = 0;
    for (size_t i = 0; i < words; i++)
        count += (size_t)__builtin_popcountll(set[i]);
    if (!count || count > s->depth + 1)
        return false;

    while (s->depth >= count) {
        const size_t left = s->path[--s->depth].operation;
        s->on_path[left / WORD_BITS] &= ~bit_of(left);
    }
    size_t word = 0;
    while (word < words && !(set[word] & ~s->on_path[word]))
        word++;
    assert(word < words); /* The set has one more operation than the path. */
    move.operation = word * WORD_BITS + (size_t)__builtin_ctzll(set[word] & ~s->on_path[word]);
    if (move.operation >= s->partition->operations)
        return false;
    s->on_path[word] |= bit_of(move.operation);
    s->path[s->depth++] = move;
    return true;
}

static void best_update(struct search *s)
{
    size_t reach = 0;
    while (reach < s->partition->operations &&
           s->on_path[s->by_return[reach] / WORD_BITS] & bit_of(s->by_return[reach]))
        reach++;
    if (reach <= s->reach)
        return;
    s->reach = reach;
    s->best_depth = s->depth;
    memcpy(s->best, s->path, s->depth * sizeof *s->path);
}

/* Before version 1.2, these arguments are the fields of one. */
static bool order_argument(struct watcher *w, const char *name, struct value *out)
{
    struct value entry;
    return variable_get(w, AT_ORDER, name, out) ||
           (variable_get(w, AT_ORDER, "entry", &entry) && value_field(&w->reader, entry, name, out));
}

/* A search that cannot be followed is forgotten, since its orders would seem to end early. */
static void order_see(struct watcher *w)
{
    struct search *s = map_get(&w->searches, inspector_task(w->in));
    struct reader *r = &w->reader;
    struct value bits;
    struct value state;
    struct move move = {0};
    uint64_t address;
    if (!s)
        return;

    const size_t size = (s->partition->operations + WORD_BITS - 1) / WORD_BITS * sizeof(uint64_t);
    uint64_t *set = reader_allocate(r, size);
    const bool has_set = order_argument(w, "linearized", &bits) &&
                         value_copy(r, bits, bits.type->data_at, &address, sizeof address) &&
                         reader_read(r, address, set, size);
    const bool has_state = order_argument(w, "state", &state) && value_copy(r, state, 0, move.state, sizeof move.state);
    if (!has_set || !has_state || !path_extend(s, set, move)) {
        search_free(map_remove(&w->searches, inspector_task(w->in)));
        return;
    }
    s->state_type = state.type;
    best_update(s);
}

static void partition_end(struct watcher *w)
{
    struct search *s = map_remove(&w->searches, inspector_task(w->in));
    if (!s)
        return;

    struct partition *p = s->partition;
    p->order = xcalloc(s->best_depth + 1, sizeof *p->order);
    for (const struct move *m = s->best; m < s->best + s->best_depth; m++) {
        p->order[p->ordered++] = m->operation;
        boxed_read(&p->operation[m->operation].state, &w->reader,
                   &(struct value){s->state_type, .bytes = (const uint8_t *)m->state});
    }

    struct patience *patience = &w->patience[s->check];
    const bool was_abandoned =
        inspector_now(w->in) >= patience->until || (patience->has_failed && !patience->is_verbose);
    p->is_illegal = s->reach < p->operations && !was_abandoned;
    p->unexplained = s->by_return[s->reach];
    patience->has_failed |= p->is_illegal;

    if (p->is_illegal || patience->is_verbose)
        w->checks->item[s->check].ended = w->in->begin + inspector_now(w->in);
    search_free(s);
}

/* ---- the replay ---- */

bool porcupine_is_linked(const struct checked_process *p)
{
    struct code *code = code_open(p->run, p->number, NULL, &(struct drd_error){0});
    const struct go_program *go = code ? code_program(code)->go : NULL;
    bool is_linked = false;
    struct pclntab_function f;
    for (uint64_t i = 0; go && !is_linked && pclntab_function_at(&go->table, i, &f); i++)
        is_linked = go_name_matches(pclntab_name(&go->table, &f), stage_function[AT_PARTITION], NULL);
    code_close(code);
    return is_linked;
}

/* Without DWARF, the arguments come from the source. The program may lack the type of a result, which does no harm. */
static bool has_arguments(const struct sites *all, enum stage stage)
{
    const struct site *site = all->site;
    if (all->count != 1)
        return false;
    if (stage == AT_ORDER)
        return argument_find(site, "state") || argument_find(site, "entry");
    return argument_find(site, stage == AT_CHECK ? "timeout" : "history");
}

static bool points_set(struct watcher *w, struct drd_error *e)
{
    for (enum stage stage = 0; stage < STAGES; stage++) {
        struct sites *sites = &w->sites[stage];
        resolve_place(w->program, stage_function[stage], NULL, NULL, sites);
        for (size_t i = 0; i < sizeof signatures / sizeof *signatures; i++) {
            if (signatures[i].stage != stage || has_arguments(sites, stage))
                continue;
            sites_fini(sites);
            *sites = (struct sites){0};
            resolve_go_function(w->program, stage_function[stage], signatures[i].text, NULL, NULL, sites);
        }
        if (!has_arguments(sites, stage))
            return error_set(e, DRD_EXIT_CANNOT, "cannot read the arguments of %s; DRD knows porcupine 0.1 to 1.3",
                             stage_function[stage]);
        inspector_point(w->in, (struct tracer_point){.address = sites->site->address}, stage);
    }
    return true;
}

static bool hits_follow(struct watcher *w, struct drd_error *e)
{
    static void (*const at_stage[])(struct watcher *) = {check_begin, partition_begin, order_see, partition_end};
    inspector_read_times(w->in);
    while (inspector_next_hit(w->in, TRACER_NO_EVENT)) {
        reader_reset(&w->reader);
        at_stage[inspector_hit_tag(w->in, 0)](w);
    }
    if (w->in->has_failed)
        return error_copy(e, &w->in->error);
    return !inspector_is_lost(w->in) || error_set(e, DRD_EXIT_CANNOT, "the replay diverged");
}

static void searches_free(struct map *all)
{
    for (size_t i = 0; i < all->capacity; i++)
        search_free(all->slot[i].value);
    map_fini(all);
}

bool porcupine_read(struct checks *out, const struct checked_process *p, struct drd_error *e)
{
    const struct tracer_options options = {
        .process = p->number,
        .is_implicit = true,
        .stops_often = true,
        .allowance = allowance_begin("the history that porcupine checked", p->run->process, p->run->processes)};
    *out = (struct checks){0};
    struct inspector *in = inspector_open(p->run, &options, e);
    if (!in)
        return false;

    const struct tracer_object *objects;
    const size_t count = tracer_objects(in->tracer, &objects);
    struct watcher *w = xcalloc(1, sizeof *w);
    w->in = in;
    w->checks = out;
    w->program = program_open(objects, count);
    w->reader = (struct reader){&w->program->types, tracer_reader, in->tracer, .store = p->run->store};
    const bool is_read = points_set(w, e) && hits_follow(w, e);

    searches_free(&w->planned);
    searches_free(&w->searches);
    for (enum stage stage = 0; stage < STAGES; stage++)
        sites_fini(&w->sites[stage]);
    reader_reset(&w->reader);
    program_close(w->program);
    free(w->patience);
    free(w);
    inspector_close(in);
    return is_read;
}

void checks_fini(struct checks *all)
{
    for (struct check *c = all->item; c < all->item + all->count; c++) {
        for (size_t i = 0; i < c->partitions; i++)
            partition_fini(&c->partition[i]);
        free(c->partition);
    }
    free(all->item);
    *all = (struct checks){0};
}

/* State machines that the `state` sections of a probe file describe. */
#include <stdlib.h>
#include <string.h>

#include "probe/state_section.h"
#include "states/cursor.h"
#include "util/alloc.h"
#include "util/text.h"

#define CONTENT_ELEMENTS 1024 /* of a command that is no text, for its digest */

struct state_site {
    const struct state_section *section;
    const struct state_place *place;
    struct sites sites;
};

/* Of one program. */
struct state_sites {
    struct state_site *site;
    size_t count;
};

/* The names at a hit, or only the state machine's if `site` is NULL. */
struct scope {
    struct cursor *cursor;
    const struct site *site;
    struct machine machine;
    const char *name; /* that has `value`; may be NULL */
    struct value value;
};

static bool fits(const struct probe_file *file, struct program *p)
{
    struct sites sites = {0};
    for (size_t i = 0; file && i < file->states; i++) {
        for (size_t k = 0; k < file->state[i].places && !sites.count; k++) {
            if (!file->state[i].place[k].is_restore)
                resolve_place(p, file->state[i].place[k].place, NULL, NULL, &sites);
        }
    }
    const bool has_sites = sites.count > 0;
    sites_fini(&sites);
    return has_sites;
}

static void misfit_note(struct cursor *c, unsigned line, const char *why)
{
    char detail[STATES_PATH];
    snprintf(detail, sizeof detail, "%.60s:%u: %.160s", c->check->file->name, line, why);
    check_gap(c->check, STATES_BAD_FILE, 0, detail);
    c->check->is_cut_short = true;
}

static void problem_note(struct cursor *c, unsigned line)
{
    char why[200];
    problem_text(&c->reader, why, sizeof why);
    misfit_note(c, line, why);
}

/* A shipped file has sections for several kinds of state machine, and a program need not have them all. */
static void site_resolve(struct cursor *c, struct state_site *s)
{
    struct program *p = c->binary->program;
    resolve_place(p, s->place->place, NULL, NULL, &s->sites);
    if (!s->sites.count && !c->check->file->versions)
        misfit_note(c, s->place->line, "the program has no such function or line, or the signature does not fit");
    for (struct site *site = s->sites.site; site < s->sites.site + s->sites.count; site++) {
        bool has_name = false;
        for (size_t i = 0; i < site->variables; i++)
            has_name |= !strcmp(site->variable[i].name, s->section->name);
        if (!has_name)
            dwarf_global_find(p, site, s->section->name);
        if (s->place->is_after && !site->can_return)
            misfit_note(c, s->place->line, "`after` needs a function that is not inlined");
    }
}

static void bind(struct cursor *c)
{
    const struct probe_file *file = c->check->file;
    struct state_sites *all = c->binary->sites;
    tracer_objects(c->in->tracer, &c->binary->program->file); /* Those of an earlier replay are gone. */
    if (!all) {
        all = c->binary->sites = xcalloc(1, sizeof *all);
        for (const struct state_section *s = file->state; s < file->state + file->states; s++) {
            for (size_t i = 0; i < s->places; i++) {
                *ARRAY_ADD(all->site, all->count) = (struct state_site){s, &s->place[i], {0}};
                site_resolve(c, &all->site[all->count - 1]);
            }
        }
    }
    for (size_t i = 0; i < all->count && !c->check->report->gap[STATES_BAD_FILE].is_set; i++) {
        for (size_t k = 0; k < all->site[i].sites.count; k++)
            inspector_break(c->in, all->site[i].sites.site[k].address);
    }
}

void driver_file_forget(struct check *c)
{
    for (size_t i = 0; i < c->binaries; i++) {
        struct state_sites *all = c->binary[i]->sites;
        for (size_t k = 0; all && k < all->count; k++)
            sites_fini(&all->site[k].sites);
        if (all)
            free(all->site);
        free(all);
    }
}

/* ---- values ---- */

static bool name_find(void *context, struct reader *r, const char *name, struct value *out)
{
    const struct scope *s = context;
    if (s->name && !strcmp(name, s->name)) {
        *out = s->value;
        return true;
    }
    for (size_t i = s->site ? s->site->variables : 0; i-- > 0;) {
        const struct variable *v = &s->site->variable[i];
        if (!v->is_result && !strcmp(v->name, name))
            return variable_read(s->site, v, &s->machine, r, out);
    }
    r->problem_name = name;
    return reader_fails(r, PROBLEM_NAME, NULL);
}

static bool evaluate(struct scope *s, const struct expr *x, struct value *out)
{
    return expr_eval(x, &s->cursor->reader, &(struct expr_scope){name_find, .context = s}, out);
}

static bool number_evaluate(struct scope *s, const struct expr *x, uint64_t *number)
{
    return expr_number(x, &s->cursor->reader, &(struct expr_scope){name_find, .context = s}, number);
}

/* Appends its bytes if it is text, and else what would be printed. Accepts NULL. */
static bool text_evaluate(struct scope *s, const struct expr *x, struct buffer *out)
{
    struct value v;
    const char *text;
    size_t length;
    if (!x || !evaluate(s, x, &v))
        return !x;
    if (value_bytes(&s->cursor->reader, v, &text, &length))
        buffer_add(out, text, length);
    else
        value_text(&s->cursor->reader, v, CONTENT_ELEMENTS, out);
    return true;
}

static bool name_evaluate(struct scope *s, const struct expr *x, char out[RAFT_NODE_NAME])
{
    struct buffer text = {0};
    const bool is_read = text_evaluate(s, x, &text);
    buffer_add(&text, "", 1);
    text_copy((const char *)text.data, out, RAFT_NODE_NAME);
    free(text.data);
    return is_read;
}

static struct scope scope_of(struct cursor *c, const struct replica *r)
{
    return (struct scope){c, .name = r->section->name, .value = value_at(r->object_type, r->now.object)};
}

static size_t roots(struct cursor *c, const struct replica *r, struct image_root root[CURSOR_ROOTS])
{
    const struct state_section *section = r->section;
    struct scope s = scope_of(c, r);
    *root = (struct image_root){NULL, s.value};
    for (size_t i = 0; i < section->roots; i++) {
        root[i].name = section->root_name[i];
        if (!evaluate(&s, section->root[i], &root[i].value)) {
            problem_note(c, section->line);
            return 0;
        }
    }
    if (section->roots == 1 && root->value.type->kind == TYPE_INTERFACE)
        root->name = NULL;
    return section->roots ? section->roots : 1;
}

/* ---- hits ---- */

static void replica_describe(struct cursor *c, struct replica *r)
{
    struct image_root root[CURSOR_ROOTS];
    struct scope s = scope_of(c, r);
    r->type = r->object_type->name;
    if (roots(c, r, root) == 1 && !root->name && value_settle(&c->reader, root->value, &root->value))
        r->type = root->value.type->name;
    if (!name_evaluate(&s, r->section->id, r->id) || !name_evaluate(&s, r->section->group, r->group))
        problem_note(c, r->section->line);

    if (*r->id)
        snprintf(r->name, sizeof r->name, "%s%.40s", strspn(r->id, "0123456789") == strlen(r->id) ? "node " : "",
                 r->id);
    else if (c->replicas > 1 || store_process_is_helper(c->process))
        snprintf(r->name, sizeof r->name, "%.40s/#%zu", c->process->node, c->replicas);
    r->has_own_storage = true;
}

/* The readers of containers know Go's types by their descriptors, whose names and layouts DWARF describes differently.
 */
static struct type *type_described(struct cursor *c, struct type *t)
{
    const char *dot = strrchr(t->name, '.');
    if (t->address || !dot || t->kind != TYPE_STRUCT || !c->reader.types->go.program)
        return t;
    char *package = xstrndup(t->name, (size_t)(dot - t->name));
    struct type *described = type_of_go_name(c->reader.types, dot + 1, package);
    free(package);
    return described && type_ready(described)->size == t->size ? described : t;
}

/* An index that goes back shows that a new state machine has the address of an old one. */
static struct replica *replica_get(struct cursor *c, const struct state_section *section, struct value object,
                                   uint64_t index)
{
    for (size_t i = c->replicas; i-- > 0;) {
        struct replica *r = c->replica[i];
        if (r->now.object != object.address || r->section != section)
            continue;
        if (r->now.returns_to || r->now.has_restored || !index || index > r->now.next.index)
            return r;
        break;
    }
    struct replica *r = cursor_replica_begin(c, &driver_file, object.address);
    r->section = section;
    r->object_type = type_described(c, object.type);
    if (c->check->is_listing)
        replica_describe(c, r);
    return r;
}

/* Reads the entries of an apply, or the index of a restore. Returns false with the reader's problem set. */
static bool entries_read(struct scope *s, const struct state_place *p, struct applied_entry **entry, size_t *entries)
{
    struct reader *reader = &s->cursor->reader;
    struct value list;
    uint64_t count = 1;
    if (p->list && (!evaluate(s, p->list, &list) || !value_length(reader, list, &count)))
        return false;

    s->name = p->element;
    for (uint64_t i = 0; i < count; i++) {
        struct applied_entry read = {0};
        struct buffer content = {0};
        bool holds = true;
        if (p->list && !value_element(reader, list, (int64_t)i, &s->value))
            return false;
        if (p->condition && !expr_truth(p->condition, reader, &(struct expr_scope){name_find, .context = s}, &holds))
            return false;
        const bool is_read = !holds || ((!p->index || number_evaluate(s, p->index, &read.index)) &&
                                        text_evaluate(s, p->content, &content));
        read.digest = content.length ? map_key(content.data, content.length) : 0;
        free(content.data);
        if (!is_read)
            return false;
        if (holds)
            *ARRAY_ADD(*entry, *entries) = read;
    }
    return true;
}

static struct replica *call_end(struct replica *r)
{
    r->now.returns_to = 0;
    r->now.is_inside = false;
    r->now.has_restored = !r->now.next.index;
    return r->now.has_restored ? NULL : r;
}

/* A start, and a restore without an index, show when the next apply begins. */
static struct replica *call_begin(struct scope *s, struct replica *r, const struct state_place *p,
                                  const struct applied_entry *entry, size_t entries)
{
    struct cursor *c = s->cursor;
    r->now.is_before_apply = !p->is_restore && p->is_after && (!r->now.reached || r->now.has_restored);
    r->now.before = (struct moment){entry->index - 1, .origin = r->now.has_restored ? STATES_RESTORED : STATES_STARTED};
    r->now.next = (struct moment){entry->index, .origin = p->is_restore ? STATES_RESTORED : STATES_APPLIED};
    for (size_t i = 0; !p->is_restore && i < entries; i++)
        replica_entry_add(c, r, entry[i]);

    r->now.task = inspector_task(c->in);
    r->now.is_always_inside = !p->is_after;
    if (!p->is_after)
        return call_end(r);
    r->now.is_inside = true;
    r->now.returns_to = inspector_word(c->in, s->machine.base - 8);
    inspector_break(c->in, r->now.returns_to);
    return r->now.is_before_apply ? r : NULL;
}

/* Many applications of etcd's library do not pass the index on. Their commands are numbered instead, which works only
 * until a restore. False from then on. */
static bool commands_count(struct replica *r, const struct state_place *p, struct applied_entry *entry, size_t entries)
{
    for (size_t i = 0; i < r->section->places; i++)
        r->counts_commands |= !r->section->place[i].is_restore && !r->section->place[i].index;
    r->now.has_lost_count |= r->counts_commands && p->is_restore;
    for (size_t i = 0; r->counts_commands && i < entries; i++)
        entry[i].index = r->now.next.index + 1 + i;
    return !r->now.has_lost_count;
}

static struct replica *site_hit(struct cursor *c, const struct state_site *at, const struct site *site)
{
    const uint64_t *registers = c->in->stop->registers.value;
    struct scope s = {c, site, .machine = {c->in->tracer, c->in->stop, 0}};
    struct applied_entry *entry = NULL;
    size_t entries = 0;
    struct value object;
    struct replica *r = NULL;
    if (site->base_register < REPLAY_REGISTERS)
        s.machine.base = registers[site->base_register] + (uint64_t)site->base_offset;

    if (!name_find(&s, &c->reader, at->section->name, &object) || !value_settle(&c->reader, object, &object) ||
        !entries_read(&s, at->place, &entry, &entries))
        problem_note(c, at->place->line);
    else if (object.bytes)
        misfit_note(c, at->section->line, "the state machine must be a pointer or a global variable");
    else if (entries && (entry->index || !at->place->index || at->place->is_restore))
        r = replica_get(c, at->section, object, at->place->is_restore ? 0 : entry->index);
    r = r && !r->now.returns_to && commands_count(r, at->place, entry, entries)
            ? call_begin(&s, r, at->place, entry, entries)
            : NULL;
    free(entry);
    return r;
}

static struct replica *hit(struct cursor *c)
{
    const struct state_sites *all = c->binary->sites;
    const uint64_t pc = inspector_pc(c->in);
    for (size_t i = 0; i < c->replicas; i++) {
        if (c->replica[i]->now.returns_to == pc && c->replica[i]->now.task == inspector_task(c->in))
            return call_end(c->replica[i]);
    }
    for (const struct state_site *s = all->site; s < all->site + all->count; s++) {
        for (size_t i = 0; i < s->sites.count; i++) {
            if (s->sites.site[i].address == pc)
                return site_hit(c, s, &s->sites.site[i]);
        }
    }
    return NULL;
}

/* ---- the snapshot ---- */

static bool has_snapshot(const struct replica *r)
{
    return r->section->snapshot_steps > 0;
}

static void argument_set(const struct variable *v, const uint64_t word[2], uint64_t argument[INSPECTOR_ARGUMENTS])
{
    static const uint8_t registers[INSPECTOR_ARGUMENTS] = {RAX, RBX, RCX, RDI, RSI, 8, 9, 10, 11};
    for (size_t i = 0; v->where == IN_REGISTERS && i < v->pieces && i < 2; i++) {
        const uint8_t *at = memchr(registers, v->piece[i].reg, sizeof registers);
        if (at)
            argument[at - registers] = word[i];
    }
}

/* The writer is a nil *os.File whose methods are stubs. */
static void writer_make(struct injection *call, uint64_t writer[2])
{
    struct cursor *c = call->cursor;
    const uint64_t write = inspector_go_entry(c->in, "os.(*File).Write");
    writer[0] = cursor_itab(c, "io.Writer", "os.(*File).Write");
    injection_stub(call, write, 4, 3);
    injection_stub(call, inspector_go_entry(c->in, "os.(*File).WriteString"), 3, 3);
}

/* The first argument is the receiver. One may be the writer, and one the result of the step before. The others are
 * zero. Returns whether there is a writer. */
static bool arguments_make(struct injection *call, const struct state_call *step, const struct site *site,
                           uint64_t receiver, const uint64_t previous[2], uint64_t argument[INSPECTOR_ARGUMENTS])
{
    static const uint64_t zeros[2];
    bool has_writer = false;
    argument[0] = receiver;
    for (size_t i = 1; i < site->variables && !site->variable[i].is_result; i++) {
        const struct variable *v = &site->variable[i];
        const bool is_writer = step->writer ? !strcmp(v->name, step->writer) : !strcmp(v->type->name, "io.Writer");
        uint64_t writer[2] = {0};
        if (is_writer)
            writer_make(call, writer);
        argument_set(v, is_writer ? writer : previous, argument);
        previous = is_writer ? previous : zeros;
        has_writer |= is_writer;
    }
    return has_writer;
}

/* A function without a writer returns the snapshot, as bytes or as an object. */
static bool result_take(struct injection *call, const struct site *site)
{
    struct cursor *c = call->cursor;
    const struct machine machine = {c->in->tracer, c->in->stop, inspector_register(c->in, TRACER_SP)};
    const struct variable *v = site->variable;
    struct image_root root = {0};
    while (v < site->variable + site->variables && !v->is_result)
        v++;
    if (v == site->variable + site->variables || !variable_read(site, v, &machine, &c->reader, &root.value))
        return false;

    struct image *image = image_take(&c->reader, NULL, &root, 1);
    if (image) {
        call->digest = item_digest(&image->root);
        call->bytes = image->root.shape == ITEM_TEXT ? image->root.count : (image->items - 1) * 8;
    }
    image_free(image);
    return true;
}

static bool receiver_find(struct cursor *c, const struct replica *r, const struct state_call *step,
                          const struct site *site, uint64_t *address)
{
    struct scope s = scope_of(c, r);
    struct value receiver = s.value;
    if ((step->receiver && !evaluate(&s, step->receiver, &receiver)) || !value_settle(&c->reader, receiver, &receiver))
        return false;
    *address = receiver.address;
    const struct type *wanted = site->variables ? type_ready(type_ready(site->variable->type)->element) : NULL;
    return !wanted || site->variable->is_result || !wanted->address || !receiver.type->address ||
           wanted == receiver.type;
}

/* The function of a `snapshot` line, if the program has it and it fits the receiver's type. */
struct snapshot_step {
    const struct state_call *line;
    struct sites sites;
    uint64_t entry, receiver;
};

static bool step_resolve(struct cursor *c, const struct replica *r, struct snapshot_step *step)
{
    const struct go_program *go = c->binary->program->go;
    struct pclntab_function f;
    if (go)
        resolve_place(c->binary->program, step->line->place, NULL, NULL, &step->sites);
    const struct site *site = step->sites.count ? step->sites.site : NULL;
    if (site && site->can_return && !site->is_opaque && pclntab_find(&go->table, site->address, &f)) {
        step->entry = f.entry;
        return receiver_find(c, r, step->line, site, &step->receiver);
    }
    if (!c->check->file->versions)
        misfit_note(c, step->line->line,
                    go ? "the program has no such function (the linker drops one that is never called), or the "
                         "signature does not fit"
                       : "only Go functions can be called; name the fields with `holds` instead");
    return false;
}

static bool step_call(struct injection *call, const struct snapshot_step *step, bool is_last, uint64_t result[2])
{
    uint64_t argument[INSPECTOR_ARGUMENTS] = {0};
    const bool has_writer = arguments_make(call, step->line, step->sites.site, step->receiver, result, argument);
    if (!injection_call(call, step->entry, argument, INSPECTOR_ARGUMENTS))
        return false;
    for (unsigned i = 0; i < 2; i++)
        result[i] = inspector_result(call->cursor->in, 0, i);
    if (has_writer || !is_last || result_take(call, step->sites.site))
        return true;
    misfit_note(call->cursor, step->line->line, "the signature needs an io.Writer or a result");
    return false;
}

static enum snapshot_end snapshot(struct injection *call, const struct replica *r)
{
    struct snapshot_step step[STATE_SNAPSHOT_STEPS];
    uint64_t result[2] = {0};
    size_t steps = 0;
    for (size_t i = 0; i < r->section->snapshot_steps; i++) {
        step[steps] = (struct snapshot_step){.line = &r->section->snapshot[i]};
        if (step_resolve(call->cursor, r, &step[steps]))
            steps++;
        else
            sites_fini(&step[steps].sites);
    }

    bool is_done = steps > 0;
    for (size_t i = 0; i < steps; i++) {
        is_done = is_done && step_call(call, &step[i], i + 1 == steps, result);
        sites_fini(&step[i].sites);
    }
    return is_done ? SNAPSHOT_RETURNED : SNAPSHOT_FAILED;
}

const struct driver driver_file = {fits, bind, hit, roots, has_snapshot, snapshot, NULL};

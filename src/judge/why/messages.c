#include "why/messages.h"

#include <sys/param.h>

#include "util/text.h"
#include "why/not.h"

#define MESSAGES_LEAST 4 /* Fewer objects may be the nodes of a cluster. */
#define READERS_MOST 6   /* calls that read one field of a message */
#define HANDLER_OPS 2000 /* between the accesses of one call to the fields of a message */

/* A message is read once, and soon. A node's state was there before, or is read again and again. */
bool load_is_of_state(const struct graph *g, uint32_t load)
{
    const struct op *o = &g->op[load];
    const uint32_t store = LABEL_OP(o->input[0]);
    if (!(o->flags & OP_LOADS) || !op_accesses_field(g, load))
        return false;
    if (!store || g->op[store].kind == OP_CALL || store < load / 2)
        return true;

    for (uint32_t op = load - 1; op; op--) {
        const bool was_updated = op < store && g->op[op].frame == g->op[store].frame && g->op[op].flags & OP_LOADS &&
                                 g->op[store].kind != OP_COPY;
        if (g->op[op].address == o->address && (g->op[op].insn == o->insn || was_updated))
            return !(o->flags & OP_ON_STACK) || op > store;
    }
    return false;
}

/* Such an instruction finds a new object almost each time. */
static bool reads_messages(const struct graph *g, uint32_t load)
{
    struct map objects = {0};
    size_t executions = 0;
    for (uint32_t op = load; op; op--) {
        if (g->op[op].insn == g->op[load].insn && g->op[op].kind == OP_MOVE) {
            executions++;
            map_put(&objects, g->op[op].address, &objects);
        }
    }
    const bool are_new = objects.count >= MESSAGES_LEAST && 2 * objects.count > executions;
    map_fini(&objects);
    return are_new;
}

static bool is_read_often(const struct graph *g, uint64_t address)
{
    size_t calls = 0;
    for (uint32_t op = 1, frame = 0; op < g->ops && calls <= READERS_MOST; op++) {
        if (g->op[op].address == address && g->op[op].flags & OP_LOADS && g->op[op].frame > frame) {
            frame = g->op[op].frame;
            calls++;
        }
    }
    return calls > READERS_MOST;
}

bool load_is_of_message(const struct graph *g, uint32_t load)
{
    const struct op *o = &g->op[load];
    const bool is_foreign = op_task(g, default_origin(g, load) ?: value_source(g, load, false)) != op_task(g, load);
    if (is_foreign && graph_op(g, o->input[0])->kind == OP_COPY)
        return true;
    const bool is_own_copy = is_foreign && op_task(g, o->input[0]) == op_task(g, load);
    return (is_own_copy || reads_messages(g, load)) && !is_read_often(g, o->address);
}

/* New memory from the system has no label, but its pointer has. */
uint32_t default_origin(const struct graph *g, uint32_t load)
{
    uint32_t origin = value_source(g, load, false);
    if (g->op[origin].kind == OP_MOVE && !g->op[origin].value)
        origin = value_source(g, g->op[origin].base, false);
    return g->op[origin].kind == OP_CONSTANT || g->op[origin].kind == OP_CALL ? origin : 0;
}

/* Nodes that share a process may still talk over sockets. */
static uint32_t source_of(const struct why_graph *wg, uint32_t op)
{
    const struct graph *g = wg->graph;
    struct byte_origin origin;
    if (g->op[op].kind != OP_INPUT)
        return LABEL_OP(g->op[op].input[0]);
    const bool is_own = why_input_origin(wg, op, &origin) && origin.process == g->process;
    const uint32_t written = is_own ? LABEL_OP(links_written_label(g, &origin)) : 0;
    return written < op ? written : 0;
}

/* A value that was copied from a node's state has an older history, which is not the message's. */
static size_t field_stores_add(const struct why_graph *wg, uint32_t access, struct message_store *out, size_t count)
{
    const struct graph *g = wg->graph;
    const char *message = namer_holder(wg->namer, access);
    for (uint32_t op = access; op && count < MESSAGE_STORES; op = source_of(wg, op)) {
        const bool reads_field = (g->op[op].flags & (OP_LOADS | OP_ON_STACK)) == OP_LOADS && op_accesses_field(g, op);
        const char *holder = reads_field && message ? namer_holder(wg->namer, op) : NULL;
        const bool is_of_message = op == access || (holder && text_is(holder, message));
        if ((reads_field && !is_of_message) || g->op[op].kind == OP_COMPUTE)
            break;
        if (g->op[op].flags & OP_STORES)
            out[count++] = (struct message_store){op, g->op[access].address};
    }
    return count;
}

size_t message_stores_find(const struct why_graph *wg, uint32_t load, struct message_store out[MESSAGE_STORES])
{
    const struct graph *g = wg->graph;
    const uint32_t birth = default_origin(g, load);
    const uint32_t first = MAX(birth ?: g->op[load].frame, load - MIN(load, HANDLER_OPS));
    size_t count = 0;
    for (uint32_t op = first; op < g->ops && op < load + HANDLER_OPS; op++) {
        const bool is_of_message = op_accesses_field(g, op) && op_object(g, op) == op_object(g, load);
        if (is_of_message && (op <= load || g->op[op].frame == g->op[load].frame))
            count = field_stores_add(wg, op, out, count);
    }
    return count;
}

/* The last store to an address in the call that made another store, before `end`; or 0. */
static uint32_t neighbour_store(const struct graph *g, uint32_t store, uint64_t address, uint32_t end)
{
    const uint32_t frame = g->op[store].frame;
    const uint64_t field = g->op[store].address;
    uint32_t found = 0;
    for (uint32_t op = MAX(frame, store - MIN(store, HANDLER_OPS)); op < MIN(end, store + HANDLER_OPS); op++) {
        const struct op *o = &g->op[op];
        if (o->frame != frame || !(o->flags & OP_STORES))
            continue;
        if (op != store && o->address == field && o->insn == g->op[store].insn) /* A loop reuses the struct. */
            return 0;
        found = o->address == address ? op : found;
    }
    return found;
}

/* A literal may be built in a temporary, which has no type. Its line still names the member. */
static bool is_same_member(const struct why_graph *g, uint32_t store, uint32_t load)
{
    char name[FIELD_NAME];
    const char *holder = namer_holder(g->namer, store);
    const char *text = code_text(g->graph->code, why_line_of(g, store));
    if (!holder)
        return namer_location(g->namer, load, name, sizeof name) && word_next(text, text, field_member(name));
    return text_is(holder, namer_holder(g->namer, load)) &&
           namer_field_offset(g->namer, store) == namer_field_offset(g->namer, load);
}

uint32_t message_zero_store(const struct why_graph *wg, uint32_t load)
{
    const struct graph *g = wg->graph;
    const struct op *o = &g->op[load];
    const bool has_writer = graph_op(g, o->input[0])->flags & OP_STORES;
    if (o->kind != OP_MOVE || !(o->flags & OP_LOADS) || o->value || has_writer || !op_accesses_field(g, load))
        return 0;

    struct message_store other[MESSAGE_STORES];
    const bool has_own_trail = field_stores_add(wg, load, other, 0) > 0;
    const size_t count = !has_own_trail && namer_holder(wg->namer, load) ? message_stores_find(wg, load, other) : 0;
    for (size_t i = 0; i < count; i++) {
        const uint64_t address = g->op[other[i].op].address + (o->address - other[i].field);
        const uint32_t store = address == o->address ? 0 : neighbour_store(g, other[i].op, address, load);
        const bool is_zero = store && !g->op[store].value && g->op[store].size == o->size;
        if (is_zero && is_same_member(wg, store, load))
            return store;
    }
    return 0;
}

/* One statement serves all nodes, peers and messages. Which of its executions were about the object in question? */
#include <stdlib.h>

#include "program/owner.h"
#include "util/alloc.h"
#include "why/messages.h"
#include "why/not.h"

bool field_is_sibling(const struct omission *o, const struct field *f, uint32_t op)
{
    const struct op *access = &o->graph->op[op];
    const struct op *own = &o->graph->op[f->access[access->insn]];
    const bool is_single = own->address == f->address && graph_insn(o->graph, op)->operand[0].size <= sizeof(uint64_t);
    return is_single && op_accesses_field(o->graph, op) && omission_owns(o, op);
}

static void others_find(struct omission *o, const struct field *f)
{
    for (uint32_t op = 1; op <= o->until; op++)
        if (o->graph->op[op].address != f->address && field_is_sibling(o, f, op))
            map_put(&o->others, op_object(o->graph, op), o);
    /* The elements of an array may all have the same base. */
    for (size_t i = 1; i < o->graph->insns; i++)
        if (f->access[i])
            map_remove(&o->others, op_object(o->graph, f->access[i]));
    map_remove(&o->others, 0);
}

static void frame_objects_find(struct omission *o, uint64_t own)
{
    const struct graph *g = o->graph;
    o->frame_objects = xcalloc(g->ops, sizeof *o->frame_objects);
    for (uint32_t op = (uint32_t)g->ops; --op;) {
        uint8_t *used = &o->frame_objects[g->op[op].frame];
        if (g->op[op].kind == OP_ENTER)
            *used |= o->frame_objects[op];
        else if (op_accesses_field(g, op) && op_object(g, op) == own)
            *used |= USES_OWN_OBJECT;
        else if (op_accesses_field(g, op) && map_get(&o->others, op_object(g, op)))
            *used |= USES_OTHER_OBJECT;
    }
}

/* A call may turn away before it touches its object. It is then about the object that its caller picked last. */
static void picked_objects_find(struct omission *o, uint64_t own)
{
    const struct graph *g = o->graph;
    bool *picks = xcalloc(g->insns + 1, sizeof *picks);
    uint8_t *picked = xcalloc(g->ops, sizeof *picked); /* by frame */
    for (const struct op *op = g->op; op < g->op + g->ops; op++)
        picks[op->insn] |= op->kind == OP_MOVE && op->value == own;
    for (uint32_t n = 1; n < g->ops; n++) {
        const struct op *op = &g->op[n];
        if (op->kind == OP_MOVE && picks[op->insn] && op->frame)
            picked[op->frame] = op->value == own ? USES_OWN_OBJECT : USES_OTHER_OBJECT;
        else if (op->kind == OP_ENTER && !o->frame_objects[n])
            o->frame_objects[n] = picked[op->frame];
    }
    free(picks);
    free(picked);
}

/* The call that allocated the object; or 0. A library may also return an old object, which has earlier accesses. */
static uint32_t birth_find(const struct graph *g, uint32_t access)
{
    const uint32_t call = value_source(g, g->op[access].base, false);
    if (g->op[call].kind != OP_CALL)
        return 0;
    for (uint32_t op = call; op; op--) {
        if (op_accesses_field(g, op) && op_object(g, op) == op_object(g, access))
            return 0;
    }
    return call;
}

/* The load of a field on which the nearest guard of a statement depended, also in its callers; or 0. */
static uint32_t guarding_field(const struct graph *g, uint32_t op)
{
    uint32_t field[TESTED_MOST];
    for (; op; op = g->op[op].control) {
        if (g->op[op].kind == OP_BRANCH && fields_tested(g, op, false, field))
            return *field;
    }
    return 0;
}

/* A test keeps a record for each node. It belongs to the object whose state made the code write it. Returns that
 * object, and adds those of the other records to `others`. 0: one object writes several records. */
static uint64_t writer_object_find(struct omission *o, uint32_t store)
{
    const struct graph *g = o->graph;
    const uint64_t own = op_object(g, guarding_field(g, store));
    struct map others = {0};
    for (uint32_t op = 1; own && op <= o->until; op++) {
        const struct op *other = &g->op[op];
        if (other->insn == g->op[store].insn && other->flags & OP_STORES && other->address != g->op[store].address)
            map_put(&others, op_object(g, guarding_field(g, op)), o);
    }
    map_remove(&others, 0);

    const bool is_shared = map_get(&others, own) != NULL;
    for (size_t i = 0; i < others.capacity && !is_shared; i++) {
        if (others.slot[i].value)
            map_put(&o->others, others.slot[i].key, o);
    }
    map_fini(&others);
    return is_shared ? 0 : own;
}

/* The calls that could have set a message's field are those that set any of its fields. */
static void makers_find(struct omission *o, uint32_t load)
{
    const struct graph *g = o->graph;
    struct message_store store[MESSAGE_STORES];
    o->since = default_origin(g, load);
    o->frame_objects = xcalloc(g->ops, sizeof *o->frame_objects);
    for (size_t i = message_stores_find(o->why, load, store); i--;) {
        if (store[i].op >= o->since)
            o->frame_objects[g->op[store[i].op].frame] = USES_OWN_OBJECT;
    }

    for (uint32_t op = o->since; op < load; op++) { /* The receiver may have read none of the others. */
        if (!(g->op[op].flags & OP_STORES))
            continue;
        if (op == o->since || value_source(g, g->op[op].base, false) == o->since)
            o->frame_objects[g->op[op].frame] = USES_OWN_OBJECT;
    }
}

void omission_owners_find(struct omission *o, const struct field *f, uint32_t access)
{
    const struct graph *g = o->graph;
    if (o->is_of_message) {
        makers_find(o, access);
        return;
    }
    others_find(o, f);
    if (o->subject->node >= 0)
        return;

    o->since = birth_find(g, access);

    const uint32_t store = LABEL_OP(g->op[access].input[0]);
    const uint64_t own = op_object(g, access);
    const struct code_line *line = g->op[store].flags & OP_STORES ? why_line_of(o->why, store) : NULL;
    const uint64_t writer = line && code_is_of_test(line->file, line->function) ? writer_object_find(o, store) : 0;
    if (!writer && !own) /* It is a global. */
        return;
    frame_objects_find(o, writer ?: own);
    picked_objects_find(o, writer ?: own);
}

/* If DRD knows no nodes, a call is about another one if it used only other objects of the field's type. */
bool omission_owns(const struct omission *o, uint32_t op)
{
    if (o->subject->node >= 0 && !o->is_of_message)
        return anchors_node_of(o->why, op) == o->subject->node;

    const int node = o->receiver ? anchors_node_of(o->why, op) : -1;
    if (node >= 0 && o->why->why->names.model->node[node].cluster != o->receiver->cluster)
        return false;

    uint32_t frame = o->frame_objects ? o->graph->op[op].frame : 0;
    while (frame && !o->frame_objects[frame])
        frame = o->graph->op[frame].frame;
    return frame ? o->frame_objects[frame] & USES_OWN_OBJECT : !o->is_of_message;
}

/* The state machines of hashicorp/raft. Each Raft has one goroutine, runFSM, which calls the application through the
 * interface FSM. The functions are therefore known only at run time, and a probe file could not name them. */
#include <stdlib.h>
#include <string.h>

#include "states/cursor.h"
#include "util/alloc.h"
#include "util/text.h"

#define PACKAGE "github.com/hashicorp/raft"
#define RUN_FSM PACKAGE ".(*Raft).runFSM"
#define RANDOM_ID_LEAST 30 /* characters, as a UUID has */

enum { FSM_APPLY, FSM_RESTORE, FSM_SNAPSHOT };         /* the methods of FSM */
enum { SINK_CANCEL, SINK_CLOSE, SINK_ID, SINK_WRITE }; /* of SnapshotSink */
enum { STORE_OPEN = 2, SNAPSHOT_PERSIST = 0 };         /* of SnapshotStore and FSMSnapshot */
enum { READER_CLOSE, READER_READ };                    /* of io.ReadCloser */
enum call { CALL_APPLY, CALL_BATCH, CALL_CONFIGURATION, CALL_OPEN, CALL_RESTORE, CALLS };
_Static_assert(CALLS <= REPLICA_FUNCTIONS, "a replica keeps the address of each");

static bool fits(const struct probe_file *file, struct program *p)
{
    struct pclntab_function f;
    (void)file;
    return p->types.go.program && pclntab_lookup(&p->go->table, RUN_FSM, &f);
}

static void bind(struct cursor *c)
{
    inspector_break(c->in, inspector_go_function(c->in, RUN_FSM));
}

static struct value struct_at(struct cursor *c, const char *type, uint64_t address)
{
    return value_at(type_of_go_name(c->reader.types, type, PACKAGE), address);
}

/* The type is NULL if there is no such field. */
static struct value field_of(struct cursor *c, struct value v, const char *name)
{
    struct value out;
    return v.type && value_field(&c->reader, v, name, &out) ? out : (struct value){0};
}

static uint64_t number_of(struct cursor *c, struct value v, const char *name)
{
    uint64_t number;
    bool is_signed;
    return value_integer(&c->reader, field_of(c, v, name), &number, &is_signed) ? number : 0;
}

static size_t roots(struct cursor *c, const struct replica *r, struct image_root root[CURSOR_ROOTS])
{
    *root = (struct image_root){NULL, field_of(c, struct_at(c, "Raft", r->now.object), "fsm")};
    return root->value.type != NULL;
}

/* Another method of the type that has this Apply. */
static uint64_t sibling_find(struct cursor *c, uint64_t apply, const char *method)
{
    const char *name = inspector_go_name(c->in, apply);
    const char *dot = strrchr(name, '.');
    char *sibling = xasprintf("%.*s.%s", dot ? (int)(dot - name) : 0, name, method);
    const uint64_t entry = inspector_go_entry(c->in, sibling);
    free(sibling);
    return entry;
}

static void replica_describe(struct cursor *c, struct replica *r, struct value raft)
{
    const char *id;
    size_t length;
    struct value fsm = field_of(c, raft, "fsm");
    struct value configuration = field_of(c, raft, "conf");
    if (value_bytes(&c->reader, field_of(c, raft, "localID"), &id, &length))
        text_copy(id, r->id, sizeof r->id);
    const bool prefers_process = length >= RANDOM_ID_LEAST || text_ends(c->process->node, r->id); /* as n1 for 1 */
    if (*r->id && (!prefers_process || store_process_is_helper(c->process)))
        snprintf(r->name, sizeof r->name, "%.*s", length < RANDOM_ID_LEAST ? RANDOM_ID_LEAST : 15, r->id);
    if (value_settle(&c->reader, fsm, &fsm))
        r->type = fsm.type->name;

    if (field_of(c, configuration, "v").type) /* From 1.3 on it is an atomic.Value. */
        configuration = field_of(c, configuration, "v");
    r->has_own_storage = !r->now.next.index || number_of(c, configuration, "NoSnapshotRestoreOnStart");
}

/* NewRaft has restored the latest snapshot by now. */
static struct replica *replica_begin(struct cursor *c)
{
    const struct value raft = struct_at(c, "Raft", inspector_argument(c->in, 0));
    const struct value fsm = field_of(c, raft, "fsm");
    const struct value snapshots = field_of(c, raft, "snapshots");
    if (!fsm.type || !snapshots.type)
        return NULL;

    struct replica *r = cursor_replica_begin(c, &driver_hashicorp, raft.address);
    const uint64_t itab = inspector_word(c->in, fsm.address);
    const uint64_t apply = cursor_method(c, itab, FSM_APPLY);
    r->now.task = inspector_task(c->in);
    r->now.function[CALL_APPLY] = apply;
    r->now.function[CALL_BATCH] = sibling_find(c, apply, "ApplyBatch");
    r->now.function[CALL_CONFIGURATION] = sibling_find(c, apply, "StoreConfiguration");
    r->now.function[CALL_OPEN] = cursor_method(c, inspector_word(c->in, snapshots.address), STORE_OPEN);
    r->now.function[CALL_RESTORE] = cursor_method(c, itab, FSM_RESTORE);
    for (int i = 0; i < CALLS; i++) {
        r->now.function[i] = inspector_go_body(c->in, r->now.function[i]);
        inspector_break(c->in, r->now.function[i]);
    }

    r->now.next =
        (struct moment){number_of(c, raft, "lastSnapshotIndex"), .term = number_of(c, raft, "lastSnapshotTerm")};
    if (c->check->is_listing)
        replica_describe(c, r, raft);
    r->now.next.origin = r->has_own_storage ? STATES_STARTED : STATES_RESTORED;
    return r;
}

static void entry_add(struct cursor *c, struct replica *r, uint64_t address)
{
    const struct value log = struct_at(c, "Log", address);
    struct applied_entry entry = {number_of(c, log, "Index"), number_of(c, log, "Term"), 0};
    const struct value stamp = field_of(c, log, "AppendedAt");
    const char *data;
    size_t length;
    if (c->check->is_listing && value_bytes(&c->reader, field_of(c, log, "Data"), &data, &length))
        entry.digest += map_key(data, length);
    if (c->check->is_listing && stamp.type)
        entry.appended = image_time(&c->reader, stamp);
    replica_entry_add(c, r, entry);
}

static void call_begin(struct cursor *c, struct replica *r, enum call call)
{
    r->now.call = call;
    r->now.returns_to = inspector_return_address(c->in);
    r->now.is_inside = call != CALL_OPEN;
    inspector_break(c->in, r->now.returns_to);
    if (call != CALL_RESTORE)
        r->now.next = (struct moment){.origin = call == CALL_OPEN ? STATES_RESTORED : STATES_APPLIED};

    if (call == CALL_APPLY)
        entry_add(c, r, inspector_argument(c->in, 1));
    else if (call == CALL_CONFIGURATION)
        replica_entry_add(c, r, (struct applied_entry){.index = inspector_argument(c->in, 1)});
    for (uint64_t i = 0; call == CALL_BATCH && i < inspector_argument(c->in, 2); i++)
        entry_add(c, r, inspector_word(c->in, inspector_argument(c->in, 1) + 8 * i));
}

/* Restore is not told its index, but the library opens the snapshot just before. */
static struct replica *call_end(struct cursor *c, struct replica *r)
{
    const unsigned arguments = 3; /* of both Open and Restore: the receiver, and a string or an interface */
    r->now.returns_to = 0;
    r->now.is_inside = false;
    if (r->now.call == CALL_OPEN) {
        const struct value meta = struct_at(c, "SnapshotMeta", inspector_result(c->in, arguments, 0));
        r->now.next.index = number_of(c, meta, "Index");
        r->now.next.term = number_of(c, meta, "Term");
        return NULL;
    }
    const bool has_failed = r->now.call == CALL_RESTORE && inspector_result(c->in, arguments, 0);
    return r->now.next.index && !has_failed ? r : NULL;
}

static struct replica *hit(struct cursor *c)
{
    const uint64_t pc = inspector_pc(c->in);
    const uint64_t task = inspector_task(c->in);
    struct replica *r = NULL;
    if (pc == inspector_go_function(c->in, RUN_FSM))
        return replica_begin(c);
    for (size_t i = 0; !r && i < c->replicas; i++)
        r = c->replica[i]->now.task == task ? c->replica[i] : NULL;
    if (!r)
        return NULL;
    if (r->now.returns_to)
        return pc == r->now.returns_to ? call_end(c, r) : NULL;

    /* The application may call these too. */
    const bool is_library =
        !strncmp(inspector_go_name(c->in, inspector_return_address(c->in)), PACKAGE ".", sizeof PACKAGE);
    const bool is_own_state_machine = strstr(inspector_go_name(c->in, inspector_return_address(c->in)), "runFSM") ||
                                      (r->now.call == CALL_OPEN && pc == r->now.function[CALL_RESTORE]);
    for (enum call call = 0; is_library && is_own_state_machine && call < CALLS; call++) {
        if (pc == r->now.function[call])
            call_begin(c, r, call);
    }
    return NULL;
}

static bool has_snapshot(const struct replica *r)
{
    (void)r;
    return true;
}

/* The sink has the type of a real one, since Persist may convert it to another interface. */
static enum snapshot_end snapshot(struct injection *call, const struct replica *r)
{
    struct cursor *c = call->cursor;
    const uint64_t fsm = field_of(c, struct_at(c, "Raft", r->now.object), "fsm").address;
    const uint64_t receiver = inspector_word(c->in, fsm + 8);
    const uint64_t sink = cursor_itab(c, "raft.SnapshotSink", "");
    if (!injection_call(call, cursor_method(c, inspector_word(c->in, fsm), FSM_SNAPSHOT), &receiver, 1))
        return SNAPSHOT_FAILED;
    if (!inspector_result(c->in, 1, 0))
        return SNAPSHOT_REFUSED;
    if (!sink)
        return SNAPSHOT_FAILED;

    const uint64_t arguments[] = {inspector_result(c->in, 1, 1), sink, 0};
    for (unsigned method = SINK_CANCEL; method <= SINK_ID; method++)
        injection_stub(call, cursor_method(c, sink, method), 1, 2);
    injection_stub(call, cursor_method(c, sink, SINK_WRITE), 4, 3);
    const uint64_t persist = cursor_method(c, inspector_result(c->in, 1, 0), SNAPSHOT_PERSIST);
    return injection_call(call, persist, arguments, 3) ? SNAPSHOT_RETURNED : SNAPSHOT_FAILED;
}

/* The reader must be of a type that has only Read and Close, since Restore may look for faster methods. */
static bool restore(struct injection *call, const struct replica *r)
{
    struct cursor *c = call->cursor;
    struct buffer bytes = {0};
    const uint64_t fsm = field_of(c, struct_at(c, "Raft", r->now.object), "fsm").address;
    uint64_t arguments[] = {inspector_word(c->in, fsm + 8), cursor_itab(c, "io.ReadCloser", PACKAGE "."), 0};
    if (!arguments[1])
        arguments[1] = cursor_itab(c, "io.ReadCloser", "io.(*nopCloser).");

    call->output = &bytes;
    bool is_restored =
        arguments[1] && snapshot(call, r) == SNAPSHOT_RETURNED && !inspector_result(c->in, 3, 0) && bytes.length;
    if (is_restored) {
        injection_stub(call, cursor_method(c, arguments[1], READER_CLOSE), 1, 2);
        injection_reader(call, cursor_method(c, arguments[1], READER_READ));
        is_restored = injection_call(call, cursor_method(c, inspector_word(c->in, fsm), FSM_RESTORE), arguments, 3) &&
                      !inspector_result(c->in, 3, 0);
    }
    call->output = NULL;
    free(bytes.data);
    return is_restored;
}

const struct driver driver_hashicorp = {fits, bind, hit, roots, has_snapshot, snapshot, restore};

/* The table of each process, and how it passes to children and to the next program. */
#include "store/descriptors_internal.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

#define STANDARD_DESCRIPTORS 3

struct vfork_child {
    struct vfork_child *older;
    uint32_t thread;
    bool has_failed; /* It exited, or its last exec failed. Go's child then exits without a TRACE_END. */
    struct descriptor_table table;
};

/* The entry of an ended process stays, so that a late event of its parent does not create the process again. */
struct process {
    struct descriptor_table table;
    struct vfork_child *vfork; /* the newest */
    bool is_in_exec;
};

/* The program that a child of vfork becomes. Its first event may come before or after the end of the vfork, and after
 * the end of the parent. */
struct heir {
    bool has_started;
    struct descriptor_table table;
};

/* ---- open files ---- */

struct open_file *open_file_create(struct descriptors *all, enum open_kind kind, const struct trace_event *event,
                                   struct trace_bytes path)
{
    const size_t length = path.data ? path.length : 0;
    char *block = xcalloc(1, all->reader.size + length + 1);
    if (length)
        memcpy(block + all->reader.size, path.data, length);

    struct open_file *file = (struct open_file *)block;
    file->id = ++all->files;
    file->kind = kind;
    file->call = event ? event->call : -1;
    file->born = event ? event->sequence : 0;
    file->references = 1;
    file->path = block + all->reader.size;
    return file;
}

void descriptors_hold(struct open_file *file)
{
    file->references++;
}

void descriptors_release(struct descriptors *all, struct open_file *file)
{
    if (!file || --file->references)
        return;
    if (all->reader.released)
        all->reader.released(all->reader.context, file);
    free(file);
}

/* ---- tables ---- */

static void table_grow(struct descriptor_table *table, int64_t fd)
{
    const size_t capacity = array_room_for((size_t)fd + 1, (size_t)table->capacity);
    table->slot = array_resize(table->slot, capacity, sizeof *table->slot);
    memset(table->slot + table->capacity, 0, (capacity - (size_t)table->capacity) * sizeof *table->slot);
    table->capacity = (int)capacity;
}

void descriptor_table_put(struct descriptors *all, struct descriptor_table *table, int64_t fd,
                          struct descriptor descriptor)
{
    if (fd < 0 || fd >= DESCRIPTOR_LIMIT) {
        descriptors_release(all, descriptor.file);
        return;
    }
    if (fd >= table->capacity && !descriptor.file)
        return;
    if (fd >= table->capacity)
        table_grow(table, fd);

    struct open_file *replaced = table->slot[fd].file;
    table->slot[fd] = descriptor;
    descriptors_release(all, replaced);
}

static void table_clear(struct descriptors *all, struct descriptor_table *table)
{
    for (int fd = 0; fd < table->capacity; fd++)
        descriptors_release(all, table->slot[fd].file);
    free(table->slot);
    *table = (struct descriptor_table){.slot = NULL};
}

static void table_replace(struct descriptors *all, struct descriptor_table *table, struct descriptor_table with)
{
    table_clear(all, table);
    *table = with;
}

enum copy_purpose { FOR_FORK, FOR_EXEC };

static struct descriptor_table table_copy(struct descriptors *all, const struct descriptor_table *table,
                                          enum copy_purpose purpose)
{
    struct descriptor_table copy = {.slot = NULL};
    for (int fd = table->capacity; fd-- > 0;) { /* The highest number comes first, so the copy grows once. */
        const struct descriptor descriptor = table->slot[fd];
        if (!descriptor.file || (purpose == FOR_EXEC && descriptor.closes_on_exec))
            continue;
        descriptors_hold(descriptor.file);
        descriptor_table_put(all, &copy, fd, descriptor);
    }
    return copy;
}

/* ---- processes ---- */

static struct process *process_add(struct descriptors *all, uint32_t number)
{
    struct process *p = xcalloc(1, sizeof *p);
    map_put(&all->processes, number, p);
    for (int fd = 0; fd < STANDARD_DESCRIPTORS; fd++) {
        struct open_file *file = open_file_create(all, OPEN_UNSEEN, NULL, (struct trace_bytes){.data = NULL});
        descriptor_table_put(all, &p->table, fd, (struct descriptor){.file = file, .output = (uint8_t)fd});
    }
    return p;
}

static struct vfork_child *vfork_find(const struct process *p, uint32_t thread)
{
    struct vfork_child *child = p ? p->vfork : NULL;
    while (child && child->thread != thread)
        child = child->older;
    return child;
}

static struct descriptor_table *process_table(struct process *p, uint32_t thread)
{
    struct vfork_child *child = vfork_find(p, thread);
    return child ? &child->table : &p->table;
}

static void vfork_remove(struct descriptors *all, struct process *p, struct vfork_child *child)
{
    struct vfork_child **link = &p->vfork;
    while (*link != child)
        link = &(*link)->older;
    *link = child->older;
    table_clear(all, &child->table);
    free(child);
}

static void process_end(struct descriptors *all, struct process *p)
{
    while (p->vfork)
        vfork_remove(all, p, p->vfork);
    table_clear(all, &p->table);
}

static uint64_t heir_key(uint32_t parent, int64_t pid)
{
    return (uint64_t)parent << 32 | (uint32_t)pid;
}

static void heir_free(struct descriptors *all, struct heir *heir)
{
    if (heir)
        table_clear(all, &heir->table);
    free(heir);
}

static void heir_add(struct descriptors *all, uint64_t key, struct heir heir)
{
    map_put(&all->heirs, key, xmemdup(&heir, sizeof heir));
}

/* ---- events ---- */

static int64_t start_number(struct trace_bytes facts, const char *key)
{
    struct unpack value;
    const bool is_found = trace_map_find(facts, key, &value);
    return is_found && (value.type == UNPACK_INT || value.type == UNPACK_BOOL) ? value.value : 0;
}

static bool start_is_fork(struct trace_bytes facts)
{
    struct unpack how;
    return trace_map_find(facts, "how", &how) && how.length == 4 && !memcmp(how.data, "fork", 4);
}

static void inherit_from_vfork(struct descriptors *all, struct process *p, const struct process *parent, uint64_t key)
{
    struct heir *heir = map_remove(&all->heirs, key);
    if (heir && !heir->has_started) {
        table_replace(all, &p->table, heir->table);
        free(heir);
        return;
    }
    heir_free(all, heir);

    /* The vfork has not ended yet, or an unrecorded program is between the parent and this one. */
    heir_add(all, key, (struct heir){.has_started = true});
    const struct descriptor_table *source = parent->vfork ? &parent->vfork->table : &parent->table;
    if (source->slot)
        table_replace(all, &p->table, table_copy(all, source, FOR_EXEC));
}

static void see_start(struct descriptors *all, struct process *p, bool is_new, const struct trace_event *event)
{
    const struct trace_bytes facts = event->field_bytes[0];
    const uint32_t number = (uint32_t)start_number(facts, "parent");
    struct process *parent = number && number != event->process ? map_get(&all->processes, number) : NULL;
    if (!parent)
        return;

    if (start_is_fork(facts)) {
        if (is_new && parent->table.slot)
            table_replace(all, &p->table, table_copy(all, &parent->table, FOR_FORK));
    } else if (start_number(facts, "same_pid")) {
        table_replace(all, &p->table, table_copy(all, &parent->table, FOR_EXEC));
        process_end(all, parent);
    } else {
        inherit_from_vfork(all, p, parent, heir_key(number, start_number(facts, "pid")));
    }
}

/* The child has the table of this moment, whatever the parent does before the child's first event. */
static void see_fork(struct descriptors *all, struct descriptor_table *table, const struct trace_event *event)
{
    const uint32_t child = (uint32_t)event->field[0];
    if (event->field[0] > 0 && !map_get(&all->processes, child))
        table_replace(all, &process_add(all, child)->table, table_copy(all, table, FOR_FORK));
    descriptors_see_clone(all, table, event);
}

static void see_vfork_begin(struct descriptors *all, struct process *p, uint32_t thread)
{
    struct vfork_child *child = xcalloc(1, sizeof *child);
    child->older = p->vfork;
    child->thread = thread;
    child->table = table_copy(all, process_table(p, thread), FOR_FORK);
    p->vfork = child;
}

static void see_vfork_end(struct descriptors *all, struct process *p, const struct trace_event *event)
{
    struct vfork_child *child = vfork_find(p, event->thread);
    if (!child)
        return;

    const uint64_t key = heir_key(event->process, event->field[0]);
    struct heir *earlier = map_remove(&all->heirs, key);
    const bool has_started = earlier && earlier->has_started;
    heir_free(all, earlier);
    if (event->field[0] > 0 && !child->has_failed && !has_started)
        heir_add(all, key, (struct heir){.table = table_copy(all, &child->table, FOR_EXEC)});

    vfork_remove(all, p, child);
    descriptors_see_clone(all, process_table(p, event->thread), event);
}

static void see_exec(struct process *p, const struct trace_event *event)
{
    struct vfork_child *child = vfork_find(p, event->thread);
    if (child)
        child->has_failed = event->code == TRACE_EXEC_FAILED;
    else
        p->is_in_exec = event->code == TRACE_EXEC;
}

static void see_exit(struct descriptors *all, struct process *p, uint32_t thread)
{
    struct vfork_child *child = vfork_find(p, thread);
    if (child)
        child->has_failed = true;
    else
        process_end(all, p);
}

void descriptors_see(struct descriptors *all, const struct trace_event *event)
{
    if (!descriptors_wants(event->code))
        return;
    if (event->code == TRACE_ENTER) {
        descriptors_see_entry(all, event);
        return;
    }

    struct process *p = map_get(&all->processes, event->process);
    const bool is_new = !p;
    if (is_new)
        p = process_add(all, event->process);

    struct descriptor_table *table = process_table(p, event->thread);
    switch (event->code) {
    case TRACE_START: see_start(all, p, is_new, event); break;
    case TRACE_FORK: see_fork(all, table, event); break;
    case TRACE_VFORK_BEGIN: see_vfork_begin(all, p, event->thread); break;
    case TRACE_VFORK_END: see_vfork_end(all, p, event); break;
    case TRACE_EXEC:
    case TRACE_EXEC_FAILED: see_exec(p, event); break;
    case TRACE_END: see_exit(all, p, event->thread); break;
    case TRACE_CONNECTION: descriptors_see_connection(all, table, event); break;
    default: descriptors_see_call(all, table, event); break;
    }
}

void descriptors_see_end_of_stream(struct descriptors *all, uint32_t process)
{
    struct process *p = map_get(&all->processes, process);
    if (p && !p->is_in_exec)
        process_end(all, p);
}

/* ---- questions ---- */

static const struct descriptor_table *user_table(const struct descriptors *all, struct descriptors_user user)
{
    struct process *p = map_get(&all->processes, user.process);
    return p ? process_table(p, user.thread) : NULL;
}

struct open_file *descriptors_get(const struct descriptors *all, struct descriptors_user user, int64_t fd)
{
    return descriptor_table_get(user_table(all, user), fd).file;
}

int descriptors_limit(const struct descriptors *all, struct descriptors_user user)
{
    const struct descriptor_table *table = user_table(all, user);
    return table ? table->capacity : 0;
}

int descriptors_output(const struct descriptors *all, struct descriptors_user user, int64_t fd)
{
    const struct descriptor descriptor = descriptor_table_get(user_table(all, user), fd);
    if (descriptor.file)
        return descriptor.output;
    return fd == 1 || fd == 2 ? (int)fd : 0;
}

bool descriptors_has_copy(const struct descriptors *all, struct descriptors_user user, int64_t fd)
{
    const struct open_file *file = descriptors_get(all, user, fd);
    if (!file || file->references == 1)
        return false;

    const struct process *p = map_get(&all->processes, user.process);
    const bool is_child = vfork_find(p, user.thread) != NULL;
    for (int other = 0; other < p->table.capacity; other++) {
        if (p->table.slot[other].file == file && (is_child || other != fd))
            return true;
    }
    return false;
}

bool descriptors_is_vfork_child(const struct descriptors *all, struct descriptors_user user)
{
    return vfork_find(map_get(&all->processes, user.process), user.thread) != NULL;
}

bool descriptors_is_born(const struct descriptors *all, uint32_t child, uint32_t parent, int64_t pid)
{
    const struct heir *heir = map_get(&all->heirs, heir_key(parent, pid));
    return map_get(&all->processes, child) || (heir && !heir->has_started);
}

/* ---- the whole ---- */

struct descriptors *descriptors_create(const struct descriptors_reader *reader)
{
    struct descriptors *all = xcalloc(1, sizeof *all);
    if (reader)
        all->reader = *reader;
    if (!all->reader.size)
        all->reader.size = sizeof(struct open_file);
    return all;
}

void descriptors_destroy(struct descriptors *all)
{
    if (!all)
        return;
    for (size_t i = 0; i < all->processes.capacity; i++) {
        struct process *p = all->processes.slot[i].value;
        if (p)
            process_end(all, p);
        free(p);
    }
    for (size_t i = 0; i < all->heirs.capacity; i++)
        heir_free(all, all->heirs.slot[i].value);
    for (size_t i = 0; i < all->entered.capacity; i++)
        free(all->entered.slot[i].value);

    map_fini(&all->processes);
    map_fini(&all->heirs);
    map_fini(&all->entered);
    free(all);
}

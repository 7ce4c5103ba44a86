#include "store/run.h"

#include <assert.h>
#include <stdlib.h>

#include "store/internal.h"
#include "util/alloc.h"

struct made_part {
    const struct run_part *kind;
    void *content;
    struct made_part *earlier;
};

struct loaded_run {
    struct run run;
    struct store_process *process;
    struct made_part *last_part;
    int64_t changes; /* of the database, at the time of loading */
    struct loaded_run *earlier;
};

static bool is_current(const struct store *s, const struct loaded_run *loaded)
{
    return s->is_reader || loaded->changes == sqlite3_total_changes64(s->db);
}

const struct run *run_of(struct store *s, struct drd_error *e)
{
    if (s->loaded && is_current(s, s->loaded))
        return &s->loaded->run;

    struct loaded_run fresh = {.changes = sqlite3_total_changes64(s->db), .earlier = s->loaded};
    size_t count;
    if (!store_processes_load(s, &fresh.process, &count, e))
        return NULL;
    fresh.run = (struct run){s, fresh.process, count};
    s->loaded = xmemdup(&fresh, sizeof fresh);
    return &s->loaded->run;
}

bool store_processes(struct store *s, const struct store_process **out, size_t *count, struct drd_error *e)
{
    const struct run *run = run_of(s, e);
    if (!run)
        return false;
    *out = run->process;
    *count = run->processes;
    return true;
}

const struct run *run_open(const char *path, struct drd_error *e)
{
    struct store *s = store_open(path, STORE_READ, e);
    const struct run *run = s ? run_of(s, e) : NULL;
    if (!run)
        store_close(s);
    return run;
}

void run_close(const struct run *const *run)
{
    if (*run)
        store_close((*run)->store);
}

void *run_part(const struct run *run, const struct run_part *kind)
{
    struct loaded_run *loaded = run->store->loaded;
    assert(loaded);
    for (const struct made_part *part = loaded->last_part; part; part = part->earlier) {
        if (part->kind == kind)
            return part->content;
    }

    void *content = kind->make(&loaded->run); /* It may ask for other parts. */
    const struct made_part part = {kind, content, loaded->last_part};
    loaded->last_part = xmemdup(&part, sizeof part);
    return content;
}

/* A part may refer to those that were made before it, so the last one goes first. */
void runs_unload(struct store *s)
{
    for (struct loaded_run *loaded; (loaded = s->loaded);) {
        for (struct made_part *part; (part = loaded->last_part);) {
            loaded->last_part = part->earlier;
            part->kind->destroy(part->content);
            free(part);
        }
        s->loaded = loaded->earlier;
        store_processes_free(loaded->process, loaded->run.processes);
        free(loaded);
    }
}

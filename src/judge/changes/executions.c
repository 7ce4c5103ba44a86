#include "changes/executions.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "changes/event_order.h"
#include "changes/statements.h"
#include "probe/process_files.h"
#include "store/commit.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

/* To remove a breakpoint, the tracer sets all others again. This many take about as long as one needless stop. */
#define SITES_PER_STOP 400

bool execution_precedes(const struct execution *a, const struct execution *b)
{
    assert(a->process && b->process);
    return a->rank != b->rank ? a->rank < b->rank : a->order < b->order;
}

/* ---- the changed lines of a program or library ---- */

struct object {
    struct line_site {
        uint64_t address; /* in its file */
        struct traced_line *line;
    } *site;
    size_t sites;
};

struct object_reading {
    struct executions *all;
    struct object *object;
    const struct file_table *table;
};

static void statement_add(void *context, const struct changed_statement *s)
{
    const struct object_reading *r = context;
    const struct file_table *t = r->table;
    const uint64_t function_key = map_pair_key((uintptr_t)t->file, s->function->line);
    struct traced_function *function = map_get(&r->all->functions, function_key);
    if (!function) {
        function = xmemdup(&(struct traced_function){xstrdup(s->function->name), t->file}, sizeof *function);
        map_put(&r->all->functions, function_key, function);
    }

    const uint64_t key = map_pair_key(function_key, s->line);
    struct traced_line *line = map_get(&r->all->lines, key);
    if (!line) {
        line = xmemdup(&(struct traced_line){function, s->line, .deleted_line = s->deleted_line}, sizeof *line);
        map_put(&r->all->lines, key, line);
    }
    for (size_t i = file_table_row(t, s->code_line); i < t->rows && t->row[i].line == s->code_line; i++)
        *ARRAY_ADD(r->object->site, r->object->sites) = (struct line_site){t->row[i].address, line};
}

static const struct object *object_read(struct executions *all, const struct run_files *files,
                                        const struct tracer_object *file)
{
    const uint64_t key = map_pair_key(map_text_key(file->path), build_id_key(&file->id));
    struct object *o = map_get(&all->objects, key);
    if (o)
        return o;
    map_put(&all->objects, key, o = xcalloc(1, sizeof *o));
    if (!commit_may_build(file->path))
        return o;

    struct line_table table = line_table_read(files, file);
    for (size_t i = 0; i < table.files; i++)
        changed_statements_visit(table.file[i], statement_add, &(struct object_reading){all, o, table.file[i]});
    if (!table.has_lines && !all->bare_object && run_files_has_object(files, file->path))
        all->bare_object = xstrdup(file->path);
    line_table_fini(&table);
    return o;
}

/* ---- the replay of one process ---- */

struct pass {
    struct executions *all;
    const struct run_files *files;
    const struct failed_span *span;
    const struct store_process *process;
    const struct process_ranks *ranks;
    uint64_t from;   /* its first event in the span */
    bool is_of_test; /* The test failed in this process. */

    struct tests *tests; /* NULL unless the span has a scope here */
    bool has_begun;      /* the test of that scope */
    struct site first, last;
    struct site *site;
    struct traced_line **line; /* of each site */
    size_t sites, lines;
    struct map is_line; /* by cookie */
    bool is_armed;
    size_t executions;
    size_t spent_hits; /* since the breakpoints of lines that have run were last removed */
};

static bool is_line(void *context, const struct site *site, const void *cookie)
{
    (void)site;
    const struct pass *pass = context;
    return map_get(&pass->is_line, (uintptr_t)cookie) != NULL;
}

static bool is_spent(void *pass, const struct site *site, const void *cookie)
{
    const struct traced_line *line = cookie;
    return is_line(pass, site, cookie) && line->has_run_here;
}

static void lines_arm(struct pass *pass, struct session *s, bool is_armed)
{
    if (pass->is_armed == is_armed)
        return;
    pass->is_armed = is_armed;
    if (!is_armed)
        session_remove(s, is_line, pass);
    for (size_t i = 0; is_armed && i < pass->sites; i++) {
        if (!pass->line[i]->has_run_here)
            session_add(s, &pass->site[i], false, pass->line[i]);
    }
}

static void sites_add(struct pass *pass, const struct tracer_object *file)
{
    const struct object *o = object_read(pass->all, pass->files, file);
    for (const struct line_site *at = o->site; at < o->site + o->sites; at++) {
        at->line->has_run_here = at->line->first.process && at->line->first.rank < pass->ranks->rank[0];
        *ARRAY_ADD(pass->site, pass->sites) = (struct site){.address = file->base + at->address};
        *ARRAY_ADD(pass->line, pass->lines) = at->line;
        map_put(&pass->is_line, (uintptr_t)at->line, pass);
    }
}

static void visit_watch(struct session *s, struct site *site, const struct tracer_visit *visit)
{
    site->address = visit->point.address;
    if (visit->number)
        session_add(s, site, false, site);
}

static bool pass_begin(void *context, struct session *s, struct program *p, const struct store_process *process,
                       struct drd_error *e)
{
    struct pass *pass = context;
    const struct failed_span *span = pass->span;
    (void)e;
    for (size_t i = 0; i < p->files; i++)
        sites_add(pass, &p->file[i]);

    if (pass->ranks->events < process->events)
        session_until(s, pass->ranks->events);
    if (pass->is_of_test) {
        visit_watch(s, &pass->first, &span->first);
        visit_watch(s, &pass->last, &span->last);
    }
    if (pass->is_of_test && span->scope.run) {
        pass->tests = tests_create(s, p, pass->files->store, NULL, process);
    } else if (!pass->is_of_test || !span->first.number) {
        session_from(s, pass->from);
        lines_arm(pass, s, true);
    }
    return true;
}

static void pass_end(void *context)
{
    const struct pass *pass = context;
    tests_destroy(pass->tests);
}

/* Until the failed test begins, only the tests around it have breakpoints. Later, other tests may run in parallel. */
static void scope_enter(struct pass *pass, struct hit *h)
{
    const struct test_scope *now = tests_scope(pass->tests, h);
    const struct test_scope *failed = &pass->span->scope;
    const bool is_inside = now->run && test_scopes_nest(now, failed);
    pass->has_begun |= is_inside && text_is(now->name, failed->name);
    lines_arm(pass, h->session, is_inside || pass->has_begun);
}

static void first_execution_note(struct pass *pass, struct traced_line *line, struct hit *h)
{
    const uint64_t past = MIN(h->machine.stop->event, pass->ranks->events);
    const uint64_t rank = pass->ranks->rank[past ? past - 1 : 0];
    const struct execution now = {pass->process, h->event, rank, pass->executions++};
    if (!line->first.process || execution_precedes(&now, &line->first))
        line->first = now;
    line->has_run_here = true;
}

static void line_see(struct pass *pass, struct traced_line *line, struct hit *h)
{
    if (!line->has_run_here && test_scopes_nest(tests_scope(pass->tests, h), &pass->span->scope))
        first_execution_note(pass, line, h);
    if (line->has_run_here && ++pass->spent_hits * SITES_PER_STOP >= pass->sites) {
        session_remove(h->session, is_spent, pass);
        pass->spent_hits = 0;
    }
}

static enum session_next pass_hit(void *context, void *cookie, struct hit *h, struct drd_error *e)
{
    struct pass *pass = context;
    (void)e;
    if (cookie == &pass->last)
        return visits_are_equal(&h->visit, &pass->span->last) ? SESSION_LEAVE : SESSION_GO_ON;
    if (cookie == &pass->first)
        lines_arm(pass, h->session, pass->is_armed || visits_are_equal(&h->visit, &pass->span->first));
    else if (pass->tests && tests_hit(pass->tests, cookie, h))
        scope_enter(pass, h);
    else
        line_see(pass, cookie, h);
    return SESSION_GO_ON;
}

static bool process_replay(struct pass *pass, const struct run *run, struct drd_error *e)
{
    const struct session_client client = {pass,
                                          pass_begin,
                                          pass_hit,
                                          pass_end,
                                          .counts_visits = true,
                                          .avoids_hooks = true,
                                          .question = "which changed lines ran"};
    const struct probe_run replay = {run->store, run->process, run->processes, .is_implicit = true};
    const bool is_replayed = session_run_one(&replay, pass->process, &client, e);
    free(pass->site);
    free(pass->line);
    map_fini(&pass->is_line);
    return is_replayed;
}

/* ---- all processes ---- */

/* It needs no replay, so shells and test runners cost little. If a file is gone, the replay will say so. */
static bool may_run_changes(struct executions *all, const struct run_files *files, const struct run *run,
                            const struct store_process *p)
{
    while (p && p->forked && p->parent < p->number)
        p = store_process_find(run->process, run->processes, p->parent);
    if (!p)
        return false;

    struct process_files f;
    program_close(process_files_open(&f, run->store, p, UINT64_MAX));
    bool has_sites = f.lacks_file;
    for (size_t i = 0; i < f.files; i++)
        has_sites |= object_read(all, files, &f.file[i])->sites > 0;
    process_files_close(&f);
    return has_sites;
}

void executions_find(struct executions *out, const struct run_files *files, const struct run *run,
                     const struct failed_span *span)
{
    *out = (struct executions){0};
    struct event_order order = event_order_read(run, span);
    for (size_t i = 0; i < run->processes; i++) {
        const struct store_process *p = &run->process[i];
        const struct process_ranks *ranks = &order.process[i];
        const uint64_t from = COUNT_BEFORE(at, ranks->events, ranks->rank[at] < order.begin);
        const bool is_in_span = p->number && from < ranks->events && !failed_span_excludes(span, p->number);
        if (!is_in_span || !may_run_changes(out, files, run, p))
            continue;

        struct drd_error e = {0};
        struct pass pass = {out, files, span, p, ranks, from, .is_of_test = p->number == span->end.process};
        if (!process_replay(&pass, run, &e) && !out->unreplayed++)
            out->error = e;
    }
    event_order_fini(&order);
}

void executions_fini(struct executions *all)
{
    for (size_t i = 0; i < all->functions.capacity; i++) {
        const struct traced_function *f = all->functions.slot[i].value;
        free(f ? f->name : NULL);
    }
    for (size_t i = 0; i < all->objects.capacity; i++) {
        const struct object *o = all->objects.slot[i].value;
        free(o ? o->site : NULL);
    }
    map_free(&all->functions);
    map_free(&all->lines);
    map_free(&all->objects);
    free(all->bare_object);
}

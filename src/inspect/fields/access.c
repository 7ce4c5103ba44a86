/* From the hit of a watchpoint to the statement that caused it. */
#include "fields/changes.h"
#include "util/alloc.h"
#include "util/text.h"

struct inspector *field_replay_open(const struct field_scope *scope, bool goes_back, struct drd_error *e)
{
    const struct probe_run *run = &scope->run;
    const struct tracer_options options = {
        .process = scope->process,
        .is_implicit = run->is_implicit,
        .goes_back = goes_back,
        .stops_often = true,
        .allowance = allowance_begin("the values of fields", run->process, run->processes),
    };
    if (!field_budget_spend(scope->budget, BUDGET_PER_REPLAY + scope->until))
        return NULL;
    return inspector_open(run_of(run->store, NULL), &options, e);
}

static bool is_allocator(const char *function)
{
    static const char *const of_libc[] = {"free",      "cfree",       "malloc",      "calloc",
                                          "libc_free", "libc_malloc", "libc_calloc", NULL};
    function = text_without(function, "__GI_");
    return text_starts(function, "runtime.mallocgc") || text_is_any(function + strspn(function, "_"), of_libc);
}

enum access_kind field_access_read(struct field_access *out, struct inspector *in, struct code *code)
{
    struct stack_trace trace;
    enum access_kind kind = ACCESS_DIRECT;
    size_t lines = 0;
    *out = (struct field_access){.visit = out->visit};
    inspector_trace(in, true, &trace);
    for (size_t i = 0; i < trace.depth && lines < ACCESS_LINES; i++) {
        const struct code_line *line;
        const size_t count = code_lines_at(code, trace.pc[i], &line);
        if (!lines && count)
            out->next_pc = trace.pc[i] + 1;
        else if (!lines && kind != ACCESS_BY_ALLOCATOR)
            kind = is_allocator(code_function_name(code, trace.pc[i])) ? ACCESS_BY_ALLOCATOR : ACCESS_BY_LIBRARY;
        for (size_t k = 0; k < count && lines < ACCESS_LINES; k++)
            out->line[lines++] = &line[k];
    }
    return kind;
}

bool field_accesses_share_lines(const struct field_access *a, const struct field_access *b)
{
    for (size_t i = 0; i < ACCESS_LINES && (a->line[i] || b->line[i]); i++) {
        if (!a->line[i] || !b->line[i] || !lines_are_equal(a->line[i], b->line[i]))
            return false;
    }
    return true;
}

static void reader_count(struct field_changes *out, const struct field_access *access)
{
    size_t i = 0;
    while (i < out->readers && !field_accesses_share_lines(&out->reader[i].access, access))
        i++;
    if (i == out->readers)
        *ARRAY_ADD(out->reader, out->readers) = (struct field_reader){0};
    out->reader[i].access = *access;
    out->reader[i].times++;
    out->reads++;
    out->last_read = access->visit.event;
}

/* The processor cannot watch reads alone, so a second watchpoint marks the writes. */
void field_readers_find(struct field_changes *out, struct inspector *in, struct code *code, struct tracer_point word,
                        uint64_t until)
{
    struct visit_counter visits = {0};
    inspector_keep_points(in, 0);
    const size_t write = inspector_point(in, word, 0);
    word.kind = TRACER_ACCESS;
    inspector_point(in, word, 0);
    while (out->reads < FIELD_READS_MOST && inspector_next_hit(in, until)) {
        struct field_access access = {.visit = visit_count(&visits, word, in->stop)};
        if (inspector_has_hit(in, write))
            continue;
        if (field_access_read(&access, in, code) != ACCESS_BY_ALLOCATOR && access.next_pc)
            reader_count(out, &access);
    }
    map_fini(&visits.hits);
}

uint32_t field_visit_translate(const struct field_scope *scope, const struct tracer_visit *visit, uint64_t pc)
{
    struct inspector *in = field_replay_open(scope, false, &(struct drd_error){0});
    uint32_t starts = 0;
    size_t hits = 0;
    if (in && inspector_goto(in, visit->event ? visit->event - 1 : 0)) {
        const size_t point = inspector_point(in, visit->point, 0);
        const size_t start = inspector_break(in, pc);
        while (hits < visit->number && inspector_next_hit(in, visit->event)) {
            if (in->stop->event != visit->event)
                continue;
            starts += inspector_has_hit(in, start);
            hits += inspector_has_hit(in, point) && inspector_pc(in) == visit->pc;
        }
    }
    inspector_close(in);
    return hits == visit->number ? starts : 0;
}

#include "probe/rows.h"

#include <stdlib.h>
#include <string.h>

#include "tracer/tracer_stack.h"
#include "util/alloc.h"
#include "util/secret_value.h"
#include "util/text.h"

#define ELEMENTS_SHOWN 16
#define MESSAGE 400

struct placed {
    struct sites sites;            /* in the current process */
    bool is_found, misses_inlined; /* in any */
    char hint[MESSAGE];
};

struct reading {
    const struct probe_run *run;
    const struct rows_request *request;
    struct placed *placed; /* of each probe */
    struct rows *out;
    bool is_any_readable;
    struct unwinder *unwinder; /* of the current process; made at its first use */
};

static bool columns_parse(struct print_probe *p, const char *at, struct drd_error *e)
{
    bool has_condition = expr_word(&at, "if");
    for (bool has_more = *at && !has_condition; has_more; has_more = expr_word(&at, ",")) {
        const char *start = at;
        struct expr *x = expr_parse(&at, e);
        if (!x)
            return false;
        size_t length = (size_t)(at - start);
        while (start[length - 1] == ' ')
            length--;
        *ARRAY_ADD(p->column, p->columns) = (struct print_column){xstrndup(start, length), x};
    }
    if ((has_condition || expr_word(&at, "if")) && !(p->condition = expr_parse(&at, e)))
        return false;
    return !*at || error_set(e, DRD_EXIT_USAGE, "expected a comma or `if` before '%.30s'", at);
}

bool print_probe_parse(struct print_probe *p, const char *text, struct drd_error *e)
{
    const char *at = text + strspn(text, " \t");
    *p = (struct print_probe){.is_after = !strncmp(at, "after ", 6) && expr_word(&at, "after")};
    if (!strncmp(at, "at ", 3))
        expr_word(&at, "at");
    const size_t length = place_length(at);
    p->place = xstrndup(at, length);
    if (!length)
        return error_set(e, DRD_EXIT_USAGE, "a probe begins with a function or FILE:LINE");
    return columns_parse(p, at + length + strspn(at + length, " \t"), e) || error_wrap(e, "%.60s", p->place);
}

void print_probe_fini(struct print_probe *p)
{
    for (size_t i = 0; i < p->columns; i++) {
        free(p->column[i].text);
        expr_free(p->column[i].expr);
    }
    free(p->column);
    free(p->place);
    expr_free(p->condition);
}

static bool print_probe_has_wildcard(const struct print_probe *p)
{
    for (size_t i = 0, length = place_name_length(p->place); i < length; i++) {
        if (p->place[i] == '*' && (!i || p->place[i - 1] != '('))
            return true;
    }
    return false;
}

/* ---- before the replay ---- */

static void variables_suggest(const struct hit *h, const char *wanted, char message[MESSAGE])
{
    const char **names = NULL;
    size_t count = 0;
    for (size_t i = 0; i < h->site->variables; i++) {
        const struct variable *v = &h->site->variable[i];
        if (h->is_after || !v->is_result)
            *ARRAY_ADD(names, count) = v->name;
        if (!strcmp(v->name, "this"))
            type_field_names(type_ready(type_ready(v->type)->element), &names, &count, 0);
    }
    names_suggest(wanted, names, count, message, MESSAGE);
    free(names);
}

bool print_probe_check(struct program *program, const struct print_probe *p, const struct expr *x,
                       const struct sites *sites, struct drd_error *e)
{
    struct reader *r = xcalloc(1, sizeof *r);
    char message[MESSAGE] = "";
    bool is_right = false;
    r->types = &program->types;
    for (size_t i = 0; i < sites->count; i++) {
        struct hit h = {.reader = r, .program = program, .site = &sites->site[i], .is_after = p->is_after};
        struct value v;
        bool holds;
        const struct expr_scope scope = {hit_find, .context = &h};
        if (x == p->condition ? expr_truth(x, r, &scope, &holds) : expr_eval(x, r, &scope, &v)) {
            is_right = true;
            continue;
        }
        problem_text(r, message, sizeof message);
        if (r->problem == PROBLEM_NAME && h.site->is_opaque)
            strncat(message,
                    ": the program has no DWARF; build it with `go test -c`, or probe a function and give its "
                    "signature, as in '(*T).f(t *T, n int) n'",
                    sizeof message - strlen(message) - 1);
        else if (r->problem == PROBLEM_NAME)
            variables_suggest(&h, r->problem_name, message);
    }
    reader_reset(r);
    free(r);
    return is_right || error_set(e, DRD_EXIT_USAGE, "%.80s: %s", p->place, message);
}

static bool probe_place(struct session *s, struct program *program, const struct print_probe *p, struct placed *placed,
                        struct drd_error *e)
{
    struct sites *sites = &placed->sites;
    resolve_place(program, p->place, NULL, NULL, sites);
    const size_t own = sites->count;
    resolve_inlined_copies(program, p->place, sites);
    if (!sites->count) {
        if (!*placed->hint)
            resolve_suggest(program, p->place, placed->hint, sizeof placed->hint);
        return true;
    }
    placed->is_found = true;
    for (size_t i = 0; i <= p->columns; i++) {
        const struct expr *x = i < p->columns ? p->column[i].expr : p->condition;
        if (x && !print_probe_check(program, p, x, sites, e))
            return false;
    }
    for (size_t i = 0; i < sites->count; i++) {
        if (p->is_after && own && i >= own) {
            placed->misses_inlined = true;
            break;
        }
        if (p->is_after && !sites->site[i].can_return)
            return error_set(e, DRD_EXIT_USAGE, "%.80s: `after` needs a function that is not inlined", p->place);
        session_add(s, &sites->site[i], p->is_after, placed);
    }
    return true;
}

static bool begin(void *context, struct session *s, struct program *program, const struct store_process *process,
                  struct drd_error *e)
{
    struct reading *r = context;
    const uint64_t end = r->request->end[process - r->run->process];
    if (end < process->events)
        session_until(s, end);
    for (size_t i = 0; i < r->request->probes; i++) {
        if (!probe_place(s, program, &r->request->probe[i], &r->placed[i], e))
            return false;
        r->out[process - r->run->process].misses_inlined |= r->placed[i].misses_inlined;
    }
    const char *name = text_base_name(process->exe); /* An interpreter's debug information is not its program's. */
    const bool is_interpreter = !strncmp(name, "python", 6) || !strcmp(name, "java");
    r->is_any_readable |= !is_interpreter && (program->go || program->objects);
    return true;
}

static void end(void *context)
{
    struct reading *r = context;
    for (size_t i = 0; i < r->request->probes; i++)
        sites_fini(&r->placed[i].sites);
    unwinder_destroy(r->unwinder);
    r->unwinder = NULL;
}

/* ---- hits ---- */

static struct cell cell_read(const struct print_column *column, struct hit *h)
{
    struct cell c = {.kind = CELL_COMPOUND};
    struct buffer text = {0};
    struct value v;
    char problem[MESSAGE];
    const char *bytes;
    if (!expr_eval(column->expr, h->reader, &(struct expr_scope){hit_find, .context = h}, &v)) {
        problem_text(h->reader, problem, sizeof problem);
        return (struct cell){CELL_PROBLEM, .text = xasprintf("<%s>", problem)};
    }
    value_text(h->reader, v, ELEMENTS_SHOWN, &text);
    buffer_add(&text, "", 1);
    c.text = secret_value_shown(column->text, (char *)text.data);
    free(text.data);
    if (*c.text == '<') {
        c.kind = CELL_PROBLEM;
    } else if (text_starts(c.text, SECRET_MASKED)) {
        c.kind = CELL_COMPOUND;
    } else if (value_is_text(v) && value_bytes(h->reader, v, &bytes, &c.length)) {
        c.kind = CELL_STRING;
        c.bytes = xmemdup(bytes, c.length + 1);
        secret_text_hide(c.bytes, c.length);
    } else if (v.type->kind == TYPE_BOOL) {
        c.kind = CELL_BOOL;
    } else if (v.type->kind >= TYPE_INT && v.type->kind <= TYPE_FLOAT &&
               strspn(c.text + (*c.text == '-'), "0123456789")) {
        c.kind = CELL_NUMBER;
    }
    return c;
}

/* A condition that cannot be read is not known to be false, so its row is shown. A nil pointer makes it false. */
static bool is_wanted(const struct print_probe *p, struct hit *h)
{
    bool truth = true;
    if (p->condition && !expr_truth(p->condition, h->reader, &(struct expr_scope){hit_find, .context = h}, &truth))
        return h->reader->problem == PROBLEM_OPTIMIZED;
    return truth;
}

/* After a return, the stack begins in the caller. */
static void trace_read(const struct reading *r, const struct hit *h, struct stack_trace *out)
{
    const uint64_t *value = h->machine.stop->registers.value;
    const int memory = tracer_memory(h->machine.tracer);
    if (h->program->go)
        stack_trace_go(h->program->go, memory, (struct go_place){value[RIP], value[RSP], value[RBP], .here = true},
                       out);
    else
        unwinder_trace(r->unwinder, memory, value, out);
    if (!h->is_after)
        return;

    out->pc[0]--;
    out->depth += out->depth < STACK_TRACE_DEPTH;
    memmove(out->pc + 1, out->pc, (out->depth - 1) * sizeof *out->pc);
    out->pc[0] = h->site->address;
}

/* The start of a function may hold the code of another, which was inlined there. */
static void frames_read(struct reading *r, const struct hit *h, struct row *row)
{
    const struct stack_frame *frame;
    struct stack_trace trace = {{h->site->address}, .depth = 1};
    r->unwinder = r->unwinder ?: tracer_unwinder(h->machine.tracer);
    size_t count = r->unwinder ? unwinder_name(r->unwinder, &trace, &frame) : 0;
    if (!count)
        return;

    const size_t first = h->site->can_return ? count - 1 : 0;
    if (r->request->callers) {
        trace_read(r, h, &trace);
        count = unwinder_name(r->unwinder, &trace, &frame);
    }
    for (size_t i = first; i < count && row->frames <= r->request->callers; i++)
        *ARRAY_ADD(row->frame, row->frames) = frame[i].frame;
}

static enum session_next hit(void *context, void *cookie, struct hit *h, struct drd_error *e)
{
    struct reading *r = context;
    const size_t process = (size_t)(h->process - r->run->process);
    struct row row = {h->event, h->thread, (size_t)((struct placed *)cookie - r->placed), .cell = NULL};
    const struct print_probe *p = &r->request->probe[row.probe];
    struct rows *rows = &r->out[process];
    (void)e;
    if (h->event < r->request->first[process] || h->event >= r->request->end[process] || !is_wanted(p, h))
        return SESSION_GO_ON;
    rows->is_cut = r->request->limit && rows->count == r->request->limit;
    if (rows->is_cut)
        return SESSION_LEAVE;

    row.cell = xcalloc(p->columns + 1, sizeof *row.cell);
    for (size_t i = 0; i < p->columns; i++)
        row.cell[i] = cell_read(&p->column[i], h);
    if (r->request->callers || print_probe_has_wildcard(p))
        frames_read(r, h, &row);
    *ARRAY_ADD(rows->row, rows->count) = row;
    return SESSION_GO_ON;
}

static bool all_found(const struct reading *r, struct drd_error *e)
{
    for (size_t i = 0; i < r->request->probes; i++) {
        const char *place = r->request->probe[i].place;
        if (r->placed[i].is_found)
            continue;
        if (strstr(place, ".py:") || strstr(place, ".java:"))
            return error_set(e, DRD_EXIT_CANNOT, "%.120s: Java and Python cannot be probed", place);
        if (!r->is_any_readable)
            return error_set(e, DRD_EXIT_CANNOT,
                             "no program of this run can be probed: that needs Go, or C, C++ or Rust with debug "
                             "information (not Java, Python or stripped C)");
        const char *what = "no function";
        if (strchr(place, ':') && !strstr(place, "::"))
            what = "no code at";
        else if (place[strlen(place) - 1] == ')')
            what = "no function with the signature";
        return error_set(e, DRD_EXIT_USAGE, "%s %.120s in the programs of this run%s", what, place, r->placed[i].hint);
    }
    return true;
}

bool rows_read(const struct probe_run *run, const struct rows_request *request, struct rows *out, struct drd_error *e)
{
    struct reading r = {run, request, xcalloc(request->probes, sizeof *r.placed), .out = out};
    const struct session_client client = {&r, begin, hit, .end = end};
    bool *wanted = xcalloc(run->processes + 1, sizeof *wanted);
    bool is_any = false;
    for (size_t i = 0; i < run->processes; i++)
        is_any |= wanted[i] = request->first[i] < request->end[i];
    const bool is_read = !is_any || (session_run(run, wanted, &client, e) && all_found(&r, e));
    free(wanted);
    free(r.placed);
    return is_read;
}

void rows_fini(struct rows *rows, const struct print_probe *probes)
{
    for (size_t i = 0; i < rows->count; i++) {
        for (size_t k = 0; k < probes[rows->row[i].probe].columns; k++) {
            free(rows->row[i].cell[k].text);
            free(rows->row[i].cell[k].bytes);
        }
        free(rows->row[i].cell);
        free(rows->row[i].frame);
    }
    free(rows->row);
}

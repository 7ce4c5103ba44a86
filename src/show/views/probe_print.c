#include "views/probe_print.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/json.h"
#include "util/term.h"
#include "util/text.h"
#include "why/answer.h"

static bool is_at(struct probe_bound b, const struct trace_event *event)
{
    return b.process == event->process && b.sequence == event->sequence;
}

bool probe_range(const struct run_view *v, struct probe_bound from, struct probe_bound to, uint64_t *first,
                 uint64_t *end, struct drd_error *e)
{
    struct trace_event event;
    struct timeline *t = timeline_open(v->store, e);
    bool has_begun = false;
    int more = t ? 1 : -1;
    while (more > 0 && (more = timeline_next(t, &event, e)) > 0 && (to.process || event.time <= to.time)) {
        const struct store_process *p = run_view_process(v, event.process);
        has_begun |= from.process ? is_at(from, &event) : event.time >= from.time;
        if (p)
            end[p - v->process] = event.sequence + 1;
        if (p && !has_begun)
            first[p - v->process] = event.sequence + 1;
        if (is_at(to, &event))
            break;
    }
    timeline_close(t);
    return more >= 0;
}

/* RFC 4180. Spreadsheets run a cell that begins like a formula, so such text gets an apostrophe. */
static void csv_put(const char *text, bool is_text)
{
    const bool is_formula = is_text && *text && strchr("=+-@", *text);
    if (!is_formula && !strpbrk(text, ",\"")) {
        fputs(text, stdout);
        return;
    }
    fputs(is_formula ? "\"'" : "\"", stdout);
    for (; *text; text++)
        printf("%s%c", *text == '"' ? "\"" : "", *text);
    putchar('"');
}

/* "(*Raft).send < (*Raft).step (raft.go:80)"; to be freed. */
static char *frames_text(const struct row *row)
{
    char function[WHY_TEXT];
    char *text = NULL;
    size_t length;
    FILE *out = xopen_memstream(&text, &length);
    for (size_t i = 0; i < row->frames; i++) {
        const struct replay_frame *f = &row->frame[i];
        fputs(i ? " < " : "", out);
        text_plain(*f->function ? why_function_text(f->function, function) : f->object, out);
        if (i && f->line) {
            fputs(" (", out);
            text_plain(text_base_name(f->file), out);
            fprintf(out, ":%u)", f->line);
        }
    }
    fclose(out);
    return text;
}

static void csv_head(const struct rows_request *r)
{
    fputs("event,time_ns,thread,place", stdout);
    for (size_t i = 0; i < r->probes; i++) {
        for (size_t k = 0; k < r->probe[i].columns; k++) {
            putchar(',');
            csv_put(r->probe[i].column[k].text, true);
        }
    }
    puts(r->callers ? ",callers" : "");
}

static void csv_row(const struct rows_request *r, const struct row *row, const char *event, uint64_t ns)
{
    char *name = text_visible(event, strlen(event), 0);
    csv_put(name, true);
    free(name);
    printf(",%" PRIu64 ",%" PRIu32 ",", ns, row->thread);
    csv_put(r->probe[row->probe].place, true);
    for (size_t i = 0; i < r->probes; i++) {
        for (size_t k = 0; k < r->probe[i].columns; k++) {
            const struct cell *c = i == row->probe ? &row->cell[k] : NULL;
            char *bare = c && c->kind == CELL_STRING ? text_visible(c->bytes, c->length, 0) : NULL;
            putchar(',');
            if (c)
                csv_put(bare ? bare : c->text, c->kind != CELL_NUMBER);
            free(bare);
        }
    }
    if (r->callers) {
        char *frames = frames_text(row);
        putchar(',');
        csv_put(frames, true);
        free(frames);
    }
    putchar('\n');
}

static void json_value(const struct cell *c, struct json_writer *j)
{
    if (c->kind == CELL_PROBLEM)
        jw_null(j);
    else if (c->kind == CELL_STRING)
        jw_bytes(j, c->bytes, c->length);
    else if (c->kind == CELL_BOOL)
        jw_bool(j, *c->text == 't');
    else if (c->kind != CELL_NUMBER)
        jw_string(j, c->text);
    else if (strpbrk(c->text, ".e"))
        jw_double(j, strtod(c->text, NULL));
    else if (*c->text == '-')
        jw_int(j, strtoll(c->text, NULL, 10));
    else
        jw_uint(j, strtoull(c->text, NULL, 10));
}

static void frames_json(const struct row *row, struct json_writer *j)
{
    jw_put_array(j, "frames");
    for (size_t i = 0; i < row->frames; i++)
        why_frame_json(&row->frame[i], j);
    jw_end(j);
}

static void json_row(const struct print_probe *probe, const struct row *row, const char *node, const char *event,
                     uint64_t ns)
{
    struct json_writer j;
    jw_document(&j, stdout, "drd.probe/1");
    jw_put_string(&j, "event", event);
    jw_put_string(&j, "node", node);
    jw_put_uint(&j, "time_ns", ns);
    jw_put_uint(&j, "thread", row->thread);
    jw_put_string(&j, "place", probe->place);
    if (row->frames)
        frames_json(row, &j);
    jw_put_object(&j, "values");
    for (size_t i = 0; i < probe->columns; i++) {
        jw_key(&j, probe->column[i].text);
        json_value(&row->cell[i], &j);
    }
    jw_end(&j);
    jw_put_object(&j, "unreadable");
    for (size_t i = 0; i < probe->columns; i++) {
        if (row->cell[i].kind != CELL_PROBLEM)
            continue;
        jw_key(&j, probe->column[i].text);
        jw_bytes(&j, row->cell[i].text + 1, strlen(row->cell[i].text) - 2);
    }
    jw_end(&j);
    jw_end(&j);
}

static void row_print(const struct probe_printing *p, const struct store_process *process, const struct row *row,
                      uint64_t ns)
{
    const struct print_probe *probe = &p->request->probe[row->probe];
    char event[128], last[128];
    event_name(process, row->event, event, sizeof event);
    event_name(process, process->events, last, sizeof last);
    if (p->format == PROBE_JSON) {
        json_row(probe, row, process->node, event, ns);
        return;
    }
    if (p->format == PROBE_CSV) {
        if (!p->printed)
            csv_head(p->request);
        csv_row(p->request, row, event, ns);
        return;
    }
    fputs(term_code(p->color, TERM_NAME), stdout);
    text_plain(event, stdout);
    printf("%s%*s %4" PRIu64 ".%03" PRIu64 " s", term_code(p->color, TERM_PLAIN), (int)(strlen(last) - strlen(event)),
           "", ns / 1000000000, ns / 1000000 % 1000);
    if (p->request->probes > 1 || !probe->columns)
        printf("  %s", probe->place);
    if (row->frames) {
        char *frames = frames_text(row);
        printf("  in %s", frames);
        free(frames);
    }
    for (size_t i = 0; i < probe->columns; i++)
        printf("  %s=%s", probe->column[i].text, row->cell[i].text);
    putchar('\n');
}

bool probe_print(struct probe_printing *p, struct drd_error *e)
{
    const struct run_view *v = p->view;
    size_t *next = xcalloc(v->count + 1, sizeof *next);
    size_t total = 0;
    for (size_t i = 0; i < v->count; i++) {
        total += p->rows[i].count;
        p->is_cut |= p->rows[i].is_cut;
    }
    if (p->request->limit && total > p->request->limit) {
        total = p->request->limit;
        p->is_cut = true;
    }

    struct trace_event event;
    struct timeline *t = timeline_open(v->store, e);
    int more = t ? 1 : -1;
    while (more > 0 && p->printed < total && (more = timeline_next(t, &event, e)) > 0) {
        const struct store_process *process = run_view_process(v, event.process);
        const size_t i = process ? (size_t)(process - v->process) : 0;
        const struct rows *rows = &p->rows[i];
        for (; process && next[i] < rows->count && rows->row[next[i]].event <= event.sequence && p->printed < total;
             p->printed++)
            row_print(p, process, &rows->row[next[i]++], run_view_since(v, event.time));
    }
    timeline_close(t);
    free(next);
    return more >= 0;
}

/* What was recorded, of which builds, and what was not. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "page/html.h"
#include "store/started_file.h"
#include "trace/msgpack.h"
#include "util/text.h"
#include "util/version.h"

#define PROCESSES_SHOWN 64

static void put_line(const char *name, const char *value, FILE *out)
{
    if (!*value)
        return;
    fprintf(out, "<dt>%s</dt><dd>", name);
    html_put(out, value);
    fputs("</dd>\n", out);
}

static void put_fact(struct store *s, const char *key, const char *name, FILE *out)
{
    char value[1024];
    if (store_fact(s, key, value, sizeof value))
        put_line(name, value, out);
}

void report_shown(const struct report *r, size_t run, FILE *out)
{
    const struct scene *s = &r->run[run].scene;
    char kept[TEXT_MAX], seen[TEXT_MAX], all[TEXT_MAX];
    if (!s->rows)
        return;
    html_printf(out, "This file has %s of the %s rows of the diagram (%s events were recorded).",
                text_count(s->rows, kept, sizeof kept), text_count(s->seen, seen, sizeof seen),
                text_count(r->run[run].recorded, all, sizeof all));

    uint64_t bars = s->clients.count;
    for (size_t i = 0; i < s->rows; i++)
        bars += s->row[i].bar != NULL;
    if (bars < s->clients.seen + s->bars_seen)
        html_printf(out, " It has %s of %s operations.", text_count(bars, kept, sizeof kept),
                    text_count(s->clients.seen + s->bars_seen, seen, sizeof seen));
    if (s->nodes_left_out)
        html_printf(out, " Raft nodes without a lane: %zu.", s->nodes_left_out);
}

/* --- programs --- */

/* The build-id of the program, or else its digest. */
static void build_id(struct store *store, uint32_t process, char out[FILE_CACHE_KEY])
{
    struct trace_event event;
    struct started_file program;
    struct stream *st = stream_open(store, process, NULL);
    *out = '\0';
    if (st && stream_next(st, &event, NULL) > 0 && event.code == TRACE_START && started_file_read(&event, 0, &program))
        started_file_key(store, &program, out);
    stream_close(st);
}

static void put_end(const struct store_process *p, FILE *out)
{
    if (!p->complete)
        html_printf(out, "not recorded to its end%s%s", p->incomplete_reason ? ": " : "",
                    p->incomplete_reason ? p->incomplete_reason : "");
    else if (p->status == -1)
        fputs("unknown", out);
    else if (WIFSIGNALED(p->status))
        fprintf(out, "signal %d", WTERMSIG(p->status));
    else
        fprintf(out, "exit %d", WEXITSTATUS(p->status));
}

static void put_process(const struct report_run *r, const struct store_process *p, FILE *out)
{
    char id[FILE_CACHE_KEY], events[TEXT_MAX];
    build_id(r->store, p->number, id);
    fputs("<tr><th scope=\"row\">", out);
    html_put(out, p->node ? p->node : "?");
    fprintf(out, "</th><td>%" PRIu32 "</td><td>", p->incarnation);
    html_put(out, p->exe ? p->exe : "?");
    fputs("</td><td><code>", out);
    html_put(out, *id ? id : "none");
    fprintf(out, "</code></td><td class=\"right\">%s</td><td>", text_count(p->events, events, sizeof events));
    put_end(p, out);
    fputs("</td></tr>\n", out);
}

static bool is_drawn(const struct scene *s, const struct store_process *p)
{
    for (size_t i = 0; i < s->lanes; i++) {
        if (p->node && !strcmp(s->lane[i].host, p->node))
            return true;
    }
    return false;
}

/* The nodes of the diagram; without a diagram, the named processes and the command. */
static bool is_listed(const struct scene *s, const struct store_process *p)
{
    return s->lanes ? is_drawn(s, p) : p->number && (!store_process_is_helper(p) || !p->parent);
}

static void put_processes(const struct report_run *r, FILE *out)
{
    size_t shown = 0, left = 0;
    fputs("<div class=\"wide\" tabindex=\"0\" role=\"region\" aria-label=\"Processes\"><table class=\"processes\"><thead><tr><th scope=\"col\">node</th>"
          "<th scope=\"col\">incarnation</th><th scope=\"col\">program</th><th scope=\"col\">build-id</th><th scope=\"col\">events</th>"
          "<th scope=\"col\">end</th></tr></thead>\n<tbody>\n", out);
    for (size_t i = 0; i < r->scene.run->count; i++) {
        const struct store_process *p = &r->scene.run->process[i];
        if (is_listed(&r->scene, p) && shown++ < PROCESSES_SHOWN)
            put_process(r, p, out);
        else
            left++;
    }
    fputs("</tbody></table></div>\n", out);
    if (left)
        fprintf(out, "<p>%zu other process%s recorded.</p>\n", left, left == 1 ? " was" : "es were");
}

static void put_unrecorded(const struct report_run *r, FILE *out)
{
    char reason[512];
    bool any = store_fact(r->store, "incomplete", reason, sizeof reason) && *reason;
    bool is_whole = !any;
    for (size_t i = 0; i < r->scene.run->count; i++)
        is_whole &= r->scene.run->process[i].complete;
    if (is_whole)
        return;

    fputs("<p><strong>Not recorded:</strong> ", out);
    if (any)
        html_printf(out, "%s. ", reason);
    for (size_t i = 0; i < r->scene.run->count; i++) {
        const struct store_process *p = &r->scene.run->process[i];
        if (p->complete)
            continue;
        html_printf(out, "%s%s to its end%s%s", any ? "; " : "", p->node ? p->node : "a process",
                    p->incomplete_reason ? ": " : "",
                    p->incomplete_reason ? p->incomplete_reason : "");
        any = true;
    }
    fputs("</p>\n", out);
}

void report_environment(const struct report *r, size_t run, FILE *out)
{
    const struct report_run *one = &r->run[run];
    const bool is_autopsy = one->verdict->autopsy != NULL;
    char text[TEXT_MAX];
    fputs("<dl>\n", out);
    put_line("run", one->name, out);
    put_fact(one->store, "command", "command", out);
    put_fact(one->store, "started", is_autopsy ? "examined" : "recorded", out);
    if (!is_autopsy)
        put_line("duration", text_duration(one->duration, text, sizeof text), out);
    put_fact(one->store, "exit_status", "exit status", out);
    put_fact(one->store, "state", "state", out);
    put_fact(one->store, "host", "host", out);
    put_fact(one->store, "kernel", "kernel", out);
    put_fact(one->store, "drd_version", is_autopsy ? "examined by drd" : "recorded by drd", out);
    put_line("reported by drd", version_full(), out);
    put_fact(one->store, "notes", "notes", out);
    fputs("</dl>\n", out);
    if (is_autopsy)
        return;
    put_processes(one, out);
    put_unrecorded(one, out);
}

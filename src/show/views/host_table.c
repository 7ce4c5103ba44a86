#include "views/host_table.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "doc/fold.h"
#include "store/hosts.h"
#include "util/alloc.h"
#include "util/text.h"
#include "views/text_table.h"

#define CELL_LONGEST 40

/* Whether the process is the first of its node on this host. */
static bool begins_node(const struct run_view *v, const struct store_process *p, uint32_t host)
{
    if (p->host != host || store_process_is_helper(p))
        return false;
    for (const struct store_process *q = p; q-- > v->process && q->host == host;) {
        if (!strcmp(q->node, p->node))
            return false;
    }
    return true;
}

static void put_nodes(struct text_table *t, const struct run_view *v, uint32_t host)
{
    char *names = NULL;
    size_t size;
    FILE *out = xopen_memstream(&names, &size);
    for (const struct store_process *p = v->process; p < v->process + v->count; p++) {
        if (begins_node(v, p, host))
            fprintf(out, "%s%s", ftell(out) > 0 ? " " : "", p->node);
    }
    fclose(out);
    text_table_put(t, *names ? names : "-", false);
    free(names);
}

static void put_offset(struct text_table *t, int64_t ns, bool is_known)
{
    char text[TEXT_MAX];
    snprintf(text, sizeof text, "%+.4f s", (double)ns / 1e9);
    text_table_put(t, is_known ? text : "?", true);
}

static void put_host(struct text_table *t, const struct run_view *v, const struct host *h, uint32_t number)
{
    char text[TEXT_MAX];
    text_table_put(t, h->name, false);
    put_nodes(t, v, number);
    text_table_put(t, text_count(h->connections, text, sizeof text), true);
    put_offset(t, h->monotonic_offset, h->connections || number == 1);
    put_offset(t, h->wall_offset, h->connections || number == 1);
    text_table_put(t, h->error < 0 ? "unknown" : text_duration((uint64_t)h->error, text, sizeof text), true);
}

void host_table_print(const struct run_view *v, bool color)
{
    static const char *const heading[] = {"HOST", "NODES", "CONNECTIONS", "MONOTONIC", "TIME OF DAY", "ERROR"};
    const struct host *host;
    size_t count;
    if (!hosts_read(v->store, &host, &count, NULL) || !count)
        return;

    struct text_table *t = text_table_create(sizeof heading / sizeof *heading, CELL_LONGEST, color, stdout);
    text_table_fit(t, verdict_width());
    for (size_t i = 0; i < sizeof heading / sizeof *heading; i++)
        text_table_put(t, heading[i], i >= 2);
    for (size_t i = 0; i < count; i++)
        put_host(t, v, &host[i], (uint32_t)i + 1);
    text_table_finish(t);

    for (const struct host *h = host; h < host + count; h++) {
        if (h->clock.drift == host->clock.drift)
            continue;
        fputs("The clock of ", stdout);
        text_plain(h->name, stdout);
        printf(" drifts by %+.1f ppm.\n", (double)(host->clock.drift - h->clock.drift) / 1000);
    }
}

static void json_host(const struct run_view *v, const struct host *first, uint32_t number, struct json_writer *j)
{
    const struct host *h = &first[number - 1];
    jw_object(j);
    jw_put_string(j, "name", h->name);
    jw_put_string(j, "file", h->file);
    jw_put_array(j, "nodes");
    for (const struct store_process *p = v->process; p < v->process + v->count; p++) {
        if (begins_node(v, p, number))
            jw_string(j, p->node);
    }
    jw_end(j);
    jw_put_uint(j, "first_process", h->first_process);
    jw_put_uint(j, "connections", h->connections);
    jw_put_int(j, "monotonic_offset_ns", h->monotonic_offset);
    jw_put_int(j, "wall_offset_ns", h->wall_offset);
    jw_put_int(j, "drift_ppb", first->clock.drift - h->clock.drift);
    jw_key(j, "error_ns");
    if (h->error < 0)
        jw_null(j);
    else
        jw_int(j, h->error);
    jw_end(j);
}

void host_table_json(const struct run_view *v, struct json_writer *j)
{
    const struct host *host;
    size_t count;
    hosts_read(v->store, &host, &count, NULL);
    jw_put_array(j, "hosts");
    for (size_t i = 0; i < count; i++)
        json_host(v, host, (uint32_t)i + 1, j);
    jw_end(j);
}

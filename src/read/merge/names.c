/* Which recordings are of one host, and what hosts, nodes and processes are called in the merged run. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "merge/state.h"
#include "util/map.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

#define NAME_LONGEST 40         /* leaves room for the name of a node in front of it */
#define PROCESSES_MOST 999999   /* A replay names the files of its streams by six digits. */
#define OVERLAP (20 * MERGE_MS) /* by which a restart may seem to begin before its predecessor has ended */

static bool is_name_character(char c)
{
    return text_is_in_word(c) || c == '.' || c == '-';
}

bool merge_is_host_name(const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        if (!is_name_character(text[i]))
            return false;
    }
    return length > 0 && length <= NAME_LONGEST;
}

static bool is_node(const struct store_process *p)
{
    return p->number && !store_process_is_helper(p);
}

static const struct store_process *process_named(const struct recording *r, const char *name, size_t length)
{
    for (const struct store_process *p = r->process; p < r->process + r->processes; p++) {
        if (p->number && text_bytes_are(name, length, p->node))
            return p;
    }
    return NULL;
}

const char *names_node(const struct recording *r, const char *name, size_t length)
{
    const struct store_process *p = process_named(r, name, length);
    return p ? r->merged[p - r->process].node : NULL;
}

/* ---- restarts ---- */

static const struct store_process *first_node(const struct recording *r)
{
    for (const struct store_process *p = r->process; p < r->process + r->processes; p++) {
        if (is_node(p))
            return p;
    }
    return NULL;
}

/* Several recorders may run on one machine, so an equal host name alone makes no restart. */
static bool can_continue(const struct recording *r, const struct recording *earlier)
{
    const bool is_same_name = !r->input->host == !earlier->input->host && !strcmp(r->host_name, earlier->host_name);
    if (!is_same_name || r->input->host)
        return is_same_name;
    if (clocks_time(earlier, earlier->end) > r->placement.start + OVERLAP)
        return false;

    const struct store_process *node = first_node(r);
    if (node)
        return process_named(earlier, node->node, strlen(node->node)) != NULL;
    return !first_node(earlier) && r->listens && earlier->listens;
}

static int by_start(const void *left, const void *right)
{
    const struct recording *a = *(struct recording *const *)left;
    const struct recording *b = *(struct recording *const *)right;
    if (a->placement.start != b->placement.start)
        return a->placement.start < b->placement.start ? -1 : 1;
    return NUMBER_ORDER(a, b);
}

/* m->ordered is in order of time. */
static void restarts_find(struct merge *m)
{
    bool *is_continued = xcalloc(m->count, sizeof *is_continued);
    for (size_t i = 0; i < m->count; i++) {
        struct recording *r = m->ordered[i];
        const struct recording *previous = NULL;
        for (size_t k = 0; k < i; k++) {
            const struct recording *q = m->ordered[k];
            if (is_continued[q - m->recording] || !can_continue(r, q))
                continue;
            if (!previous || clocks_time(q, q->end) > clocks_time(previous, previous->end))
                previous = q;
        }
        r->first_life = previous ? previous->first_life : r;
        if (previous)
            is_continued[previous - m->recording] = true;
    }
    free(is_continued);
}

/* ---- hosts ---- */

static int by_host_and_start(const void *left, const void *right)
{
    const struct recording *a = *(struct recording *const *)left;
    const struct recording *b = *(struct recording *const *)right;
    if (a->first_life != b->first_life)
        return a->first_life < b->first_life ? -1 : 1;
    return by_start(left, right);
}

static bool is_recorded_name_shared(const struct merge *m, const struct recording *r)
{
    for (const struct recording *q = m->recording; q < m->recording + m->count; q++) {
        if (q->first_life != r && !strcmp(q->host_name, r->host_name))
            return true;
    }
    return false;
}

static bool is_host_name_taken(const struct merge *m, const struct recording *r, const char *name)
{
    for (const struct recording *q = m->recording; q < m->recording + m->count; q++) {
        const char *other = q->input->host ? q->input->host : q->host.name;
        if (q->first_life != r && !strcmp(other, name))
            return true;
    }
    return false;
}

/* Hosts with the same recorded name are called after their files. */
static void host_name_choose(const struct merge *m, struct recording *r)
{
    char base[NAME_LONGEST + 1];
    const bool is_usable = r->input->host || (*r->host_name && !is_recorded_name_shared(m, r));
    text_copy(is_usable ? r->host_name : r->host.file, base, sizeof base);
    char *suffix = is_usable ? NULL : strrchr(base, '.');
    if (suffix && suffix > base && !strcasecmp(suffix, ".drd"))
        *suffix = '\0';
    for (char *c = base; *c; c++) {
        if (!is_name_character(*c))
            *c = '_';
    }

    char name[HOST_NAME];
    text_copy(base, name, sizeof name);
    for (unsigned n = 2; is_host_name_taken(m, r, name); n++)
        snprintf(name, sizeof name, "%s-%u", base, n);
    memcpy(r->host.name, name, sizeof name);
}

void names_order_hosts(struct merge *m)
{
    for (size_t i = 0; i < m->count; i++)
        m->ordered[i] = &m->recording[i];
    qsort(m->ordered, m->count, sizeof *m->ordered, by_start);
    restarts_find(m);
    qsort(m->ordered, m->count, sizeof *m->ordered, by_host_and_start);

    for (size_t i = 0; i < m->count; i++) {
        struct recording *r = m->ordered[i];
        r->number = (uint32_t)i + 1;
        if (r->first_life == r)
            host_name_choose(m, r);
        else
            memcpy(r->host.name, r->first_life->host.name, sizeof r->host.name);
    }
}

/* ---- processes ---- */

/* What is known of a name, of a node or of a program. */
struct name_use {
    const struct recording *host; /* the first life of the first host that has it */
    bool is_on_several_hosts;
    const struct recording *counted; /* the latest recording that has it */
    uint32_t before, most;           /* incarnations, or processes: in the recordings before that one, and with it */
    uint64_t events;
};

static struct name_use *use_of(struct map *uses, const char *name, size_t length)
{
    struct name_use *use = map_get(uses, map_key(name, length));
    if (!use) {
        use = xcalloc(1, sizeof *use);
        map_put(uses, map_key(name, length), use);
    }
    return use;
}

/* Continues the count of the earlier recordings. */
static uint32_t count_on(struct name_use *use, const struct recording *r, uint32_t own)
{
    if (use->counted != r)
        use->before = use->most;
    use->counted = r;
    if (use->before + own > use->most)
        use->most = use->before + own;
    return use->before + own;
}

static void nodes_note(struct map *uses, const struct recording *r)
{
    for (const struct store_process *p = r->process; p < r->process + r->processes; p++) {
        if (!is_node(p))
            continue;
        struct name_use *use = use_of(uses, p->node, strlen(p->node));
        use->is_on_several_hosts |= use->host && use->host != r->first_life;
        use->host = r->first_life;
    }
}

/* "server.web1", unless a node was recorded under that name. */
static char *node_name(struct map *uses, const struct recording *r, const char *recorded)
{
    if (!use_of(uses, recorded, strlen(recorded))->is_on_several_hosts)
        return xstrdup(recorded);

    char *name = xasprintf("%s.%s", recorded, r->host.name);
    for (unsigned n = 2; use_of(uses, name, strlen(name))->host; n++) {
        free(name);
        name = xasprintf("%s.%s-%u", recorded, r->host.name, n);
    }
    return name;
}

/* "sh#2" becomes "sh#7" after five shells on other hosts. The name of a node may contain '#' too. */
static char *helper_name(struct map *uses, const struct recording *r, const char *recorded)
{
    const char *mark = strrchr(recorded, '#');
    const size_t length = (size_t)(mark + 1 - recorded);
    char *end;
    const uint32_t own = (uint32_t)strtoul(mark + 1, &end, 10);
    if (*end || !own)
        return xasprintf("%s.%s", recorded, r->host.name);
    return xasprintf("%.*s%u", (int)length, recorded, count_on(use_of(uses, recorded, length), r, own));
}

static struct store_process row_make(struct map *uses, const struct recording *r, const struct store_process *p)
{
    struct store_process row = *p;
    row.number = merge_process_number(r, p->number);
    row.parent = merge_process_number(r, p->parent);
    row.node = is_node(p) ? node_name(uses, r, p->node) : helper_name(uses, r, p->node);
    row.exe = xstrdup(p->exe);
    row.start = host_time(&r->host.clock, p->start);
    row.end = p->end ? host_time(&r->host.clock, p->end) : 0;
    if (p->incomplete_reason || !p->complete)
        row.incomplete_reason = xstrdup(p->incomplete_reason ? p->incomplete_reason : "its recorder was killed");

    struct name_use *use = use_of(uses, row.node, strlen(row.node));
    row.incarnation = count_on(use, r, p->incarnation);
    row.event_base = use->events;
    use->events += p->events;
    return row;
}

bool names_assign(struct merge *m, struct drd_error *e)
{
    uint64_t next = 1;
    for (size_t i = 0; i < m->count; i++) {
        struct recording *r = m->ordered[i];
        r->host.first_process = (uint32_t)next;
        next += r->process[r->processes - 1].number;
    }
    if (next > PROCESSES_MOST)
        return error_set(e, DRD_EXIT_CANNOT, "the runs have more than %d processes together", PROCESSES_MOST);

    struct map uses = {0};
    for (size_t i = 0; i < m->count; i++)
        nodes_note(&uses, m->ordered[i]);
    for (size_t i = 0; i < m->count; i++) {
        struct recording *r = m->ordered[i];
        r->merged = xcalloc(r->processes, sizeof *r->merged);
        for (size_t k = 0; k < r->processes; k++) {
            if (r->process[k].number)
                r->merged[k] = row_make(&uses, r, &r->process[k]);
        }
    }

    map_free(&uses);
    return true;
}

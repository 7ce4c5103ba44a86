/* Counts a server's descriptors at EMFILE, and the growth of its files at ENOSPC. */
#include "incident/usage.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "incident/tracked_file.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/text.h"

#define USAGES_MOST 256
#define HOSTS_NAMED 3
#define STEADY_SHORTEST MILLISECONDS(1000)
#define GROWTH_LEAST 65536 /* bytes */
#define UNSEEN_MOST 16     /* descriptors that a process may have from outside the recording */

/* A descriptor, or a file that grew. */
struct item {
    enum usage_holder holder;
    char *place; /* the items of one part have the same holder and place */
    const char *path;
    char *host;
    const struct store_process *peer;
    uint64_t amount, opened;
    bool is_abandoned;
};

struct items {
    struct item *item;
    size_t count;
};

static enum usage_kind kind_of_error(int error)
{
    if (error == EMFILE)
        return USAGE_DESCRIPTORS;
    return error == ENOSPC || error == EDQUOT ? USAGE_DISK : USAGE_KINDS;
}

/* ---- from items to parts ---- */

static int by_part(const void *left, const void *right)
{
    const struct item *a = left;
    const struct item *b = right;
    return a->holder != b->holder ? (int)a->holder - (int)b->holder : strcmp(a->place, b->place);
}

static int by_peer(const void *left, const void *right)
{
    const struct item *a = left;
    const struct item *b = right;
    if (a->peer != b->peer)
        return (a->peer ? a->peer->number : 0) > (b->peer ? b->peer->number : 0) ? 1 : -1;
    return strcmp(a->host, b->host);
}

static void hosts_name(const struct item *from, const struct item *end, struct usage_part *part)
{
    size_t hosts = 0;
    *part->hosts = '\0';
    for (const struct item *i = from; i < end; i++) {
        if ((i > from && !strcmp(i[-1].host, i->host)) || ++hosts > HOSTS_NAMED + 1)
            continue;
        const size_t used = strlen(part->hosts);
        snprintf(part->hosts + used, sizeof part->hosts - used, "%s%s", used ? ", " : "",
                 hosts > HOSTS_NAMED ? "..." : i->host);
    }
}

/* Finds the recorded process, or else the host, with the most connections. */
static void peer_find(struct item *item, size_t count, struct usage_part *part)
{
    qsort(item, count, sizeof *item, by_peer);
    for (size_t from = 0, end = 0; from < count; from = end) {
        while (end < count && (item[from].peer ? item[end].peer == item[from].peer : !by_peer(item + from, item + end)))
            end++;
        if (end - from <= part->of_peer)
            continue;
        part->of_peer = end - from;
        part->peer = item[from].peer;
        hosts_name(item + from, item + end, part);
    }
}

static int by_opening(const void *left, const void *right)
{
    const struct item *a = left;
    const struct item *b = right;
    return (a->opened > b->opened) - (a->opened < b->opened);
}

/* The oldest tenth may be the server's usual connections, and would hide a later growth. */
static void times_find(struct item *item, size_t count, struct usage_part *part)
{
    size_t quarter[4] = {0};
    qsort(item, count, sizeof *item, by_opening);
    part->first = item[count / 10].opened;
    part->last = item[count - 1].opened;
    for (size_t i = count / 10; i < count; i++)
        quarter[4 * (item[i].opened - part->first) / (part->last - part->first + 1)]++;
    const size_t least = MIN(MIN(quarter[0], quarter[1]), MIN(quarter[2], quarter[3]));
    part->is_steady = part->first && part->last >= part->first + STEADY_SHORTEST && 8 * least >= count;
}

static struct usage_part part_make(struct item *item, size_t count)
{
    struct usage_part part = {.holder = item->holder, .count = count};
    bool is_one_file = item->path != NULL;
    for (const struct item *i = item; i < item + count; i++) {
        part.bytes += i->amount;
        part.abandoned += i->is_abandoned;
        is_one_file = is_one_file && i->path == item->path;
    }
    text_copy(is_one_file ? item->path : item->place, part.text, sizeof part.text);
    if (item->host)
        peer_find(item, count, &part);
    times_find(item, count, &part);
    return part;
}

/* Frees the items. */
static void parts_make(struct items *all, struct usage *u)
{
    if (all->count)
        qsort(all->item, all->count, sizeof *all->item, by_part);
    u->total = u->parts = 0;
    for (size_t from = 0, end = 0; from < all->count; from = end) {
        while (end < all->count && !by_part(all->item + from, all->item + end))
            end++;
        const struct usage_part part = part_make(all->item + from, end - from);
        u->total += part.bytes;
        size_t at = u->parts;
        for (; at && u->part[at - 1].bytes < part.bytes; at--) {
            if (at < USAGE_PARTS)
                u->part[at] = u->part[at - 1];
        }
        if (at < USAGE_PARTS)
            u->part[at] = part;
        u->parts += u->parts < USAGE_PARTS;
    }
    for (size_t i = 0; i < all->count; i++) {
        free(all->item[i].place);
        free(all->item[i].host);
    }
    free(all->item);
}

static struct item file_item(const char *path, uint64_t amount)
{
    struct item i = {.holder = USAGE_FILES, .place = xstrdup(path), .path = path, .amount = amount};
    i.place[text_base_name(path) - path] = '\0';
    return i;
}

/* ---- descriptors ---- */

static struct item connection_item(const struct collector *c, const struct flow_end *end)
{
    char address[FLOW_ADDRESS_MAX];
    const bool is_accepted = end->side == FLOW_ACCEPTED;
    const struct flow_end *other = end->connection ? end->connection->end[!end->side] : NULL;
    flow_address_text(is_accepted ? &end->local : &end->peer, address, sizeof address);
    struct item i = {.holder = is_accepted ? USAGE_ACCEPTED : USAGE_DIALLED,
                     .place = xstrdup(address),
                     .peer = other ? collector_process(c, other->opened.process) : NULL,
                     .amount = 1,
                     .is_abandoned = (other && other->closed) || network_has_ended(end)};

    flow_address_text(&end->peer, address, sizeof address);
    const char *port = incident_port(address);
    i.host = xasprintf("%.*s", is_accepted && port ? (int)(port - address) : 0, address);
    return i;
}

static struct item descriptor_item(const struct collector *c, const struct flow_target *t)
{
    if (t->file)
        return file_item(files_path(t->file), 1);
    if (t->end && !(t->end->connection && t->end->connection->nameless))
        return connection_item(c, t->end);
    const enum usage_holder other = t->is_socket ? USAGE_SOCKETS : USAGE_OTHER;
    return (struct item){.holder = t->is_pipe ? USAGE_PIPES : other, .place = xstrdup(""), .amount = 1};
}

static uint64_t limit_of(const struct collector *c, const struct store_process *p)
{
    while (p && !collector_state(c, p)->descriptor_limit)
        p = p->parent < p->number ? collector_process(c, p->parent) : NULL;
    return p ? collector_state(c, p)->descriptor_limit : 0;
}

static void descriptors_count(const struct collector *c, struct usage *u)
{
    struct items all = {0};
    const int end = flow_descriptors_end(c->flow, u->process->number);
    for (int descriptor = 0; descriptor < end; descriptor++) {
        const struct flow_target target = flow_lookup(c->flow, u->process->number, descriptor);
        if (!target.is_known)
            continue;
        struct item *i = ARRAY_ADD(all.item, all.count);
        *i = descriptor_item(c, &target);
        i->opened = target.tag;
    }
    parts_make(&all, u);

    /* An unrecorded process may have changed the limit. */
    const uint64_t limit = limit_of(c, u->process);
    u->limit = limit >= u->total && limit <= u->total + UNSEEN_MOST ? limit : 0;
}

static void see_limit(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    const bool has_pid = event->call == SYS_prlimit64;
    if (event->argument[has_pid] != RLIMIT_NOFILE || (has_pid && event->argument[0]))
        return;
    const struct trace_bytes set = event->input[1 + has_pid];
    const struct trace_bytes limits = set.length ? set : event->output[has_pid ? 3 : 1];
    if (limits.data && limits.length >= sizeof(uint64_t))
        collector_state(c, p)->descriptor_limit = le64(limits.data);
}

/* ---- files ---- */

static void growth_count(const struct collector *c, struct usage *u)
{
    struct items all = {0};
    for (size_t i = 0; i < c->files.capacity; i++) {
        const struct tracked_file *f = c->files.slot[i].value;
        if (f && f->growth && !f->is_removed && f->author && !strcmp(f->author->node, u->process->node))
            *ARRAY_ADD(all.item, all.count) = file_item(f->path, f->growth);
    }

    /* A file that has most of the growth is a part by itself. */
    uint64_t total = 0;
    for (size_t i = 0; i < all.count; i++)
        total += all.item[i].amount;
    for (struct item *i = all.item; total && i < all.item + all.count; i++) {
        if (2 * i->amount > total) {
            free(i->place);
            i->place = xstrdup(i->path);
        }
    }
    parts_make(&all, u);
    u->parts = total < GROWTH_LEAST ? 0 : u->parts;
}

/* ---- events ---- */

struct usage *usage_slot(struct collector *c, enum usage_kind kind, const struct store_process *p)
{
    for (size_t i = 0; i < c->usages; i++) {
        if (c->usage[i].process == p && c->usage[i].kind == kind)
            return &c->usage[i];
    }
    if (c->usages == USAGES_MOST) {
        c->left_out++;
        return NULL;
    }
    struct usage *u = ARRAY_ADD(c->usage, c->usages);
    *u = (struct usage){.kind = kind, .process = p};
    return u;
}

/* A server may fail in a tight loop, so only the first failure of a series is examined. */
void usage_see_failure(struct collector *c, const struct incident *failure, const struct flow_at *at)
{
    const struct store_process *p = collector_process(c, at->process);
    const enum usage_kind kind = kind_of_error(failure->error);
    const bool is_injected = kind == USAGE_DISK && c->has_disk_fault;
    struct usage *u = kind == USAGE_KINDS || is_injected || !collector_is_server(c, p) ? NULL : usage_slot(c, kind, p);
    if (!u)
        return;

    u->last = at->time;
    if (failure->count > 1)
        return;
    u->at = *at;
    (kind == USAGE_DISK ? growth_count : descriptors_count)(c, u);
}

void usage_see(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    if (event->code < 0 || !event->complete || event->result < 0)
        return;
    switch (event->call) {
    case SYS_open:
    case SYS_openat:
    case SYS_socket:
    case SYS_accept:
    case SYS_accept4: flow_tag(c->flow, p->number, event->result, event->time); break;
    case SYS_getrlimit:
    case SYS_setrlimit:
    case SYS_prlimit64: see_limit(c, p, event); break;
    case SYS_brk:
    case SYS_mmap:
    case SYS_munmap:
    case SYS_mremap:
    case SYS_mprotect: memory_see(c, p, event); break;
    default: break;
    }
}

const struct usage *usage_of(const struct incidents *all, const struct incident *i)
{
    for (const struct usage *u = all->usage; i && u < all->usage + all->usages; u++) {
        const bool is_same_error = i->kind != INCIDENT_END && u->kind == kind_of_error(i->error);
        const bool precedes_end = i->kind == INCIDENT_END && !i->signal && u->last + INCIDENT_LAST_WORDS >= i->at.time;
        if (u->process == i->process && (is_same_error || precedes_end))
            return u;
    }
    return NULL;
}

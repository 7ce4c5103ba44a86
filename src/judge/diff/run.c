#include "diff/run.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <xxhash.h>

#include "diff/gather.h"
#include "protocol/mark.h"
#include "protocol/probed.h"
#include "util/alloc.h"
#include "util/text.h"

#define TEXTS_RECENT 16384

const char *const diff_kind_names[DIFF_KINDS] = {
    [DIFF_START] = "start", [DIFF_EXIT] = "exit", [DIFF_FAULT] = "fault", [DIFF_WRITE_FAILED] = "write-failed",
    [DIFF_RECOVERED] = "recovered", [DIFF_TERM] = "term", [DIFF_CANDIDATE] = "candidate", [DIFF_VOTE] = "vote",
    [DIFF_REFUSAL] = "refusal", [DIFF_LEADER] = "leader", [DIFF_FOLLOWER] = "follower", [DIFF_APPEND] = "append",
    [DIFF_TRUNCATE] = "truncate", [DIFF_SNAPSHOT] = "snapshot", [DIFF_MEMBERS] = "members", [DIFF_COMMIT] = "commit", [DIFF_APPLY] = "apply",
    [DIFF_REQUEST] = "request", [DIFF_RESULT] = "result", [DIFF_ACK] = "ack", [DIFF_SEND] = "send",
    [DIFF_MESSAGE] = "message",
};

/* --- processes and nodes --- */

bool diff_run_has_raft(const struct diff_run *r)
{
    for (size_t i = 0; i < r->nodes; i++) {
        if (r->node[i].raft && i != r->outside)
            return true;
    }
    return false;
}

size_t diff_run_node(const struct diff_run *r, const char *name)
{
    size_t i = 0;
    while (i < r->nodes && strncmp(r->node[i].name, name, RAFT_NODE_NAME - 1))
        i++;
    return i;
}

void run_node_init(struct diff_node *n, const char *name, const char *program)
{
    *n = (struct diff_node){.role = -1, .member = -1};
    text_copy(name, n->name, sizeof n->name);
    text_copy(program, n->program, sizeof n->program);
    n->trigger.sequence = UINT64_MAX;
    n->trigger.peer = DIFF_NO_PEER;
    n->log = (struct spill)SPILL_INIT;
    pages_init(&n->sparse, sizeof(struct diff_entry));
}

static bool node_add(struct diff_run *r, const struct store_process *p)
{
    size_t i = diff_run_node(r, p->node ? p->node : "");
    if (i == r->nodes && i < UINT16_MAX)
        run_node_init(&r->node[r->nodes++], p->node ? p->node : "", text_base_name(p->exe));
    r->node_of[p->number] = (uint16_t)i;
    return i < UINT16_MAX;
}

static int by_end(const void *a, const void *b, void *context)
{
    const struct store_process *process = context;
    uint64_t x = process[*(const uint32_t *)a].end, y = process[*(const uint32_t *)b].end;
    return x < y ? -1 : x > y;
}

static bool processes_init(struct diff_run *r)
{
    for (size_t i = 0; i < r->processes; i++) {
        if (r->process[i].number > r->highest)
            r->highest = r->process[i].number;
    }
    if (r->highest > 1u << 28)
        return false;
    r->node = xcalloc(r->processes + 2, sizeof *r->node);
    r->node_of = xmalloc(((size_t)r->highest + 1) * sizeof *r->node_of);
    r->ends = xmalloc((r->processes + 1) * sizeof *r->ends);
    memset(r->node_of, 0xff, ((size_t)r->highest + 1) * sizeof *r->node_of);
    r->begin = store_processes_begin(r->process, r->processes);
    for (size_t i = 0; i < r->processes; i++) {
        r->ends[i] = (uint32_t)i;
        if (!node_add(r, &r->process[i]))
            return false;
    }
    r->outside = r->nodes++;
    r->node[r->outside] = (struct diff_node){.name = "the test", .member = -1, .raft = true, .log = SPILL_INIT};
    pages_init(&r->node[r->outside].sparse, sizeof(struct diff_entry));
    qsort_r(r->ends, r->processes, sizeof *r->ends, by_end, (void *)(uintptr_t)r->process);
    return true;
}

bool diff_run_init(struct diff_run *r, const struct store_process *process, size_t processes)
{
    *r = (struct diff_run){.process = process, .processes = processes, .all = SPILL_INIT, .chosen = SPILL_INIT,
                            .texts = SPILL_INIT};
    r->text_recent = xcalloc(TEXTS_RECENT, sizeof *r->text_recent);
    if (!processes_init(r)) {
        diff_run_fini(r);
        return false;
    }
    run_text(r, "", 0);
    return true;
}

void diff_run_fini(struct diff_run *r)
{
    for (size_t i = 0; i < r->nodes; i++) {
        spill_fini(&r->node[i].log);
        pages_fini(&r->node[i].sparse);
    }
    free(r->node);
    free(r->peer);
    spill_fini(&r->all);
    spill_fini(&r->chosen);
    spill_fini(&r->texts);
    free(r->text_recent);
    free(r->node_of);
    free(r->ends);
    *r = (struct diff_run){0};
}

/* --- texts --- */

static void texts_reserve(struct diff_run *r, size_t length)
{
    size_t wanted = r->text_size + length + 1;
    if (wanted >= UINT32_MAX)
        out_of_memory(wanted);
    spill_reserve(&r->texts, wanted);
    r->text = r->texts.base;
}

uint32_t run_text(struct diff_run *r, const char *text, size_t length)
{
    texts_reserve(r, length);
    if (!r->text_size)
        r->text[r->text_size++] = '\0';
    if (!length)
        return 0;
    uint64_t hash = XXH3_64bits(text, length);
    struct diff_text *recent = &r->text_recent[hash % TEXTS_RECENT];
    const char *known = r->text + recent->at;
    if (recent->at && recent->hash == hash >> 32 && !strncmp(known, text, length) && !known[length])
        return recent->at;
    uint32_t at = (uint32_t)r->text_size;
    texts_reserve(r, length);
    memcpy(r->text + at, text, length);
    r->text[at + length] = '\0';
    r->text_size += length + 1;
    *recent = (struct diff_text){at, (uint32_t)(hash >> 32)};
    spill_pass(&r->texts, length + 1);
    return at;
}

const char *diff_run_text(const struct diff_run *r, const struct diff_event *event)
{
    return r->text ? r->text + event->text : "";
}

/* --- ids --- */

uint16_t run_peer(struct diff_run *r, const char *id)
{
    if (!*id)
        return DIFF_NO_PEER;
    for (size_t i = 0; i < r->peers; i++) {
        if (r->peer[i].group == r->group && !strcmp(r->peer[i].id, id))
            return (uint16_t)i;
    }
    if (r->peers == 1024) /* ids come out of hostile bytes */
        return DIFF_NO_PEER;
    (void)ARRAY_ADD(r->peer, r->peers);
    r->peer[r->peers - 1].node = -1;
    r->peer[r->peers - 1].group = r->group;
    snprintf(r->peer[r->peers - 1].id, sizeof r->peer->id, "%s", id);
    return (uint16_t)(r->peers - 1);
}

const char *diff_run_name(const struct diff_run *r, size_t node)
{
    return *r->node[node].short_name ? r->node[node].short_name : r->node[node].name;
}

const char *diff_run_peer(const struct diff_run *r, uint16_t peer)
{
    const bool is_node = peer < r->peers && r->peer[peer].node >= 0;
    return is_node ? diff_run_name(r, (size_t)r->peer[peer].node) : diff_run_peer_key(r, peer);
}

const char *diff_run_peer_key(const struct diff_run *r, uint16_t peer)
{
    if (peer >= r->peers)
        return "";
    return r->peer[peer].node >= 0 ? r->node[r->peer[peer].node].name : r->peer[peer].id;
}

/* --- events --- */

static void election_note(struct diff_run *r)
{
    spill_reserve(&r->chosen, (r->elections + 1) * sizeof *r->election);
    r->election = r->chosen.base;
    r->election[r->elections++] = (uint32_t)r->events;
}

static uint32_t time_in_run(const struct diff_run *r, uint64_t time)
{
    const uint64_t tenths = time > r->begin ? (time - r->begin) / 100000 : 0;
    return tenths < UINT32_MAX ? (uint32_t)tenths : UINT32_MAX;
}

struct diff_event *run_emit(struct diff_run *r, size_t node, enum diff_kind kind, uint32_t process, uint64_t sequence,
                            uint64_t time)
{
    const struct diff_node *n = &r->node[node];
    size_t wanted = (r->events + 1) * sizeof *r->event;
    if (r->events >= UINT32_MAX - 1)
        out_of_memory(wanted);
    spill_reserve(&r->all, wanted);
    if (kind == DIFF_LEADER || kind == DIFF_VOTE || kind == DIFF_MESSAGE)
        election_note(r);
    r->event = r->all.base;
    spill_pass(&r->all, sizeof *r->event);
    struct diff_event *event = &r->event[r->events++];
    *event = (struct diff_event){
        .sequence = sequence, .process = process, .time = time_in_run(r, time),
        .node = (uint16_t)node, .kind = (uint8_t)kind, .peer = DIFF_NO_PEER, .trigger = n->trigger.sequence,
        .trigger_term = n->trigger.term, .trigger_peer = n->trigger.peer, .trigger_type = n->trigger.type,
    };
    return event;
}

void diff_run_event_name(const struct diff_run *r, const struct diff_event *of, uint64_t sequence, char *out, size_t size)
{
    const struct store_process *p = store_process_find(r->process, r->processes, of->process);
    if (!p) {
        snprintf(out, size, "%" PRIu32 "@%" PRIu64, of->process, sequence);
        return;
    }

    struct store_process renamed = *p;
    if (*r->node[of->node].short_name)
        renamed.node = r->node[of->node].short_name;
    event_name(&renamed, sequence, out, size);
}

/* --- logs --- */

#define LOG_AHEAD 65536 /* an index so far beyond what there is room for lies in the array */

struct diff_entry *run_log_find(struct diff_node *n, uint64_t index)
{
    struct diff_entry *entry = index < n->log.capacity / sizeof *entry ? (struct diff_entry *)n->log.base + index : NULL;
    if (entry && (entry->event || !n->sparse.capacity))
        return entry;
    struct diff_entry *far = pages_find(&n->sparse, index); /* it was far before others came */
    return far ? far : entry;
}

struct diff_entry *run_log_make(struct diff_node *n, uint64_t index)
{
    size_t room = n->log.capacity / sizeof(struct diff_entry);
    if (index >= room && index < room + LOG_AHEAD && !pages_find(&n->sparse, index))
        spill_reserve(&n->log, (index + 1) * sizeof(struct diff_entry));
    spill_pass(&n->log, sizeof(struct diff_entry));
    struct diff_entry *entry = run_log_find(n, index);
    return entry ? entry : pages_make(&n->sparse, index);
}

const struct diff_event *diff_run_entry(struct diff_run *r, size_t node, uint64_t index)
{
    struct diff_node *n = &r->node[node];
    struct diff_entry *entry = index <= n->last ? run_log_find(n, index) : NULL;
    return entry && entry->event ? &r->event[entry->event - 1] : NULL;
}

static void fact_feed(struct diff_run *r, const struct raft_fact *fact, bool is_compared)
{
    if (fact_is_marked_message(fact)) /* The marks of the state are exact, and are compared alone. */
        return;

    const size_t before = r->events;
    r->facts++;
    if (is_compared)
        diff_run_fact(r, fact);

    /* Processes that had ended by the time of the fact made their events before it. */
    const bool has_event = r->events > before && r->event[r->events - 1].kind != DIFF_EXIT;
    for (struct diff_sought *s = r->sought; s < r->sought + DIFF_SOUGHT; s++) {
        if (s->order == r->facts)
            *s = (struct diff_sought){s->order, true, has_event, r->events - has_event, time_in_run(r, fact->time)};
    }
}

static void feed(void *context, const struct raft_fact *fact)
{
    fact_feed(context, fact, true);
}

/* Where adapters read the nodes, only runs that failed get applies and reads from probes. That is no difference. */
static void feed_probed(void *context, const struct raft_fact *fact)
{
    const bool may_be_added = fact->kind == RAFT_FACT_APPLY || fact->kind == RAFT_FACT_SNAPSHOT || fact->message;
    fact_feed(context, fact, !may_be_added || strcmp(fact->protocol, "mark") != 0);
}

void diff_run_drop(const struct diff_run *r)
{
    spill_drop(&r->all);
    spill_drop(&r->chosen);
    spill_drop(&r->texts);
    for (size_t i = 0; i < r->nodes; i++)
        spill_drop(&r->node[i].log);
}

bool diff_run_read(struct diff_run *r, struct store *s, const struct store_process *process, size_t processes,
                   const struct diff_sought sought[DIFF_SOUGHT], struct drd_error *e)
{
    if (!diff_run_init(r, process, processes))
        return error_set(e, DRD_EXIT_FATAL, "%s: damaged: invalid process numbers, or too many nodes",
                         store_path(s));
    if (sought)
        memcpy(r->sought, sought, sizeof r->sought);
    if (!protocol_walk(s, store_fact(s, PROBED_FACT, NULL, 0) ? feed_probed : feed, r, e)) {
        diff_run_fini(r);
        return false;
    }
    diff_run_finish(r);
    return true;
}

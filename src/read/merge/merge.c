#include "merge/merge.h"

#include <arpa/inet.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "failure/failure.h"
#include "merge/state.h"
#include "util/map.h"
#include "store/mask.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"

#define EVENTS_A_STEP (1u << 16)

bool merge_step(struct merge *m, struct drd_error *e)
{
    const struct merge_options *o = m->options;
    if (++m->done % EVENTS_A_STEP)
        return true;
    if (o->progress)
        o->progress(o->context, m->done, m->total);
    return !o->stop || !*o->stop || error_set(e, DRD_EXIT_FATAL, "interrupted; nothing was written");
}

void merge_warn(const struct merge *m, const char *format, ...)
{
    char line[600];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    if (m->options->warn)
        m->options->warn(m->options->context, line);
}

/* ---- the recordings ---- */

/* Runs are open one at a time: each has caches of some MiB. Secrets are read as they are stored. */
static struct store *recording_open(const struct recording *r, struct drd_error *e)
{
    struct store *s = store_open(r->input->path, STORE_READ, e);
    if (s)
        mask_reveal(s, !mask_is_stored(s));
    return s;
}

static bool kind_check(struct store *s, struct drd_error *e)
{
    const char *why = NULL;
    if (!store_has(s, STORE_STREAMS))
        why = "it has no recorded bytes to match; merge the original runs, and redact the result";
    else if (store_fact(s, "seed", NULL, 0))
        why = "it is a simulation, which already holds all its nodes";
    else if (hosts_are_merged(s))
        why = "it is already merged; merge the original runs";
    return !why || error_set(e, DRD_EXIT_FATAL, "cannot merge %s: %s", store_path(s), why);
}

static bool stop_read(struct recording *r, struct store *s, struct drd_error *e)
{
    struct failure f;
    if (r->exit_status <= 0)
        return true;
    if (!failure_read(&f, run_of(s, NULL), e))
        return false;
    r->has_stopped_well = f.stop == STOP_SERVERS;
    r->has_stopped_badly = f.stop == STOP_CRASH || f.stop == STOP_TEST;
    failure_fini(&f);
    return true;
}

static bool recording_describe(struct recording *r, struct store *s, struct drd_error *e)
{
    if (!kind_check(s, e) || !store_processes_load(s, &r->process, &r->processes, e))
        return false;
    if (!r->processes || !r->process[r->processes - 1].number)
        return error_set(e, DRD_EXIT_FATAL, "cannot merge %s: it has no processes", store_path(s));
    for (size_t i = 0; i < r->processes; i++) {
        if (i && r->process[i].number <= r->process[i - 1].number)
            return error_set(e, DRD_EXIT_FATAL, "%s: damaged table of processes", store_path(s));
        r->events += r->process[i].events;
    }

    char status[16];
    r->exit_status = store_fact(s, "exit_status", status, sizeof status) ? (int)strtol(status, NULL, 10) : -1;
    if (!stop_read(r, s, e))
        return false;
    r->start = r->end = store_processes_begin(r->process, r->processes);
    r->host.keeps_secrets = !mask_is_stored(s);
    text_copy(text_base_name(r->input->path), r->host.file, sizeof r->host.file);
    if (r->input->host)
        text_copy(r->input->host, r->host_name, sizeof r->host_name);
    else
        store_fact(s, "host", r->host_name, sizeof r->host_name);
    return true;
}

static bool recordings_describe(struct merge *m, struct drd_error *e)
{
    for (size_t i = 0; i < m->count; i++) {
        struct recording *r = &m->recording[i];
        r->input = &m->options->input[i];
        struct store *s = recording_open(r, e);
        const bool ok = s && recording_describe(r, s, e);
        store_close(s);
        if (!ok)
            return false;
        m->total += 2 * r->events; /* one pass to read, one to write */

        for (const struct recording *q = m->recording; q < r; q++) {
            if (q->start == r->start && q->process[0].pid == r->process[0].pid && q->events == r->events)
                return error_set(e, DRD_EXIT_FATAL, "%s and %s are the same recording", q->input->path, r->input->path);
        }
    }
    return true;
}

static bool recordings_survey(struct merge *m, struct drd_error *e)
{
    bool ok = true;
    for (size_t i = 0; ok && i < m->count; i++) {
        struct store *s = recording_open(&m->recording[i], e);
        ok = s && survey_read(m, &m->recording[i], s, e);
        store_close(s);
    }
    return ok;
}

/* ---- do they belong together? ---- */

static size_t connected_count(const struct merge *m, const struct recording *r)
{
    size_t count = 0;
    for (size_t i = 0; i < m->count; i++)
        count += m->recording[i].placement.root == r->placement.root;
    return count;
}

/* How long before or after the others the recording ran, by the time of day. 0: at the same time. */
static double time_apart(const struct merge *m, const struct recording *r, const struct recording *root)
{
    double least = 0x1p62;
    for (const struct recording *q = m->recording; q < m->recording + m->count; q++) {
        const double after = r->placement.start - clocks_time(q, q->end);
        const double before = q->placement.start - clocks_time(r, r->end);
        const double apart = after > before ? after : before;
        if (q->placement.root == root && apart < least)
            least = apart;
    }
    return least > 0 ? least : 0;
}

static bool stranger_refuse(const struct merge *m, const struct recording *r, const struct recording *largest,
                            struct drd_error *e)
{
    char duration[TEXT_MAX], when[100] = "";
    const double apart = time_apart(m, r, largest->placement.root);
    if (apart > 0)
        snprintf(when, sizeof when, ", and their clocks say that they ran %s apart",
                 text_duration((uint64_t)apart, duration, sizeof duration));
    return error_set(e, DRD_EXIT_DIFFERS,
                     "%.150s does not belong with %.150s: they share no TCP connection%s; --force merges them by the "
                     "time of day",
                     r->input->path, m->count == 2 ? largest->input->path : "the other runs", when);
}

static bool together_check(const struct merge *m, struct drd_error *e)
{
    const struct recording *largest = &m->recording[0];
    for (const struct recording *r = m->recording; r < m->recording + m->count; r++) {
        if (r->placement.root == r && connected_count(m, r) > connected_count(m, largest))
            largest = r;
    }
    for (const struct recording *r = m->recording; r < m->recording + m->count; r++) {
        if (r->placement.root == largest->placement.root)
            continue;
        if (!m->options->force)
            return stranger_refuse(m, r, largest, e);
        merge_warn(m, "%s shares no connection with %s; only the time of day orders their events", r->input->path,
                   largest->input->path);
    }
    return true;
}

/* ---- the result ---- */

static void address_text(const uint8_t address[CONNECTION_ADDRESS], char *out, size_t size)
{
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    struct flow_address whole = {.length = sizeof v6};
    memcpy(&v6.sin6_addr, address, sizeof v6.sin6_addr);
    memcpy(&v6.sin6_port, address + sizeof v6.sin6_addr, sizeof v6.sin6_port);
    memcpy(whole.bytes, &v6, sizeof v6);
    flow_address_text(&whole, out, size);
}

/* `known` has the addresses that need no mention. */
static void end_count(struct merge_end *end, struct map *known, struct merge_result *result)
{
    if (end->peer) {
        const bool is_direct = !memcmp(end->client, end->peer->client, CONNECTION_ADDRESS) &&
                               !memcmp(end->server, end->peer->server, CONNECTION_ADDRESS);
        result->matched += end->is_client;
        result->translated += end->is_client && !is_direct;
        return;
    }
    if (end->is_ambiguous) {
        result->ambiguous += end->is_client;
        return;
    }
    if (!merge_end_bytes(end))
        return;

    result->unrecorded++;
    const uint64_t key = map_key(end->server, CONNECTION_ADDRESS);
    if (!end->is_client || map_get(known, key) || result->peers == MERGE_PEERS)
        return;
    map_put(known, key, end);
    address_text(end->server, result->peer[result->peers++], sizeof *result->peer);
}

static void result_count(const struct merge *m, struct merge_result *result)
{
    struct map known = {0};
    for (const struct recording *r = m->recording; r < m->recording + m->count; r++) {
        for (size_t i = 0; i < r->end_count; i++) {
            if (r->ends[i]->peer && r->ends[i]->is_client)
                map_put(&known, map_key(r->ends[i]->server, CONNECTION_ADDRESS), r->ends[i]);
        }
    }
    for (const struct recording *r = m->recording; r < m->recording + m->count; r++) {
        for (size_t i = 0; i < r->end_count; i++)
            end_count(r->ends[i], &known, result);
    }
    map_fini(&known);
}

/* ---- the merged run ---- */

static bool table_write(const struct merge *m, struct store *out, struct drd_error *e)
{
    struct host *host = xcalloc(m->count, sizeof *host);
    for (size_t i = 0; i < m->count; i++)
        host[i] = m->ordered[i]->host;
    const bool ok = hosts_write(out, host, m->count, e);
    free(host);
    return ok;
}

static bool run_write(struct merge *m, struct store *out, struct drd_error *e)
{
    struct merged_faults faults = {0};
    struct merged_facts *facts = merged_facts_create(m);
    mask_is_stored(out); /* The empty run has no secrets, so all that follows is written as it was read. */

    bool ok = store_begin(out, e);
    for (size_t i = 0; ok && i < m->count; i++) {
        struct recording *r = m->ordered[i];
        struct store *in = recording_open(r, e);
        ok = in && streams_write(m, r, in, out, e) && merged_faults_add(&faults, r, in, e) &&
             merged_files_add(m, r, in, out, e) && merged_facts_add(facts, r, in, e);
        store_close(in);
    }
    ok = ok && merged_faults_write(&faults, out, e) && table_write(m, out, e) && merged_facts_write(facts, out, e) &&
         store_commit(out, e);
    merged_faults_fini(&faults);
    merged_facts_destroy(facts);
    return ok;
}

static bool merge_all(struct merge *m, struct store *out, struct merge_result *result, struct drd_error *e)
{
    if (!recordings_describe(m, e) || !recordings_survey(m, e))
        return false;
    match_ends(m);
    if (!together_check(m, e))
        return false;

    result_count(m, result);
    names_order_hosts(m);
    clocks_finish(m);
    return names_assign(m, e) && run_write(m, out, e);
}

bool merge_runs(const struct merge_options *options, struct store *out, struct merge_result *result,
                struct drd_error *e)
{
    *result = (struct merge_result){0};
    if (options->inputs < 2 || options->inputs > HOSTS_MOST)
        return error_set(e, DRD_EXIT_USAGE, "a merge takes from 2 to %d runs", HOSTS_MOST);

    struct merge m = {.options = options, .count = options->inputs};
    m.recording = xcalloc(m.count, sizeof *m.recording);
    m.ordered = xcalloc(m.count, sizeof *m.ordered);
    const bool ok = merge_all(&m, out, result, e);

    for (struct recording *r = m.recording; r < m.recording + m.count; r++) {
        survey_fini(r);
        store_processes_free(r->merged, r->merged ? r->processes : 0);
        store_processes_free(r->process, r->processes);
    }
    free(m.recording);
    free(m.ordered);
    return ok;
}

/* What a verdict rests on: the clusters, what was compared, and what the recording does not show. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "explain/explain.h"
#include "explain/fold.h"
#include "protocol/probed.h"
#include "raft/marked.h"
#include "util/alloc.h"
#include "util/text.h"

#define CLUSTERS_SHOWN 6

/* Returns the sorted names of a cluster's nodes. The caller frees the array. */
static const char **cluster_names(const struct verdict *v, size_t cluster, size_t *count)
{
    const char **name = xcalloc(v->model->nodes + 1, sizeof *name);
    *count = 0;
    for (size_t i = 0; i < v->model->nodes; i++) {
        if (v->model->node[i].cluster == cluster && verdict_member(v, i))
            name[(*count)++] = v->model->node[i].name;
    }
    qsort(name, *count, sizeof *name, text_version_order);
    return name;
}

/* Tools that only wrote a node's files are in clusters without members. */
static size_t cluster_members(const struct verdict *v, size_t cluster)
{
    size_t count = 0;
    for (size_t i = v->model->cluster[cluster].first_node; i < v->model->cluster[cluster].end_node; i++)
        count += v->model->node[i].cluster == cluster && verdict_member(v, i);
    return count;
}

static enum verdict_status cluster_status(const struct verdict *v, size_t cluster)
{
    if (v->autopsy)
        return v->status;
    for (size_t i = 0; i < v->model->findings; i++) {
        if (v->model->finding[i].cluster != cluster)
            continue;
        bool is_certain = v->status == VERDICT_VIOLATED && !*v->model->cluster[cluster].doubt;
        return is_certain ? VERDICT_VIOLATED : VERDICT_UNKNOWN;
    }
    for (size_t i = 0; i < v->gaps; i++) {
        if (v->gap[i].decisive && (!v->gap[i].has_cluster || v->gap[i].cluster == cluster))
            return VERDICT_UNKNOWN;
    }
    return cluster_members(v, cluster) > 1 ? VERDICT_NONE : VERDICT_UNKNOWN;
}

/* Returns the clusters that have members, the worst verdict first. The caller frees the array. */
static size_t *clusters_sorted(const struct verdict *v, size_t *count)
{
    static const enum verdict_status worst_first[] = {VERDICT_VIOLATED, VERDICT_UNKNOWN, VERDICT_NONE};
    size_t *order = xcalloc(v->model->clusters + 1, sizeof *order);
    *count = 0;
    for (size_t s = 0; s < sizeof worst_first / sizeof *worst_first; s++) {
        for (size_t i = 0; i < v->model->clusters; i++) {
            if (cluster_members(v, i) && cluster_status(v, i) == worst_first[s])
                order[(*count)++] = i;
        }
    }
    return order;
}

/* Probes see only the requests that reach the library. */
static bool has_probed_cluster(const struct raft_model *m)
{
    for (size_t i = 0; i < m->clusters; i++) {
        if (m->cluster[i].protocol && !strcmp(m->cluster[i].protocol, PROBED_PROTOCOL))
            return true;
    }
    return false;
}

/* Messages that an adapter reads carry the entries. */
static unsigned parts_seen(const struct verdict *v)
{
    const struct raft_model *m = v->model;
    const bool has_logs = v->evidence.entries || (raft_model_uses_messages(m) && !has_probed_cluster(m));
    unsigned parts = (has_logs ? PART_LOGS : 0) | (m->committed ? PART_COMMITS : 0);
    for (size_t i = 0; i < m->clusters; i++) {
        const struct raft_cluster *c = &m->cluster[i];
        parts |= cluster_members(v, i) ? PART_NODES : 0;
        for (const struct raft_term *t = c->term; t < c->term + c->terms; t++)
            parts |= (t->leaders ? PART_LEADERS : 0) | (t->votes ? PART_VOTES : 0);
    }
    return parts;
}

#define PARTS_COMPARED (PART_LEADERS | PART_VOTES | PART_LOGS)

/* A probe file may lack a line, or the line may name the wrong field. */
static unsigned parts_unread(const struct verdict *v)
{
    return has_probed_cluster(v->model) ? PARTS_COMPARED & ~v->raft_seen.parts : 0;
}

static void unchecked_note(struct verdict *v, const char *why)
{
    text_copy(why, v->raft_seen.problem, sizeof v->raft_seen.problem);
    if (!v->model->nodes && v->gaps) /* The first gap says "no Raft in this run". */
        snprintf(v->gap[0].text, sizeof v->gap[0].text, "no Raft node was read: %s", v->raft_seen.problem);
    else
        verdict_gap_add(v, true, "Raft was not checked to the end: %s", why);
    if (v->status == VERDICT_NONE)
        v->status = VERDICT_UNKNOWN;
}

void verdict_evidence(struct verdict *v, const struct evidence *evidence)
{
    char words[TEXT_MAX * 2];
    v->evidence = *evidence;
    v->raft_seen.parts = evidence->is_all_unchecked ? 0 : parts_seen(v);
    if (*evidence->unchecked)
        unchecked_note(v, evidence->unchecked);
    if (v->finding || !v->model->nodes)
        return;

    if (parts_unread(v))
        verdict_gap_add(v, false, "no %s were seen, so the rules about them were not checked",
                        raft_parts_words(parts_unread(v), "or", words, sizeof words));

    const size_t first = v->gaps;
    if (!evidence->applies)
        verdict_gap_add(v, false,
                        "no applied entries were seen, so the state machines were not compared (docs/marks.md)");
    else if (!evidence->states)
        verdict_gap_add(v, false, "the state after each apply was not seen, so only the order of applies was checked");
    if (v->gaps > first)
        v->gap[first].is_about_states = true;
    if (!evidence->responses)
        verdict_gap_add(v, false, "no responses to clients were seen, so lost writes and stale reads were not checked");
    else if (!v->history.operations)
        verdict_gap_add(v, false,
                        "the clients' keys and values were not seen, so lost writes and stale reads were not checked");
    else if (has_probed_cluster(v->model) && !v->history.reads)
        verdict_gap_add(v, false, "only writes reached the Raft library, so stale reads were not checked");
    else if (has_probed_cluster(v->model))
        verdict_gap_add(v, false,
                        "reads that do not ask the Raft library first (VerifyLeader, ReadIndex) were not checked");
    if (v->history.unknown_keys)
        verdict_gap_add(v, false,
                        "linearizability is unknown for %" PRIu64 " of %" PRIu64 " keys: "
                        "writes are missing from the recording, or the search reached its limit",
                        v->history.unknown_keys, v->history.keys);
    if (!evidence->writes)
        verdict_gap_add(v, false, "no writes of Raft state to disk were seen, so durability was not checked");
}

/* ---- Text ---- */

static void print_count(uint64_t count, const char *noun, FILE *out)
{
    char number[TEXT_MAX];
    fprintf(out, "%s %s%s", text_count(count, number, sizeof number), noun, count == 1 ? "" : "s");
}

static void print_cluster(const struct verdict *v, size_t cluster, FILE *out)
{
    size_t count;
    const char **name = cluster_names(v, cluster, &count);
    print_count(count, "node", out);
    for (size_t i = 0; i < count; i++) {
        fputs(i ? ", " : " (", out);
        text_plain(name[i], out);
    }
    fputs("), ", out);
    print_count(v->model->cluster[cluster].terms, "term", out);
    free(name);
}

static void print_clusters(const struct verdict *v, const size_t *order, size_t count,
                           const struct verdict_style *style, FILE *out)
{
    for (size_t i = 0; i < count && i < CLUSTERS_SHOWN; i++) {
        const char *id = v->model->cluster[order[i]].id;
        verdict_label(SECTION_CONTINUED, style, out);
        fprintf(out, "%-9s ", verdict_status_names[cluster_status(v, order[i])]);
        print_cluster(v, order[i], out);
        const uint32_t group = v->model->cluster[order[i]].named_group;
        if (group && !*id)
            fprintf(out, ", group %" PRIu32, group);
        if (*id)
            fputs(group ? ", group " : ", cluster id ", out);
        text_plain(id, out);
        fputc('\n', out);
    }
    if (count > CLUSTERS_SHOWN) {
        verdict_label(SECTION_CONTINUED, style, out);
        fprintf(out, "and %zu more (drd explain --json)\n", count - CLUSTERS_SHOWN);
    }
}

static void print_part(uint64_t count, const char *noun, const char *rest, FILE *out)
{
    if (!count)
        return;
    fputs("; ", out);
    print_count(count, noun, out);
    fputs(rest, out);
}

static void print_compared(const struct verdict *v, FILE *out)
{
    char compared[TEXT_MAX];
    char parts[TEXT_MAX * 2];
    raft_parts_words(PARTS_COMPARED & ~parts_unread(v), "and", parts, sizeof parts);
    fprintf(out, "Compared: %s%s", parts, *parts ? "; " : "");
    print_count(v->model->committed, "commit", out);
    if (v->model->compared)
        fprintf(out, " (%s against another node's)", text_count(v->model->compared, compared, sizeof compared));
    print_part(v->evidence.applies, "applied position", v->evidence.states ? " with state digests" : "", out);
    if (v->history.operations)
        print_part(v->history.operations, "client operation", " for linearizability", out);
    else
        print_part(v->evidence.responses, "client response", "", out);
    print_part(v->evidence.writes, "disk record", "", out);
    fputc('\n', out);
}

/* A program may create its Raft object more than once, as Vault does when it is initialized and then unsealed. */
static bool is_one_node(const struct verdict *v)
{
    const char *name = NULL;
    for (size_t i = 0; i < v->model->nodes; i++) {
        const struct raft_node *node = &v->model->node[i];
        if (!verdict_member(v, i))
            continue;
        if (!v->model->cluster[node->cluster].named_group || (name && strcmp(name, node->name) != 0))
            return false;
        name = node->name;
    }
    return true;
}

void verdict_checked_print(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    size_t count;
    size_t *order = clusters_sorted(v, &count);
    if (count > 1 || (count && !v->finding)) {
        verdict_label(SECTION_CHECKED, style, out);
        if (count == 1)
            print_cluster(v, order[0], out);
        else if (is_one_node(v))
            fprintf(out, "1 node with %zu Raft instances", count);
        else
            print_count(count, "separate cluster", out);
        if (v->model->messages) {
            fputs(", ", out);
            print_count(v->model->messages, "Raft message", out);
        }
        fputc('\n', out);
    }
    if (count > 1)
        print_clusters(v, order, count, style, out);
    const bool has_compared = v->model->messages || v->model->committed || v->evidence.writes;
    if (count && !v->finding && has_compared) {
        verdict_label(SECTION_CONTINUED, style, out);
        print_compared(v, out);
    }
    free(order);
}

void verdict_guess_print(const struct raft_seen *seen, size_t width, FILE *out)
{
    if (!*seen->guessed)
        return;
    char *text = xasprintf("DRD guessed the fields of %s. `drd probe --guess > drd.probes` keeps the guess for you to "
                           "correct, and an empty file switches it off.",
                           seen->guessed);
    fold_sentence(text, width, out);
    free(text);
}

/* ---- JSON ---- */

static void json_cluster(const struct verdict *v, size_t cluster, struct json_writer *j)
{
    const struct raft_cluster *c = &v->model->cluster[cluster];
    size_t count;
    const char **name = cluster_names(v, cluster, &count);
    jw_object(j);
    jw_put_string(j, "status", verdict_status_names[cluster_status(v, cluster)]);
    jw_put_text(j, "id", c->id);
    jw_put_known(j, "group", c->named_group);
    jw_put_string(j, "protocol", c->protocol);
    jw_put_array(j, "nodes");
    for (size_t i = 0; i < count; i++)
        jw_string(j, name[i]);
    jw_end(j);
    jw_end(j);
    free(name);
}

void verdict_checked_json(const struct verdict *v, struct json_writer *j)
{
    const struct raft_model *m = v->model;
    uint64_t terms = 0;
    uint64_t members = 0;
    for (size_t i = 0; i < m->clusters; i++) {
        terms += m->cluster[i].terms;
        members += cluster_members(v, i);
    }
    jw_put_object(j, "checked");
    jw_put_uint(j, "nodes", members);
    jw_put_uint(j, "terms", terms);
    jw_put_uint(j, "messages", m->messages);
    jw_put_uint(j, "committed", m->committed);
    jw_put_uint(j, "compared", m->compared);
    jw_put_uint(j, "applies", v->evidence.applies);
    jw_put_uint(j, "state_digests", v->evidence.states);
    jw_put_uint(j, "client_responses", v->evidence.responses);
    jw_put_uint(j, "client_operations", v->history.operations);
    jw_put_uint(j, "unanswered_writes", v->history.unanswered);
    jw_put_uint(j, "keys", v->history.keys);
    jw_put_uint(j, "unknown_keys", v->history.unknown_keys);
    jw_put_uint(j, "disk_records", v->evidence.writes);
    jw_end(j);
    if (*v->raft_seen.guessed)
        jw_put_string(j, "guessed", v->raft_seen.guessed);

    size_t count;
    size_t *order = clusters_sorted(v, &count);
    jw_put_array(j, "clusters");
    for (size_t i = 0; i < count; i++)
        json_cluster(v, order[i], j);
    jw_end(j);
    free(order);
}

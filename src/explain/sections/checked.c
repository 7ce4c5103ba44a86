/* CHECKED and NOT SEEN: what a verdict rests on, and what the recording does not show. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "checks/checked.h"
#include "checks/test_checks.h"
#include "doc/fold.h"
#include "sections/raft.h"
#include "util/alloc.h"
#include "util/text.h"

#define CLUSTERS_SHOWN 6
#define GAPS_SHOWN 8 /* of one kind */

static void count_append(struct doc *d, const char *before, uint64_t count, const char *noun)
{
    char number[TEXT_MAX];
    doc_append(d, "%s%s %s%s", before, text_count(count, number, sizeof number), noun, text_plural(count));
}

static void cluster_append(struct doc *d, const struct verdict *v, size_t cluster)
{
    size_t count;
    const char **name = checked_cluster_names(v, cluster, &count);
    count_append(d, "", count, "node");
    for (size_t i = 0; i < count; i++)
        doc_append(d, "%s%s", i ? ", " : " (", name[i]);
    count_append(d, "), ", v->model->cluster[cluster].terms, "term");
    free(name);
}

static void clusters_say(struct doc *d, const struct verdict *v, const size_t *order, size_t count)
{
    for (size_t i = 0; i < count && i < CLUSTERS_SHOWN; i++) {
        const struct raft_cluster *c = &v->model->cluster[order[i]];
        doc_line(d, "%-9s ", verdict_status_names[checked_cluster_status(v, order[i])]);
        cluster_append(d, v, order[i]);
        if (*c->id)
            doc_append(d, ", %s %s", c->named_group ? "group" : "cluster id", c->id);
        else if (c->named_group)
            doc_append(d, ", group %" PRIu32, c->named_group);
    }
    if (count > CLUSTERS_SHOWN)
        doc_line(d, "and %zu more (drd explain --json)", count - CLUSTERS_SHOWN);
}

static void part_append(struct doc *d, uint64_t count, const char *noun, const char *rest)
{
    if (!count)
        return;
    count_append(d, "; ", count, noun);
    doc_append(d, "%s", rest);
}

static void compared_say(struct doc *d, const struct verdict *v)
{
    char compared[TEXT_MAX];
    char parts[SIGHT_WORDS];
    const unsigned unread = checked_parts_unread(v) | (checked_has_entries(v) ? 0 : SIGHT_LOG);
    sight_words(PARTS_COMPARED & ~unread, "and", parts);
    doc_line(d, "Compared: %s", parts);
    if (!(unread & SIGHT_LOG) && checked_logs(v, LOG_INFERRED))
        doc_append(d, checked_logs(v, LOG_SEEN) ? " (partly inferred)" : " (inferred)");
    count_append(d, *parts ? "; " : "", v->model->committed, "commit");
    if (v->model->compared)
        doc_append(d, " (%s against another node's)", text_count(v->model->compared, compared, sizeof compared));
    part_append(d, v->record.evidence.applies, "applied position",
                v->record.evidence.states ? " with state digests" : "");
    if (v->history.operations)
        part_append(d, v->history.operations, "client operation", " for linearizability");
    else
        part_append(d, v->record.evidence.responses, "client response", "");
    part_append(d, v->record.evidence.writes, "disk record", "");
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

static void totals_say(struct doc *d, const struct verdict *v, const size_t *order, size_t count)
{
    doc_line(d, "%s", "");
    if (count == 1)
        cluster_append(d, v, order[0]);
    else if (is_one_node(v))
        doc_append(d, "1 node with %zu Raft instances", count);
    else
        count_append(d, "", count, "separate cluster");
    if (v->record.evidence.messages)
        count_append(d, ", ", v->record.evidence.messages, "Raft message");
}

void checked_section(struct doc *d, const struct verdict *v)
{
    size_t count;
    size_t *order = checked_clusters_sorted(v, &count);
    const bool is_healthy = count && !v->model->findings;
    const bool has_compared = v->model->messages || v->model->committed || v->record.evidence.writes;
    doc_section(d, SECTION_CHECKED);
    if (count > 1 || is_healthy)
        totals_say(d, v, order, count);
    if (count > 1 && !test_checks_are_several(v->tests)) /* TESTS has them. */
        clusters_say(d, v, order, count);
    if (is_healthy && has_compared)
        compared_say(d, v);
    free(order);
}

/* A run without any Raft needs no such line, and NOTE has the last kinds. */
static bool is_listed(const struct gap *gap)
{
    return gap->kind != GAP_NO_RAFT && gap->kind < GAP_LINE_WARNING;
}

/* The facts whose absence a gap reports. */
static unsigned gap_facts(const struct verdict *v, enum gap_kind kind)
{
    switch (kind) {
    case GAP_PARTS: return checked_parts_unread(v) & PARTS_COMPARED;
    case GAP_COMMANDS: return SIGHT_COMMANDS;
    case GAP_STATES: return SIGHT_APPLIES | SIGHT_STATES;
    case GAP_CLIENTS: return SIGHT_CLIENTS;
    case GAP_DISK: return SIGHT_DISK;
    default: return 0;
    }
}

void gaps_section(struct doc *d, const struct verdict *v, bool names_rules)
{
    struct lacking_rules rules = {0};
    if (names_rules)
        rules_lacking_read(&rules, v);

    const struct gaps *all = &v->record.gaps;
    size_t of_kind = 0, hidden = 0;
    doc_section(d, SECTION_NOT_SEEN);
    for (const struct gap *gap = all->item; gap < all->item + all->count; gap++) {
        of_kind = gap > all->item && gap[-1].kind == gap->kind ? of_kind + 1 : 1;
        if (is_listed(gap) && of_kind > GAPS_SHOWN) {
            hidden++;
        } else if (is_listed(gap)) {
            doc_line(d, "%s", gap->text);
            rules_lacking_append(d, &rules, gap_facts(v, gap->kind), "; no check of ");
        }
    }
    if (hidden)
        doc_line(d, "and %zu more (drd explain --json)", hidden);
    rules_lacking_say(d, &rules);
}

void unseen_print(const struct raft_seen *seen, size_t width, FILE *out)
{
    char words[SIGHT_WORDS];
    const unsigned parts = raft_reach_parts(&seen->reach);
    if (!seen->reach.nodes) {
        fold_printf(out, width, "DRD found no Raft node, so it checked no rule of Raft%s%s.",
                    *seen->problem ? ": " : "", seen->problem);
        return;
    }

    if (PARTS_ALL & ~parts)
        fold_printf(out, width, "DRD saw no %s, so it did not check those.",
                    sight_words(PARTS_ALL & ~parts, "or", words));
    if (parts & SIGHT_LOG && !(parts & SIGHT_COMMANDS))
        fold_printf(out, width, "DRD saw no commands, so it compared only the terms of the entries.");
    if (parts & SIGHT_COMMITS && !seen->reach.has_compared)
        fold_printf(out, width, "DRD saw no index committed on two nodes, so it compared no commits.");
    if (*seen->open)
        fold_printf(out, width, "Raft was not fully checked in some runs: %s.", seen->open);
}

void verdict_guess_print(const struct raft_seen *seen, size_t width, FILE *out)
{
    if (*seen->guessed)
        fold_printf(out, width,
                    "DRD guessed the fields of %s. `drd probe --guess > drd.probes` keeps the guess for you to "
                    "correct%s.",
                    seen->guessed, seen->is_watched ? "" : ", and an empty file switches it off");
}

/* ---- JSON ---- */

static void json_cluster(const struct verdict *v, size_t cluster, struct json_writer *j)
{
    const struct raft_cluster *c = &v->model->cluster[cluster];
    size_t count;
    const char **name = checked_cluster_names(v, cluster, &count);
    jw_object(j);
    jw_put_string(j, "status", verdict_status_names[checked_cluster_status(v, cluster)]);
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

static void json_logs(const struct verdict *v, const char *key, enum log_sight sight, struct json_writer *j)
{
    jw_put_array(j, key);
    for (size_t i = 0; i < v->model->nodes; i++) {
        if (verdict_member(v, i) && checked_log_sight(v, i) == sight)
            jw_string(j, v->model->node[i].name);
    }
    jw_end(j);
}

void verdict_checked_json(const struct verdict *v, struct json_writer *j)
{
    const struct raft_model *m = v->model;
    uint64_t terms = 0;
    uint64_t members = 0;
    for (size_t i = 0; i < m->clusters; i++) {
        terms += m->cluster[i].terms;
        members += checked_cluster_members(v, i);
    }
    jw_put_object(j, "checked");
    jw_put_uint(j, "nodes", members);
    jw_put_uint(j, "terms", terms);
    jw_put_uint(j, "messages", m->messages);
    jw_put_uint(j, "raft_messages", v->record.evidence.messages);
    jw_put_uint(j, "committed", m->committed);
    jw_put_uint(j, "compared", m->compared);
    jw_put_uint(j, "applies", v->record.evidence.applies);
    jw_put_uint(j, "state_digests", v->record.evidence.states);
    jw_put_uint(j, "client_responses", v->record.evidence.responses);
    jw_put_uint(j, "client_operations", v->history.operations);
    jw_put_uint(j, "unanswered_writes", v->history.unanswered);
    jw_put_uint(j, "keys", v->history.keys);
    jw_put_uint(j, "unknown_keys", v->history.unknown_keys);
    jw_put_uint(j, "disk_records", v->record.evidence.writes);
    jw_end(j);
    jw_put_object(j, "logs");
    json_logs(v, "seen", LOG_SEEN, j);
    json_logs(v, "inferred", LOG_INFERRED, j);
    jw_end(j);
    if (verdict_is_guessed(v))
        jw_put_string(j, "guessed", v->record.guessed);

    size_t count;
    size_t *order = checked_clusters_sorted(v, &count);
    jw_put_array(j, "clusters");
    for (size_t i = 0; i < count; i++)
        json_cluster(v, order[i], j);
    jw_end(j);
    free(order);
}

#include "clues/clues.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "clues/clue_search.h"
#include "reasons/member_ids.h"
#include "stall/stall.h"
#include "util/alloc.h"
#include "util/text.h"

static const struct stalls *stalls_with_causes(const struct conclusion *c)
{
    const struct stalls *stalls = c->verdict.stalls;
    return stalls && !stalls->is_brief ? stalls : NULL;
}

bool clue_is_in_stall(const struct clue_search *s, const struct incident *i, const char *text)
{
    const struct stalls *stalls = stalls_with_causes(s->conclusion);
    for (size_t n = 0; stalls && n < stalls->count; n++) {
        const struct reasons *cause = &stalls->item[n].cause;
        if (reasons_report(cause, i))
            return true;
        for (const struct reason *r = cause->item; text && r < cause->item + cause->count; r++) {
            const bool is_quote = r->kind == REASON_MEANWHILE || r->kind == REASON_LAST_ERROR;
            if (r->text && (is_quote ? !strncmp(text, r->text, strlen(r->text)) : !strcmp(text, r->text)))
                return true;
        }
    }
    return false;
}

const struct stall *clue_linked_stall(const struct clue_search *s)
{
    const struct stalls *stalls = stalls_with_causes(s->conclusion);
    return stalls && stalls->item[0].evidence != CLAIM_POSSIBLE ? stalls->item : NULL;
}

/* The length of a program's name without the version that "etcd-3.2", "etcd_v3.3" or "etcd.old" has. */
static size_t stem_length(const char *name)
{
    static const char *const marks[] = {"old", "new", "prev", "next", NULL};
    for (size_t i = 1; *name && name[i]; i++) {
        const char *rest = name + i + 1;
        const bool is_number = isdigit((unsigned char)rest[*rest == 'v']);
        if (strchr("-_.", name[i]) && (is_number || (text_starts_any(rest, marks) && strlen(rest) <= strlen("next"))))
            return i;
    }
    return strlen(name);
}

bool clue_are_peers(const struct incident_server *a, const struct incident_server *b)
{
    const char *one = text_base_name(a->program);
    const char *other = text_base_name(b->program);
    return stem_length(one) == stem_length(other) && !strncmp(one, other, stem_length(one));
}

static bool has_no_test(const struct conclusion *c, const struct run *run)
{
    const bool is_merged = run->processes && run->process[run->processes - 1].host;
    return is_merged || conclusion_is_live(c) || c->failure.stop == STOP_SERVERS;
}

static bool is_test_program(const struct clue_search *s, const struct incident_server *server)
{
    const struct account *a = s->conclusion->verdict.account;
    const char *ending = strrchr(server->program, '.');
    return account_is_failed_test(a, server->process) || (ending && !strcmp(ending, ".test"));
}

/* A test program that listens is no node: its settings and its output are the test's. */
static bool is_node(const struct clue_search *s, const struct incident_server *server)
{
    if (!store_process_is_helper(server->process))
        return true;
    return !is_test_program(s, server) && (server->process->parent || s->has_no_test);
}

static void nodes_list(struct clue_search *s)
{
    for (const struct incident_server *v = s->incidents->server; v < s->incidents->server + s->incidents->servers;
         v++) {
        size_t i = 0;
        while (i < s->nodes && strcmp(s->node[i]->process->node, v->process->node) != 0)
            i++;
        if (i == CLUE_NODES || !is_node(s, v))
            continue;
        s->node[i] = v;
        s->nodes += i == s->nodes;
    }
}

static bool had_leader(const struct conclusion *c)
{
    for (size_t i = 0; i < c->progress.clusters; i++) {
        if (c->progress.cluster[i].reigns)
            return true;
    }
    return false;
}

/* A command that is the only server may also be a test with its servers inside. Its log is worth reading either way. */
static void lone_server_quote(const struct clue_search *s)
{
    struct clue_search lone = *s;
    if (s->nodes)
        return;
    if (s->incidents->servers != 1 || is_test_program(s, s->incidents->server)) {
        clues_add_test_said(s);
        return;
    }
    lone.node[lone.nodes++] = s->incidents->server;
    clues_add_said(&lone);
}

/* Without a symptom, the clues must show one themselves. */
static void trouble_search(struct conclusion *c, const struct run *run, bool has_symptom, struct clues *out)
{
    struct clue_search s = {.conclusion = c, .incidents = conclusion_incidents(c, run), .out = out};
    s.has_no_test = has_no_test(c, run);
    nodes_list(&s);
    const bool has_violation = verdict_violation(&c->verdict);
    const bool is_unexplained = !has_violation && (has_symptom || !had_leader(c));
    clues_add_said(&s);
    lone_server_quote(&s);
    out->incidents_left_out = s.incidents->left_out;
    if (is_unexplained) {
        clues_add_crash(&s, run);
        clues_add_likely(&s, run);
        clues_add_addresses(&s);
    }

    const bool shows_symptom = s.onset || s.out->section[CLUE_CAUSE].count || s.out->section[CLUE_POSSIBLE].count;
    for (size_t i = 0; !has_symptom && !shows_symptom && i < CLUE_SECTIONS; i++) {
        if (i != CLUE_SLOW)
            reasons_fini(&out->section[i]);
        out->leads = out->hidden[i] = 0;
    }
}

struct clues *clues_find(struct conclusion *c, const struct run *run)
{
    const bool has_symptom = c->verdict.account->failed || stalls_with_causes(c) || c->verdict.finding;
    const bool is_explained = c->verdict.autopsy || c->verdict.account->diagnosis;
    if (is_explained)
        return NULL;

    struct clues *all = xcalloc(1, sizeof *all);
    for (size_t i = 0; i < CLUE_SECTIONS; i++)
        reasons_init(&all->section[i], run->process, run->processes,
                     store_processes_begin(run->process, run->processes));
    if (!verdict_violation(&c->verdict))
        clues_add_slow(c, run, all);
    /* Without a test, nothing says whether the servers work. Raft may not show it either. */
    if (has_symptom || has_no_test(c, run))
        trouble_search(c, run, has_symptom, all);
    for (size_t i = 0; i < CLUE_SECTIONS; i++)
        member_ids_resolve(&all->section[i], c->model);
    for (size_t i = 0; c->verdict.stalls && i < c->verdict.stalls->count; i++)
        member_ids_resolve(&c->verdict.stalls->item[i].cause, c->model);
    for (size_t i = 0; i < CLUE_SECTIONS; i++) {
        if (all->section[i].count || all->incidents_left_out)
            return all;
    }
    clues_free(all);
    return NULL;
}

bool clues_show_trouble(const struct clues *all)
{
    for (size_t i = 0; all && i < CLUE_SECTIONS; i++) {
        const size_t count = i == CLUE_SAID ? all->leads : all->section[i].count;
        if (i != CLUE_SLOW && i != CLUE_WARNINGS && count)
            return true;
    }
    return false;
}

void clues_free(struct clues *all)
{
    for (size_t i = 0; all && i < CLUE_SECTIONS; i++)
        reasons_fini(&all->section[i]);
    free(all);
}

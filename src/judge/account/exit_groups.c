#include "account/exit_groups.h"

#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "account/account.h"
#include "raft/applying.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"
#include "moment/ends.h"
#include "util/units.h"
#include "verdict/conclusion.h"

#define STARTUP (10 * SECOND)      /* in which a node is taken to be loading its files */
#define READ_RECENT (2 * SECOND)   /* from a read to a message that may be about it */
#define COMMIT_RECENT (SECOND / 4) /* the same from the news of a commit */
#define APPLIERS_ASKED 6           /* exits of each group */
#define GO_PANIC_STATUS 2

/* ---- the file ---- */

static bool mentions(const struct node_exit *x, const char *const *words)
{
    return text_mentions_any(x->message, words) || text_mentions_any(x->exception, words) ||
           text_mentions_any(x->root, words);
}

static bool is_about_stored_data(const struct node_exit *x)
{
    return exit_text_is_about_data(x->message) || exit_text_is_about_data(x->exception) ||
           exit_text_is_about_data(x->root);
}

static bool is_about_resources(const struct node_exit *x)
{
    static const char *const words[] = {
        "in use", "bind", "listen", "connect", "out of memory", "OutOfMemory", "no space", "permission denied", NULL};
    return mentions(x, words);
}

/* A program that did not expect what it read has no message for it. */
static bool is_unforeseen(const struct node_exit *x)
{
    return WIFSIGNALED(x->status) || *x->exception || (WEXITSTATUS(x->status) == GO_PANIC_STATUS && *x->message);
}

/* A node reads some file before every exit. That is worth a line only if something connects the two. */
static bool may_be_about_file(const struct node_exit *x)
{
    const struct exit_file *f = &x->file;
    if (x->stop_signal && !f->is_named)
        return false;
    if (!*f->path || f->is_named || f->is_missing)
        return *f->path && !(f->is_named && f->is_missing);

    const bool is_own = f->first_write.process == x->process->number && !f->is_changed_by_other;
    const bool is_recent = f->read.time + READ_RECENT > x->said.time;
    const bool is_starting = x->said.time < x->process->start + STARTUP;
    const bool is_damaged = f->error || f->is_changed_by_other || (f->has_size && !f->size);
    if (is_own || (x->was_applying && !is_damaged) || is_about_resources(x))
        return false;
    if (*f->first_error)
        return true;
    if (is_about_stored_data(x))
        return is_recent || is_starting;
    return is_recent && (is_damaged || (is_unforeseen(x) && x->is_server));
}

static void file_note(struct exit_group *g, const struct node_exit *x)
{
    if (!may_be_about_file(x))
        return;
    if (!g->reader)
        g->reader = x;
    g->readers += !strcmp(text_base_name(x->file.path), text_base_name(g->reader->file.path));
}

/* ---- groups ---- */

static uint64_t group_key(const struct run *run, const struct node_exit *x)
{
    const char *const text[] = {x->message, x->exception, x->root};
    uint64_t part[] = {0, 0, 0, (uint64_t)(x->status & ~WCOREFLAG), (uint64_t)x->stop_signal};
    for (size_t i = 0; i < sizeof text / sizeof *text; i++) {
        char phrase[PHRASE_MAX];
        phrase_make(run->process, run->processes, text[i], phrase, sizeof phrase);
        part[i] = map_text_key(phrase);
    }
    return map_key(part, sizeof part);
}

static bool is_same_unnamed(const struct store_process *a, const struct store_process *b)
{
    return store_process_is_helper(a) && store_process_is_helper(b) && a->exe && b->exe && !strcmp(a->exe, b->exe);
}

/* A server without a name gets a new number at each start. */
static bool is_new_node(const struct exit_group *g, const struct store_process *p)
{
    if (g->last && is_same_unnamed(g->last->process, p) && g->last->process->end <= p->start)
        return false;
    for (size_t i = 0; i < g->nodes; i++) {
        if (!strcmp(g->node[i], p->node))
            return false;
    }
    return g->nodes < INCIDENT_GROUP;
}

static void exit_add(struct exit_groups *all, const struct node_exit *x, uint64_t key)
{
    struct exit_group *g = all->item;
    while (g < all->item + all->count && g->key != key)
        g++;
    if (g == all->item + all->count) {
        g = all->count < EXIT_GROUPS_MOST ? &all->item[all->count++] : g - 1;
        *g = (struct exit_group){.first = x, .key = key};
    }
    if (is_new_node(g, x->process))
        g->node[g->nodes++] = x->process->node;
    else if (g->nodes == 1 && is_same_unnamed(g->first->process, x->process))
        g->node[0] = text_base_name(x->process->exe);
    g->last = x;
    g->count++;
    all->exits++;
    file_note(g, x);
}

/* ---- the entry ---- */

static void entry_note(struct exit_group *g, const struct applying *a)
{
    const struct raft_entry *entry = applying_entry(a, g->appliers ? MIN(g->last_index, a->last) : a->last);
    if (!g->appliers++)
        g->learned = (struct flow_at){a->process, a->sequence, a->time, 0};
    g->first_index = MAX(g->first_index, a->first);
    g->last_index = g->last_index ? MIN(g->last_index, a->last) : a->last;
    if (entry)
        g->entry = *entry;
}

/* A busy node learns of commits all the time. The same entry before several exits is no coincidence. Later leaders
 * add entries of their own, so a single entry before the first exit counts too, if each exit followed a commit.
 * `first` is the answer for the first exit. */
static void entry_settle(struct exit_group *g, const struct applying *first, size_t asked)
{
    const bool is_common = g->appliers > 1 && g->first_index <= g->last_index;
    const bool is_single = g->appliers == asked && first->first == first->last && (asked > 1 || !g->reader);
    if (!is_common) {
        g->appliers = g->first_index = g->last_index = 0;
        if (!is_single)
            return;
        entry_note(g, first);
    }
    if (g->reader && !g->reader->file.is_named && !g->reader->file.error)
        g->reader = NULL; /* It had loaded that file, and went on. */
    if (g->entry.index != g->last_index)
        g->entry.index = 0;
}

static void entries_find(struct exit_groups *all, const struct run *run)
{
    struct applying question[EXIT_GROUPS_SHOWN * APPLIERS_ASKED];
    struct exit_group *group[EXIT_GROUPS_SHOWN * APPLIERS_ASKED];
    const struct node_exit *exit[EXIT_GROUPS_SHOWN * APPLIERS_ASKED];
    size_t count = 0;
    for (struct exit_group *g = all->item; g < all->item + all->count; g++) {
        if (!exit_group_is_shown(all, g) || g->first->stop_signal || is_about_resources(g->first))
            continue;
        const size_t end = count + APPLIERS_ASKED;
        for (const struct node_exit *x = g->first; x <= g->last && count < end; x++) {
            if (group_key(run, x) != g->key)
                continue;
            group[count] = g;
            exit[count] = x;
            question[count++] = (struct applying){.process = x->process->number, .until = x->said.sequence};
        }
    }
    if (!count || !applying_find(question, count, run->store, NULL))
        return;

    for (size_t i = 0, first = 0; i < count; i++) {
        if (question[i].last && question[i].time + COMMIT_RECENT > exit[i]->said.time)
            entry_note(group[i], &question[i]);
        if (i + 1 < count && group[i + 1] == group[i])
            continue;
        entry_settle(group[i], &question[first], i + 1 - first);
        first = i + 1;
    }
}

/* ---- all ---- */

/* A test program exits with an error if a check fails, also if it holds nodes. */
static bool is_test(const struct account *a, const struct node_exit *x)
{
    const struct failure *f = a->failure;
    for (size_t i = 0; i < f->items; i++) {
        if (f->item[i].process == x->process->number && *f->item[i].test)
            return true;
    }
    if (x->is_server)
        return false;
    return a->incidents->servers || a->is_by_shell || !may_be_about_file(x);
}

struct exit_groups *exit_groups_find(const struct account *a, const struct run *run, const struct store_process *only)
{
    struct exit_groups *all = xcalloc(1, sizeof *all);
    all->begin = store_processes_begin(run->process, run->processes);
    const struct node_exit *end = a->incidents->exit + a->incidents->exits;
    const struct node_exit *like = a->incidents->exit;
    while (like < end && like->process != only)
        like++;
    for (const struct node_exit *x = a->incidents->exit; x < end; x++) {
        if (ends_obeys_operator(&a->failure->endings, (size_t)(x->process - run->process)))
            continue;
        if (only ? like < end && group_key(run, x) == group_key(run, like) : !is_test(a, x))
            exit_add(all, x, group_key(run, x));
    }
    if (!only && a->verdict->model->clusters && !a->verdict->finding && store_has(run->store, STORE_STREAMS))
        entries_find(all, run);
    return all;
}

bool exit_group_is_shown(const struct exit_groups *all, const struct exit_group *g)
{
    const size_t index = (size_t)(g - all->item);
    return index + 1 < EXIT_GROUPS_SHOWN || index + 1 == all->count;
}

bool exit_groups_have(const struct exit_groups *all, const struct store_process *p)
{
    for (const struct exit_group *g = all->item; g < all->item + all->count; g++) {
        for (size_t i = 0; i < g->nodes; i++) {
            if (!strcmp(g->node[i], p->node) || is_same_unnamed(g->first->process, p))
                return true;
        }
    }
    return false;
}

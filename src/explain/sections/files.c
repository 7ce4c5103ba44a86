/* FILES: what had happened to the files of a node that failed, and what a power failure put at risk. */
#include <string.h>

#include "account/account.h"
#include "account/exit_groups.h"
#include "reasons/incident_words.h"
#include "sections/account.h"
#include "util/text.h"
#include "verdict/conclusion.h"

#define CHANGES_SHOWN 2
#define ROW_TEXT 1100

struct files_section {
    struct doc *out;
    const struct account *account;
    const struct run *run;
    const struct incidents *incidents;
    uint64_t since; /* ns: what happened to the node's files until then has been reported */
};

/* Begins a row that has an event. */
static void row_begin(struct files_section *s, const struct flow_at *at)
{
    char event[CLAIM_EVENT];
    conclusion_name_event(s->run, at->process, at->sequence, event, sizeof event);
    doc_say(s->out, DOC_PLAIN, event, "%s", "");
}

static bool is_same_node(const struct store_process *a, const struct store_process *b)
{
    const bool are_unnamed = store_process_is_helper(a) && store_process_is_helper(b);
    if (are_unnamed && a->exe && b->exe)
        return !strcmp(a->exe, b->exe);
    return !strcmp(a->node, b->node);
}

/* ---- changes by other processes ---- */

static void describe_change(struct files_section *s, const struct incident *i)
{
    static const char *const verbs[INCIDENT_KINDS] = {[INCIDENT_FILE_REMOVED] = "removed",
                                                      [INCIDENT_FILE_REPLACED] = "replaced",
                                                      [INCIDENT_FILE_TRUNCATED] = "truncated",
                                                      [INCIDENT_FILE_OVERWRITTEN] = "wrote to"};
    char path[INCIDENT_TEXT + 4], count[TEXT_MAX], files[TEXT_MAX + 16] = "", size[TEXT_MAX + 16] = "";
    const struct incident *trouble = incidents_trouble(s->incidents, i->process->node, i->at.time);
    const char *when = trouble && incident_is_down(trouble) ? "was down" : "was running";
    if (i->at.time < i->process->start)
        when = "had not started yet";
    if (i->count > 1)
        snprintf(files, sizeof files, "%s of its files in ", text_count(i->count, count, sizeof count));
    else if (i->kind == INCIDENT_FILE_TRUNCATED)
        snprintf(size, sizeof size, " to %s bytes", text_count(i->bytes, count, sizeof count));

    row_begin(s, &i->at);
    doc_append(s->out, "While %.64s %s, %.64s %s %s%s%s.", i->process->node, when,
               incident_actor(i->other, i->other_is_server), verbs[i->kind], files,
               incident_path(i->text, path, sizeof path), size);
}

/* Returns whether there were any. */
static bool describe_changes(struct files_section *s, const struct store_process *p, uint64_t time)
{
    const struct incident *latest[CHANGES_SHOWN];
    size_t count = 0;
    for (size_t n = s->incidents->count; n-- > 0 && count < CHANGES_SHOWN;) {
        const struct incident *i = &s->incidents->item[n];
        if (incident_is_file_change(i) && i->at.time > s->since && i->at.time <= time && is_same_node(i->process, p))
            latest[count++] = i;
    }
    for (size_t n = count; n-- > 0;)
        describe_change(s, latest[n]);
    return count > 0;
}

static bool describe_start(struct files_section *s, const struct store_process *p)
{
    const struct incident *start = NULL;
    while ((start = incidents_next(s->incidents, start, INCIDENT_START, NULL)) && start->process != p)
        continue;
    if (!start || start->data == INCIDENT_DATA_KEPT)
        return false;

    doc_line(s->out,
             start->data == INCIDENT_DATA_REMOVED ? "%s restarted with an empty data directory."
                                                  : "%s read none of the files that it had synced before its restart.",
             p->node);
    return true;
}

/* ---- the file that the error is about ---- */

/* If a recorded change explains the exit, an intact file would only distract from it. */
static void describe_file(struct files_section *s, const struct exit_group *g, bool has_changes)
{
    const struct exit_file *f = g->reader ? &g->reader->file : NULL;
    if (!f)
        return;
    const bool is_suspect = f->is_named ? !f->is_changed : f->is_changed_by_other || f->is_missing;
    const bool is_intact = !is_suspect && !f->error;
    if (has_changes && is_intact)
        return;

    char text[ROW_TEXT];
    exit_file_text(s->account->exits, g, text, sizeof text);
    row_begin(s, &f->read);
    doc_append(s->out, "%s", text);
}

/* ---- power failures ---- */

static void describe_others(struct files_section *s, const struct incident *shown)
{
    const char *name[INCIDENT_GROUP];
    size_t count = 0;
    for (const struct incident *i = NULL; (i = incidents_next(s->incidents, i, INCIDENT_FILE_UNSYNCED, NULL));) {
        if (i != shown && i->at.time == shown->at.time && count < INCIDENT_GROUP)
            name[count++] = i->process->node;
    }
    if (!count)
        return;

    char text[ROW_TEXT];
    struct sentence says = {0};
    sentence_list(&says, name, count);
    sentence_say(&says, " had unsynced writes too.");
    doc_line(s->out, "%s", sentence_text(&says, text, sizeof text));
}

/* Whether an operator replaced the incident's node after it, and before that time. */
static bool is_of_retired(const struct incidents *all, const struct incident *of, uint64_t time)
{
    for (const struct incident *i = of; (i = incidents_next(all, i, INCIDENT_FAULT, of->process->node));) {
        if (i->fault == FAULT_RENEW && i->at.time < time)
            return true;
    }
    return false;
}

/* The latest power failure of the node; of any node if it is NULL. Returns whether there was one. */
static bool describe_unsynced(struct files_section *s, const char *node, uint64_t time)
{
    char path[INCIDENT_TEXT + 4], bytes[TEXT_MAX], count[TEXT_MAX], files[TEXT_MAX + 16] = "";
    const struct incident *latest = NULL;
    for (const struct incident *i = NULL; (i = incidents_next(s->incidents, i, INCIDENT_FILE_UNSYNCED, node));) {
        if (!latest || i->at.time > latest->at.time)
            latest = i;
    }
    if (!latest || is_of_retired(s->incidents, latest, time))
        return false;

    if (latest->count > 1)
        snprintf(files, sizeof files, "%s files in ", text_count(latest->count, count, sizeof count));
    row_begin(s, &latest->last);
    doc_append(s->out, "At its power failure, %.64s had not synced %s that it wrote to %s%s.%s", latest->process->node,
               text_size(latest->bytes, bytes, sizeof bytes), files, incident_path(latest->text, path, sizeof path),
               latest->syncs ? "" : " It had never called fsync.");
    describe_others(s, latest);
    return true;
}

/* Returns whether something had happened to the node's files. */
static bool describe_history(struct files_section *s, const struct store_process *p, uint64_t time)
{
    bool has_changes = describe_changes(s, p, time);
    has_changes |= describe_start(s, p);
    if (!s->since)
        has_changes |= describe_unsynced(s, p->node, time);
    s->since = time;
    return has_changes;
}

void files_section(struct doc *d, const struct account *a, const struct run *run)
{
    const struct store_process *command = store_process_find(run->process, run->processes, a->failure->command.process);
    const struct store_process *node = a->node ? a->node : command;
    const struct incident *end = node ? incidents_end_of(a->incidents, node) : NULL;
    struct files_section s = {.out = d, .account = a, .run = run, .incidents = a->incidents};
    doc_section(d, SECTION_FILES);
    if (end && !exit_groups_have(a->exits, end->process))
        describe_history(&s, end->process, end->at.time);
    else if (!a->exits->count)
        describe_unsynced(&s, NULL, 0);

    const struct store_process *previous = NULL;
    for (const struct exit_group *g = a->exits->item; g < a->exits->item + a->exits->count; g++) {
        const struct store_process *p = g->first->process;
        if (!exit_group_is_shown(a->exits, g))
            continue;
        if (!previous || !is_same_node(previous, p))
            s.since = 0;
        describe_file(&s, g, describe_history(&s, p, p->end));
        if (g->appliers) {
            char text[ROW_TEXT];
            exit_entry_text(g, text, sizeof text);
            row_begin(&s, &g->learned);
            doc_append(d, "%s", text);
        }
        previous = p;
    }
}

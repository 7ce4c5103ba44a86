/* FILES: what had happened to the files of a node that failed, and what a power failure put at risk. */
#include <stdlib.h>
#include <string.h>

#include "explain/account.h"
#include "explain/conclusion.h"
#include "explain/incident_words.h"
#include "util/text.h"

#define CHANGES_SHOWN 2
#define STARTUP UINT64_C(10000000000) /* ns in which a node is taken to be loading its files */
#define NAME_SHORTEST 4               /* "db" or "1" can be in a message by accident */

struct files_section {
    struct account *account;
    const struct conclusion_run *run;
    const struct incidents *incidents;
    size_t lines;
};

static struct account_line *add_line(struct files_section *s, const struct flow_at *at)
{
    char event[96] = "";
    const struct store_process *p = at ? store_process_find(s->run->process, s->run->processes, at->process) : NULL;
    if (p)
        event_name(p, at->sequence, event, sizeof event);
    return account_add_line(s->account, s->lines++ ? SECTION_CONTINUED : SECTION_FILES, event);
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

    struct account_line *l = add_line(s, &i->at);
    if (l)
        snprintf(l->text, sizeof l->text, "While %.64s %s, %.64s %s %s%s%s.", i->process->node, when,
                 incident_actor(i->other, i->other_is_server), verbs[i->kind], files,
                 incident_path(i->text, path, sizeof path), size);
}

/* Returns whether there were any. */
static bool describe_changes(struct files_section *s, const struct incident *end)
{
    const struct incident *latest[CHANGES_SHOWN];
    size_t count = 0;
    for (size_t n = s->incidents->count; n-- > 0 && count < CHANGES_SHOWN;) {
        const struct incident *i = &s->incidents->item[n];
        if (incident_is_file_change(i) && i->at.time <= end->at.time && is_same_node(i->process, end->process))
            latest[count++] = i;
    }
    for (size_t n = count; n-- > 0;)
        describe_change(s, latest[n]);
    return count > 0;
}

static bool describe_start(struct files_section *s, const struct incident *end)
{
    const struct incident *start = NULL;
    while ((start = incidents_next(s->incidents, start, INCIDENT_START, NULL)) && start->process != end->process)
        continue;
    if (!start || start->data == INCIDENT_DATA_KEPT)
        return false;

    struct account_line *l = add_line(s, NULL);
    if (l)
        snprintf(l->text, sizeof l->text,
                 start->data == INCIDENT_DATA_REMOVED
                     ? "%s restarted with an empty data directory."
                     : "%s read none of the files that it had synced before its restart.",
                 end->process->node);
    return true;
}

/* ---- the file that the error is about ---- */

static bool names_file(const char *message, const char *path)
{
    const char *name = text_base_name(path);
    return strstr(message, flow_path_local(path)) ||
           (strlen(name) >= NAME_SHORTEST && strpbrk(name, "0123456789._-") && strstr(message, name));
}

static bool is_about_stored_data(const char *message)
{
    static const char *const words[] = {"corrupt",        "checksum", "crc",  "truncat",  "short read",
                                        "unexpected EOF", "magic",    "wal:", "snapshot", "segment",
                                        "database",       "on disk",  NULL};
    return text_mentions_any(message, words);
}

/* The file that the message names. If it names none and speaks of damage, the last file that the node read. */
static const struct incident_file *find_file(const struct files_section *s, const struct incident *error,
                                             bool *is_named)
{
    const struct incident_file *found = NULL;
    const bool may_guess = is_about_stored_data(error->text) && error->at.time < error->process->start + STARTUP;
    *is_named = false;
    for (const struct incident_file *f = s->incidents->file; f < s->incidents->file + s->incidents->files; f++) {
        const bool is_in_message = names_file(error->text, f->path);
        if (!is_same_node(f->reader, error->process) || !(is_in_message || (may_guess && f->reader == error->process)))
            continue;
        const bool is_later = found && f->read.sequence > found->read.sequence;
        if (!found || (is_in_message == *is_named ? is_later : is_in_message)) {
            found = f;
            *is_named = is_in_message;
        }
    }
    return found;
}

static void describe_file(struct files_section *s, const struct incident *end, bool has_changes)
{
    char path[INCIDENT_TEXT], size[TEXT_MAX];
    bool is_named;
    const struct incident *error = incidents_last_error(s->incidents, end->process);
    const struct incident_file *f = error ? find_file(s, error, &is_named) : NULL;
    struct account_line *l = f && (!has_changes || (is_named && !f->is_changed)) ? add_line(s, &f->read) : NULL;
    if (!l)
        return;

    snprintf(l->text, sizeof l->text,
             is_named ? "%s failed after it read %s (%s bytes).%s" : "The last file that %s read is %s (%s bytes).%s",
             end->process->node, incident_path(f->path, path, sizeof path), text_count(f->size, size, sizeof size),
             f->is_changed ? "" : " No recorded process changed this file.");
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
    struct account_line *l = count ? add_line(s, NULL) : NULL;
    struct sentence says = {0};
    if (!l)
        return;
    sentence_list(&says, name, count);
    sentence_say(&says, " had unsynced writes too.");
    sentence_text(&says, l->text, sizeof l->text);
}

/* The latest power failure of the node; of any node if it is NULL. Returns whether there was one. */
static bool describe_unsynced(struct files_section *s, const char *node)
{
    char path[INCIDENT_TEXT + 4], bytes[TEXT_MAX], count[TEXT_MAX], files[TEXT_MAX + 16] = "";
    const struct incident *latest = NULL;
    for (const struct incident *i = NULL; (i = incidents_next(s->incidents, i, INCIDENT_FILE_UNSYNCED, node));) {
        if (!latest || i->at.time > latest->at.time)
            latest = i;
    }
    struct account_line *l = latest ? add_line(s, &latest->last) : NULL;
    if (!l)
        return false;

    if (latest->count > 1)
        snprintf(files, sizeof files, "%s files in ", text_count(latest->count, count, sizeof count));
    snprintf(l->text, sizeof l->text, "At its power failure, %.64s had not synced %s that it wrote to %s%s.%s",
             latest->process->node, text_size(latest->bytes, bytes, sizeof bytes), files,
             incident_path(latest->text, path, sizeof path), latest->syncs ? "" : " It had never called fsync.");
    describe_others(s, latest);
    return true;
}

void account_add_files(struct account *a, const struct conclusion_run *run, const struct incident *end)
{
    struct files_section s = {.account = a, .run = run, .incidents = a->incidents};
    if (!end) {
        describe_unsynced(&s, NULL);
        return;
    }
    bool has_changes = describe_changes(&s, end);
    has_changes |= describe_start(&s, end);
    const bool has_unsynced = describe_unsynced(&s, end->process->node);
    describe_file(&s, end, has_changes || has_unsynced);
}

/* Groups of exits as sentences and as JSON. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "account/account.h"
#include "account/exit_groups.h"
#include "protocol/fact_words.h"
#include "reasons/incident_words.h"
#include "reasons/reason.h"
#include "util/alloc.h"
#include "util/sentence.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/conclusion.h"

#define NODES_NAMED 5

static const char *moment_text(const struct exit_groups *all, uint64_t time, char out[REASON_WORD])
{
    return reason_duration_text(time > all->begin ? time - all->begin : 0, out);
}

/* The first screen cuts a long text, so the exception comes before the line that introduced it. */
void exit_message_text(const struct node_exit *x, char *out, size_t size)
{
    const bool is_signal = text_starts(x->exception, "signal ");
    const char *main = *x->exception && !is_signal ? x->exception : x->message;
    const char *aside = main == x->message ? x->exception : x->message;
    snprintf(out, size, "%s%s%s%s%s%s", main, *x->root ? ", caused by " : "", x->root, *aside ? " (" : "", aside,
             *aside ? ")" : "");
}

const char *exit_message_joint(const struct node_exit *x)
{
    const bool has_outlived = x->process->end > x->said.time + SECOND;
    return has_outlived ? "; earlier it logged: " : ": ";
}

static void nodes_text(const struct exit_group *g, char *out, size_t size)
{
    const char *node[INCIDENT_GROUP];
    struct sentence names = {0};
    memcpy((void *)node, (const void *)g->node, sizeof node);
    qsort((void *)node, g->nodes, sizeof *node, text_version_order);
    sentence_list(&names, node, g->nodes < NODES_NAMED ? g->nodes : NODES_NAMED);
    if (g->nodes > NODES_NAMED)
        sentence_say(&names, ", among others,");
    sentence_text(&names, out, size);
}

void exit_loop_text(const struct exit_group *g, char *out, size_t size)
{
    char who[200], message[2 * INCIDENT_TEXT];
    nodes_text(g, who, sizeof who);
    if (*g->last->root) /* A title has no room for the exceptions that wrap it. */
        text_copy(g->last->root, message, sizeof message);
    else
        exit_message_text(g->last, message, sizeof message);
    const char *alone = g->count > 1 ? "exits again after each start" : "exited";
    snprintf(out, size, "%s %s%s%s", who, g->nodes > 1 ? "exit with the same error" : alone,
             g->nodes > 1 ? ": " : exit_message_joint(g->last), message);
}

void exit_group_text(const struct exit_groups *all, const struct exit_group *g, char *out, size_t size)
{
    char who[200], how[TEXT_MAX + 64], word[TEXT_MAX], times[TEXT_MAX + 8] = "", when[2 * REASON_WORD + 16] = "";
    char from[REASON_WORD], to[REASON_WORD];
    nodes_text(g, who, sizeof who);

    const int status = g->first->status;
    const char *verb = WIFEXITED(status) ? "exited" : g->nodes > 1 ? "were killed" : "was killed";
    if (g->first->stop_signal)
        snprintf(how, sizeof how, "with status %d while shutting down after %s", WEXITSTATUS(status),
                 text_signal(g->first->stop_signal, word, sizeof word));
    else if (WIFEXITED(status))
        snprintf(how, sizeof how, "with status %d", WEXITSTATUS(status));
    else
        snprintf(how, sizeof how, "by %s", text_signal(WTERMSIG(status), word, sizeof word));

    moment_text(all, g->first->process->end, from);
    moment_text(all, g->last->process->end, to);
    if (g->count > g->nodes)
        snprintf(times, sizeof times, " %s times", text_count(g->count, word, sizeof word));
    if (!text_is(from, to))
        snprintf(when, sizeof when, ", from %s to %s", from, to);
    else if (all->exits > 1)
        snprintf(when, sizeof when, " at %s", from);
    snprintf(out, size, "%s %s%s %s%s", who, verb, times, how, when);
}

/* ---- the file ---- */

static void size_put(const struct exit_file *f, FILE *out)
{
    char count[TEXT_MAX];
    if (f->has_size && !f->size)
        fputs(", which is empty", out);
    else if (f->has_size)
        fprintf(out, " (%s bytes)", text_count(f->size, count, sizeof count));
    fputc('.', out);
    if (!f->is_mapped && (!f->has_size || f->stop < f->size))
        fprintf(out, " Its last read ended at byte %s.", text_count(f->stop, count, sizeof count));
}

static void history_put(const struct exit_groups *all, const struct exit_file *f, FILE *out)
{
    char time[REASON_WORD];
    if (f->error && f->is_replacement)
        fprintf(out, " Its replacement failed at %s: %s.", moment_text(all, f->failed_write.time, time),
                strerror(f->error));
    else if (f->error)
        fprintf(out, " A write to this file failed at %s: %s.", moment_text(all, f->failed_write.time, time),
                strerror(f->error));
    else if (!f->is_changed)
        fputs(" No recorded process changed this file.", out);
}

void exit_file_text(const struct exit_groups *all, const struct exit_group *g, char *out, size_t size)
{
    char path[INCIDENT_TEXT + 4], time[REASON_WORD], when[REASON_WORD + 40] = "";
    const struct exit_file *f = &g->reader->file;
    const char *node = g->reader->process->node;
    if (g->readers > 1 && all->count == 1 && g->readers == g->count)
        text_copy(" before each exit", when, sizeof when);
    else if (all->exits > 1)
        snprintf(when, sizeof when, " before its exit at %s", moment_text(all, g->reader->process->end, time));

    char *text = NULL;
    size_t length;
    FILE *words = xopen_memstream(&text, &length);
    incident_path(f->path, path, sizeof path);
    if (f->is_missing) {
        fprintf(words, "The last file that %s looked for%s is %s, which did not exist.", node, when, path);
    } else {
        if (f->is_named || f->is_earlier || *f->first_error)
            fprintf(words, "%s failed after it read %s", node, path);
        else
            fprintf(words, "The last file that %s read%s is %s", node, when, path);
        size_put(f, words);
        if (*f->first_error)
            fprintf(words, " Then it logged \"%s\".", f->first_error);
        history_put(all, f, words);
    }
    fclose(words);
    text_copy(text, out, size);
    free(text);
}

void exit_entry_text(const struct exit_group *g, char *out, size_t size)
{
    char when[TEXT_MAX + 32] = "its exit", range[3 * TEXT_MAX], words[2 * sizeof g->entry.text],
                         entry[sizeof words + 64] = "";
    if (g->appliers == 1 && g->count > 1)
        text_copy("the first exit", when, sizeof when);
    else if (g->appliers > 1)
        snprintf(when, sizeof when, "%s %zu exits", g->appliers == g->count ? "all" : "at least", g->appliers);
    if (g->first_index == g->last_index)
        snprintf(range, sizeof range, "index %" PRIu64 " was", g->last_index);
    else
        snprintf(range, sizeof range, "indexes %" PRIu64 " to %" PRIu64 " were", g->first_index, g->last_index);
    if (g->entry.index)
        snprintf(entry, sizeof entry, " The entry at index %" PRIu64 " (term %" PRIu64 ") is %s.", g->entry.index,
                 g->entry.term, entry_words(g->entry.type, g->entry.text, g->entry.digest, words, sizeof words));
    snprintf(out, size, "Just before %s, %s learned that %s committed.%s", when,
             g->nodes > 1 && g->appliers > 1 ? "the node" : *g->node, range, entry);
}

/* ---- JSON ---- */

static void event_json(const struct run *run, const char *key, const struct flow_at *at, struct json_writer *j)
{
    char event[REASON_EVENT];
    conclusion_name_event(run, at->process, at->sequence, event, sizeof event);
    jw_put_text(j, key, at->process ? event : "");
}

static void file_json(const struct run *run, const struct exit_file *f, struct json_writer *j)
{
    jw_put_object(j, "file");
    jw_put_string(j, "path", f->path);
    jw_put_bool(j, "named", f->is_named);
    jw_put_bool(j, "missing", f->is_missing);
    event_json(run, "event", &f->read, j);
    if (f->has_size)
        jw_put_uint(j, "size", f->size);
    if (!f->is_mapped && !f->is_missing)
        jw_put_uint(j, "read_to", f->stop);
    event_json(run, "failed_write", &f->failed_write, j);
    jw_end(j);
}

void exit_groups_json(const struct exit_groups *all, const struct run *run, struct json_writer *j)
{
    jw_put_array(j, "exits");
    for (const struct exit_group *g = all->item; g < all->item + all->count; g++) {
        const struct node_exit *x = g->first;
        jw_object(j);
        jw_put_array(j, "nodes");
        for (size_t i = 0; i < g->nodes; i++)
            jw_string(j, g->node[i]);
        jw_end(j);
        jw_put_uint(j, "count", g->count);
        jw_put_string(j, "end", WIFEXITED(x->status) ? "exit" : "signal");
        jw_put_int(j, "status", WIFEXITED(x->status) ? WEXITSTATUS(x->status) : WTERMSIG(x->status));
        jw_put_uint(j, "from_ns", x->process->end - all->begin);
        jw_put_uint(j, "to_ns", g->last->process->end - all->begin);
        event_json(run, "event", &x->said, j);
        jw_put_text(j, "message", x->message);
        jw_put_text(j, "exception", x->exception);
        jw_put_text(j, "root_cause", x->root);
        if (g->reader)
            file_json(run, &g->reader->file, j);
        if (g->appliers) {
            jw_put_uint(j, "first_index", g->first_index);
            jw_put_uint(j, "last_index", g->last_index);
        }
        jw_end(j);
    }
    jw_end(j);
}

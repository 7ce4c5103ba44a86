/* Which file a process was busy with when it exited. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "incident/exits.h"
#include "incident/tracked_file.h"
#include "results/lines.h"
#include "trace/numbers.h"
#include "util/text.h"

#define NAME_SHORTEST 4                  /* "db" or "1" can be in a message by accident */
#define LOOKUP_RECENT MILLISECONDS(1000) /* from a failed lookup to the message about it */
#define KIND_SHORTEST 3
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* A recording lacks the number of bytes that a read asked for, so a short read does not show the size. */
static void size_note(struct tracked_file *f, const struct flow_read *r, const struct process_state *state, int call)
{
    const bool is_stated = !r->file->size && state->stated_size && state->stated_key == map_text_key(f->path);
    const uint64_t size = is_stated ? state->stated_size : r->file->size;
    f->is_mapped = call == SYS_mmap;
    f->stop = r->offset + r->length;
    f->has_size = !r->length || (size && (size >= f->stop || f->is_mapped));
    f->size = f->has_size && r->length ? size : f->stop;
}

static uint64_t stated_size(const struct trace_event *event)
{
    const size_t in_stat = 48, in_statx = 40; /* st_size of x86-64, and stx_size */
    const struct trace_bytes result = event->output[event->code == SYS_statx ? 4 : event->code == SYS_stat ? 1 : 2];
    const size_t at = event->code == SYS_statx ? in_statx : in_stat;
    uint64_t size = 0;
    if (result.data && result.length >= at + sizeof size)
        memcpy(&size, result.data + at, sizeof size);
    return size;
}

void tracked_file_see_read(struct collector *c, struct tracked_file *f, const struct flow_read *r)
{
    const struct store_process *p = collector_process(c, r->at.process);
    struct process_state *state = collector_state(c, p);
    if (f->reader != p)
        f->is_data = data_file_has_name(f->path, p->exe) && data_file_has_content(r, collector_is_server(c, f->author));
    f->reader = p;
    f->read = r->at;
    size_note(f, r, state, c->event->call);
    if (!f->is_data || f->is_log || state->last_read == f)
        return;

    tracked_file_release(state->last_read);
    state->last_read = f;
    f->references++;
}

void files_see_lookup(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    const bool has_directory = event->code == SYS_openat || event->code == SYS_newfstatat || event->code == SYS_statx;
    const bool is_lookup = has_directory || event->code == SYS_open || event->code == SYS_stat;
    if (!is_lookup || !p->status || !(collector_is_server(c, p) || collector_is_command(c, p)))
        return;

    struct process_state *state = collector_state(c, p);
    const int64_t directory = has_directory ? (int32_t)event->argument[0] : AT_FDCWD;
    char *path = flow_lookup_path(c->flow, p->number, directory, event->input[has_directory]);
    if (path && event->result == 0 && event->input[has_directory].length) {
        state->stated_key = map_text_key(path);
        state->stated_size = stated_size(event);
    }
    if (!path || event->result == 0 || !data_file_has_name(path, p->exe)) {
        free(path);
        return;
    }
    free(state->missing);
    state->missing = path;
    state->missed = flow_at(event);
}

static bool text_names_file(const char *text, const char *path)
{
    const char *name = text_base_name(path);
    return strstr(text, flow_path_local(path)) ||
           (strlen(name) >= NAME_SHORTEST && strpbrk(name, "0123456789._-") && strstr(text, name));
}

static bool exit_names_file(const struct node_exit *x, const char *path)
{
    return text_names_file(x->message, path) || text_names_file(x->exception, path) || text_names_file(x->root, path);
}

static const struct tracked_file *named_file_find(const struct collector *c, const struct node_exit *x)
{
    const struct tracked_file *found = NULL;
    for (size_t i = 0; *x->message && i < c->files.capacity; i++) {
        const struct tracked_file *f = c->files.slot[i].value;
        const bool is_read = f && f->reader && !f->is_log && !strcmp(f->reader->node, x->process->node);
        if (is_read && exit_names_file(x, f->path) && (!found || f->read.time > found->read.time))
            found = f;
    }
    return found;
}

/* A server may read all of its state before it checks any of it. */
static const struct tracked_file *damaged_file_find(const struct collector *c, const struct node_exit *x)
{
    const struct tracked_file *found = NULL;
    for (size_t i = 0; i < c->files.capacity; i++) {
        const struct tracked_file *f = c->files.slot[i].value;
        if (!f || f->reader != x->process || !f->is_data || f->is_log || !f->error || f->is_written_since)
            continue;
        const bool is_recent = f->read.time + LOOKUP_RECENT > x->said.time;
        if (is_recent && f->failed_write.time < x->process->start && (!found || f->read.time > found->read.time))
            found = f;
    }
    return found;
}

static bool has_missed_file(const struct process_state *state, const struct node_exit *x)
{
    static const char *const words[] = {"no such file", "NoSuchFile", "FileNotFound", "not exist",
                                        "n't exist",    "not found",  "missing",      NULL};
    const bool is_reported = text_mentions_any(x->message, words) || text_mentions_any(x->exception, words) ||
                             text_mentions_any(x->root, words);
    const bool is_after_reads = !state->last_read || state->last_read->read.time <= state->missed.time;
    return state->missing && is_reported && is_after_reads && state->missed.sequence < x->said.sequence &&
           state->missed.time + LOOKUP_RECENT > x->said.time;
}

static void file_describe(const struct tracked_file *f, struct exit_file *out)
{
    *out = (struct exit_file){.is_replacement = f->is_replacement,
                              .is_written_since = f->is_written_since,
                              .is_mapped = f->is_mapped,
                              .has_size = f->has_size,
                              .is_changed = f->is_changed,
                              .is_changed_by_other = f->is_changed_by_other,
                              .size = f->size,
                              .stop = f->stop,
                              .read = f->read,
                              .first_write = f->first_write,
                              .failed_write = f->failed_write,
                              .error = f->error};
    text_copy(f->path, out->path, sizeof out->path);
}

void files_describe_exit(struct collector *c, struct node_exit *x)
{
    const struct process_state *state = collector_state(c, x->process);
    const struct tracked_file *named = named_file_find(c, x);
    if (!named && has_missed_file(state, x)) {
        x->file = (struct exit_file){
            .is_missing = true, .is_named = exit_names_file(x, state->missing), .read = state->missed};
        text_copy(state->missing, x->file.path, sizeof x->file.path);
        return;
    }

    const struct tracked_file *f = named ? named : damaged_file_find(c, x);
    if (!f)
        f = state->last_read;
    if (!f || f->is_log || (!named && f->reader != x->process))
        return;
    file_describe(f, &x->file);
    x->file.is_named = named != NULL;
    x->file.is_earlier = !named && f != state->last_read;
}

/* "WAL: bad record" is about 0001.wal. */
static bool text_names_kind(const char *text, const char *path)
{
    for (const char *name = text_base_name(path); *name; name += strcspn(name, LETTERS)) {
        const size_t length = strspn(name, LETTERS);
        for (const char *word = text; length >= KIND_SHORTEST && *word; word += strcspn(word, LETTERS)) {
            if (strspn(word, LETTERS) == length && !strncasecmp(word, name, length))
                return true;
            word += strspn(word, LETTERS);
        }
        name += length;
    }
    return false;
}

/* Other threads may read their files at the same time, so a file of the kind that the error names comes first. */
void files_describe_error(struct collector *c, const struct store_process *p, const struct incident *error,
                          struct exit_file *out)
{
    const struct tracked_file *found = NULL;
    bool has_kind = false;
    *out = (struct exit_file){0};
    if (!exit_text_is_about_data(error->text))
        return;

    for (size_t i = 0; i < c->files.capacity; i++) {
        const struct tracked_file *f = c->files.slot[i].value;
        if (!f || f->reader != p || !f->is_data || f->is_log || f->read.time + LOOKUP_RECENT < error->at.time)
            continue;
        const bool is_of_kind = text_names_kind(error->text, f->path);
        if (!found || (is_of_kind == has_kind ? f->read.sequence > found->read.sequence : is_of_kind)) {
            found = f;
            has_kind = is_of_kind;
        }
    }
    if (!found)
        return;
    file_describe(found, out);
    text_copy(error->text, out->first_error, sizeof out->first_error);
    lines_clean(out->first_error);
}

/* The settings of servers: their arguments, their environment, and the small text files that they only read. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "log/complaints.h"
#include "incident/collector.h"
#include "incident/setting_pairs.h"
#include "trace/start.h"
#include "util/alloc.h"
#include "util/text.h"

#define SETTINGS_MOST 2048 /* of one process */
#define FILES_MOST 48
#define FILE_LONGEST 65536
#define VALUE_LONGEST 300

struct settings_file {
    uint64_t key; /* of its path */
    char *text;
    size_t length;
};

struct process_settings {
    struct incident_setting *item;
    size_t count;
    struct settings_file file[FILES_MOST];
    size_t files;
};

static void setting_add(struct process_settings *all, const char *separator, const char *name, size_t name_length,
                        const char *value, size_t value_length)
{
    if (all->count == SETTINGS_MOST)
        return;

    *ARRAY_ADD(all->item, all->count) = (struct incident_setting){
        xstrndup(name, name_length), xstrndup(value, MIN(value_length, VALUE_LONGEST)), separator};
}

/* ---- arguments and environment ---- */

struct arguments {
    struct process_settings *all;
    char *option; /* that may take the next word as its value */
    size_t words;
};

static void option_finish(struct arguments *a, const char *value)
{
    if (a->option)
        setting_add(a->all, " ", a->option, strlen(a->option), value, strlen(value));
    free(a->option);
    a->option = NULL;
}

static void see_argument(void *context, const char *word)
{
    struct arguments *a = context;
    const bool is_option = word[0] == '-' && word[1] && !isdigit((unsigned char)word[1]);
    const char *equals = strchr(word, '=');
    if (!a->words++)
        return;
    if (!is_option && a->option && (!equals || strchr(word, ':'))) { /* "n1=http://..." is a value too */
        option_finish(a, word);
        return;
    }

    option_finish(a, "");
    if (equals)
        setting_add(a->all, "=", word, (size_t)(equals - word), equals + 1, strlen(equals + 1));
    else if (is_option)
        a->option = xstrdup(word);
}

static void see_variable(void *context, const char *entry)
{
    const char *equals = strchr(entry, '=');
    if (equals)
        setting_add(context, "=", entry, (size_t)(equals - entry), equals + 1, strlen(equals + 1));
}

void settings_see_start(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    struct process_state *state = collector_state(c, p);
    if (p->forked || !p->exe || state->settings)
        return;

    state->settings = xcalloc(1, sizeof *state->settings);
    struct arguments arguments = {.all = state->settings};
    trace_each_word(event, "argv", see_argument, &arguments);
    option_finish(&arguments, "");
    trace_each_word(event, "env", see_variable, state->settings);
}

/* ---- files ---- */

static bool is_source_code(const char *path)
{
    static const char *const endings[] = {".py", ".go", ".rs",  ".c",    ".h",   ".js", ".rb",
                                          ".pm", ".sh", ".app", ".html", ".log", NULL};
    const char *ending = strrchr(text_base_name(path), '.');
    return ending && text_is_any(ending, endings);
}

static bool may_hold_settings(const struct flow_read *r)
{
    const char *path = flow_path_local(r->file->path);
    const bool is_installed = files_is_system(path) && strncmp(path, "/etc/", strlen("/etc/")) != 0;
    const bool is_text = r->data && r->length && !memchr(r->data, '\0', r->length);
    return r->read_only && is_text && !is_installed && !strstr(path, "/snapshots/") && !is_source_code(path);
}

void settings_see_read(struct collector *c, const struct store_process *p, const struct flow_read *r)
{
    struct process_settings *all = collector_state(c, p)->settings;
    if (!all || r->offset + r->length > FILE_LONGEST || !may_hold_settings(r))
        return;

    const uint64_t key = map_text_key(r->file->path);
    if (files_is_data(c, key))
        return;
    struct settings_file *f = all->file;
    while (f < all->file + all->files && f->key != key)
        f++;
    if (f == all->file + all->files) {
        if (r->offset || all->files == FILES_MOST)
            return;
        all->file[all->files++] = (struct settings_file){.key = key};
    }
    if (r->offset != f->length)
        return;

    f->text = xrealloc(f->text, f->length + r->length + 1);
    memcpy(f->text + f->length, r->data, r->length);
    f->length += r->length;
    f->text[f->length] = '\0';
}

static void see_pair(void *context, const struct setting_pair *pair)
{
    setting_add(context, " = ", pair->key, pair->key_length, pair->value, pair->value_length);
}

/* ---- the end ---- */

void settings_forget(struct collector *c, const struct store_process *p)
{
    struct process_state *state = collector_state(c, p);
    struct process_settings *all = state->settings;
    if (!all)
        return;

    for (size_t i = 0; i < all->files; i++) {
        free(all->file[i].text);
    }
    incident_settings_free(all->item, all->count);
    free(all);
    state->settings = NULL;
}

void incident_settings_free(struct incident_setting *item, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        free(item[i].name);
        free(item[i].value);
    }
    free(item);
}

static bool runs_program_that_listened(const struct collector *c, const struct store_process *p)
{
    for (const struct store_process *q = c->process; p->exe && q < c->process + c->processes; q++) {
        if (collector_state(c, q)->listens && q->exe && text_is(q->exe, p->exe))
            return true;
    }
    return false;
}

/* The process that has the server's settings: the one that listens, or the one that it was forked from. A script's
 * server may exit before it listens. */
static const struct store_process *configured_process(const struct collector *c, const struct life *life)
{
    const struct store_process *p = life->main;
    for (const struct store_process *q = life->first; q < c->process + c->processes; q++) {
        const struct process_state *state = collector_state(c, q);
        if (state->life == life && state->listens && (!collector_state(c, p)->listens || q->events > p->events))
            p = q;
    }
    for (const struct store_process *q = life->main; !life->listens && q < c->process + c->processes; q++) {
        if (collector_state(c, q)->life == life && runs_program_that_listened(c, q)) {
            p = q;
            break;
        }
    }
    while (p && p->forked)
        p = collector_process(c, p->parent);
    return p;
}

static void server_add(struct collector *c, const struct life *life, struct incidents *all)
{
    const struct store_process *p = configured_process(c, life);
    struct process_settings *settings = p ? collector_state(c, p)->settings : NULL;
    if (!settings)
        return;

    for (size_t i = 0; i < settings->files; i++) {
        if (settings->file[i].text && !files_is_data(c, settings->file[i].key))
            setting_pairs_each(settings->file[i].text, see_pair, settings);
    }
    *ARRAY_ADD(all->server, all->servers) = (struct incident_server){life->main,    p->exe,         life->first->start,
                                                                     life->listens, settings->item, settings->count};
    settings->item = NULL;
    settings->count = 0;
}

/* The clients of a single server are seldom recorded. A test that only connects to itself has no log. */
static bool is_lone_server(const struct collector *c, const struct life *life)
{
    if (!life->has_started || !life->listens || !collector_is_command(c, life->main))
        return false;
    bool has_log = false;
    for (size_t i = 0; i < c->complaints->count; i++)
        has_log |= c->complaints->item[i].is_log && c->complaints->item[i].source == life->first->number;
    return has_log || !life->accepts;
}

void settings_finish(struct collector *c, struct incidents *all)
{
    for (const struct life *life = c->life; life < c->life + c->lives; life++) {
        const bool is_server = life->accepts_others || !store_process_is_helper(life->main);
        if (life->has_started && is_server && life->first->start < all->end)
            server_add(c, life, all);
    }
    for (const struct life *life = c->life; !all->servers && life < c->life + c->lives; life++) {
        if (is_lone_server(c, life) && life->first->start < all->end)
            server_add(c, life, all);
    }
    for (size_t i = 0; i < c->processes; i++)
        settings_forget(c, &c->process[i]);
}

/* The settings of servers: their arguments, their environment, and the small text files that they only read. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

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
    char *name;
    char *text;
    size_t length;
};

struct process_settings {
    struct incident_setting *item;
    size_t count;
    struct settings_file file[FILES_MOST];
    size_t files;
};

static void setting_add(struct process_settings *all, enum incident_origin origin, const char *name, size_t name_length,
                        const char *value, size_t value_length)
{
    if (all->count == SETTINGS_MOST)
        return;

    struct incident_setting s = {.origin = origin, .name = xstrndup(name, name_length)};
    s.value = xstrndup(value, value_length < VALUE_LONGEST ? value_length : VALUE_LONGEST);
    s.digest = map_key(value, value_length);
    s.key = map_pair_key(origin, map_key(name, name_length));
    *ARRAY_ADD(all->item, all->count) = s;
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
        setting_add(a->all, INCIDENT_FROM_ARGUMENT, a->option, strlen(a->option), value, strlen(value));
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
        setting_add(a->all, INCIDENT_FROM_ARGUMENT, word, (size_t)(equals - word), equals + 1, strlen(equals + 1));
    else if (is_option)
        a->option = xstrdup(word);
    else
        setting_add(a->all, INCIDENT_FROM_ARGUMENT, "", 0, word, strlen(word));
}

static void see_variable(void *context, const char *entry)
{
    const char *equals = strchr(entry, '=');
    if (equals)
        setting_add(context, INCIDENT_FROM_ENVIRONMENT, entry, (size_t)(equals - entry), equals + 1,
                    strlen(equals + 1));
}

void settings_see_start(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    struct process_state *state = collector_state(c, p);
    if (p->forked || !p->exe || state->settings)
        return;

    state->settings = xcalloc(1, sizeof *state->settings);
    struct arguments arguments = {.all = state->settings};
    setting_add(state->settings, INCIDENT_FROM_PROGRAM, "", 0, p->exe, strlen(p->exe));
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

/* The C library and the runtimes read these when they first need them, so equal nodes seem to differ in them. */
static bool is_of_system(const char *path, const char *program)
{
    static const char *const files[] = {"/etc/resolv.conf",
                                        "/etc/host.conf",
                                        "/etc/hosts",
                                        "/etc/hostname",
                                        "/etc/nsswitch.conf",
                                        "/etc/gai.conf",
                                        "/etc/networks",
                                        "/etc/services",
                                        "/etc/protocols",
                                        "/etc/passwd",
                                        "/etc/group",
                                        "/etc/shadow",
                                        "/etc/timezone",
                                        "/etc/locale",
                                        "/etc/machine-id",
                                        "/etc/os-release",
                                        "/etc/lsb-release",
                                        "/etc/debian_version",
                                        "/etc/mime.types",
                                        "/etc/mtab",
                                        "/etc/fstab",
                                        "/etc/ld.so",
                                        "/etc/ssl/",
                                        "/etc/pki/",
                                        "/etc/ca-certificates",
                                        "/etc/crypto-policies/",
                                        "/etc/java-",
                                        "/etc/java/",
                                        "/etc/python",
                                        "/run/systemd/",
                                        NULL};
    static const char java[] = "/bin/java";
    const size_t home = text_ends(program, java) ? strlen(program) - strlen(java) : 0;
    const bool is_of_jdk = home && !strncmp(path, program, home) &&
                           text_starts_any(path + home, (const char *const[]){"/conf/", "/lib/", "/release", NULL});
    return is_of_jdk || text_starts_any(path, files) || text_ends(path, "/pyvenv.cfg");
}

static bool may_hold_settings(const struct flow_read *r, const char *program)
{
    const char *path = flow_path_local(r->file->path);
    const bool is_installed = files_is_system(path) && strncmp(path, "/etc/", strlen("/etc/")) != 0;
    const bool is_text = r->data && r->length && !memchr(r->data, '\0', r->length);
    const bool is_other = strstr(path, "/snapshots/") || is_of_system(path, program);
    return r->read_only && is_text && !is_installed && !is_other && !is_source_code(path);
}

void settings_see_read(struct collector *c, const struct store_process *p, const struct flow_read *r)
{
    struct process_settings *all = collector_state(c, p)->settings;
    if (!all || r->offset + r->length > FILE_LONGEST || !may_hold_settings(r, p->exe))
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
        all->file[all->files++] = (struct settings_file){.key = key, .name = xstrdup(text_base_name(r->file->path))};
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
    setting_add(context, INCIDENT_FROM_FILE, pair->key, pair->key_length, pair->value, pair->value_length);
}

/* Keys and ids count as a whole. */
static void file_parse(struct process_settings *all, const struct settings_file *f)
{
    const size_t first_line = strcspn(f->text, "\n");
    const bool is_one_word = strcspn(f->text, " :") >= first_line && first_line + 1 >= f->length &&
                             strspn(f->text + strcspn(f->text, "="), "=\n") == strlen(f->text + strcspn(f->text, "="));
    if (is_one_word || strstr(f->text, "-----BEGIN ")) {
        setting_add(all, INCIDENT_FROM_CONTENT, f->name, strlen(f->name), f->text,
                    is_one_word ? first_line : f->length);
        return;
    }

    setting_pairs_each(f->text, see_pair, all);
}

/* ---- the end ---- */

void settings_forget(struct collector *c, const struct store_process *p)
{
    struct process_state *state = collector_state(c, p);
    struct process_settings *all = state->settings;
    if (!all)
        return;

    for (size_t i = 0; i < all->files; i++) {
        free(all->file[i].name);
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

/* The same key may occur in several sections, and an option may be repeated. */
static void keys_number(struct process_settings *all)
{
    struct map seen = {0};
    for (struct incident_setting *s = all->item; s < all->item + all->count; s++) {
        while (map_get(&seen, s->key))
            s->key = map_pair_key(s->key, 1);
        map_put(&seen, s->key, s);
    }
    map_fini(&seen);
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
            file_parse(settings, &settings->file[i]);
    }
    keys_number(settings);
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

#include "explore/part.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#include "explore/builds.h"
#include "util/alloc.h"
#include "util/json.h"
#include "util/secret.h"
#include "util/text.h"
#include "util/version.h"

#define SCHEMA "drd.part/1"

/* The members of "search", and what an error message calls them. */
static const struct {
    const char *key, *words;
} settings[] = {
    {"command", "command"},
    {"shards", "number of shards"},
    {"drd", "version of DRD"},
    {"faults", "fault model"},
    {"model", "fault model"},
    {"seeds", "choice of seeds"},
    {"runs", "--runs"},
    {"seconds", "--for"},
    {"until", "--until"},
    {"until_class", "--until"},
    {"recover_within", "--recover-within"},
    {"keep_all", "--keep"},
    {"holds", "--chaos"},
};

static bool name_read(struct part *p, const char *name)
{
    p->is_finished = *name != '.';
    const char *start = p->is_finished ? name : name + 1;
    char *end;
    unsigned long index = strtoul(start, &end, 10);
    if (strncmp(end, "-of-", 4) != 0)
        return false;
    unsigned long count = strtoul(end + 4, &end, 10);
    if (!index || index > count || count > PART_SHARDS_MOST)
        return false;

    /* A second spelling, such as 03-of-8, would count a shard twice. */
    char canonical[48];
    int length = snprintf(canonical, sizeof canonical, "%lu-of-%lu", index, count);
    p->index = (unsigned)index;
    p->count = (unsigned)count;
    return !strncmp(start, canonical, (size_t)length) && start[length] == (p->is_finished ? '\0' : '.');
}

static int by_index(const void *a, const void *b)
{
    const struct part *x = a, *y = b;
    if (x->index != y->index)
        return x->index < y->index ? -1 : 1;
    return strcmp(x->path, y->path);
}

bool parts_list(struct parts *list, const char *directory, struct drd_error *e)
{
    *list = (struct parts){0};
    DIR *d = opendir(directory);
    if (!d)
        return error_set_errno(e, DRD_EXIT_FATAL, "cannot read %s", directory);

    for (const struct dirent *entry; (entry = readdir(d));) {
        struct part p = {0};
        if (!name_read(&p, entry->d_name))
            continue;
        p.path = xasprintf("%s/%s", directory, entry->d_name);
        *ARRAY_ADD(list->part, list->count) = p;
    }
    closedir(d);
    if (list->count)
        qsort(list->part, list->count, sizeof *list->part, by_index);
    return true;
}

void parts_fini(struct parts *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free(list->part[i].path);
        json_decref(list->part[i].head);
    }
    free(list->part);
    *list = (struct parts){0};
}

static void put_search(struct json_writer *j, const struct search_options *o)
{
    char model[BUILDS_DIGEST] = "";
    if (o->setting.model)
        builds_digest(o->setting.model, model);

    jw_put_object(j, "search");
    jw_put_array(j, "command");
    for (char *const *word = o->typed ? o->typed : o->setting.command; *word; word++)
        jw_string(j, *word);
    jw_end(j);
    jw_put_uint(j, "shards", o->shards);
    jw_put_string(j, "drd", version_full());
    jw_put_bool(j, "faults", o->setting.faults);
    jw_put_text(j, "model", model);
    jw_put_array(j, "seeds");
    jw_uint(j, search_first_seed(o));
    if (o->has_range)
        jw_uint(j, o->to);
    jw_end(j);
    jw_put_uint(j, "runs", o->runs);
    jw_put_uint(j, "seconds", o->seconds);
    jw_put_string(j, "until", triage_kinds[o->until].id);
    jw_put_string(j, "until_class", o->until_class);
    jw_put_uint(j, "recover_within", o->setting.recovery);
    jw_put_bool(j, "keep_all", o->keep_all);
    jw_put_string(j, "holds", o->holds);
    jw_end(j);
}

/* The head goes through our own writer, because jansson refuses words that are not UTF-8. */
json_t *part_head_create(const struct search_options *options)
{
    char *text = NULL;
    size_t size = 0;
    struct json_writer j;
    FILE *out = xopen_memstream(&text, &size);
    jw_document(&j, out, SCHEMA);
    jw_put_uint(&j, "shard", options->shard_index + 1);
    jw_put_string(&j, "model_file", options->setting.model);
    jw_put_bool(&j, "shipped_workload", options->is_shipped);
    put_search(&j, options);
    jw_put_object(&j, "builds");
    jw_end(&j);
    jw_end(&j);
    fclose(out);

    secret_hide(text, size); /* Shards compare their commands, and each job may have a token of its own. */
    json_t *head = json_loads(text, 0, NULL);
    free(text);
    if (!head)
        out_of_memory(size);
    return head;
}

void part_head_finish(json_t *head, const struct search *s)
{
    json_t *known = json_object();
    for (size_t i = 0; i < s->groups; i++)
        if (s->group[i].known)
            json_object_set_new(known, s->group[i].first.fingerprint, json_true());
    json_object_set_new(head, "known", known);
    json_object_set_new(head, "runs", json_integer((json_int_t)s->done));
    json_object_set_new(head, "seconds", json_real(s->real));
    json_object_set_new(head, "found", json_boolean(search_has_found(s)));
    json_object_set_new(head, "note", json_string(s->note));
}

bool part_head_write(const json_t *head, const char *directory, struct drd_error *e)
{
    /* Other shards read the file, and a kill must not leave half of it. */
    char *path = xasprintf("%s/part.json", directory), *draft = xasprintf("%s.new", path);
    FILE *out = secret_fopen(draft, "we");
    bool is_written = out && !json_dumpf(head, out, JSON_INDENT(1));
    is_written = out && !fclose(out) && is_written && !rename(draft, path);
    if (!is_written)
        error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", path);
    free(draft);
    free(path);
    return is_written;
}

static bool head_is_valid(const struct part *p)
{
    const char *schema = NULL, *attempt = NULL;
    json_t *command = NULL, *builds = NULL;
    json_int_t index = 0, count = 0;
    if (json_unpack(p->head, "{s:s, s:s, s:I, s:o, s:{s:o, s:I}}", "schema", &schema, "attempt", &attempt, "shard",
                    &index, "builds", &builds, "search", "command", &command, "shards", &count))
        return false;

    for (size_t i = 0; i < json_array_size(command); i++)
        if (!json_is_string(json_array_get(command, i)))
            return false;
    bool is_this_shard = index == p->index && count == p->count;
    bool has_totals = json_is_integer(json_object_get(p->head, "runs"));
    bool is_complete = json_array_size(command) && json_is_object(builds) && (has_totals || !p->is_finished);
    return !strcmp(schema, SCHEMA) && is_this_shard && is_complete;
}

bool part_read_head(struct part *p, struct drd_error *e)
{
    char *path = xasprintf("%s/part.json", p->path);
    p->head = json_load_file(path, 0, NULL);
    free(path);
    if (p->head && head_is_valid(p))
        return true;
    return error_set(e, DRD_EXIT_FATAL, "%s: part.json is missing or invalid; delete the part and run its shard again",
                     p->path);
}

const char *part_difference(const json_t *head, const json_t *other)
{
    const json_t *a = json_object_get(head, "search"), *b = json_object_get(other, "search");
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        if (!json_equal(json_object_get(a, settings[i].key), json_object_get(b, settings[i].key)))
            return settings[i].words;
    return NULL;
}

bool part_find_run(const struct part *p, const char *id, char name[NAME_MAX + 1])
{
    char *directory = xasprintf("%s/runs", p->path), ending[REFS_ID + 8];
    snprintf(ending, sizeof ending, "-%s.drd", id);
    DIR *d = opendir(directory);
    free(directory);
    if (!d)
        return false;

    *name = '\0';
    for (const struct dirent *entry; !*name && (entry = readdir(d));) {
        const char *dash = strrchr(entry->d_name, '-');
        if (dash && !strcmp(dash, ending))
            text_copy(entry->d_name, name, NAME_MAX + 1);
    }
    closedir(d);
    return *name;
}

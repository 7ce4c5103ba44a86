/* Folds the journals of finished shards into one search, as if a single drd explore had made all the runs. */
#include "explore/shard.h"

#include <stdlib.h>
#include <string.h>

#include "explore/builds.h"
#include "store/pack.h"
#include "util/alloc.h"
#include "util/json_read.h"
#include "util/search.h"
#include "util/text.h"

/* A case with a fingerprint. The first such case describes its group, so these are folded in a fixed order. */
struct finding {
    struct search_case c;
    const struct part *part;
    uint64_t position; /* in the part's journal */
};

struct fold {
    struct search *search;
    bool fills_store;
    const struct part *part; /* being read */
    uint64_t position;
    struct finding *finding;
    size_t findings;
    struct drd_error *error;
};

/* ---- which parts count ---- */

static void select_parts(struct parts *list, unsigned index)
{
    size_t count = 0;
    for (size_t i = 0; i < list->count; i++) {
        if (list->part[i].is_finished && (!index || list->part[i].index == index))
            list->part[count++] = list->part[i];
        else
            free(list->part[i].path);
    }
    list->count = count;
}

static const struct part *first_with_file(const struct parts *list, const char *file)
{
    const struct part *p = list->part;
    while (!json_object_get(json_object_get(p->head, "builds"), file))
        p++;
    return p;
}

static bool check_part(const struct parts *list, struct part *p, json_t *all_builds, struct drd_error *e)
{
    if (!part_read_head(p, e))
        return false;
    const char *difference = part_difference(list->part[0].head, p->head);
    if (difference)
        return error_set(e, DRD_EXIT_FATAL, "cannot merge %s with %s: it is from a search with a different %s", p->path,
                         list->part[0].path, difference);

    json_t *builds = json_object_get(p->head, "builds");
    const char *file = builds_conflict(builds, all_builds);
    if (file)
        return error_set(e, DRD_EXIT_FATAL, "cannot merge %s with %s: it ran a different build of %s", p->path,
                         first_with_file(list, file)->path, file);
    json_object_update(all_builds, builds);
    return true;
}

static bool open_parts(struct merged *m, const char *directory, unsigned index, struct drd_error *e)
{
    if (!parts_list(&m->parts, directory, e))
        return false;
    select_parts(&m->parts, index);
    if (!m->parts.count)
        return error_set(e, DRD_EXIT_CANNOT, "%s: no shard has finished", directory);

    json_t *all_builds = json_object();
    bool is_good = true;
    for (size_t i = 0; is_good && i < m->parts.count; i++)
        is_good = check_part(&m->parts, &m->parts.part[i], all_builds, e);
    json_decref(all_builds);
    m->shards = m->parts.part[0].count;
    return is_good;
}

static void find_missing(struct merged *m)
{
    size_t next = 0;
    for (unsigned index = 1; index <= m->shards; index++) {
        if (next < m->parts.count && m->parts.part[next].index == index)
            next++;
        else
            *ARRAY_ADD(m->missing, m->missing_count) = index;
    }
}

/* Restores the options that the result depends on. */
static void restore_options(struct merged *m, const struct known *known)
{
    const json_t *head = m->parts.part[0].head, *search = json_object_get(head, "search");
    const json_t *command = json_object_get(search, "command");
    m->command = xcalloc(json_array_size(command) + 1, sizeof *m->command);
    for (size_t i = 0; i < json_array_size(command); i++)
        m->command[i] = xstrdup(json_string_value(json_array_get(command, i)));

    m->search.options = (struct search_options){
        .setting = {.command = m->command,
                    .model = json_string_value(json_object_get(head, "model_file")),
                    .faults = jr_bool(search, "faults"),
                    .recovery = jr_uint(search, "recover_within")},
        .is_shipped = jr_bool(head, "shipped_workload"),
        .keep_all = jr_bool(search, "keep_all"),
        .known = known,
    };
}

/* ---- kept runs ---- */

static bool copy_run(const struct part *p, const char *id, struct refs_entry *run, struct drd_error *e)
{
    char name[NAME_MAX + 1];
    if (!part_find_run(p, id, name))
        return error_set(e, DRD_EXIT_FATAL, "%s: run %s is missing; delete the part and run its shard again", p->path,
                         id);
    bool was_merged_before;
    if (!refs_adopt(name, run, &was_merged_before, e))
        return false;
    if (was_merged_before)
        return true;

    char *path = xasprintf("%s/runs/%s", p->path, name);
    struct store *pack = store_open(path, STORE_READ, e);
    uint64_t bytes;
    bool is_copied = pack && pack_unpack(pack, run->path, &bytes, e);
    store_close(pack);
    free(path);
    return is_copied;
}

static bool fill_store(const struct search *s, const struct part *p, struct search_case *c, struct drd_error *e)
{
    struct refs_entry run = {0};
    if (*c->run && search_wants_run(s, c) && !copy_run(p, c->run, &run, e))
        return false;
    memcpy(c->run, run.id, sizeof c->run);
    return search_save_plan(s, c, e) && (!*run.id || search_tag_run(s, c, run.path, e));
}

/* ---- the fold ---- */

static bool take(struct fold *f, const struct part *p, struct search_case *c)
{
    if (f->fills_store && !fill_store(f->search, p, c, f->error))
        return false;
    search_take_recorded(f->search, c);
    return true;
}

static bool read_case(void *context, struct search_case *c)
{
    struct fold *f = context;
    f->position++;
    if (!*c->fingerprint)
        return take(f, f->part, c);

    *ARRAY_ADD(f->finding, f->findings) = (struct finding){*c, f->part, f->position};
    *c = (struct search_case){0};
    return true;
}

static bool read_part(struct fold *f, const struct part *p)
{
    off_t offset = 0;
    f->part = p;
    f->position = 0;
    if (!journal_read(p->path, &offset, read_case, f))
        return false;
    if ((json_int_t)f->position != json_integer_value(json_object_get(p->head, "runs")))
        return error_set(f->error, DRD_EXIT_FATAL,
                         "%s: the journal is damaged; delete the part and run its shard again", p->path);

    struct search *s = f->search;
    const double seconds = json_number_value(json_object_get(p->head, "seconds"));
    const char *note = json_string_value(json_object_get(p->head, "note"));
    if (seconds > s->real)
        s->real = seconds;
    if (note && *note)
        text_copy(note, s->note, sizeof s->note);
    return true;
}

/* Shards take the seeds in turns, so this is the order of the seeds if each shard ran one job. */
static int by_turn(const void *a, const void *b)
{
    const struct finding *x = a, *y = b;
    if (x->position != y->position)
        return x->position < y->position ? -1 : 1;
    return NUMBER_ORDER(x->part->index, y->part->index);
}

static void restore_known(struct merged *m)
{
    for (size_t i = 0; i < m->search.groups; i++) {
        struct search_group *g = &m->search.group[i];
        for (size_t k = 0; k < m->parts.count && !g->known; k++)
            g->known = json_object_get(json_object_get(m->parts.part[k].head, "known"), g->first.fingerprint) != NULL;
    }
}

static bool fold_parts(struct merged *m, bool fills_store, struct drd_error *e)
{
    struct fold f = {.search = &m->search, .fills_store = fills_store, .error = e};
    bool is_good = true;
    for (size_t i = 0; is_good && i < m->parts.count; i++)
        is_good = read_part(&f, &m->parts.part[i]);

    if (f.findings)
        qsort(f.finding, f.findings, sizeof *f.finding, by_turn);
    for (size_t i = 0; i < f.findings; i++) {
        is_good = is_good && take(&f, f.finding[i].part, &f.finding[i].c);
        search_case_fini(&f.finding[i].c);
    }
    free(f.finding);

    if (!m->search.options.known)
        restore_known(m);
    return is_good;
}

bool merged_read_all(struct merged *m, const char *directory, const struct known *known, struct drd_error *e)
{
    *m = (struct merged){0};
    if (!open_parts(m, directory, 0, e))
        return false;
    find_missing(m);
    restore_options(m, known);
    return search_make_directory(&m->search, e) && fold_parts(m, true, e);
}

bool merged_read_one(struct merged *m, const char *directory, unsigned index, const struct known *known,
                     struct drd_error *e)
{
    *m = (struct merged){0};
    if (!open_parts(m, directory, index, e))
        return false;
    restore_options(m, known);
    text_copy(m->parts.part[0].path, m->search.directory, sizeof m->search.directory);
    if (!fold_parts(m, false, e))
        return false;

    for (size_t i = 0; i < m->search.groups; i++)
        *m->search.group[i].tag = '\0'; /* Only runs in the store have tags. */
    return true;
}

void merged_fini(struct merged *m)
{
    search_close(&m->search);
    parts_fini(&m->parts);
    for (char **word = m->command; word && *word; word++)
        free(*word);
    free(m->command);
    free(m->missing);
    *m = (struct merged){0};
}

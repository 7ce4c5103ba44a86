/* A restarted shard continues from the runs that an earlier attempt finished. That attempt may still be running, so its
 * files are only read. */
#include "explore/shard.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "explore/builds.h"
#include "store/store.h"
#include "util/alloc.h"

struct resumption {
    struct search *search;
    const struct part *attempt;
    struct drd_error *error;
};

static off_t journal_size(const struct part *p)
{
    struct stat file;
    char *path = xasprintf("%s/journal", p->path);
    const off_t size = stat(path, &file) ? 0 : file.st_size;
    free(path);
    return size;
}

static bool is_same_search(struct part *p, const json_t *head)
{
    if (!part_read_head(p, NULL) || part_difference(head, p->head))
        return false;

    json_t *builds = json_object_get(p->head, "builds"), *here = json_object();
    builds_add_same_files(here, builds);
    const bool is_same_build = json_equal(builds, here);
    json_decref(here);
    return is_same_build;
}

static const struct part *longest_attempt(const struct parts *list, unsigned index, const json_t *head)
{
    const struct part *best = NULL;
    off_t longest = 0;
    for (size_t i = 0; i < list->count; i++) {
        struct part *p = &list->part[i];
        const off_t size = p->index == index && !p->is_finished ? journal_size(p) : 0;
        if (size > longest && is_same_search(p, head)) {
            best = p;
            longest = size;
        }
    }
    return best;
}

/* The run must open, because a power failure can leave a journal line and lose the run. */
static bool link_run(const struct resumption *r, const char *id)
{
    char name[NAME_MAX + 1];
    if (!part_find_run(r->attempt, id, name))
        return false;

    char *from = xasprintf("%s/runs/%s", r->attempt->path, name);
    char *directory = xasprintf("%s/runs", r->search->directory), *to = xasprintf("%s/%s", directory, name);
    struct store *run = store_open(from, STORE_READ, NULL);
    const bool is_readable = run != NULL;
    store_close(run);
    mkdir(directory, 0777);
    const bool is_linked = is_readable && !link(from, to);
    free(to);
    free(directory);
    free(from);
    return is_linked;
}

static bool adopt_case(void *context, struct search_case *c)
{
    const struct resumption *r = context;
    struct search *s = r->search;
    /* A run that could not be checked may have been killed with its shard. */
    if (c->kind == TRIAGE_BROKEN)
        return true;
    if (*c->run && !link_run(r, c->run))
        return false;

    c->number = s->done + 1;
    if (!search_save_plan(s, c, r->error))
        return false;
    if (!journal_write(s, c))
        return error_set_errno(r->error, DRD_EXIT_CANNOT, "cannot write %s", s->journal_path);
    search_take_recorded(s, c);
    return true;
}

bool shard_resume(struct search *s, const char *directory, json_t *head, struct drd_error *e)
{
    struct parts list;
    parts_list(&list, directory, NULL);
    struct resumption r = {s, longest_attempt(&list, s->options.shard_index + 1, head), e};
    if (r.attempt) {
        off_t offset = 0;
        json_object_update(json_object_get(head, "builds"), json_object_get(r.attempt->head, "builds"));
        if (part_head_write(head, s->directory, e))
            journal_read(r.attempt->path, &offset, adopt_case, &r);
    }
    parts_fini(&list);
    return !e->exit_code;
}

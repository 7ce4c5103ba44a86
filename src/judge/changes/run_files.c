#include "changes/run_files.h"

#include <assert.h>
#include <stdlib.h>

#include "source/files.h"
#include "store/commit.h"
#include "store/source_digests.h"
#include "util/text.h"

struct run_files run_files_make(struct repository *r, struct store *s, enum commit_side side)
{
    struct run_files run = {.repository = r, .store = s, .side = side};
    source_directory(s, 1, run.directory);
    return run;
}

/* A run has the commit of the checkout in which it began. Another project may have a file of the same name. */
static bool is_in_own_checkout(const struct run_files *run, const char *name, const struct tracked_file *f)
{
    assert(text_ends_path(name, f->path));
    const size_t top = strlen(name) - strlen(f->path);
    return top && !strncmp(run->directory, name, top - 1) && strchr("/", run->directory[top - 1]);
}

struct edit_search {
    const struct run_files *run;
    void (*visit)(void *context, struct tracked_file *f);
    void *context;
};

/* A CI system builds what it has checked out, whatever dates its cache gives to the files. */
static void digest_check(void *context, const char *name)
{
    const struct edit_search *search = context;
    const struct run_files *run = search->run;
    struct tracked_file *f = repository_find(run->repository, name);
    if (!f || !source_is_native(name) || (*name == '/' && !is_in_own_checkout(run, name, f)))
        return;
    if (run->side == COMMIT_GOOD && f->old_path && !text_is(f->old_path, f->path))
        return; /* The run had another file of this name. */

    char *text = repository_text(run->repository, f, run->side);
    const enum digest_match match = text ? source_digest_match(run->store, name, text) : DIGEST_NONE;
    if (match == DIGEST_DIFFERS || (match == DIGEST_UNBUILT && f->old_path && commit_is_head(run->store)))
        search->visit(search->context, f);
    free(text);
}

void run_files_visit_edited(const struct run_files *run, void (*visit)(void *context, struct tracked_file *f),
                            void *context)
{
    source_digests_visit(run->store, digest_check, &(struct edit_search){run, visit, context});
}

bool run_files_has_object(const struct run_files *run, const char *object)
{
    return text_is_below(object, run->directory) || text_is_below(object, run->repository->top);
}

/* With -trimpath, Go names a file by its module, which may be in any folder of the repository. */
static struct tracked_file *trimmed_find(const struct run_files *run, const char *name)
{
    char path[PATH_MAX];
    return source_at_home(run->directory, name, path) ? repository_find(run->repository, path) : NULL;
}

struct tracked_file *run_files_find_changed(const struct run_files *run, const char *object, const char *name)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "/%s", name);
    text_path_normalize(path);
    struct tracked_file *f = repository_find(run->repository, path);
    const bool is_own = f && *name == '/' && is_in_own_checkout(run, path, f);
    if (!f && *name != '/')
        f = trimmed_find(run, name);
    if (!f || !f->old_path || f->is_edited || !repository_hunks_read(run->repository, f))
        return NULL;
    if (is_own)
        return f;

    /* A run has no digests for a program that was built in a container. */
    const enum digest_match match = source_digest_match(run->store, name, f->text);
    return match >= DIGEST_SAME || (match == DIGEST_NONE && run_files_has_object(run, object)) ? f : NULL;
}

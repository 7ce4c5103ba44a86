/* The programs, libraries and loaders that the recordings carry. */
#include <stdlib.h>
#include <string.h>

#include "merge/state.h"
#include "store/carried.h"
#include "store/file_cache.h"
#include "store/objects.h"
#include "store/pack.h"
#include "util/alloc.h"
#include "util/text.h"

struct file_list {
    struct pack_file *file; /* in order of path */
    size_t count;
};

/* A replay takes these from the stream and from table `carried`, so hosts may differ in them. */
static bool is_replaceable(const char *path)
{
    return !strcmp(path, "/etc/ld.so.cache") || !strcmp(text_base_name(path), "drd_loader");
}

static char *path_in_tree(uint32_t tree, const char *path)
{
    return tree ? xasprintf(HOST_TREE "%s", tree, path) : xstrdup(path);
}

static int by_path(const void *path, const void *file)
{
    return strcmp(path, ((const struct pack_file *)file)->path);
}

static bool tree_conflicts(const struct file_list *merged, uint32_t tree, const struct file_list *own)
{
    bool conflicts = false;
    for (size_t i = 0; i < own->count && merged->count && !conflicts; i++) {
        char *path = path_in_tree(tree, own->file[i].path);
        const struct pack_file *there = bsearch(path, merged->file, merged->count, sizeof *merged->file, by_path);
        conflicts =
            there && !is_replaceable(own->file[i].path) && memcmp(there->digest, own->file[i].digest, SHA256_SIZE) != 0;
        free(path);
    }
    return conflicts;
}

/* During a rolling upgrade, hosts have different builds at one path. A host joins the first tree that it agrees with.
 */
static bool packed_add(struct recording *r, struct store *in, struct store *out, struct drd_error *e)
{
    struct file_list own = {0}, merged = {0};
    bool ok = pack_files(in, &own.file, &own.count, e) && pack_files(out, &merged.file, &merged.count, e);
    if (ok && own.count && !merged.count)
        ok = pack_tables(out, e);
    while (ok && tree_conflicts(&merged, r->host.tree, &own))
        r->host.tree++;

    for (size_t i = 0; ok && i < own.count; i++) {
        char *path = path_in_tree(r->host.tree, own.file[i].path);
        ok = pack_add_from(out, path, in, &own.file[i], e);
        free(path);
    }
    pack_files_free(own.file, own.count);
    pack_files_free(merged.file, merged.count);
    return ok;
}

struct joining {
    const struct merge *merge;
    const struct recording *recording;
};

/* A file that has neither a build-id nor a stamp has one digest in a run. */
static void digest_differs(void *context, const char *path)
{
    const struct joining *j = context;
    if (!j->recording->host.tree && !is_replaceable(path))
        merge_warn(j->merge,
                   "%s ran a different build of %s than an earlier run; to replay both, merge their packs (drd pack)",
                   j->recording->input->path, path);
}

bool merged_files_add(struct merge *m, struct recording *r, struct store *in, struct store *out, struct drd_error *e)
{
    /* The run of a store directory has its loader outside the file. A copy of that file is still worth merging. */
    struct drd_error lost = {0};
    if (!carried_add_from(out, in, "drd_loader", r->loader, &lost))
        merge_warn(m, "%s; replay needs the same build of DRD", lost.message);
    return packed_add(r, in, out, e) && file_cache_notes_copy(in, out, digest_differs, &(struct joining){m, r}, e);
}

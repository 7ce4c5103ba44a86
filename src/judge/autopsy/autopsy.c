#include "autopsy/check.h"

#include <errno.h>
#include <stdlib.h>

#include "util/alloc.h"

#define READINGS_MAX 3

static uint64_t running_nodes(const struct autopsy *a)
{
    uint64_t set = 0;
    for (size_t i = 0; i < a->disks; i++)
        set |= a->disk[i].is_running ? NODE(i) : 0;
    return set;
}

static bool examine(struct autopsy *a, struct progress *bar, struct drd_error *e)
{
    struct disk_progress progress = {.bar = bar};
    for (size_t i = 0; i < a->disks; i++) {
        listing_fill(&a->disk[i].listing);
        progress.total += a->disk[i].listing.bytes;
    }
    a->unread = 0;
    for (size_t i = 0; i < a->disks; i++) {
        disk_read(&a->disk[i], &progress);
        a->unread |= a->disk[i].listing.is_unread ? NODE(i) : 0;
    }
    /* The files of all other nodes are now known to be of one moment. */
    for (size_t i = 0; i < a->disks; i++)
        a->disk[i].is_running = listing_has_changed(&a->disk[i].listing);

    a->explained = 0;
    a->has_no_leader = false;
    logs_compare(a);
    check_identity(a);
    check_files(a);
    if (a->peers) {
        check_logs(a);
        check_databases(a);
        check_stored_members(a);
        check_history(a);
        check_members(a);
    }

    for (size_t i = 0; i < a->disks; i++) {
        errno = a->disk[i].entries.error ? a->disk[i].entries.error : a->disk[i].changes.error;
        if (errno)
            return error_set_errno(e, DRD_EXIT_FATAL, "cannot use a temporary file (TMPDIR chooses its directory)");
    }
    return true;
}

/* A running node changes its files between two reads, which can look like damage. */
static bool is_doubtful(const struct autopsy *a, const struct finding *f)
{
    const bool depends_on_itself = running_nodes(a) & NODE(f->node);
    const bool compares_contents =
        f->kind == FINDING_DIVERGED || f->kind == FINDING_DATABASES || f->kind == FINDING_MEMBERS;
    return finding_kinds[f->kind].is_problem &&
           (depends_on_itself || (compares_contents && running_nodes(a) & f->others));
}

static bool has_doubts(const struct autopsy *a)
{
    for (size_t i = 0; i < a->findings; i++) {
        if (is_doubtful(a, &a->finding[i]))
            return true;
    }
    return false;
}

static bool is_repeated(const struct finding *f, const struct finding *earlier, size_t count)
{
    for (const struct finding *old = earlier; old && old < earlier + count; old++) {
        const bool is_same_place = old->offset == f->offset && old->first == f->first && old->revision == f->revision;
        if (old->kind == f->kind && old->node == f->node && is_same_place)
            return true;
    }
    return false;
}

/* Reads everything again, and keeps a doubtful finding only if it is at the same place as before. */
static bool confirm(struct autopsy *a, struct progress *bar, struct drd_error *e)
{
    struct finding *earlier = a->finding;
    const size_t count = a->findings;
    a->finding = NULL;
    a->findings = 0;
    const bool is_read = examine(a, bar, e);

    size_t kept = 0;
    for (size_t i = 0; i < a->findings; i++) {
        if (!is_doubtful(a, &a->finding[i]) || is_repeated(&a->finding[i], earlier, count))
            a->finding[kept++] = a->finding[i];
    }
    a->findings = kept;
    free(earlier);
    return is_read;
}

struct autopsy *autopsy_create(const struct autopsy_input *inputs, size_t count, struct progress *progress,
                               struct drd_error *e)
{
    struct autopsy *a = xcalloc(1, sizeof *a);
    a->disk = xcalloc(count, sizeof *a->disk);
    a->pair = xcalloc(count * count, sizeof *a->pair);
    bool good = true;
    for (; good && a->disks < count; a->disks++) {
        a->disk[a->disks].name = inputs[a->disks].name;
        good = listing_find(&a->disk[a->disks].listing, inputs[a->disks].path, e);
        a->disk[a->disks].home = a->disk[a->disks].listing.is_directory ? a->disk[a->disks].listing.root : NULL;
    }

    good = good && examine(a, progress, e);
    for (int readings = 1; good && readings < READINGS_MAX && has_doubts(a); readings++)
        good = confirm(a, progress, e);
    if (!good) {
        autopsy_destroy(a);
        return NULL;
    }

    const uint64_t running = running_nodes(a);
    if (running)
        finding_add(a, (struct finding){.kind = FINDING_RUNNING, .node = (size_t)__builtin_ctzll(running)},
                    "%s %s running. Stop the cluster for a complete comparison.", say_nodes(a, running),
                    say_verb(running, "is", "are"));
    return a;
}

bool autopsy_is_readable(const struct autopsy *a)
{
    EACH_NODE (i, a->unread) {
        if (a->disk[i].listing.is_unreadable)
            return false;
    }
    return true;
}

void autopsy_destroy(struct autopsy *a)
{
    if (!a)
        return;
    for (size_t i = 0; i < a->disks; i++)
        disk_fini(&a->disk[i]);
    for (size_t i = 0; i < a->word_count; i++)
        free(a->words[i]);
    free(a->words);
    free(a->finding);
    free(a->pair);
    free(a->disk);
    free(a);
}

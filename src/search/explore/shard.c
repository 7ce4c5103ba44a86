/* One shard: it searches in a directory of its own, learns from the other shards, and publishes its part. */
#include "explore/shard.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "explore/builds.h"
#include "protocol/protocol.h"
#include "util/alloc.h"
#include "util/json_read.h"
#include "util/monotonic.h"
#include "util/temporary.h"
#include "util/text.h"

#define POLL_SECONDS 10 /* between two looks at the other shards; each look opens two files per shard */
#define OPEN_DIRECTORIES 8

struct shard {
    struct search *search;
    const char *directory;
    unsigned index;
    char *part, *attempt; /* paths */
    json_t *head;
    json_t *offsets; /* by attempt: how much of its journal was read */
    double next_poll;
    bool is_found_elsewhere; /* a finished shard has met --until */
    uint64_t (*pack)(const char *run);
};

static bool is_published(const struct shard *shard)
{
    return !access(shard->part, F_OK);
}

/* ---- the other shards ---- */

static bool learn_case(void *context, struct search_case *c)
{
    search_learn_foreign(context, c);
    return true;
}

static void learn_from(struct shard *shard, const struct part *p)
{
    const char *attempt = json_string_value(json_object_get(p->head, "attempt"));
    off_t offset = (off_t)json_integer_value(json_object_get(shard->offsets, attempt));
    journal_read(p->path, &offset, learn_case, shard->search);
    json_object_set_new(shard->offsets, attempt, json_integer(offset));
}

static void look_at_others(struct shard *shard)
{
    struct parts list;
    parts_list(&list, shard->directory, NULL);
    for (size_t i = 0; i < list.count; i++) {
        struct part *p = &list.part[i];
        if (p->index == shard->index || !part_read_head(p, NULL) || part_difference(shard->head, p->head))
            continue;
        if (p->is_finished && jr_bool(p->head, "found"))
            shard->is_found_elsewhere = true;
        if (!shard->search->options.has_range)
            learn_from(shard, p);
    }
    parts_fini(&list);
}

static bool is_needless(void *context)
{
    struct shard *shard = context;
    if (monotonic_seconds() < shard->next_poll)
        return false;

    look_at_others(shard);
    shard->next_poll = monotonic_seconds() + POLL_SECONDS;
    return shard->is_found_elsewhere || is_published(shard);
}

static bool check_part(const struct shard *shard, struct part *p, json_t *builds_here, struct drd_error *e)
{
    if (!part_read_head(p, e))
        return false;
    const char *difference = part_difference(shard->head, p->head);
    if (difference)
        return error_set(e, DRD_EXIT_FATAL, "%s is from a search with a different %s; choose a new directory", p->path,
                         difference);

    json_t *builds = json_object_get(p->head, "builds");
    builds_add_same_files(builds_here, builds);
    const char *file = builds_conflict(builds, builds_here);
    if (file)
        return error_set(e, DRD_EXIT_FATAL, "%s ran a different build of %s; choose a new directory", p->path, file);
    return true;
}

/* A part of an earlier search must not pass for this shard's result, and would make the merge fail hours later. */
static bool check_directory(const struct shard *shard, struct drd_error *e)
{
    struct parts list;
    json_t *builds_here = json_object();
    bool is_good = parts_list(&list, shard->directory, e);
    for (size_t i = 0; is_good && i < list.count; i++)
        is_good = !list.part[i].is_finished || check_part(shard, &list.part[i], builds_here, e);
    json_decref(builds_here);
    parts_fini(&list);
    return is_good;
}

/* ---- this shard's runs ---- */

/* The head names every build before the journal has a run of it, so that a later attempt can check them. */
static bool note_run(void *context, const char *path, struct drd_error *e)
{
    struct shard *shard = context;
    uint64_t number = shard->search->done + 1;
    bool is_power_of_two = !(number & (number - 1)); /* Runs seldom differ in their libraries. */
    json_t *builds = json_object_get(shard->head, "builds");
    const size_t before = json_object_size(builds);
    builds_add_run(builds, path, is_power_of_two);
    return json_object_size(builds) == before || part_head_write(shard->head, shard->attempt, e);
}

static bool keep_run(void *context, const char *path, struct search_case *c, struct drd_error *e)
{
    const struct shard *shard = context;
    struct refs_entry run;
    if (!refs_new_in(shard->attempt, &run, e))
        return false;
    if (rename(path, run.path))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot keep a run as %s", run.path);

    if (!c->has_error)
        protocol_index_kept(run.path);
    shard->pack(run.path);
    memcpy(c->run, run.id, sizeof c->run);
    return true;
}

/* ---- publishing ---- */

static int sync_entry(const char *path, const struct stat *file, int type, struct FTW *where)
{
    (void)file;
    (void)type;
    (void)where;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -1;
    bool is_synced = !fsync(fd) || errno == EINVAL; /* Some file systems cannot sync a directory. */
    close(fd);
    return is_synced ? 0 : -1;
}

/* Once the part is there, no attempt of this shard can count. One that still runs will report the part. */
static void remove_attempts(const struct shard *shard)
{
    struct parts list;
    parts_list(&list, shard->directory, NULL);
    for (size_t i = 0; i < list.count; i++)
        if (!list.part[i].is_finished && list.part[i].index == shard->index)
            temporary_tree_remove(list.part[i].path);
    parts_fini(&list);
}

static bool check_builds_unchanged(const struct shard *shard, struct drd_error *e)
{
    json_t *before = json_object_get(shard->head, "builds"), *now = json_object();
    builds_add_same_files(now, before);
    const char *file = builds_conflict(before, now);
    json_decref(now);
    return !file || error_set(e, DRD_EXIT_CANNOT, "%s changed while the shard ran; run the shard again", file);
}

static bool publish(const struct shard *shard, struct drd_error *e)
{
    if (*shard->search->options.stop)
        return error_set(e, DRD_EXIT_CANNOT, "shard %u was stopped and left no part; run it again", shard->index);

    part_head_finish(shard->head, shard->search);
    if (!check_builds_unchanged(shard, e) || !part_head_write(shard->head, shard->attempt, e))
        return false;
    if (nftw(shard->attempt, sync_entry, OPEN_DIRECTORIES, FTW_DEPTH | FTW_PHYS) || rename(shard->attempt, shard->part))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", shard->part);
    return true;
}

static bool run_attempt(struct shard *shard, const struct search_options *options, struct drd_error *e)
{
    if (!mkdtemp(shard->attempt))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot write to %s", shard->directory);

    const struct search_share share = {
        .directory = shard->attempt, .context = shard, .note = note_run, .keep = keep_run, .is_needless = is_needless};
    struct search_options own = *options;
    own.share = &share;
    json_object_set_new(shard->head, "attempt", json_string(text_base_name(shard->attempt)));
    builds_add_command(json_object_get(shard->head, "builds"), options->setting.command);

    bool is_done = part_head_write(shard->head, shard->attempt, e) && search_open(shard->search, &own, e) &&
                   shard_resume(shard->search, shard->directory, shard->head, e) && search_run(shard->search, e) &&
                   publish(shard, e);
    search_close(shard->search);
    if (is_done)
        return true;
    if (*options->stop && !is_published(shard))
        return false; /* The next attempt continues from this one. */

    /* Another attempt of this shard may have won. Also, NFS can report an error for a rename that it has done. */
    temporary_tree_remove(shard->attempt);
    if (!is_published(shard))
        return false;
    *e = (struct drd_error){0};
    return check_directory(shard, e);
}

bool shard_run(struct search *s, const struct search_options *options, const char *directory,
               uint64_t (*pack)(const char *run), struct drd_error *e)
{
    if (mkdir(directory, 0777) && errno != EEXIST)
        return error_set_errno(e, DRD_EXIT_FATAL, "cannot create %s", directory);

    const unsigned index = options->shard_index + 1;
    struct shard shard = {
        .search = s,
        .directory = directory,
        .index = index,
        .part = xasprintf("%s/%u-of-%u", directory, index, options->shards),
        .attempt = xasprintf("%s/.%u-of-%u.XXXXXX", directory, index, options->shards),
        .head = part_head_create(options),
        .offsets = json_object(),
        .pack = pack,
    };
    const bool was_published = is_published(&shard);
    const bool is_done = check_directory(&shard, e) && (was_published || run_attempt(&shard, options, e));
    if (is_done)
        remove_attempts(&shard);

    json_decref(shard.offsets);
    json_decref(shard.head);
    free(shard.attempt);
    free(shard.part);
    return is_done;
}

#include "guess/build_guess.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "probe/file.h"
#include "replay/mapped.h"
#include "store/file_cache.h"
#include "store/own_probes.h"
#include "store/result_cache.h"
#include "trace/slow.h"
#include "util/text.h"

#define QUESTION "guess"

struct files {
    struct store *store;
    struct map seen; /* by a hash of the build-id, or of the file's digest */
    uint64_t sum;    /* of those keys, since the order of processes varies */
    bool has_unknown;
};

static void file_see(void *files, const char *path, uint64_t base, const struct build_id *id)
{
    struct files *f = files;
    char digest[FILE_CACHE_KEY] = "";
    (void)base;
    if (*path != '/')
        return;
    f->has_unknown |= !id->length && !file_cache_noted(f->store, path, id->stamp, digest);

    const uint64_t key = id->length ? build_id_key(id) : map_text_key(digest);
    f->sum += map_get(&f->seen, key) ? 0 : key;
    map_put(&f->seen, key, f);
}

/* Only the first piece of a library has its base and its id. */
static void piece_see(void *files, const char *path, uint64_t base, const struct build_id *id)
{
    if (base)
        file_see(files, path, base, id);
}

/* Arguments and variables may choose another test, whose nodes need other places. DRD's variables change with each run.
 */
static uint64_t command_key(struct store *s, const struct store_process *first)
{
    struct stream *stream = stream_open(s, first->number, NULL);
    struct trace_event start;
    struct manifest m;
    uint64_t key = 0;
    if (stream && stream_next(stream, &start, NULL) > 0 && manifest_parse(&m, start.raw.data, start.raw.length, NULL)) {
        for (char **word = m.argv; *word; word++)
            key = map_pair_key(key, map_text_key(*word));
        for (char **variable = m.env; *variable; variable++)
            key += text_starts(*variable, "DRD_") ? 0 : map_text_key(*variable);
        manifest_fini(&m);
    }
    stream_close(stream);
    return key;
}

uint64_t build_guess_key(const struct probe_request *r)
{
    struct files f = {.store = r->store};
    const struct store_process *first = store_process_find(r->process, r->processes, 1);
    if (!first || slow_is_chosen(getenv(SLOW_VARIABLE), "guess"))
        return 0;
    for (const struct store_process *p = first; p < r->process + r->processes; p++)
        mapped_of_process(r->store, p, file_see, piece_see, &f);
    map_fini(&f.seen);

    const uint64_t command = command_key(r->store, first);
    const uint64_t part[] = {f.sum, command, r->is_implicit};
    return f.has_unknown || !command ? 0 : map_key(part, sizeof part);
}

static struct result_key cache_key(uint64_t key, char directory[PATH_MAX])
{
    return (struct result_key){key && file_cache_path("/guesses", false, directory) ? directory : NULL, {key}};
}

char *build_guess_load(uint64_t key)
{
    char directory[PATH_MAX];
    struct buffer text;
    const struct result_key cached = cache_key(key, directory);
    return result_cache_get(&cached, QUESTION, &text) ? (char *)text.data : NULL;
}

/* Only a guess for Go looks for applies. */
static bool has_all_fields(const struct probe_file *f)
{
    static const enum probe_word fields[] = {WORD_vote, WORD_candidate, WORD_leader, WORD_log, WORD_commit};
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        if (!block_find(&f->node, fields[i]))
            return false;
    }
    return !f->note && (!probe_file_is_for_go(f) || probe_file_has(f, WORD_delivers));
}

void build_guess_store(uint64_t key, struct basis basis, const char *text)
{
    char directory[PATH_MAX];
    const struct result_key cached = cache_key(key, directory);
    struct probe_file *f = key ? probe_file_parse(OWN_PROBES_GUESS, text, NULL) : NULL;
    if (f && has_all_fields(f))
        result_cache_put(&cached, QUESTION, basis, text, strlen(text));
    probe_file_free(f);
}

#include "cache/why_last.h"

#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/file_cache.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/json_read.h"
#include "util/secret.h"

#define ANSWER_FILES 256 /* Runs share them, so the cache does not grow. */

static bool directory_make(char out[PATH_MAX])
{
    if (!file_cache_path(WHY_CACHE, false, out))
        return false;
    file_parents_make(out);
    mkdir(out, S_IRWXU);
    return !access(out, W_OK);
}

/* Other commands write to a run's file, so its time and size do not identify it. */
static uint64_t run_key(const struct why *w)
{
    struct stat st = {0};
    stat(store_path(w->store), &st);
    uint64_t key = map_pair_key(st.st_dev, st.st_ino);
    for (const struct store_process *p = w->names.process; p < w->names.process + w->names.processes; p++)
        key = map_pair_key(key, map_pair_key(p->start, p->bytes));
    return key;
}

static void windows_parse(struct why *w, const json_t *windows)
{
    for (; w->windows < json_array_size(windows) && w->windows < WHY_WINDOWS; w->windows++) {
        const json_t *o = json_array_get(windows, w->windows);
        w->window[w->windows] =
            (struct why_window){(uint32_t)jr_uint(o, "process"), jr_uint(o, "from"), jr_uint(o, "until")};
    }
}

void why_last_load(struct why_last *last, struct why *w)
{
    char directory[PATH_MAX];
    *last = (struct why_last){0};
    if (!directory_make(directory))
        return;

    last->path = xasprintf("%s/answer-%" PRIu64 ".json", directory, run_key(w) % ANSWER_FILES);
    json_t *root = json_load_file(last->path, 0, NULL);
    char *text = jr_wide_uint(root, "run") == run_key(w) ? json_dumps(root, 0) : NULL;
    if (text && why_answer_parse(&last->answer, text)) {
        jr_text_copy(root, "into", last->also, sizeof last->also);
        windows_parse(w, json_object_get(root, "windows"));
    }
    free(text);
    json_decref(root);
}

bool why_last_store(const struct why_last *last, const struct why *w, const struct why_answer *a)
{
    struct json_writer j;
    FILE *out = last->path ? secret_fopen(last->path, "we") : NULL;
    if (!out)
        return false;

    jw_init(&j, out);
    jw_object(&j);
    jw_put_uint(&j, "run", run_key(w));
    jw_put_string(&j, "into", w->also);
    jw_put_array(&j, "windows");
    for (size_t i = 0; i < w->windows; i++) {
        jw_object(&j);
        jw_put_uint(&j, "process", w->window[i].process);
        jw_put_uint(&j, "from", w->window[i].from);
        jw_put_uint(&j, "until", w->window[i].until);
        jw_end(&j);
    }
    jw_end(&j);
    why_answer_json(a, &j);
    jw_end(&j);
    return !fclose(out);
}

void why_last_fini(struct why_last *last)
{
    free(last->path);
    why_answer_fini(&last->answer);
}

#include "simulate/environment.h"

#include "record/launch.h"
#include "store/mask.h"
#include "store/redact.h"
#include "store/store.h"
#include "util/alloc.h"
#include "util/mp.h"
#include "util/text.h"

/* Returns the strings of an array, and skips other values. */
static char **words_read(struct trace_bytes facts, const char *key, size_t *count)
{
    msgpack_zone zone;
    size_t used = 0;
    char **word = NULL;
    if (!msgpack_zone_init(&zone, 4096))
        out_of_memory(4096);
    const msgpack_object *list = facts.data ? mp_get(mp_read(&zone, facts.data, facts.length, &used), key) : NULL;
    if (list && list->type == MSGPACK_OBJECT_ARRAY) {
        word = xcalloc((size_t)list->via.array.size + 1, sizeof *word);
        *count = 0;
        for (uint32_t i = 0; i < list->via.array.size; i++) {
            const msgpack_object *text = &list->via.array.ptr[i];
            if (text->type == MSGPACK_OBJECT_STR)
                word[(*count)++] = xstrndup(text->via.str.ptr, text->via.str.size);
        }
    }
    msgpack_zone_destroy(&zone);
    return word;
}

static char **words_of(struct store *s, struct drd_error *e)
{
    struct trace_event event;
    size_t count;
    char **word = NULL;
    mask_reveal(s, true);
    struct stream *st = stream_open(s, 1, e);
    bool is_start = st && stream_next(st, &event, e) == 1 && event.code == TRACE_START;
    if (is_start && (word = words_read(event.field_bytes[0], "env", &count)))
        word[launch_environment_before(word, count)] = NULL;
    else if (!e->exit_code)
        error_set(e, DRD_EXIT_CANNOT, "the environment of its command was not recorded");
    stream_close(st);
    return word;
}

char **environment_command(struct store *s, struct drd_error *e)
{
    struct trace_event event;
    size_t count = 0;
    struct stream *st = redact_is(s) ? NULL : stream_open(s, 1, NULL);
    const bool is_start = st && stream_next(st, &event, NULL) == 1 && event.code == TRACE_START;
    char **word = is_start ? words_read(event.field_bytes[0], "argv", &count) : NULL;
    stream_close(st);
    if (count)
        return word;
    words_free(word);
    error_set(e, DRD_EXIT_CANNOT, "it does not contain its command, so it cannot be run again");
    return NULL;
}

char **environment_of(const char *path, struct drd_error *e)
{
    struct store *s = store_open(path, STORE_READ, e);
    char **word = NULL;
    if (s && redact_is(s))
        error_set(e, DRD_EXIT_CANNOT,
                  "%.200s: the run is redacted, so it does not contain the environment of its command", path);
    else if (s)
        word = words_of(s, e);
    store_close(s);
    return word;
}

static bool ignored_read(struct trace_bytes facts, uint64_t *ignored)
{
    msgpack_zone zone;
    size_t used = 0;
    if (!msgpack_zone_init(&zone, 4096))
        out_of_memory(4096);

    const msgpack_object *set = facts.data ? mp_get(mp_read(&zone, facts.data, facts.length, &used), "ignored") : NULL;
    const bool is_number =
        set && (set->type == MSGPACK_OBJECT_POSITIVE_INTEGER || set->type == MSGPACK_OBJECT_NEGATIVE_INTEGER);
    if (is_number)
        *ignored = set->via.u64;
    msgpack_zone_destroy(&zone);
    return is_number;
}

bool environment_ignored(const char *path, uint64_t *ignored)
{
    struct trace_event event;
    struct store *s = store_open(path, STORE_READ, &(struct drd_error){0});
    struct stream *st = s ? stream_open(s, 1, NULL) : NULL;
    const bool is_start = st && stream_next(st, &event, NULL) == 1 && event.code == TRACE_START;
    const bool is_known = is_start && ignored_read(event.field_bytes[0], ignored);
    stream_close(st);
    store_close(s);
    return is_known;
}

#include "simulate/environment.h"

#include <stdlib.h>
#include <string.h>

#include "record/launch.h"
#include "store/mask.h"
#include "store/store.h"
#include "util/alloc.h"
#include "util/mp.h"

void environment_free(char **word)
{
    for (char **w = word; w && *w; w++)
        free(*w);
    free(word);
}

/* The texts of the array "env"; what is none is passed over. */
static char **words_read(struct trace_bytes facts, size_t *count)
{
    msgpack_zone zone;
    size_t used = 0;
    char **word = NULL;
    if (!msgpack_zone_init(&zone, 4096))
        out_of_memory(4096);
    const msgpack_object *list = facts.data ? mp_get(mp_read(&zone, facts.data, facts.length, &used), "env") : NULL;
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
    if (is_start && (word = words_read(event.field_bytes[0], &count)))
        word[launch_environment_before(word, count)] = NULL;
    else if (!e->exit_code)
        error_set(e, DRD_EXIT_CANNOT, "the environment of its command was not recorded");
    stream_close(st);
    return word;
}

char **environment_of(const char *path, struct drd_error *e)
{
    struct store *s = store_open(path, STORE_READ, e);
    char **word = NULL;
    if (s && store_fact(s, "redacted", NULL, 0))
        error_set(e, DRD_EXIT_CANNOT,
                  "%.200s: the run is redacted, so it does not contain the environment of its command", path);
    else if (s)
        word = words_of(s, e);
    store_close(s);
    return word;
}

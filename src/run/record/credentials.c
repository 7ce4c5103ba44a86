#include "record/credentials.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "store/descriptors.h"
#include "store/mask.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/monotonic.h"
#include "util/secret.h"
#include "util/text.h"

#define FILE_MOST (1u << 20) /* A longer file only has the name of a credential file. */
#define SETTLING_SHARE 20    /* Masking the stored streams again takes at most one part in so many of the time. */

struct read_file {
    struct open_file file;
    bool is_classified;
    const struct credential_file *kind; /* NULL: an ordinary file */
    struct buffer text;                 /* read, and not yet looked at */
};

/* ---- variables and commands ---- */

static char **words_unpack(struct trace_bytes array)
{
    char **word = NULL;
    size_t count = 0;
    struct unpack u;
    const uint8_t *end = array.data + array.length;
    for (const uint8_t *p = array.data; p && p < end && (p = unpack_next(p, end, &u));) {
        if (u.type == UNPACK_STR)
            *ARRAY_ADD(word, count) = xstrndup((const char *)u.data, u.length);
    }
    *ARRAY_ADD(word, count) = NULL;
    return word;
}

static struct trace_bytes start_array(const struct trace_event *start, const char *key)
{
    struct unpack u;
    const bool is_found = trace_map_find(start->field_bytes[0], key, &u) && u.type == UNPACK_ARRAY;
    return is_found ? (struct trace_bytes){u.data, u.length} : (struct trace_bytes){0};
}

static void command_see(struct credentials *c, struct trace_bytes array)
{
    char **word = words_unpack(array);
    secrets_in_child_command(word, mask_learn, c->store);
    words_free(word);
}

static void variable_see(struct credentials *c, const char *variable)
{
    const uint64_t key = map_text_key(variable);
    if (map_get(&c->seen, key))
        return;
    map_put(&c->seen, key, c);
    mask_learn(c->store, variable, false);

    const struct credential_file *kind = credential_file_named_by(variable);
    if (kind) {
        const bool is_directory = text_starts(variable, "DOCKER_CONFIG=");
        char *path = xasprintf("%s%s", strchr(variable, '=') + 1, is_directory ? "/config.json" : "");
        map_put(&c->named, map_text_key(path), (void *)(uintptr_t)kind);
        free(path);
    }
}

static void start_see(struct credentials *c, const struct trace_event *start)
{
    char **word = words_unpack(start_array(start, "env"));
    for (char **variable = word; *variable; variable++)
        variable_see(c, *variable);
    words_free(word);
    command_see(c, start_array(start, "argv"));
}

/* ---- files ---- */

static void text_learn(struct credentials *c, struct read_file *f)
{
    if (f->text.length) {
        buffer_add(&f->text, "", 1);
        secrets_in_file(f->kind, (const char *)f->text.data, mask_learn, c->store);
    }
    free(f->text.data);
    f->text = (struct buffer){0};
}

static void on_released(void *context, struct open_file *file)
{
    struct credentials *c = context;
    c->copied = NULL;
    text_learn(c, (struct read_file *)file);
}

/* NULL unless the descriptor refers to a credential file. */
static struct read_file *credential_file(struct credentials *c, const struct trace_event *event, int64_t fd)
{
    struct read_file *f = (struct read_file *)descriptors_get(c->descriptors, descriptors_user(event), fd);
    if (!f || f->file.kind != OPEN_FILE)
        return NULL;
    if (!f->is_classified)
        f->kind = map_get(&c->named, map_text_key(f->file.path)) ?: credential_file_of(f->file.path);
    f->is_classified = true;
    return f->kind ? f : NULL;
}

/* `is_last`: the next bytes will not continue these. */
static void bytes_see(struct credentials *c, struct read_file *f, struct trace_bytes bytes, bool is_last)
{
    if (!f)
        return;
    if (bytes.length && f->text.length + bytes.length <= FILE_MOST)
        buffer_add(&f->text, bytes.data, bytes.length);
    if (is_last)
        text_learn(c, f);
}

static void file_see(struct credentials *c, const struct trace_event *event)
{
    const int64_t *argument = event->argument;
    switch (event->code) {
    case SYS_read:
    case SYS_readv:
    case SYS_pread64:
    case SYS_preadv:
    case SYS_preadv2:
    case SYS_lseek:
        bytes_see(c, credential_file(c, event, argument[0]), event->output[1], !event->output[1].length);
        break;
    case SYS_mmap: bytes_see(c, credential_file(c, event, argument[4]), event->output[0], true); break;
    case SYS_sendfile:
    case SYS_splice:
    case SYS_copy_file_range: c->copied = credential_file(c, event, argument[event->code == SYS_sendfile]); break;
    case TRACE_CONTENT: bytes_see(c, event->field[0] ? NULL : c->copied, event->field_bytes[4], false); break;
    case SYS_dup2:
    case SYS_dup3: c->is_redirected |= argument[1] == STDIN_FILENO && credential_file(c, event, argument[0]); break;
    default: break;
    }
}

/* ---- the whole ---- */

void credentials_see(struct credentials *c, const struct trace_event *event)
{
    if (!mask_is_stored(c->store))
        return;
    if (!c->descriptors)
        c->descriptors = descriptors_create(&(struct descriptors_reader){sizeof(struct read_file), c, on_released});

    if (event->code == TRACE_START)
        start_see(c, event);
    else if (event->code == TRACE_EXEC) /* The program may not be recorded, or not exist. */
        command_see(c, event->field_bytes[1]);
    else
        file_see(c, event);
    descriptors_see(c->descriptors, event);
}

bool credentials_settle(struct credentials *c, struct drd_error *e)
{
    const uint64_t began = monotonic_ns();
    if (began < c->next_settling)
        return true;
    const bool is_settled = mask_settle(c->store, e);
    c->next_settling = began + SETTLING_SHARE * (monotonic_ns() - began);
    return is_settled;
}

static void files_close(struct credentials *c)
{
    descriptors_destroy(c->descriptors);
    c->descriptors = NULL;
}

/* With `xargs <.env`, one process opens the file and another reads it. Only parents first shows that. */
static bool streams_read_again(struct credentials *c, struct drd_error *e)
{
    const struct store_process *process = NULL;
    size_t count = 0;
    struct trace_event event;
    assert(!c->descriptors);
    int more = store_processes(c->store, &process, &count, e) ? 0 : -1;
    for (size_t i = 0; !more && i < count; i++) {
        struct stream *st = stream_open(c->store, process[i].number, e);
        while ((more = st ? stream_next(st, &event, e) : -1) > 0)
            credentials_see(c, &event);
        stream_close(st);
    }
    files_close(c);
    return !more;
}

bool credentials_finish(struct credentials *c, struct drd_error *e)
{
    files_close(c);
    return (!c->is_redirected || streams_read_again(c, e)) && mask_settle(c->store, e);
}

void credentials_fini(struct credentials *c)
{
    files_close(c);
    map_fini(&c->seen);
    map_fini(&c->named);
}

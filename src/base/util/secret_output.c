/* The filter through which DRD's output passes. */
#include "util/secret.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/buffer.h"
#include "util/secret_value.h"
#include "util/text.h"

#define NUMBER_LEAST 12 /* Fewer digits also occur within the numbers of DRD's own output. */

#define SHARED_MOST (16u << 20) /* bytes; only the used pages take memory */

/* Memory that all forked processes share. Each entry is the name, the value and the placeholder, each with a NUL. */
static struct shared {
    pid_t owner;
    size_t used;
    char text[SHARED_MOST];
} *shared;

struct filter {
    FILE *out;
    struct buffer pending; /* the end of the output so far, if it may begin a secret */
};

/* The longest comes first, since one value may contain another. */
static struct secret *remembered;
static size_t count;

static struct filter standard_output;
static struct filter standard_error;

static void insert(const struct secret *s)
{
    size_t at = 0;
    for (; at < count && remembered[at].length >= s->length; at++) {
        if (remembered[at].length == s->length && !memcmp(remembered[at].value, s->value, s->length))
            return;
    }

    (void)ARRAY_ADD(remembered, count);
    memmove(remembered + at + 1, remembered + at, (count - 1 - at) * sizeof *remembered);
    remembered[at] =
        (struct secret){xstrdup(s->name), xmemdup(s->value, s->length), xmemdup(s->placeholder, s->length), s->length};
}

/* Commands are printed with the quotes of a shell, which change some characters. */
static void insert_quoted(const struct secret *s, const char *value)
{
    char *quoted = NULL;
    size_t size = 0;
    FILE *out = xopen_memstream(&quoted, &size);
    text_shell(value, out);
    fclose(out);

    if (*quoted == '\'') {
        const size_t length = size - strlen("''");
        char *placeholder = memset(xmalloc(length), 'x', length);
        memcpy(placeholder, s->placeholder, s->length);
        insert(&(struct secret){s->name, quoted + 1, placeholder, length});
        free(placeholder);
    }
    free(quoted);
}

/* With PROJECT_KEY=inventory in /builds/inventory, the paths that DRD prints must stay usable. */
static bool is_harmful_to_mask(const char *value)
{
    char directory[PATH_MAX];
    const size_t digits = strspn(value, "0123456789");
    if (!value[digits] && digits < NUMBER_LEAST)
        return true;
    return getcwd(directory, sizeof directory) && strstr(directory, value);
}

static void remember(void *context, const struct secret *secret)
{
    (void)context;
    char *value = xstrndup(secret->value, secret->length);
    if (strlen(value) == secret->length && !is_harmful_to_mask(value)) {
        insert(secret);
        insert_quoted(secret, value);
    }
    free(value);
}

static void environment_remember(void)
{
    static bool is_done;
    for (char **variable = environ; !is_done && variable && *variable; variable++)
        secrets_find(*variable, strlen(*variable), false, remember, NULL);
    is_done = true;
}

/* If the environment has the same value, its placeholder is used, since only that one can be restored later. */
void secret_remember(const struct secret *secret)
{
    environment_remember();
    remember(NULL, secret);
}

static bool is_remembered(const struct secret *secret)
{
    for (const struct secret *s = remembered; s < remembered + count; s++) {
        if (s->length == secret->length && !memcmp(s->value, secret->value, s->length))
            return true;
    }
    return false;
}

/* The first byte is written last, so a reader stops before an entry that is not whole. */
void secret_share(const struct secret *s)
{
    const bool is_new = !is_remembered(s);
    secret_remember(s);
    if (!shared || !is_new)
        return;

    char *entry = xasprintf("+%s%c%.*s%c%.*s", s->name, 0, (int)s->length, s->value, 0, (int)s->length, s->placeholder);
    const size_t size = strlen(entry) + 2 * s->length + 3;
    const size_t at = __atomic_fetch_add(&shared->used, size, __ATOMIC_RELAXED);
    if (at + size < SHARED_MOST) {
        memcpy(shared->text + at + 1, entry + 1, size - 1);
        __atomic_store_n(shared->text + at, *entry, __ATOMIC_RELEASE);
    }
    free(entry);
}

static void shared_remember(void)
{
    static size_t at;
    while (shared && __atomic_load_n(shared->text + at, __ATOMIC_ACQUIRE)) {
        const char *name = shared->text + at + 1;
        const char *value = name + strlen(name) + 1;
        const size_t length = strlen(value);
        secret_remember(&(struct secret){name, value, value + length + 1, length});
        at += strlen(name) + 2 * length + 4;
    }
}

void secrets_shared(void (*found)(void *context, const struct secret *secret), void *context)
{
    shared_remember();
    for (size_t i = 0; i < count; i++)
        found(context, &remembered[i]);
}

static bool is_default(const char *value, size_t length)
{
    static const char *const defaults[] = {"password", "postgres", "changeme", "disabled", "required", "optional"};
    for (size_t i = 0; i < sizeof defaults / sizeof *defaults; i++) {
        if (length == strlen(defaults[i]) && !strncasecmp(value, defaults[i], length))
            return true;
    }
    return false;
}

static bool is_distinctive(const struct secret *s)
{
    return !is_default(s->value, s->length) && memcmp(s->value, s->placeholder, s->length) != 0;
}

bool secret_is_ordinary(const char *value)
{
    return is_default(value, strlen(value)) || secret_placeholder_find(value) || is_harmful_to_mask(value);
}

bool secret_any_distinctive(void)
{
    environment_remember();
    for (size_t i = 0; i < count; i++) {
        if (is_distinctive(&remembered[i]))
            return true;
    }
    return false;
}

void secret_hide_distinctive(void *bytes, size_t length)
{
    environment_remember();
    for (const struct secret *s = remembered; s < remembered + count; s++) {
        if (s->length <= length && is_distinctive(s))
            secret_replace(bytes, length, s->value, s->placeholder, s->length);
    }
}

const char *secret_find_distinctive(const void *bytes, size_t length)
{
    environment_remember();
    for (const struct secret *s = remembered; s < remembered + count; s++) {
        if (s->length <= length && is_distinctive(s) && memmem(bytes, length, s->value, s->length))
            return s->name;
    }
    return NULL;
}

static void remembered_hide(void *bytes, size_t length)
{
    for (size_t i = 0; length && i < count; i++)
        secret_replace(bytes, length, remembered[i].value, remembered[i].placeholder, remembered[i].length);
}

void secret_hide(void *bytes, size_t length)
{
    environment_remember();
    shared_remember();
    remembered_hide(bytes, length);
}

/* Other values share the host of a URL, and the directories of a file. A URL's password is a secret of its own. */
static size_t public_length(const struct secret *s)
{
    const char *scheme_end = memmem(s->value, s->length, "://", strlen("://"));
    if (scheme_end && !memchr(s->value, '"', s->length)) {
        const size_t host = (size_t)(scheme_end - s->value) + strlen("://");
        const char *path = memchr(s->value + host, '/', s->length - host);
        return path ? (size_t)(path - s->value) : s->length;
    }
    const bool is_file = *s->value == '/' && memchr(s->value, '.', s->length); /* Base64 has no dot. */
    return is_file ? s->length : 0;
}

static bool parts_hide(const struct secret *s, const char *original, char *text, size_t length)
{
    const size_t skipped = public_length(s);
    size_t end = 0; /* of the latest part */
    for (size_t at = 0; at + SECRET_LEAST <= length; at++) {
        if (!memmem(s->value + skipped, s->length - skipped, original + at, SECRET_LEAST))
            continue;
        if (at < end)
            memset(text + end, 'x', at + SECRET_LEAST - end);
        else
            memcpy(text + at, s->placeholder, SECRET_LEAST);
        end = at + SECRET_LEAST;
    }
    return end > 0;
}

bool secret_parts_hide(char *text, size_t length)
{
    if (length < SECRET_LEAST || !secret_any_distinctive())
        return false;

    char *original = xmemdup(text, length); /* Parts overlap. */
    bool has_part = false;
    for (const struct secret *s = remembered; s < remembered + count; s++) {
        if (is_distinctive(s))
            has_part |= parts_hide(s, original, text, length);
    }
    free(original);
    return has_part;
}

static bool pass(FILE *out, const void *data, size_t size)
{
    return !size || (fwrite(data, 1, size, out) == size && !fflush(out));
}

/* Moves `ready` back until it splits no secret, so that the text on either side can be masked by itself. */
static size_t boundary_before(const struct buffer *text, size_t ready)
{
    for (size_t i = 0; ready && i < count;) {
        const struct secret *s = &remembered[i];
        const size_t from = ready < s->length ? 0 : ready - s->length + 1;
        const size_t to = ready + s->length - 1 < text->length ? ready + s->length - 1 : text->length;
        const uint8_t *split = memmem(text->data + from, to - from, s->value, s->length);
        if (split)
            ready = (size_t)(split - text->data);
        i = split ? 0 : i + 1;
    }
    return ready;
}

static ssize_t filter_write(void *cookie, const char *data, size_t size)
{
    struct filter *f = cookie;
    if (shared && shared->used && shared->owner == getpid()) /* In a child, a recorder's thread may read the list. */
        shared_remember();
    if (!count || !size)
        return pass(f->out, data, size) ? (ssize_t)size : 0;

    struct buffer *text = &f->pending;
    buffer_add(text, data, size);
    size_t held = 0;
    for (size_t i = 0; i < count; i++) {
        const size_t begun = secret_begun(&remembered[i], text->data, text->length);
        held = begun > held ? begun : held;
    }

    const size_t ready = boundary_before(text, text->length - held);
    remembered_hide(text->data, ready);
    const bool is_written = pass(f->out, text->data, ready);
    text->length -= ready;
    memmove(text->data, text->data + ready, text->length);
    return is_written ? (ssize_t)size : 0;
}

static bool filter_finish(struct filter *f)
{
    remembered_hide(f->pending.data, f->pending.length);
    const bool is_written = pass(f->out, f->pending.data, f->pending.length);
    f->pending.length = 0;
    return is_written;
}

static int filter_close(void *cookie)
{
    struct filter *f = cookie;
    const bool is_written = filter_finish(f);
    const bool is_closed = !fclose(f->out);
    free(f->pending.data);
    free(f);
    return is_written && is_closed ? 0 : EOF;
}

static FILE *filter_open(struct filter *f, FILE *out, cookie_close_function_t *close_function)
{
    environment_remember();
    f->out = out;
    FILE *stream = fopencookie(f, "w", (cookie_io_functions_t){.write = filter_write, .close = close_function});
    if (!stream)
        out_of_memory(sizeof *f);
    return stream;
}

FILE *secret_stream(FILE *out)
{
    return out ? filter_open(xcalloc(1, sizeof(struct filter)), out, filter_close) : NULL;
}

FILE *secret_fopen(const char *path, const char *mode)
{
    return secret_stream(fopen(path, mode));
}

void secret_filter_standard(void)
{
    if (standard_output.out)
        return;

    shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (shared == MAP_FAILED)
        out_of_memory(sizeof *shared);
    shared->owner = getpid();

    fflush(stdout);
    stdout = filter_open(&standard_output, stdout, NULL);
    stderr = filter_open(&standard_error, stderr, NULL);
    setvbuf(stdout, NULL, isatty(STDOUT_FILENO) ? _IOLBF : _IOFBF, BUFSIZ);
    setvbuf(stderr, NULL, _IONBF, 0);
    atexit(secret_flush_standard);
}

void secret_flush_standard(void)
{
    fflush(stdout);
    filter_finish(&standard_output);
    filter_finish(&standard_error);
}

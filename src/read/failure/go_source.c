#include "failure/go_source.h"

#include <stdbool.h>
#include <stdint.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/descriptors.h"
#include "trace/msgpack.h"
#include "trace/numbers.h"
#include "trace/record.h"
#include "util/alloc.h"
#include "util/modified.h"

#define CALLS 65536 /* lines that are known; a power of two */
#define CALLS_MOST (CALLS / 4 * 3)
#define LINE_MOST 512 /* bytes of a line that are looked at */
#define SOURCE_MOST (4 << 20)
#define WHOLE_FILE 0 /* the line that says that a file is known */

/* A file that is being read, from its first byte on. */
struct source_file {
    struct open_file open;
    uint64_t name; /* hash of its name without folders; 0: none */
    unsigned line;
    size_t length;
    char text[LINE_MOST + 1]; /* of the line so far */
};

struct go_source {
    struct descriptors *descriptors; /* of the current process; NULL: it has opened no source yet */
    char directory[2][PATH_MAX];     /* where the process began, and where its program is */
    int64_t started;                 /* ms since 1970 */
    struct source_call *call;        /* CALLS of them; NULL: no line of Go has been seen */
    size_t calls;
    bool is_loaded;
};

struct source_call {
    uint64_t place; /* 0: free */
    enum go_call call;
    bool is_asked;
};

struct go_source *go_source_create(void)
{
    return calloc(1, sizeof(struct go_source));
}

void go_source_destroy(struct go_source *g)
{
    if (!g)
        return;
    descriptors_destroy(g->descriptors);
    free(g->call);
    free(g);
}

/* FNV-1a of the name behind the last slash. */
static uint64_t hash_name(const char *path, size_t length)
{
    const char *slash = memrchr(path, '/', length);
    const char *end = path + length;
    uint64_t hash = 14695981039346656037u;
    for (const char *p = slash ? slash + 1 : path; p < end; p++)
        hash = (hash ^ (unsigned char)*p) * 1099511628211u;
    return hash | 1;
}

/* Where the place is in the table, or may be put. */
static size_t find_place(const struct go_source *g, uint64_t place)
{
    size_t i = (place ^ place >> 32) % CALLS;
    while (g->call[i].place && g->call[i].place != place)
        i = (i + 1) % CALLS;
    return i;
}

static uint64_t place_of(uint64_t name, unsigned line)
{
    return (name ^ line) * 0x9e3779b97f4a7c15u | 1;
}

/* False: it was known. */
static bool add_place(struct go_source *g, uint64_t place, enum go_call call)
{
    if (!g->call)
        g->call = xcalloc(CALLS, sizeof *g->call);
    const size_t i = find_place(g, place);
    if (g->call[i].place || g->calls == CALLS_MOST)
        return false;
    g->call[i].place = place;
    g->call[i].call = call;
    g->calls++;
    return true;
}

static bool has_call(const char *text, const char *const *names)
{
    for (; *names; names++) {
        const char *at = text;
        while ((at = strstr(at, *names))) {
            size_t before = (size_t)(at - text);
            const char *arguments = at + strlen(*names);
            bool is_other = (before >= 3 && (!memcmp(at - 3, "fmt", 3) || !memcmp(at - 3, "log", 3))) ||
                            *arguments == ')'; /* fmt.Errorf(), log.Fatal(), err.Error() */
            if (!is_other)
                return true;
            at = arguments;
        }
    }
    return false;
}

static enum go_call read_call(const char *text)
{
    static const char *const logs[] = {".Log(", ".Logf(", NULL};
    static const char *const fails[] = {".Error(", ".Errorf(", ".Fatal(", ".Fatalf(", NULL};
    const bool does_log = has_call(text, logs);
    const bool does_fail = has_call(text, fails);
    if (does_log == does_fail)
        return GO_CALL_UNKNOWN;
    return does_log ? GO_CALL_LOG : GO_CALL_FAIL;
}

/* Two files of one name may say different things of a line: then it is not known. */
static void end_line(struct go_source *g, struct source_file *f)
{
    f->text[f->length] = '\0';
    const enum go_call call = read_call(f->text);
    const uint64_t place = place_of(f->name, f->line);
    f->length = 0;
    f->line++;
    if (!call || add_place(g, place, call))
        return;
    const size_t i = find_place(g, place);
    if (g->call[i].call != call)
        g->call[i].call = GO_CALL_UNKNOWN;
}

static void read_bytes(struct go_source *g, struct source_file *f, struct trace_bytes bytes)
{
    const char *p = (const char *)bytes.data;
    const char *end = p + bytes.length;
    while (p < end) {
        const char *newline = memchr(p, '\n', (size_t)(end - p));
        size_t length = (size_t)((newline ? newline : end) - p);
        size_t room = LINE_MOST - f->length;
        size_t kept = length < room ? length : room;
        memcpy(f->text + f->length, p, kept);
        f->length += kept;
        if (!newline)
            return;
        end_line(g, f);
        p = newline + 1;
    }
}

static bool opens_source(const struct trace_event *event)
{
    static const char suffix[] = ".go";
    const size_t end = sizeof suffix - 1;
    const bool opens = event->code == SYS_open || event->code == SYS_openat;
    if (!opens || !event->complete || event->result < 0)
        return false;
    const struct trace_bytes path = event->input[event->code == SYS_openat];
    return path.length > end && !memcmp(path.data + path.length - end, suffix, end);
}

static struct source_file *source_find(const struct go_source *g, const struct trace_event *event, int64_t fd)
{
    return (struct source_file *)descriptors_get(g->descriptors, descriptors_user(event), fd);
}

static void source_begin(struct go_source *g, struct source_file *f)
{
    f->name = hash_name(f->open.path, strlen(f->open.path));
    f->line = 1;
    add_place(g, place_of(f->name, WHOLE_FILE), GO_CALL_UNKNOWN);
}

static void take_path(struct trace_bytes facts, const char *key, char out[PATH_MAX])
{
    struct unpack u;
    *out = '\0';
    if (trace_map_find(facts, key, &u) && u.type == UNPACK_STR && u.length < PATH_MAX)
        snprintf(out, PATH_MAX, "%.*s", (int)u.length, (const char *)u.data);
}

static void see_start(struct go_source *g, struct trace_bytes facts)
{
    take_path(facts, "cwd", g->directory[0]);
    take_path(facts, "program", g->directory[1]);
    char *slash = strrchr(g->directory[1], '/');
    if (slash)
        *slash = '\0';
}

/* A file that has changed since the recording may say other things of the same line. */
static bool read_unchanged(struct go_source *g, const char *path)
{
    struct stat st;
    char bytes[4096];
    ssize_t length = 0;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    bool is_source = fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size <= SOURCE_MOST &&
                     !modified_after(&st, g->started);
    struct source_file f = {.name = hash_name(path, strlen(path)), .line = 1};
    while (is_source && (length = read(fd, bytes, sizeof bytes)) > 0)
        read_bytes(g, &f, (struct trace_bytes){(const uint8_t *)bytes, (size_t)length});
    if (fd >= 0)
        close(fd);
    return is_source;
}

static void read_beside(struct go_source *g, const char *file, size_t length)
{
    char path[PATH_MAX];
    for (size_t i = 0; i < sizeof g->directory / sizeof *g->directory; i++) {
        const char *directory = g->directory[i];
        const bool is_whole = *file == '/';
        int size =
            snprintf(path, sizeof path, "%s%s%.*s", is_whole ? "" : directory, is_whole ? "" : "/", (int)length, file);
        bool may_be = *directory && size > 3 && size < PATH_MAX && !strcmp(path + size - 3, ".go");
        if (may_be && read_unchanged(g, path))
            return;
    }
}

void go_source_see(struct go_source *g, const struct trace_event *event)
{
    if (event->code == TRACE_START)
        see_start(g, event->field_bytes[0]);
    const bool is_new_source = opens_source(event);
    if (is_new_source && !g->descriptors)
        g->descriptors = descriptors_create(&(struct descriptors_reader){.size = sizeof(struct source_file)});
    if (!g->descriptors)
        return;

    descriptors_see(g->descriptors, event);
    struct source_file *f = source_find(g, event, is_new_source ? event->result : event->argument[0]);
    if (!f)
        return;
    if (is_new_source)
        source_begin(g, f);
    else if (event->code == SYS_lseek)
        f->name = 0;
    else if (event->code == SYS_read && f->name && event->output[1].data)
        read_bytes(g, f, event->output[1]);
}

bool go_source_is_open(const struct go_source *g)
{
    return g->descriptors != NULL;
}

void go_source_end(struct go_source *g)
{
    descriptors_destroy(g->descriptors);
    g->descriptors = NULL;
    g->directory[0][0] = g->directory[1][0] = '\0';
}

enum go_call go_source_call(struct go_source *g, const char *file, size_t length, unsigned line)
{
    if (add_place(g, place_of(hash_name(file, length), WHOLE_FILE), GO_CALL_UNKNOWN) && !g->is_loaded)
        read_beside(g, file, length);
    const size_t i = find_place(g, place_of(hash_name(file, length), line));
    if (!g->call[i].place)
        return GO_CALL_UNKNOWN;
    g->call[i].is_asked = true;
    return g->call[i].call;
}

void go_source_set_time(struct go_source *g, int64_t started)
{
    g->started = started;
}

char *go_source_save(const struct go_source *g)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (size_t i = 0; g->call && i < CALLS; i++) {
        if (g->call[i].is_asked && g->call[i].call != GO_CALL_UNKNOWN)
            fprintf(out, "%" PRIx64 "%c ", g->call[i].place, g->call[i].call == GO_CALL_LOG ? '-' : '!');
    }
    fclose(out);
    return text;
}

void go_source_load(struct go_source *g, const char *saved)
{
    g->is_loaded = true;
    for (char *end; *saved; saved = end + 1) {
        uint64_t place = strtoull(saved, &end, 16);
        if (!place || (*end != '-' && *end != '!'))
            return;
        add_place(g, place, *end == '-' ? GO_CALL_LOG : GO_CALL_FAIL);
    }
}

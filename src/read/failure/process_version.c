#include "failure/process_version.h"

#include <ctype.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

#include "program/go_release.h"
#include "results/lines.h"
#include "store/redact.h"
#include "store/started_file.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"

#define EVENTS_READ 100000 /* A JVM logs its version after some 10,000 events. */
#define LINES_READ 400
#define MARKS_MOST 512
#define BUILD_SHOWN 12 /* hex digits */
#define HEAD_READ 1024 /* bytes of a message or a manifest */

struct reading {
    struct process_version *out;
    struct store *store;
    struct lines lines;
    size_t lines_read;
    bool has_logged, has_sent;
    int64_t jar_descriptor; /* of the latest jar whose name has no version, until its manifest is read; or -1 */
    struct version jar;
};

static void mark_add(struct process_version *v, enum version_source source, const struct version *version)
{
    const struct version_mark mark = {source, *version};
    if (v->marks == MARKS_MOST || process_version_find(v, &mark))
        return;

    struct version_mark *place = ARRAY_ADD(v->mark, v->marks);
    for (; place > v->mark && place[-1].source > source; place--)
        place[0] = place[-1];
    *place = mark;
}

/* ---- the program's file ---- */

static bool has_key(const char *path, const char *key)
{
    char id[FILE_CACHE_KEY] = "";
    char present[FILE_CACHE_KEY];
    struct build_id build;
    const int fd = build_id_read(path, &build, NULL) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0)
        return false;
    if (build.length)
        build_id_text(&build, id, sizeof id);
    const bool is_same = file_cache_key(fd, id, present) && text_is(present, key);
    close(fd);
    return is_same;
}

/* An upgrade may have replaced the file since then, so it counts only if it is the recorded build. */
static void start_see(struct reading *r, const struct store_process *p, const struct trace_event *start)
{
    struct started_file program;
    char key[FILE_CACHE_KEY];
    struct version version = {0};
    if (!started_file_read(start, 0, &program) || !started_file_key(r->store, &program, key))
        return;
    text_copy(text_starts(key, FILE_CACHE_DIGEST) ? key + strlen(FILE_CACHE_DIGEST) : key, version.number,
              BUILD_SHOWN + 1);
    mark_add(r->out, VERSION_BUILD, &version);

    struct go_release release;
    if (!p->exe || !go_release_read(p->exe, &release) || !has_key(p->exe, key))
        return;
    text_copy(release.module, version.product, sizeof version.product);
    text_copy(release.version, version.number, sizeof version.number);
    mark_add(r->out, VERSION_MODULE, &version);
}

/* ---- what it wrote ---- */

/* Copies the version that follows `label`. */
static bool value_find(const void *data, size_t length, const char *label, struct version *out)
{
    const char *value = memmem(data, length, label, strlen(label));
    if (!value)
        return false;

    const char *end = (const char *)data + length;
    size_t used = 0;
    for (value += strlen(label); value < end && used + 1 < sizeof out->number; value++) {
        if (!isalnum((unsigned char)*value) && *value != '.' && *value != '-' && *value != '+')
            break;
        out->number[used++] = *value;
    }
    out->number[used] = '\0';
    return isdigit((unsigned char)*out->number);
}

static void line_see(void *context, const struct lines *lines, const char *line)
{
    struct reading *r = context;
    struct version version;
    (void)lines;
    r->lines_read++;
    if (r->has_logged || !version_line_read(line, &version))
        return;
    r->has_logged = true;
    mark_add(r->out, VERSION_LOGGED, &version);
}

static void write_see(struct reading *r, const struct trace_event *event)
{
    const struct trace_bytes data = event->input[1];
    const size_t head = data.length < HEAD_READ ? data.length : HEAD_READ;
    if (!data.data || memchr(data.data, '\0', head))
        return;

    /* Network protocols end their lines with CR LF. */
    if (!memchr(data.data, '\r', head)) {
        if (r->lines_read < LINES_READ)
            lines_feed(&r->lines, data.data, data.length, 0, 0, line_see, r);
        return;
    }

    struct version version = {0};
    const bool is_greeting = head > strlen("INFO {") && !memcmp(data.data, "INFO {", strlen("INFO {"));
    if (r->has_sent || !value_find(data.data, head, is_greeting ? "\"version\":\"" : "\nX-Server-Version: ", &version))
        return;
    r->has_sent = true;
    mark_add(r->out, VERSION_SENT, &version);
}

/* ---- jars ---- */

/* "kafka-clients-3.7.0.jar" */
static void open_see(struct reading *r, const struct trace_event *event)
{
    const struct trace_bytes bytes = event->input[event->call == SYS_openat];
    if (!bytes.data || !event->complete || event->result < 0)
        return;

    char *path = xstrndup((const char *)bytes.data, bytes.length);
    if (text_ends(path, ".jar")) {
        path[strlen(path) - strlen(".jar")] = '\0';
        const char *name = text_base_name(path);
        const char *dash = strchr(name, '-');
        while (dash && !(isdigit((unsigned char)dash[1]) && strchr(dash, '.')))
            dash = strchr(dash + 1, '-');
        snprintf(r->jar.product, sizeof r->jar.product, "%.*s", (int)(dash ? (size_t)(dash - name) : strlen(name)),
                 name);
        text_copy(dash ? dash + 1 : "", r->jar.number, sizeof r->jar.number);
        r->jar_descriptor = dash ? -1 : event->result;
        if (dash)
            mark_add(r->out, VERSION_JAR, &r->jar);
    }
    free(path);
}

/* The JVM reads the compressed bytes of a jar's manifest with a call of their own. */
static void jar_read_see(struct reading *r, struct trace_bytes data)
{
    uint8_t text[HEAD_READ];
    z_stream z = {.next_in = (Bytef *)data.data, .avail_in = (uInt)data.length};
    z.next_out = text;
    z.avail_out = sizeof text;
    if (!data.data || inflateInit2(&z, -MAX_WBITS) != Z_OK)
        return;
    inflate(&z, Z_SYNC_FLUSH);
    inflateEnd(&z);

    if (value_find(text, sizeof text - z.avail_out, "\nImplementation-Version: ", &r->jar)) {
        mark_add(r->out, VERSION_JAR, &r->jar);
        r->jar_descriptor = -1;
    }
}

/* ---- the process ---- */

static void event_see(struct reading *r, const struct store_process *p, const struct trace_event *event)
{
    const int32_t call = event->call;
    if (event->code == TRACE_START)
        start_see(r, p, event);
    else if (call == SYS_write || call == SYS_writev || call == SYS_sendto)
        write_see(r, event);
    else if (call == SYS_open || call == SYS_openat)
        open_see(r, event);
    else if ((call == SYS_read || call == SYS_pread64) && event->argument[0] == r->jar_descriptor)
        jar_read_see(r, event->output[1]);
    else if (call == SYS_close && event->argument[0] == r->jar_descriptor)
        r->jar_descriptor = -1;
}

void process_version_read(struct process_version *v, struct store *s, const struct store_process *p)
{
    *v = (struct process_version){0};
    struct stream *stream = store_has(s, STORE_STREAMS) ? stream_open(s, p->number, NULL) : NULL;
    struct reading *r = xcalloc(1, sizeof *r);
    struct trace_event event;
    r->out = v;
    r->store = s;
    r->jar_descriptor = -1;
    while (stream && stream_next(stream, &event, NULL) == 1 && event.sequence < EVENTS_READ)
        event_see(r, p, &event);
    stream_close(stream);
    free(r);
}

void process_version_fini(struct process_version *v)
{
    free(v->mark);
    *v = (struct process_version){0};
}

const struct version_mark *process_version_find(const struct process_version *v, const struct version_mark *like)
{
    for (size_t i = 0; i < v->marks; i++) {
        if (v->mark[i].source == like->source && !strcmp(v->mark[i].version.product, like->version.product))
            return &v->mark[i];
    }
    return NULL;
}

const struct version_mark *process_version_difference(const struct process_version *a, const struct process_version *b)
{
    for (size_t i = 0; i < a->marks; i++) {
        const struct version_mark *other = process_version_find(b, &a->mark[i]);
        if (other && strcmp(other->version.number, a->mark[i].version.number) != 0)
            return &a->mark[i];
    }
    return NULL;
}

bool process_version_is_same(const struct process_version *a, const struct process_version *b)
{
    if (process_version_difference(a, b))
        return false;
    for (size_t i = 0; i < a->marks; i++) {
        if (a->mark[i].source != VERSION_JAR && process_version_find(b, &a->mark[i]))
            return true;
    }
    return false;
}

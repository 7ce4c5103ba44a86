#include "failure/go_source.h"

#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "program/go.h"
#include "store/descriptors.h"
#include "store/store.h"
#include "trace/msgpack.h"
#include "trace/numbers.h"
#include "trace/record.h"
#include "util/alloc.h"
#include "util/basis.h"
#include "util/buffer.h"
#include "util/modified.h"
#include "util/text.h"

#define ANSWERS_MOST 65536
#define COPIES_MOST (64 << 20) /* bytes */
#define FNV_START 14695981039346656037u
#define FNV_PRIME 1099511628211u

/* How a run stores each role. The maps of answers point into it. */
static char signs[] = {[ROLE_UNKNOWN] = '?',          [ROLE_LOG] = '-',     [ROLE_MAY_FAIL] = '~',
                       [ROLE_FAILURE_OR_STALE] = '^', [ROLE_FAILURE] = '!', '\0'};

/* A file that is being read, from its first byte on. */
struct read_file {
    struct open_file open;
    struct buffer text;
    bool is_source;
};

/* A file that the current process has named. */
struct named_file {
    struct sources *package; /* NULL: it was not found */
    char *raw;               /* its text, if earlier releases found it too */
};

struct go_source {
    struct store *run;
    bool is_loaded;
    struct map answers; /* by place, and by message if that has another role than the first at its place */
    struct map copies;  /* of struct source_copy, by path */
    size_t copied;      /* bytes */

    /* Of the current process. */
    struct descriptors *descriptors; /* NULL: it has opened no source yet */
    char directory[PATH_MAX], program[PATH_MAX];
    struct words directories;
    struct map packages; /* of struct sources, by directory */
    struct map files;    /* of struct named_file, by name */
    struct map asked;    /* answers by message */
};

struct go_source *go_source_create(struct store *run)
{
    return xmemdup(&(struct go_source){.run = run}, sizeof(struct go_source));
}

void go_source_destroy(struct go_source *g)
{
    if (!g)
        return;
    go_source_end(g);
    for (size_t i = 0; i < g->copies.capacity; i++) {
        const struct source_copy *copy = g->copies.slot[i].value;
        if (copy) {
            free(copy->path);
            free(copy->text);
        }
    }
    map_free(&g->copies);
    map_fini(&g->answers);
    free(g);
}

/* ---- source in the recording ---- */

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

static void take_path(struct trace_bytes facts, const char *key, char out[PATH_MAX])
{
    struct unpack u;
    *out = '\0';
    if (trace_map_find(facts, key, &u) && u.type == UNPACK_STR && u.length < PATH_MAX)
        snprintf(out, PATH_MAX, "%.*s", (int)u.length, (const char *)u.data);
}

/* Most files that the go command reads cannot print through a test. */
static void copy_keep(struct go_source *g, const char *path, const struct buffer *text)
{
    static const char *const traits[] = {"\"testing\"", ".Helper()", ".Logf(", ".Fatalf(", NULL};
    if (!text->length || g->copied + text->length > COPIES_MOST)
        return;
    if (!text_ends(path, "_test.go") && !text_bytes_have_any(text->data, text->length, traits))
        return;

    struct source_copy *copy = map_get(&g->copies, map_text_key(path));
    if (!copy) {
        copy = xmemdup(&(struct source_copy){xstrdup(path), xstrdup("")}, sizeof *copy);
        map_put(&g->copies, map_text_key(path), copy);
    }
    g->copied -= strlen(copy->text);
    free(copy->text);
    copy->text = xstrndup((const char *)text->data, text->length);
    g->copied += strlen(copy->text);
}

static void reading_end(void *context, struct open_file *file)
{
    (void)context;
    struct read_file *f = (struct read_file *)file;
    free(f->text.data);
    f->text = (struct buffer){0};
    f->is_source = false;
}

void go_source_see(struct go_source *g, const struct trace_event *event)
{
    if (event->code == TRACE_START) {
        take_path(event->field_bytes[0], "cwd", g->directory);
        take_path(event->field_bytes[0], "program", g->program);
    }
    const bool is_new_source = !g->is_loaded && opens_source(event);
    if (is_new_source && !g->descriptors)
        g->descriptors =
            descriptors_create(&(struct descriptors_reader){.size = sizeof(struct read_file), .released = reading_end});
    if (!g->descriptors)
        return;

    descriptors_see(g->descriptors, event);
    const int64_t fd = is_new_source ? event->result : event->argument[0];
    struct read_file *f = (struct read_file *)descriptors_get(g->descriptors, descriptors_user(event), fd);
    if (!f)
        return;
    f->is_source |= is_new_source;
    if (event->code == SYS_lseek || f->text.length > SOURCE_MOST)
        reading_end(g, &f->open);
    if (event->code != SYS_read || !f->is_source)
        return;
    if (event->output[1].length)
        buffer_add(&f->text, event->output[1].data, event->output[1].length);
    else if (!event->result) /* Only now is the file known to be whole. */
        copy_keep(g, f->open.path, &f->text);
}

bool go_source_is_open(const struct go_source *g)
{
    return g->descriptors != NULL;
}

void go_source_end(struct go_source *g)
{
    for (size_t i = 0; i < g->files.capacity; i++) {
        const struct named_file *f = g->files.slot[i].value;
        free(f ? f->raw : NULL);
    }
    for (size_t i = 0; i < g->packages.capacity; i++) {
        if (g->packages.slot[i].value)
            sources_fini(g->packages.slot[i].value);
    }
    map_free(&g->files);
    map_free(&g->packages);
    map_fini(&g->asked);
    words_fini(&g->directories);
    descriptors_destroy(g->descriptors);
    g->descriptors = NULL;
    *g->directory = *g->program = '\0';
}

/* ---- where a file is. Go prints its name without folders. ---- */

/* Looks for the name in the folder of `neighbour`, which may be NULL. */
static struct sources *package_beside(struct go_source *g, const char *neighbour, const char *name)
{
    if (!neighbour || !strchr(neighbour, '/'))
        return NULL;
    const size_t length = (size_t)(strrchr(neighbour, '/') - neighbour);
    struct sources *s = map_get(&g->packages, map_key(neighbour, length));
    if (!s) {
        char *directory = xstrndup(neighbour, length);
        words_take(&g->directories, directory);
        s = xmemdup(&(struct sources){directory, g->run, .copies = &g->copies}, sizeof *s);
        map_put(&g->packages, map_key(neighbour, length), s);
    }
    return sources_open(s, name) ? s : NULL;
}

/* Sets `*only` to the path if it has the name. If two packages have such a file, it becomes "". */
static void path_offer(const char **only, const char *path, const char *name)
{
    if (path && text_ends_path(path, name))
        *only = !*only || text_is(*only, path) ? path : "";
}

static struct sources *package_in_recording(struct go_source *g, const char *name)
{
    const char *only = NULL;
    for (size_t i = 0; i < g->copies.capacity; i++) {
        const struct source_copy *copy = g->copies.slot[i].value;
        path_offer(&only, copy ? copy->path : NULL, name);
    }
    return package_beside(g, only, name);
}

static struct sources *package_in_program(struct go_source *g, const char *name)
{
    struct stat st;
    basis_file(g->program);
    const bool is_as_recorded = !stat(g->program, &st) && S_ISREG(st.st_mode) && g->run &&
                                !modified_after(&st, store_fact_time(g->run, "started"));
    struct go_program *go = is_as_recorded ? go_open(g->program, 0) : NULL;
    const char *only = NULL;
    struct pclntab_function f;
    unsigned line;
    for (uint64_t i = 0; go && pclntab_function_at(&go->table, i, &f); i++)
        path_offer(&only, pclntab_line(&go->table, &f, f.entry, &line), name);
    struct sources *s = package_beside(g, only, name);
    go_close(go);
    return s;
}

static const struct named_file *file_find(struct go_source *g, const char *printed)
{
    struct named_file *f = map_get(&g->files, map_text_key(printed));
    if (f)
        return f;

    f = xcalloc(1, sizeof *f);
    map_put(&g->files, map_text_key(printed), f);
    const char *name = text_base_name(printed);
    char *path = *printed == '/' ? xstrdup(printed) : xasprintf("%s/%s", g->directory, printed);
    f->package = package_beside(g, path, name) ?: package_beside(g, g->program, name);
    f->package = f->package ?: package_in_recording(g, name);
    if (f->package)
        f->raw = sources_text(f->package, f->package->directory, name);
    else
        f->package = package_in_program(g, name);
    free(path);
    return f;
}

/* ---- what earlier releases read: one raw line, without helpers. Lists of known failures depend on it. ---- */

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

static enum go_role former_role(const char *text, unsigned number)
{
    static const char *const logs[] = {".Log(", ".Logf(", NULL};
    static const char *const fails[] = {".Error(", ".Errorf(", ".Fatal(", ".Fatalf(", NULL};
    char line[513];
    const char *at = source_line(text, number) ?: "";
    snprintf(line, sizeof line, "%.*s", (int)strcspn(at, "\n"), at);
    if (has_call(line, logs) == has_call(line, fails))
        return ROLE_UNKNOWN;
    return has_call(line, logs) ? ROLE_LOG : ROLE_FAILURE;
}

/* ---- answers ---- */

struct keys {
    uint64_t former, place, message;
};

/* Runs store these keys. A message's numbers do not count, so that a line in a loop is looked up once. */
static struct keys keys_of(const struct go_line *l)
{
    uint64_t name = FNV_START;
    for (const char *p = text_base_name(l->file); *p; p++)
        name = (name ^ (unsigned char)*p) * FNV_PRIME;
    struct keys k = {.former = ((name | 1) ^ l->line) * 0x9e3779b97f4a7c15u | 1};
    k.place = (name + l->line) * FNV_PRIME;
    k.message = ~k.place;
    for (const char *p = l->text; *p; p++)
        k.message = isdigit((unsigned char)*p) ? k.message : (k.message ^ (unsigned char)*p) * FNV_PRIME;
    return k;
}

static enum go_role role_of(const char *sign)
{
    return sign ? (enum go_role)(sign - signs) : ROLE_UNKNOWN;
}

static void answer_put(struct map *m, uint64_t key, enum go_role role)
{
    if (m->count < ANSWERS_MOST)
        map_put(m, key, &signs[role]);
}

static enum go_role answer_get(const struct go_source *g, const struct keys *k)
{
    return role_of(map_get(&g->answers, k->message) ?: map_get(&g->answers, k->place));
}

enum go_role go_source_role(struct go_source *g, const struct go_line *l)
{
    const struct keys k = keys_of(l);
    const bool is_new = !g->is_loaded && text_ends(l->file, ".go") && !map_get(&g->asked, k.message);
    const struct named_file *f = is_new ? file_find(g, l->file) : NULL;
    if (!f || !f->package)
        return answer_get(g, &k);

    const struct go_message m = {.text = l->text, .fit = FIT_FIRST_LINE};
    struct source_file *file = sources_open(f->package, text_base_name(l->file));
    const enum go_role role = go_message_find(f->package, file, &m, &(struct site){.line = l->line});
    answer_put(&g->asked, k.message, role);
    if (!map_get(&g->answers, k.place))
        answer_put(&g->answers, k.place, role);
    if (answer_get(g, &k) != role)
        answer_put(&g->answers, k.message, role);
    if (f->raw && go_source_former_role(g, l) == ROLE_UNKNOWN)
        answer_put(&g->answers, k.former, former_role(f->raw, l->line));
    return role;
}

enum go_role go_source_former_role(const struct go_source *g, const struct go_line *l)
{
    return role_of(map_get(&g->answers, keys_of(l).former));
}

char *go_source_save(const struct go_source *g)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (size_t i = 0; i < g->answers.capacity; i++) {
        const char *sign = g->answers.slot[i].value;
        if (sign)
            fprintf(out, "%" PRIx64 "%c ", g->answers.slot[i].key, *sign);
    }
    fclose(out);
    return text;
}

void go_source_load(struct go_source *g, const char *saved)
{
    g->is_loaded = true;
    for (char *end; *saved; saved = end + 1) {
        const uint64_t key = strtoull(saved, &end, 16);
        if (!*end || !strchr(signs, *end))
            return;
        answer_put(&g->answers, key, role_of(strchr(signs, *end)));
    }
}

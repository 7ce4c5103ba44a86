#include "autopsy/tree.h"

#include <ctype.h>
#include <fts.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "autopsy/log_files.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/search.h"
#include "util/text.h"

#define FILES_MOST 20000 /* of one node */
#define DEPTH_MOST 10
#define TEXT_LONGEST 8192
#define WORD_SIGNS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

/* Each word with a digit, and each long word of hexadecimal digits, is a number. A UUID is one number. */
static char *family_of(const char *name, const char *own)
{
    char *family = xmalloc(strlen(name) + 1);
    char *out = family;
    const size_t own_length = strlen(own);
    while (*name) {
        const size_t length = strspn(name, WORD_SIGNS);
        const bool is_own = own_length && text_starts(name, own) && !isalnum((unsigned char)name[own_length]);
        const bool is_number =
            strcspn(name, "0123456789") < length || (length >= 4 && strspn(name, "abcdef") == length);
        if (is_own || is_number) {
            if (out - family >= 2 && !memcmp(out - 2, "#-", 2))
                out -= 2;
            *out++ = '#';
            name += is_own ? own_length : length;
        } else {
            out = mempcpy(out, name, length ? length : 1);
            name += length ? length : 1;
        }
    }
    *out = '\0';
    return family;
}

/* An Erlang node names its directory after itself, as in "rabbit@host". To be freed. */
static char *own_name(const struct tree_file *file, const struct tree_file *end, const char *given)
{
    char *own = NULL;
    for (; file < end; file++) {
        const char *at = strchr(file->name, '@');
        const char *slash = at ? strchr(at, '/') : NULL;
        if (!slash)
            continue;
        const char *before = memrchr(file->name, '/', (size_t)(at - file->name));
        const char *from = before ? before + 1 : file->name;
        if (!own || (size_t)(slash - from) < strlen(own)) {
            free(own);
            own = xasprintf("%.*s", (int)(slash - from), from);
        }
    }
    return own ? own : xstrdup(given);
}

static void known_paths_find(const struct disk *d, struct map *decoded, struct map *logs)
{
    struct log_files files = {0};
    log_files_find(&files, d->listing.root, d->name);
    for (size_t i = 0; i < files.count; i++) {
        if (files.item[i].is_text)
            map_put(logs, map_text_key(files.item[i].path), logs);
    }
    log_files_fini(&files);
    for (size_t i = 0; i < d->listing.files; i++)
        map_put(decoded, map_text_key(d->listing.file[i].path), decoded);
}

static void node_list(struct tree *t, const struct disk *d, size_t node)
{
    FTS *walk = fts_open((char *[]){d->listing.root, NULL}, FTS_LOGICAL | FTS_NOCHDIR, NULL);
    if (!walk)
        return;

    struct map decoded = {0}, logs = {0};
    known_paths_find(d, &decoded, &logs);
    const size_t first = t->files;
    size_t visits = 0;
    bool is_whole = true;
    for (FTSENT *entry; (entry = fts_read(walk));) {
        const bool is_too_deep = entry->fts_info == FTS_D && entry->fts_level == DEPTH_MOST;
        is_whole &= ++visits <= FILES_MOST && !is_too_deep && entry->fts_info != FTS_DNR && entry->fts_info != FTS_NS;
        if (visits > FILES_MOST)
            break;
        if (is_too_deep)
            fts_set(walk, entry, FTS_SKIP);
        const uint64_t path = map_text_key(entry->fts_path);
        if (entry->fts_info != FTS_F || map_get(&logs, path))
            continue;
        const char *name = entry->fts_path + strlen(d->listing.root);
        *ARRAY_ADD(t->file, t->files) =
            (struct tree_file){xstrdup(name + (*name == '/')), NULL, node, (uint64_t)entry->fts_statp->st_size,
                               map_get(&decoded, path) != NULL};
    }
    fts_close(walk);
    map_fini(&decoded);
    map_fini(&logs);

    t->nodes |= NODE(node);
    t->whole |= is_whole ? NODE(node) : 0;
    if (first == t->files)
        return;
    t->own[node] = own_name(t->file + first, t->file + t->files, d->name);
    for (size_t i = first; i < t->files; i++)
        t->file[i].family = family_of(t->file[i].name, t->own[node]);
}

static int by_family(const void *left, const void *right)
{
    const struct tree_file *x = left;
    const struct tree_file *y = right;
    const int order = strcmp(x->family, y->family);
    if (order || x->node != y->node)
        return order ? order : NUMBER_ORDER(x->node, y->node);
    return strverscmp(x->name, y->name);
}

void tree_read(struct tree *t, const struct autopsy *a, uint64_t nodes)
{
    EACH_NODE (i, nodes) {
        if (a->disk[i].listing.is_directory)
            node_list(t, &a->disk[i], i);
    }
    if (t->files)
        qsort(t->file, t->files, sizeof *t->file, by_family);
}

void tree_fini(struct tree *t)
{
    for (size_t i = 0; i < t->files; i++) {
        free(t->file[i].name);
        free(t->file[i].family);
    }
    free(t->file);
    for (size_t i = 0; i < AUTOPSY_NODES_MAX; i++)
        free(t->own[i]);
}

const struct tree_file *tree_family_end(const struct tree *t, const struct tree_file *first)
{
    const struct tree_file *end = first;
    while (end < t->file + t->files && text_is(end->family, first->family))
        end++;
    return end;
}

char *tree_text(const struct autopsy *a, const struct tree_file *f)
{
    char *path = xasprintf("%s/%s", a->disk[f->node].listing.root, f->name);
    FILE *in = f->size && f->size <= TEXT_LONGEST ? fopen(path, "re") : NULL;
    free(path);
    if (!in)
        return NULL;

    char *text = xcalloc(1, TEXT_LONGEST + 1);
    const size_t length = fread(text, 1, TEXT_LONGEST, in);
    fclose(in);
    for (size_t i = 0; i < length; i++) {
        if (!isprint((unsigned char)text[i]) && !isspace((unsigned char)text[i])) {
            free(text);
            return NULL;
        }
    }
    return text;
}

#include "autopsy/log_files.h"

#include <ctype.h>
#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <zlib.h>

#include "log/time.h"
#include "results/prefix.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/search.h"
#include "util/text.h"

#define FILES_MOST 16         /* that are read of one directory; the latest count */
#define READ_MOST (64u << 20) /* bytes at the end of a log */
#define UNPACKED_MOST (4 * (size_t)READ_MOST)
#define PIECE 65536
#define NAME_LONGEST 128

const char *log_file_line(const char *line, char room[LINES_LONGEST + 1], uint64_t *time)
{
    char writer[NAME_LONGEST];
    const char *text = prefix_unwrap(line, room, LINES_LONGEST + 1, writer, sizeof writer);
    if (!text)
        text = prefix_skip(line, writer, sizeof writer);
    *time = log_time_read(text);
    if (!*time && text != line)
        *time = log_time_read(line);
    return text;
}

/* Reads at most `most` bytes. Kafka and RocksDB call their data "*.log", so a file that is no text has no lines. */
static bool lines_read(gzFile in, size_t most, lines_fn each, void *context, bool *is_cut)
{
    struct lines *lines = xcalloc(1, sizeof *lines);
    char *piece = xmalloc(PIECE);
    int length = 0;
    for (size_t done = 0; done < most && (length = gzread(in, piece, PIECE)) > 0; done += (size_t)length) {
        if (!done && memchr(piece, '\0', (size_t)length))
            break;
        lines_feed(lines, piece, (size_t)length, 0, 0, each, context);
    }
    const int error = errno;
    *is_cut |= length > 0 && !gzeof(in);
    lines_end(lines, each, context);
    free(piece);
    free(lines);

    int status;
    gzerror(in, &status);
    gzclose(in);
    errno = error;
    return status != Z_ERRNO;
}

bool log_file_read(const char *path, lines_fn each, void *context, bool *is_cut)
{
    struct stat st;
    gzFile in = gzopen(path, "rbe");
    if (!in)
        return false;
    if (!stat(path, &st) && st.st_size > READ_MOST && gzdirect(in)) {
        gzrewind(in); /* zlib seeks in a plain file only after it has read from the file */
        gzgetc(in);
        *is_cut = true;
        gzseek(in, st.st_size - READ_MOST, SEEK_SET);
    }
    return lines_read(in, UNPACKED_MOST, each, context, is_cut);
}

static void see_time(void *context, const struct lines *lines, const char *line)
{
    char room[LINES_LONGEST + 1];
    struct log_file *f = context;
    (void)lines;
    f->is_text = true;
    if (!f->first)
        log_file_line(line, room, &f->first);
}

void log_files_add(struct log_files *all, const char *path)
{
    struct log_file f = {.path = xstrdup(path), .given = all->count};
    gzFile in = file_is_regular(path) ? gzopen(path, "rbe") : NULL; /* a pipe is read only once */
    if (in)
        lines_read(in, PIECE, see_time, &f, &(bool){false});
    *ARRAY_ADD(all->item, all->count) = f;
}

/* The first letters of the name up to its first dot, without the node's name. The result sorts as they do, and is not
 * 0. */
static uint64_t series_of(const char *path, const char *node)
{
    uint64_t series = 1;
    int shift = 64;
    for (const char *p = text_base_name(path); *p && *p != '.' && shift > 8; p++) {
        if (*node && text_starts(p, node))
            p += strlen(node) - 1;
        else if (isalpha((unsigned char)*p))
            series |= (uint64_t)(unsigned char)*p << (shift -= 8);
    }
    return series;
}

/* Without times, the name decides: "x.log.2" is older than "x.log.1", which is older than "x.log". */
static int by_time(const void *left, const void *right)
{
    const struct log_file *a = left;
    const struct log_file *b = right;
    if (a->first != b->first)
        return a->first > b->first ? 1 : -1;
    if (a->series)
        return text_version_order(&b->path, &a->path);
    return NUMBER_ORDER(a->given, b->given);
}

static int by_series_and_time(const void *left, const void *right)
{
    const struct log_file *a = left;
    const struct log_file *b = right;
    if (a->series != b->series)
        return a->series > b->series ? 1 : -1;
    return by_time(a, b);
}

static void oldest_drop(struct log_files *all)
{
    if (all->count <= FILES_MOST)
        return;
    const size_t excess = all->count - FILES_MOST;
    qsort(all->item, all->count, sizeof *all->item, by_time);
    for (size_t i = 0; i < excess; i++) {
        all->left_out += all->item[i].is_text;
        free(all->item[i].path);
    }
    memmove(all->item, all->item + excess, FILES_MOST * sizeof *all->item);
    all->count = FILES_MOST;
}

void log_files_find(struct log_files *all, const char *root, const char *node)
{
    char *escaped = xcalloc(2, strlen(root) + 1);
    for (char *out = escaped; *root; *out++ = *root++) {
        if (strchr("\\*?[]{},", *root))
            *out++ = '\\';
    }

    glob_t found = {0};
    char *pattern = xasprintf("%s/{,log/,logs/}*.{log,out,err}{,.gz,[-.][0-9]*}", escaped);
    glob(pattern, GLOB_BRACE, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        if (!file_is_regular(found.gl_pathv[i]))
            continue;
        log_files_add(all, found.gl_pathv[i]);
        all->item[all->count - 1].series = series_of(found.gl_pathv[i], node);
    }
    globfree(&found);
    free(pattern);
    free(escaped);
    oldest_drop(all);
}

void log_files_sort(struct log_files *all)
{
    if (all->count)
        qsort(all->item, all->count, sizeof *all->item, by_series_and_time);
}

void log_files_fini(struct log_files *all)
{
    for (size_t i = 0; i < all->count; i++)
        free(all->item[i].path);
    free(all->item);
}

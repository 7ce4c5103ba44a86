#include "runner/failed.h"

#include <ctype.h>
#include <fts.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "runner/words.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/secret.h"
#include "util/text.h"
#include "util/utf16.h"

#define REPORT_GIB 1
#define HEAD_BYTES 8192
#define OUTPUT_PART ((size_t)1 << 20) /* bytes that are kept of the beginning of a test's output, and of its end */
#define OUTPUTS_MOST ((size_t)256 << 20)
#define NAMES_MOST 1000000

struct failed_test *failed_add(struct failed_tests *f, const char *suite, const char *name)
{
    struct failed_test *t = ARRAY_ADD(f->test, f->count);
    *t = (struct failed_test){.suite = xstrdup(suite), .name = xstrdup(name)};
    return t;
}

void failed_output_add(struct buffer *output, const char *text, size_t length)
{
    buffer_add(output, text, length < OUTPUT_PART ? length : OUTPUT_PART);
    if (output->length < 3 * OUTPUT_PART)
        return;

    char *all = (char *)output->data;
    char *head_end = memrchr(all, '\n', OUTPUT_PART);
    char *tail = all + output->length - OUTPUT_PART;
    char *tail_start = memchr(tail, '\n', OUTPUT_PART);
    head_end = head_end ? head_end : all;
    tail = tail_start ? tail_start : tail;
    const size_t kept = (size_t)(all + output->length - tail);
    memmove(head_end, tail, kept);
    output->length = (size_t)(head_end - all) + kept;
}

void failed_output_set(struct failed_tests *f, struct failed_test *t, const struct buffer *output,
                       const struct buffer *more)
{
    const size_t length = output->length + (more ? more->length : 0);
    if (!length || f->output_bytes + length > OUTPUTS_MOST)
        return;

    f->output_bytes += length;
    t->output = xcalloc(length + 1, 1);
    if (output->length)
        memcpy(t->output, output->data, output->length);
    if (length > output->length)
        memcpy(t->output + output->length, more->data, more->length);
    secret_hide(t->output, length);
}

bool failed_may_list(struct failed_tests *f, size_t names)
{
    if (f->names_listed + names > NAMES_MOST)
        return false;
    f->names_listed += names;
    return true;
}

void failed_fini(struct failed_tests *f)
{
    for (size_t i = 0; i < f->count; i++) {
        free(f->test[i].suite);
        free(f->test[i].name);
        free(f->test[i].output);
        free(f->test[i].shuffle);
        words_fini(&f->test[i].before);
        words_fini(&f->test[i].beside);
    }
    free(f->test);
    *f = (struct failed_tests){0};
}

static bool is_abbreviation(const char *part, const char *whole)
{
    const size_t skipped = strlen(whole) - strlen(part);
    return !*part || (text_ends(whole, part) && (!skipped || strchr("/.", whole[skipped - 1])));
}

bool failed_is_of_suite(const struct failed_test *t, const char *suite)
{
    return !*suite || is_abbreviation(t->suite, suite);
}

bool failed_is(const struct failed_test *t, const char *suite, const char *name)
{
    return !strcmp(t->name, name ? name : "") && failed_is_of_suite(t, suite);
}

bool failed_has(const struct failed_tests *f, const char *suite, const char *name)
{
    for (size_t i = 0; i < f->count; i++)
        if (failed_is(&f->test[i], suite, name))
            return true;
    return false;
}

bool failed_has_suite(const struct failed_tests *f, const char *suite)
{
    for (size_t i = 0; i < f->count; i++)
        if (failed_is_of_suite(&f->test[i], suite))
            return true;
    return false;
}

static bool text_parse(struct failed_tests *f, const char *text, size_t length, struct drd_error *e)
{
    while (length && *text && strchr(" \t\r\n", *text)) {
        text++;
        length--;
    }
    if (!length)
        return error_set(e, DRD_EXIT_FATAL, "the report is empty; check that the tests ran");
    return *text == '<' ? failed_parse_junit(f, text, length, e) : failed_parse_go(f, text, length, e);
}

bool failed_parse(struct failed_tests *f, const char *data, size_t length, struct drd_error *e)
{
    if (length >= 3 && !memcmp(data, "\xef\xbb\xbf", 3))
        return text_parse(f, data + 3, length - 3, e);
    const bool is_big = length >= 2 && !memcmp(data, "\xfe\xff", 2);
    const bool is_little = length >= 2 && !memcmp(data, "\xff\xfe", 2);
    if (!is_big && !is_little)
        return text_parse(f, data, length, e);

    char *text = utf16_text((const uint8_t *)data + 2, length - 2, is_big);
    if (!text)
        out_of_memory(length);
    const bool is_read = text_parse(f, text, strlen(text), e);
    free(text);
    return is_read;
}

static bool stream_read(struct buffer *data, FILE *in, struct drd_error *e)
{
    const uint64_t most = (uint64_t)REPORT_GIB << 30;
    char bytes[65536];
    struct stat st;
    bool is_too_long = !fstat(fileno(in), &st) && (uint64_t)st.st_size > most;
    for (size_t n; !is_too_long && (n = fread(bytes, 1, sizeof bytes, in));) {
        buffer_add(data, bytes, n);
        is_too_long = data->length > most;
    }
    if (is_too_long)
        return error_set(e, DRD_EXIT_FATAL, "the report is longer than the limit of %d GiB", REPORT_GIB);
    return !ferror(in) || error_set_errno(e, DRD_EXIT_FATAL, "cannot be read");
}

static bool file_read(struct failed_tests *f, const char *path, struct drd_error *e)
{
    FILE *in = strcmp(path, "-") ? fopen(path, "re") : stdin;
    if (!in)
        return error_set_errno(e, DRD_EXIT_FATAL, "cannot read %s", path);

    struct buffer data = {0};
    const bool is_read = stream_read(&data, in, e) && failed_parse(f, (const char *)data.data, data.length, e);
    free(data.data);
    if (in != stdin)
        fclose(in);
    return is_read || error_wrap(e, "%.200s", path);
}

/* ---- directories ---- */

/* The first bytes of a file without zero bytes, which UTF-16 has. */
static void head_read(const char *path, char head[HEAD_BYTES])
{
    size_t length = 0;
    FILE *in = fopen(path, "re");
    for (int i = 0, c; in && i + 1 < HEAD_BYTES && (c = getc(in)) != EOF; i++)
        if (c)
            head[length++] = (char)c;
    head[length] = '\0';
    if (in)
        fclose(in);
}

static bool has_other_root(const char *xml)
{
    for (const char *at = xml; (at = strchr(at, '<')); at++)
        if (isalpha((unsigned char)at[1]))
            return !strstr(at, "<testsuite") && strchr(at, '>');
    return false;
}

/* A project has other XML and JSON files, such as pom.xml. A file that may be a damaged report counts as a report. */
static bool is_report(const FTSENT *file)
{
    const char *name = file->fts_name;
    const bool is_xml = text_ends(name, ".xml");
    char head[HEAD_BYTES];
    struct stat st;
    if (!is_xml && !text_ends(name, ".json") && !text_ends(name, ".jsonl"))
        return false;
    if (stat(file->fts_path, &st) || !S_ISREG(st.st_mode))
        return false;

    head_read(file->fts_path, head);
    if (strstr(head, is_xml ? "<testsuite" : "\"Action\":\""))
        return is_xml || strstr(head, "\"Package\":\"") || strstr(head, "\"ImportPath\":\"") || file->fts_level == 1;
    if (is_xml)
        return text_starts(name, "TEST-") || text_is(name, "testng-results.xml") ||
               (file->fts_level == 1 && !has_other_root(head));
    return file->fts_level == 1 && !strpbrk(head, "}]");
}

static int by_name(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

static bool tree_read(struct failed_tests *f, const char *path, struct drd_error *e)
{
    static const char inputs[] = "node_modules resources test-classes testdata vendor"; /* Their reports are samples. */
    size_t reports = 0;
    bool is_read = true;
    FTS *tree = fts_open((char *[]){(char *)path, NULL}, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, by_name);
    for (FTSENT *file; tree && is_read && (file = fts_read(tree));) {
        const char *name = file->fts_name;
        if (file->fts_level && (*name == '.' || words_listed(inputs, name, strlen(name)))) {
            fts_set(tree, file, FTS_SKIP);
        } else if (file->fts_info == FTS_DNR) {
            is_read = error_set(e, DRD_EXIT_FATAL, "cannot read %.200s: %s", file->fts_path, strerror(file->fts_errno));
        } else if (is_report(file)) {
            reports++;
            is_read = file_read(f, file->fts_path, e);
        }
    }
    if (tree)
        fts_close(tree);
    return is_read && (reports || error_set(e, DRD_EXIT_FATAL,
                                            "%.200s has no reports: no JUnit .xml or go test .json files", path));
}

bool failed_read(struct failed_tests *f, const char *path, struct drd_error *e)
{
    struct stat st;
    const bool is_directory = strcmp(path, "-") != 0 && !stat(path, &st) && S_ISDIR(st.st_mode);
    return is_directory ? tree_read(f, path, e) : file_read(f, path, e);
}

#include "runner/failed.h"

#include <ctype.h>
#include <fts.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "results/encoding.h"
#include "results/lines.h"
#include "runner/words.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/secret.h"
#include "util/text.h"

#define REPORT_GIB 1
#define HEAD_BYTES 8192
#define OUTPUTS_MOST ((size_t)256 << 20)
#define NAMES_MOST 1000000

struct failed_test *failed_add(struct failed_tests *f, const char *suite, const char *name)
{
    struct failed_test *t = ARRAY_ADD(f->test, f->count);
    *t = (struct failed_test){.suite = xstrdup(suite), .name = xstrdup(name)};
    return t;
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

struct parsing {
    struct failed_tests *failed;
    struct drd_error *error;
    bool is_read;
};

/* A test's name may have a no-break space of its own, so the text is restored only if the markup has one. */
static bool xml_parse(const struct parsing *p, const char *text, size_t length)
{
    const char *tag = memmem(text, length - 1, "<testcase", strlen("<testcase"));
    if (!tag || !(tag[strlen("<testcase")] & 0x80))
        return failed_parse_junit(p->failed, text, length, p->error);

    char *restored = lines_restore(text, length);
    const bool is_read = failed_parse_junit(p->failed, restored, strlen(restored), p->error);
    free(restored);
    return is_read;
}

static void text_parse(void *context, const char *text, size_t length)
{
    struct parsing *p = context;
    size_t start = length >= 3 && !memcmp(text, "\xef\xbb\xbf", 3) ? 3 : 0;
    while (start < length && isspace((unsigned char)text[start]))
        start++;
    if (start == length)
        error_set(p->error, DRD_EXIT_FATAL, "the report is empty; check that the tests ran");
    else if (text[start] == '<')
        p->is_read = xml_parse(p, text + start, length - start);
    else
        p->is_read = failed_parse_log(p->failed, text, length, p->error);
}

bool failed_parse(struct failed_tests *f, const char *data, size_t length, struct drd_error *e)
{
    struct parsing p = {f, e, false};
    encoding_feed(&(struct encoding){0}, data, length, text_parse, &p);
    return p.is_read;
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
    if (strstr(head, is_xml ? "<testsuite" : "\"Action\":"))
        return is_xml || strstr(head, "\"Package\":") || strstr(head, "\"ImportPath\":") || file->fts_level == 1;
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

#include "runner/failed.h"

#include <ctype.h>
#include <fts.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "results/lines.h"
#include "runner/words.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/bytes.h"
#include "util/file.h"
#include "util/secret.h"
#include "util/text.h"
#include "util/textfile.h"

#define REPORT_MOST ((size_t)1 << 30)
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

/* A test's name may have a no-break space of its own, so the text is restored only if the markup has one. */
static bool xml_parse(struct failed_tests *f, const char *text, size_t length, struct drd_error *e)
{
    const char *tag = memmem(text, length - 1, "<testcase", strlen("<testcase"));
    if (!tag || !(tag[strlen("<testcase")] & 0x80))
        return failed_parse_junit(f, text, length, e);

    char *restored = lines_restore(text, length);
    const bool is_read = failed_parse_junit(f, restored, strlen(restored), e);
    free(restored);
    return is_read;
}

/* In each encoding that expat knows, only a mark and zeros precede the first '<'. */
static bool begins_xml(const char *data, size_t length)
{
    while (length && (!*data || (uint8_t)*data >= 0xfe)) {
        data++;
        length--;
    }
    return length && *data == '<';
}

bool failed_parse(struct failed_tests *f, const char *data, size_t length, struct drd_error *e)
{
    size_t start = length >= strlen(TEXTFILE_MARK) ? textfile_mark_length(data) : 0;
    while (start < length && isspace((unsigned char)data[start]))
        start++;
    if (start == length)
        return error_set(e, DRD_EXIT_FATAL, "the report is empty; check that the tests ran");
    if (begins_xml(data + start, length - start))
        return xml_parse(f, data + start, length - start, e);
    return failed_parse_log(f, data, length, e);
}

/* A test may print zero bytes, and a log that was truncated in place begins with many. UTF-16 has one beside each of
 * its first letters. */
static bool is_wide_log(const struct buffer *b)
{
    const bool has_early_zero = b->length >= 4 && memchr(b->data, 0, 4) && le32(b->data);
    return has_early_zero && !begins_xml((const char *)b->data, b->length);
}

static bool file_read(struct failed_tests *f, const char *path, struct drd_error *e)
{
    struct buffer bytes = {0};
    bool is_read = textfile_load(path, REPORT_MOST, &bytes, DRD_EXIT_FATAL, e);
    if (is_read && is_wide_log(&bytes))
        is_read = textfile_refuse(path, DRD_EXIT_FATAL, e);
    else if (is_read)
        is_read = failed_parse(f, (const char *)bytes.data, bytes.length, e) || error_wrap(e, "%.200s", path);
    free(bytes.data);
    return is_read;
}

/* ---- directories ---- */

/* The first bytes of a file without zero bytes, so that a report in UTF-16 is not skipped. */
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
    if (!is_xml && !text_ends(name, ".json") && !text_ends(name, ".jsonl"))
        return false;
    if (!file_is_regular(file->fts_path))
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
    const bool is_directory = !text_is(path, "-") && file_is_directory(path);
    return is_directory ? tree_read(f, path, e) : file_read(f, path, e);
}

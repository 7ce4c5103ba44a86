#include "runner/failed.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "runner/words.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/text.h"
#include "util/utf16.h"

#define REPORT_GIB 1

void failed_add(struct failed_tests *f, const char *suite, const char *name)
{
    *ARRAY_ADD(f->test, f->count) = (struct failed_test){xstrdup(suite), xstrdup(name)};
}

void failed_fini(struct failed_tests *f)
{
    for (size_t i = 0; i < f->count; i++) {
        free(f->test[i].suite);
        free(f->test[i].name);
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

/* Failsafe and TestNG put summaries of another format beside their JUnit reports. */
static int is_report_name(const struct dirent *entry)
{
    const char *name = entry->d_name;
    const bool is_summary = text_starts(name, "failsafe-summary") || text_starts(name, "testng-");
    return !is_summary && (text_ends(name, ".xml") || text_ends(name, ".json") || text_ends(name, ".jsonl"));
}

bool failed_read(struct failed_tests *f, const char *path, struct drd_error *e)
{
    struct dirent **entry;
    const int count = strcmp(path, "-") ? scandir(path, &entry, is_report_name, alphasort) : -1;
    if (count < 0)
        return file_read(f, path, e);

    bool is_read = count > 0 || error_set(e, DRD_EXIT_FATAL, "%.200s has no reports: no .xml or .json files", path);
    for (int i = 0; i < count; i++) {
        char *file = xasprintf("%s/%s", path, entry[i]->d_name);
        is_read = is_read && file_read(f, file, e);
        free(file);
        free(entry[i]);
    }
    free(entry);
    return is_read;
}

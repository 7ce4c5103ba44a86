/* The ordinary output of `go test`, with or without -v. A CI log may have a time or a job's name before each line. */
#include "runner/failed.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

struct reader {
    struct failed_tests *failed;
    size_t unplaced;    /* the first failed test whose package is not known yet */
    bool lists_running; /* after a timeout */
    bool has_result;
};

/* The word after `marker`, to be freed, or NULL. The marker must begin a word. */
static char *word_after(const char *line, const char *marker)
{
    const char *at = strstr(line, marker);
    if (!at || (at > line && at[-1] != ' ' && at[-1] != '\t'))
        return NULL;

    at += strlen(marker);
    const size_t length = strcspn(at, " \t\r");
    return length ? xstrndup(at, length) : NULL;
}

static void package_failed(struct reader *r, const char *name)
{
    struct failed_tests *f = r->failed;
    if (r->unplaced == f->count)
        failed_add(f, name, "");
    for (; r->unplaced < f->count; r->unplaced++) {
        free(f->test[r->unplaced].suite);
        f->test[r->unplaced].suite = xstrdup(name);
    }
}

static void line_read(struct reader *r, const char *line)
{
    char *running = r->lists_running ? word_after(line, "\t\t") : NULL;
    char *test = running ? running : word_after(line, "--- FAIL: ");
    char *package = word_after(line, "FAIL\t");
    r->lists_running = running || strstr(line, "\trunning tests:");
    r->has_result |= test || package || strstr(line, "ok  \t");

    if (test)
        failed_add(r->failed, "", test);
    else if (package)
        package_failed(r, package);
    free(test);
    free(package);
}

bool failed_parse_go_text(struct failed_tests *f, const char *text, size_t length)
{
    struct reader r = {.failed = f, .unplaced = f->count};
    for (size_t at = 0; at < length;) {
        const char *newline = memchr(text + at, '\n', length - at);
        const size_t line_length = newline ? (size_t)(newline - text) - at : length - at;
        char *line = xstrndup(text + at, line_length);
        line_read(&r, line);
        free(line);
        at += line_length + 1;
    }
    return r.has_result;
}

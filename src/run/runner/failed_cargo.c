/* The ordinary output of cargo test. A section below "---- TEST stdout ----" has each failure. */
#include "runner/failed.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "runner/failed_margin.h"
#include "runner/plain_lines.h"
#include "util/alloc.h"
#include "util/text.h"

struct reader {
    struct failed_tests *failed;
    json_t *known; /* the index in `failed` of each test of the program */
    char program[256];
    struct margin margin;
    struct buffer section;
    size_t open; /* 1 + the index of the test whose section is being read; 0: none */
};

static size_t test_note(struct reader *r, const char *at, const char *end)
{
    static const char note[] = " - should panic";
    char *name = xstrndup(at, (size_t)(end - at));
    if (text_ends(name, note))
        name[strlen(name) - strlen(note)] = '\0';
    const json_t *known = json_object_get(r->known, name);
    const size_t index = known ? (size_t)json_integer_value(known) : r->failed->count;
    if (!known) {
        json_object_set_new_nocheck(r->known, name, json_integer((json_int_t)index));
        failed_add(r->failed, r->program, name);
    }
    free(name);
    return index;
}

static void section_end(struct reader *r)
{
    if (r->open && !r->failed->test[r->open - 1].output)
        failed_output_set(r->failed, &r->failed->test[r->open - 1], &r->section, NULL);
    r->open = r->section.length = 0;
}

/* "Running unittests src/lib.rs (target/debug/deps/NAME-HASH)" */
static void program_read(struct reader *r, const char *line)
{
    const char *name = strstr(line, "Running ") ? strstr(line, "/deps/") : NULL;
    const char *hash = name ? strrchr(name, '-') : NULL;
    if (!hash)
        return;
    name += strlen("/deps/");
    snprintf(r->program, sizeof r->program, "%.*s", (int)(hash - name), name);
    json_object_clear(r->known);
}

static void line_read(struct reader *r, const char *line)
{
    const char *heading = text_ends(line, " stdout ----") ? strstr(line, "---- ") : NULL;
    const char *result = text_ends(line, " ... FAILED") ? strstr(line, "test ") : NULL;
    const char *end = line + strlen(line);
    if (heading || text_ends(line, "failures:") || strstr(line, "test result: "))
        section_end(r);
    if (heading && heading + strlen("---- ") < end - strlen(" stdout ----")) {
        margin_learn(&r->margin, line, heading);
        r->open = 1 + test_note(r, heading + strlen("---- "), end - strlen(" stdout ----"));
    } else if (result && !r->open && result + strlen("test ") < end - strlen(" ... FAILED")) {
        test_note(r, result + strlen("test "), end - strlen(" ... FAILED"));
    }

    const char *text = margin_skip(&r->margin, line);
    if (r->open) {
        failed_output_add(&r->section, text, strlen(text));
        failed_output_add(&r->section, "\n", 1);
    } else {
        program_read(r, line);
    }
}

bool failed_parse_cargo(struct failed_tests *f, const struct plain_lines *l)
{
    struct reader r = {.failed = f, .known = json_object()};
    bool has_passed = false;
    bool has_error = false;
    for (size_t i = 0; i < l->count; i++) {
        const char *line = l->line[i];
        line_read(&r, line);
        if (strstr(line, "test result: ") || strstr(line, "Running "))
            has_passed = strstr(line, "test result: ok.") != NULL;
        has_error = has_error || strstr(line, "error: test failed") || strstr(line, "error: could not compile");
    }
    section_end(&r);
    free(r.section.data);
    json_decref(r.known);
    return has_passed && !has_error;
}

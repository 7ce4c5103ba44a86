/* One document, drawn in each format. */
#include <stdlib.h>
#include <string.h>

#include "doc/draw.h"
#include "lib/check.h"
#include "util/alloc.h"

enum format { AS_TEXT, AS_MARKDOWN, AS_HTML };

static char *drawn(const struct doc *d, enum format format)
{
    char *text = NULL;
    size_t length;
    FILE *out = xopen_memstream(&text, &length);
    if (format == AS_TEXT)
        doc_text(d, &(struct verdict_style){"", "", "", "", "", "", .width = 33}, out);
    else if (format == AS_MARKDOWN)
        doc_markdown(d, out);
    else
        doc_html(d, 0, out);
    fclose(out);
    return text;
}

static void draws_as(const struct doc *d, enum format format, const char *wanted)
{
    char *text = drawn(d, format);
    assert_string_equal(text, wanted);
    free(text);
}

static void each_format_has_the_rows(void **state)
{
    (void)state;
    const struct excerpt source = {.line = {{.number = 35, .text = "a.Lock()"}}, .lines = 1};
    struct doc d = {0};
    doc_section(&d, SECTION_ORDER); /* It stays empty. */
    doc_section(&d, SECTION_DEADLOCK);
    doc_say(&d, DOC_PLAIN, "n1@7", "%d wait", 2);
    doc_line(&d, "in pay")->indent = 2;
    doc_excerpt(&d, &source);
    doc_say(&d, DOC_EXTRA, NULL, "since n1@5");

    draws_as(&d, AS_TEXT,
             "DEADLOCK   2 wait  n1@7\n"
             "             in pay\n"
             "      35 | a.Lock()\n");
    draws_as(&d, AS_MARKDOWN,
             "\n### Deadlock\n\n"
             "- 2 wait `n1@7`\n"
             "  - in pay\n\n"
             "           35 | a.Lock()\n\n"
             "- since `n1@5`\n");
    draws_as(&d, AS_HTML,
             "<div class=\"card\"><h3>Deadlock</h3>\n<ul>\n"
             "<li>2 wait <code class=\"at-event\">n1@7</code></li>\n"
             "<li class=\"bare detail\">in pay<div class=\"source\"><span class=\"line\">"
             "<span class=\"line-number\">35</span><code>a.Lock()</code></span></div></li>\n"
             "<li class=\"bare hint\">since n1@5</li>\n"
             "</ul></div>\n");
    doc_fini(&d);
}

static void commands_and_grids_stay_whole(void **state)
{
    (void)state;
    struct doc d = {0};
    doc_section(&d, SECTION_LOGS);
    doc_say(&d, DOC_GRID, NULL, "   index  n1                  n2");
    doc_section(&d, SECTION_REPRODUCE);
    doc_say(&d, DOC_COMMAND, NULL, "drd replay");
    doc_append_word(&d, "a run with blanks.drd");
    doc_line(&d, "drd replay cannot start here");
    draws_as(&d, AS_TEXT,
             "LOGS          index  n1                  n2\n"
             "REPRODUCE  drd replay 'a run with blanks.drd'\n"
             "           drd replay cannot\n"
             "           start here\n");
    doc_fini(&d);
}

static void a_row_begins_no_markdown_block(void **state)
{
    (void)state;
    struct doc d = {0};
    doc_section(&d, SECTION_NOTE);
    doc_line(&d, "--- FAIL");
    doc_line(&d, "12. step");
    doc_line(&d, "1.5 s");
    doc_line(&d, "      # [a](b)");
    draws_as(&d, AS_MARKDOWN, "\n### Note\n\n- \\--- FAIL\n- 12\\. step\n- 1.5 s\n- &#35; \\[a\\]\\(b\\)\n");
    doc_fini(&d);
}

static void hostile_make(char *out, unsigned *seed)
{
    static const char *const pieces[] = {"<img>", "\033[2J", "\n# a", "\r",           "`",
                                         "@",     " ",       "\xff",  "\xe2\x80\x8f", "word"};
    out = stpcpy(out, "x");
    for (int i = 0; i < 8; i++)
        out = stpcpy(out, pieces[(size_t)rand_r(seed) % (sizeof pieces / sizeof *pieces)]);
}

static void recorded_text_stays_text(void **state)
{
    (void)state;
    unsigned seed = 1;
    for (int round = 0; round < 500; round++) {
        struct excerpt source = {.lines = 1};
        const char *hostile = source.line->text;
        hostile_make(source.line->text, &seed);
        struct doc d = {0};
        doc_section(&d, SECTION_SAID);
        for (enum doc_style style = DOC_PLAIN; style <= DOC_GRID_MARKED; style++)
            doc_say(&d, style, hostile, "%s", hostile)->lead = xstrdup(hostile);
        doc_excerpt(&d, &source);

        for (enum format format = AS_TEXT; format <= AS_HTML; format++) {
            char *text = drawn(&d, format);
            assert_null(strpbrk(text, "\033\r\xff\x8f"));
            assert_null(strstr(text, format == AS_HTML ? "<img" : "\n# a"));
            free(text);
        }
        doc_fini(&d);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_format_has_the_rows),
        cmocka_unit_test(commands_and_grids_stay_whole),
        cmocka_unit_test(a_row_begins_no_markdown_block),
        cmocka_unit_test(recorded_text_stays_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

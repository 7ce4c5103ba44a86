/* Fuzz target: source text, and the excerpts that a run has stored. The input is read as both. */
#include <stdlib.h>
#include <string.h>

#include "source/syntax.h"
#include "util/alloc.h"

#define LINES_TRIED 16

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void lines_use(const struct excerpt *x)
{
    for (const struct excerpt_line *line = x->line; line < x->line + x->lines; line++) {
        char values[EXCERPT_VALUES_TEXT];
        struct line_operand operand[LINE_OPERANDS];
        excerpt_values_text(line, values);
        for (size_t i = syntax_operands(line->text, operand); i--;) {
            while (syntax_operand_shorten(&operand[i])) {
            }
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = xstrndup(size ? (const char *)data : "", size);
    struct excerpt *x = xcalloc(1, sizeof *x);
    for (x->place.line = 1; x->place.line <= LINES_TRIED; x->place.line++) {
        x->role = x->place.line % 2 ? EXCERPT_FAILURE : EXCERPT_WAITER;
        syntax_lines_choose(x, text);
        if (x->lines > EXCERPT_LINES)
            abort();
        lines_use(x);
    }

    struct excerpts all = {0};
    excerpts_parse(&all, text);
    for (size_t i = 0; i < all.count; i++)
        lines_use(all.item[i]);
    excerpts_fini(&all);
    free(x);
    free(text);
    return 0;
}

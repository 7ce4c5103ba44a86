/* Fuzz target: the search for the words of a failure, in what processes write. They write what they like. */
#include <stdlib.h>
#include <string.h>

#include "failure/passage.h"
#include "fuzz/failure_input.h"
#include "util/alloc.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_text(const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (!text[i])
            return;
        if ((unsigned char)text[i] < ' ')
            abort();
    }
    abort(); /* it does not end */
}

static void check_passages(const uint8_t *data, size_t size)
{
    struct failure f;
    char *text = xstrndup((const char *)data, size);
    failure_read_test(&f, text);
    for (size_t i = 0; i < f.passages; i++) {
        const struct passage *p = f.passage[i];
        const bool needs_stack = p->is_of_testify || p->kind == PASSAGE_EXCEPTION;
        if ((needs_stack && !p->stacks) || strlen(passage_text(&p->text)) != p->text.length)
            abort();
    }
    failure_fini(&f);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct failure f;
    failure_input(data, size, 1 << 8, &f);
    for (size_t i = 0; i < f.items; i++) {
        check_text(f.item[i].message, sizeof f.item[i].message);
        check_text(f.item[i].test, sizeof f.item[i].test);
        check_text(f.item[i].file, sizeof f.item[i].file);
        check_text(f.item[i].function, sizeof f.item[i].function);
    }
    failure_fini(&f);
    check_passages(data, size);
    return 0;
}

/* Any bytes as a file of drd verify --save. A case that is accepted must read the same after it was written. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "verify/case.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* NULL if the text is refused. */
static char *rewrite(const char *text)
{
    struct verify_case c;
    struct drd_error e = {0};
    char *written = NULL;
    size_t size;
    if (case_parse(&c, text, &e)) {
        FILE *out = xopen_memstream(&written, &size);
        plan_delays_scale(&c.plan, plan_longest_ns(&c.plan));
        case_print(&c, out);
        fclose(out);
    } else if (!e.exit_code || !*e.message) {
        abort();
    }
    case_fini(&c);
    return written;
}

static bool has_control_characters(const char *text)
{
    for (; *text; text++)
        if (iscntrl((unsigned char)*text) && *text != '\n')
            return true;
    return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = size ? xstrndup((const char *)data, size) : xstrdup("");
    char *first = rewrite(text);
    char *second = first ? rewrite(first) : NULL;
    if (first && !has_control_characters(text) && (!second || strcmp(first, second) != 0))
        abort();
    free(second);
    free(first);
    free(text);
    return 0;
}

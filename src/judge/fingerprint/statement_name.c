#include "fingerprint/statement_name.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "fingerprint/fingerprint.h"
#include "util/alloc.h"
#include "util/text.h"

static struct verdict_fingerprint name_make(const struct statement_naming *n, const char *start, const char *what,
                                            uint32_t hash)
{
    struct verdict_fingerprint name;
    const char *suffix = strchr(n->symptom.value, '-');
    assert(suffix);
    char *text = xasprintf("%s; %s %08x", start, what, hash);
    fingerprint_make_long(text, suffix + 1, &name);
    free(text);

    text_copy(n->symptom.value, name.symptom, sizeof name.symptom);
    memcpy(name.value, name.symptom, strlen(name.symptom));
    return name;
}

void statement_name(const struct statement_naming *n, struct verdict_fingerprint *name,
                    char aliases[FINGERPRINT_ALIASES], char weak[FINGERPRINT_ALIASES])
{
    const bool has_place = !text_is(name->value, n->symptom.value);
    if (!n->statement.shape || !has_place)
        return;

    const struct verdict_fingerprint by_function = *name;
    const struct verdict_fingerprint by_shape = name_make(n, by_function.text, "shape", n->statement.shape);
    *name = by_shape;
    if (n->statement.text) {
        *name = name_make(n, n->symptom.text, "statement", n->statement.text);
        text_copy(by_shape.value, name->second, sizeof name->second);
        fingerprint_aliases_join(name, aliases, &by_shape, "");
    }
    fingerprint_aliases_join(name, aliases, &by_function, "");
    if (!n->is_assertion) /* Another statement of the function can fail with the same words. */
        fingerprint_aliases_join(name, weak, &by_function, "");
}
